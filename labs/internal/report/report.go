// Package report writes the result of grading as a table and in the formats of teaching platforms. All points
// are whole numbers.
package report

import (
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/texts"
)

// Report is the result of grading one submission.
type Report struct {
	Lab     string // e.g. "2A"
	Title   string
	Student string // "" if not known
	Took    time.Duration
	Items   []Item
	Notes   []string // for example, what was not graded
}

// Item is one line of the report.
type Item struct {
	Number string // e.g. "2A.3"
	Name   string
	Points int
	Max    int
	Status string // passed, failed, todo, timeout, …
	Output string // why the item did not pass
	Hidden bool   // students see it only after the due date
	Tags   []string
}

// The parts of a lab. Each item has one as its tag.
const (
	Public   = "public"
	Variant  = "variant"
	Hidden   = "hidden"
	Mutant   = "mutant"
	Question = "question"
)

// Parts lists the parts in the order of a report.
var Parts = []string{Public, Variant, Hidden, Mutant, Question}

// Part returns the report with the items of one part only.
func (r Report) Part(part string) Report {
	r.Items = slices.DeleteFunc(slices.Clone(r.Items), func(i Item) bool { return !slices.Contains(i.Tags, part) })
	return r
}

// Passed reports whether the item has all its points.
func (i Item) Passed() bool { return i.Points == i.Max && i.Status == "passed" }

// Points is the sum of the points.
func (r Report) Points() (sum int) {
	for _, i := range r.Items {
		sum += i.Points
	}
	return sum
}

// Max is the highest possible sum.
func (r Report) Max() (sum int) {
	for _, i := range r.Items {
		sum += i.Max
	}
	return sum
}

// Formats are the names that Write accepts.
var Formats = []string{"text", "gradescope", "junit", "csv", "classroom50"}

// Write writes the report in the format of that name. Only "text" has a language.
func Write(w io.Writer, format string, r Report, in lang.Language) error {
	switch format {
	case "text":
		return Text(w, r, in)
	case "gradescope":
		return Gradescope(w, r)
	case "junit":
		return JUnit(w, r)
	case "csv":
		return CSV(w, r)
	case "classroom50":
		return Classroom50(w, r)
	}
	return texts.Errorf(texts.NoFormat, format, strings.Join(Formats, ", "))
}

// Text is a table for people. Below it are the reason of the first test with each status, and all that is
// wrong with the learner's own test.
func Text(w io.Writer, r Report, in lang.Language) error {
	var b strings.Builder
	fmt.Fprintf(&b, texts.Graded.In(in)+"\n\n", r.Lab, r.Title)
	statusColumns := 0
	for _, i := range r.Items {
		statusColumns = max(statusColumns, lang.Width(status(i, in)))
	}
	var reasons []string
	explained := map[string]bool{}
	for _, i := range r.Items {
		label := lang.Pad(status(i, in), statusColumns)
		prefix := fmt.Sprintf("%2d / %-2d  %s  %-7s ", i.Points, i.Max, label, i.Number)
		name := lang.Fold(i.Name, texts.PageColumns-lang.Width(prefix))
		fmt.Fprintln(&b, prefix+strings.Join(name, "\n"+lang.Pad("", lang.Width(prefix))))

		first := !explained[i.Status] && !slices.Contains(i.Tags, Question)
		explained[i.Status] = true
		wanted := first || slices.Contains(i.Tags, Mutant)
		if wanted && i.Status != "todo" && i.Output != "" && !slices.Contains(reasons, i.Output) {
			reasons = append(reasons, i.Output)
		}
	}
	fmt.Fprintf(&b, "\n"+texts.Points.In(in)+"\n", r.Points(), r.Max(), r.Took.Round(100*time.Millisecond))
	for _, text := range slices.Concat(r.Notes, reasons) {
		fmt.Fprintln(&b, texts.Page(Printable(text)))
	}
	_, err := io.WriteString(w, b.String())
	return err
}

var controls = regexp.MustCompile(`[^\PC\n\t]`)

// Printable removes the characters with which a submission could give commands to a terminal.
func Printable(text string) string { return controls.ReplaceAllString(text, "") }

func status(i Item, in lang.Language) string { return texts.Statuses[i.Status].In(in) }
