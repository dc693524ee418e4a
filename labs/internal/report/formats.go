package report

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"insideetcd/ch01-intro/support/lang"
)

// gradescope is the format of the results.json file that a Gradescope autograder produces.
type gradescope struct {
	Score            int              `json:"score"`
	ExecutionTime    float64          `json:"execution_time"` // in seconds
	Output           string           `json:"output"`
	Visibility       string           `json:"visibility"`
	StdoutVisibility string           `json:"stdout_visibility"`
	Tests            []gradescopeTest `json:"tests"`
	Leaderboard      []struct{}       `json:"leaderboard"`
}

type gradescopeTest struct {
	Score        int      `json:"score"`
	MaxScore     int      `json:"max_score"`
	Status       string   `json:"status"` // "passed" or "failed"
	Name         string   `json:"name"`
	Number       string   `json:"number"`
	Output       string   `json:"output"`
	OutputFormat string   `json:"output_format"`
	Tags         []string `json:"tags"`
	Visibility   string   `json:"visibility"`
}

// Gradescope writes r as a results.json file for Gradescope.
func Gradescope(w io.Writer, r Report) error {
	g := gradescope{
		Score:            r.Points(),
		ExecutionTime:    r.Took.Seconds(),
		Output:           strings.Join(r.Notes, "\n"),
		Visibility:       "visible",
		StdoutVisibility: "hidden",
		Leaderboard:      []struct{}{},
	}
	for _, i := range r.Items {
		t := gradescopeTest{
			Score:        i.Points,
			MaxScore:     i.Max,
			Status:       "failed",
			Name:         i.Name,
			Number:       i.Number,
			Output:       i.Status + "\n" + i.Output,
			OutputFormat: "text",
			Tags:         append([]string{}, i.Tags...), // never null
			Visibility:   "visible",
		}
		if i.Passed() {
			t.Status = "passed"
		}
		if i.Hidden {
			t.Visibility = "after_due_date"
		}
		g.Tests = append(g.Tests, t)
	}
	return writeJSON(w, g)
}

// classroom50 is the format of the result.json file that the teaching platform Classroom 50 reads.
type classroom50 struct {
	Schema   string            `json:"schema"`
	Score    int               `json:"score"`
	MaxScore int               `json:"max-score"`
	Tests    []classroom50Test `json:"tests"`
}

type classroom50Test struct {
	Name     string `json:"test-name"`
	Passed   bool   `json:"passed"`
	Score    int    `json:"score"`
	MaxScore int    `json:"max-score"`
}

// Classroom50 writes r as a result.json file for Classroom 50.
func Classroom50(w io.Writer, r Report) error {
	c := classroom50{Schema: "classroom50/result/v1", Score: r.Points(), MaxScore: r.Max(), Tests: []classroom50Test{}}
	for _, i := range r.Items {
		c.Tests = append(c.Tests, classroom50Test{
			Name:     i.Number + " " + i.Name,
			Passed:   i.Passed(),
			Score:    i.Points,
			MaxScore: i.Max,
		})
	}
	return writeJSON(w, c)
}

// ByStudent writes a JSON object that maps each student's ID to their best report, in the given format.
// The extra level is needed because the teaching platforms' JSON formats can describe only one student.
func ByStudent(w io.Writer, format string, reports []Report) error {
	// Go through the reports from worst to best, so that a better one replaces a worse one.
	byPoints := func(a, b Report) int { return a.Points() - b.Points() }
	all := map[string]json.RawMessage{}
	for _, r := range slices.SortedStableFunc(slices.Values(reports), byPoints) {
		var one bytes.Buffer
		if err := Write(&one, format, r, lang.English); err != nil {
			return err
		}
		all[r.Student] = one.Bytes()
	}
	return writeJSON(w, all)
}

func writeJSON(w io.Writer, v any) error {
	encoder := json.NewEncoder(w)
	encoder.SetIndent("", "  ")
	if err := encoder.Encode(v); err != nil {
		return fmt.Errorf("report: %w", err)
	}
	return nil
}

// These types mirror the elements of a JUnit XML file.
type (
	junitSuites struct {
		XMLName xml.Name     `xml:"testsuites"`
		Suites  []junitSuite `xml:"testsuite"`
	}
	junitSuite struct {
		Name     string      `xml:"name,attr"`
		Tests    int         `xml:"tests,attr"`
		Failures int         `xml:"failures,attr"`
		Time     string      `xml:"time,attr"` // in seconds
		Cases    []junitCase `xml:"testcase"`
	}
	junitCase struct {
		Class   string        `xml:"classname,attr"`
		Name    string        `xml:"name,attr"`
		Failure *junitFailure `xml:"failure,omitempty"`
	}
	junitFailure struct {
		Message string `xml:"message,attr"`
		Text    string `xml:",chardata"`
	}
)

func suiteOf(r Report) junitSuite {
	suite := junitSuite{
		Name:  strings.TrimSpace(r.Student + " lab " + r.Lab + ", " + r.Title),
		Tests: len(r.Items),
		Time:  fmt.Sprintf("%.3f", r.Took.Seconds()),
	}
	for _, i := range r.Items {
		c := junitCase{
			Class: "lab" + r.Lab,
			Name:  fmt.Sprintf("%s %s (%d of %d points)", i.Number, i.Name, i.Points, i.Max),
		}
		if !i.Passed() {
			suite.Failures++
			c.Failure = &junitFailure{Message: i.Status, Text: i.Output}
		}
		suite.Cases = append(suite.Cases, c)
	}
	return suite
}

// JUnit writes the reports as JUnit XML, which most CI systems can read. Each report becomes one test
// suite. The format has no field for points, so the points are included in the test names.
func JUnit(w io.Writer, reports ...Report) error {
	var all junitSuites
	for _, r := range reports {
		all.Suites = append(all.Suites, suiteOf(r))
	}

	if _, err := io.WriteString(w, xml.Header); err != nil {
		return fmt.Errorf("report: %w", err)
	}
	encoder := xml.NewEncoder(w)
	encoder.Indent("", "  ")
	if err := encoder.Encode(all); err != nil {
		return fmt.Errorf("report: %w", err)
	}
	_, err := io.WriteString(w, "\n")
	return err
}

// CSV writes r as a spreadsheet with one row for each item, and a final row with the total.
func CSV(w io.Writer, r Report) error {
	lines := [][]string{{"lab", "student", "number", "name", "points", "max", "status", "seconds"}}
	for _, i := range r.Items {
		lines = append(lines, []string{
			r.Lab, r.Student, i.Number, i.Name, strconv.Itoa(i.Points), strconv.Itoa(i.Max), i.Status, "",
		})
	}

	seconds := fmt.Sprintf("%.3f", r.Took.Round(time.Millisecond).Seconds())
	total := []string{r.Lab, r.Student, "", "sum", strconv.Itoa(r.Points()), strconv.Itoa(r.Max()), "", seconds}
	return Spreadsheet(w, append(lines, total))
}

// formula matches text that a spreadsheet program would treat as the start of a formula. A formula can
// even start in the middle of a cell, because in some locales the program splits cells at semicolons.
var formula = regexp.MustCompile(`(^|[;\t\r\n])([ "]*[-=+@])`)

// Spreadsheet writes lines as CSV. Some cells contain text from students, so Spreadsheet first escapes
// anything that would be run as a formula when the teacher opens the file. It modifies lines in place.
func Spreadsheet(w io.Writer, lines [][]string) error {
	for _, cells := range lines {
		for i := range cells {
			cells[i] = formula.ReplaceAllString(cells[i], "$1'$2")
		}
	}
	if err := csv.NewWriter(w).WriteAll(lines); err != nil {
		return fmt.Errorf("report: %w", err)
	}
	return nil
}
