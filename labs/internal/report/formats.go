package report

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"time"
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
		Tests:            []gradescopeTest{},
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
			Tags:         []string{i.Part},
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

	encoder := json.NewEncoder(w)
	encoder.SetIndent("", "  ")
	if err := encoder.Encode(g); err != nil {
		return fmt.Errorf("report: %w", err)
	}
	return nil
}

// CSV writes r as a spreadsheet with one row for each item, and a final row with the total. The last column says why
// an item did not pass, and in the final row it holds the report's notes.
func CSV(w io.Writer, r Report) error {
	lines := [][]string{{"lab", "student", "number", "name", "points", "max", "status", "seconds", "notes"}}
	for _, i := range r.Items {
		lines = append(lines, []string{
			r.Lab, r.Student, i.Number, i.Name, strconv.Itoa(i.Points), strconv.Itoa(i.Max), i.Status, "",
			Printable(i.Output),
		})
	}

	seconds := fmt.Sprintf("%.3f", r.Took.Round(time.Millisecond).Seconds())
	notes := Printable(strings.Join(r.Notes, "\n"))
	total := []string{r.Lab, r.Student, "", "sum", strconv.Itoa(r.Points()), strconv.Itoa(r.Max()), "", seconds, notes}
	return Spreadsheet(w, append(lines, total))
}

// formula matches text that a spreadsheet program would treat as the start of a formula. A formula can
// even start in the middle of a cell, because in some locales the program splits cells at semicolons.
var formula = regexp.MustCompile(`(^|[;\t\n])([ "]*[-=+@])`)

// controlCodes matches the control characters, except newlines and tabs. [Printable] removes more than that, such as
// the private-use characters that some names have.
var controlCodes = regexp.MustCompile(`[^\P{Cc}\n\t]`)

// Spreadsheet writes lines as CSV. Some cells contain text from students, so Spreadsheet first removes control
// characters, which could make the file unreadable. It then escapes anything that would be run as a formula when the
// teacher opens the file. It modifies lines in place.
func Spreadsheet(w io.Writer, lines [][]string) error {
	for _, cells := range lines {
		for i := range cells {
			text := controlCodes.ReplaceAllString(cells[i], "")
			cells[i] = formula.ReplaceAllString(text, "$1'$2")
		}
	}
	if err := csv.NewWriter(w).WriteAll(lines); err != nil {
		return fmt.Errorf("report: %w", err)
	}
	return nil
}
