// Package report writes the result of grading, as a table for people, as a spreadsheet, or in the
// format that Gradescope imports. Points are always whole numbers.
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
	Lab     string // the ID of the lab, for example "2A"
	Title   string
	Student string // the student's ID, or "" if it is unknown
	Took    time.Duration
	Items   []Item
	Notes   []string // remarks for the student or teacher, for example about what was not graded

	// TraceNote repeats the note which says that the answers may be about another trace, if there is one.
	TraceNote string
}

// Item is one graded line of a report, such as a test or a question.
type Item struct {
	Number string // for example "2A.3"
	Name   string
	Points int    // the points earned
	Max    int    // the points available
	Status string // a key of texts.Statuses, such as "passed", "failed" or "todo"
	Output string // why the item did not pass
	Hidden bool   // whether to hide the item from the student until after the due date
	Part   string // the part of a lab that the item belongs to, or the name of a stage's check
}

// Refused is the status of an item that was not tried, because the student's file is missing, cannot be read, does
// not compile, or imports a forbidden package. Both the student and the teacher are always told the reason.
const Refused = "refused"

// These are the separately graded parts of a lab.
const (
	Public   = "public"
	Hidden   = "hidden"
	Mutant   = "mutant"
	Question = "question"
)

// Part returns a copy of r that contains only the items of the given part.
func (r Report) Part(part string) Report {
	r.Items = slices.DeleteFunc(slices.Clone(r.Items), func(i Item) bool { return i.Part != part })
	return r
}

// Passed reports whether the item passed and earned all of its points.
func (i Item) Passed() bool { return i.Points == i.Max && i.Status == "passed" }

// Points returns the total number of points earned.
func (r Report) Points() (sum int) {
	for _, i := range r.Items {
		sum += i.Points
	}
	return sum
}

// Max returns the total number of points available.
func (r Report) Max() (sum int) {
	for _, i := range r.Items {
		sum += i.Max
	}
	return sum
}

// Formats lists the names of the formats that [Write] accepts.
var Formats = []string{"text", "csv", "gradescope"}

// Write writes r in the named format. The language applies only to the "text" format.
func Write(w io.Writer, format string, r Report, in lang.Language) error {
	switch format {
	case "text":
		return Text(w, r, in)
	case "gradescope":
		return Gradescope(w, r)
	case "csv":
		return CSV(w, r)
	}
	return texts.Errorf(texts.NoFormat, format, strings.Join(Formats, ", "))
}

// Text writes r as a table for people to read, followed by the notes and explanations of the failures.
// For brevity, if several items of one part have the same status, only the first is explained. However, every
// planted bug that the student's own test missed gets an explanation.
func Text(w io.Writer, r Report, in lang.Language) error {
	var b strings.Builder
	fmt.Fprintf(&b, texts.Graded.In(in)+"\n\n", r.Lab, r.Title)

	statusColumns := 0
	for _, i := range r.Items {
		statusColumns = max(statusColumns, lang.Width(status(i, in)))
	}

	var reasons []string
	explained := map[[2]string]bool{}
	for _, i := range r.Items {
		label := lang.Pad(status(i, in), statusColumns)
		prefix := fmt.Sprintf("%2d / %-2d  %s  %-7s ", i.Points, i.Max, label, i.Number)
		name := lang.Fold(i.Name, texts.PageColumns-lang.Width(prefix))
		fmt.Fprintln(&b, prefix+strings.Join(name, "\n"+lang.Pad("", lang.Width(prefix))))

		kind := [2]string{i.Part, i.Status}
		first := !explained[kind]
		explained[kind] = true
		wanted := first || i.Part == Mutant
		if wanted && i.Status != "todo" && i.Output != "" && !slices.Contains(reasons, i.Output) {
			reasons = append(reasons, i.Output)
		}
	}

	fmt.Fprintf(&b, "\n"+texts.Points.In(in)+"\n", r.Points(), r.Max(), r.Took.Round(100*time.Millisecond))
	for _, text := range slices.Concat(r.Notes, reasons) {
		fmt.Fprintln(&b, page(text))
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// command matches a command that is in backquotes, or that ends a line.
var command = regexp.MustCompile("go run [^`\n]*")

// page makes text printable and wraps it, but never inside a command, so that a student can copy the command.
func page(text string) string {
	const glue = "\ue000" // is not printable, so the text cannot contain it
	glued := command.ReplaceAllStringFunc(Printable(text), strings.NewReplacer(" ", glue).Replace)
	return strings.ReplaceAll(texts.Page(glued), glue, " ")
}

var controls = regexp.MustCompile(`[^\PC\n\t]`)

// Printable removes all control characters except newlines and tabs from text, so that a submission
// cannot send escape sequences to the teacher's terminal.
func Printable(text string) string { return controls.ReplaceAllString(text, "") }

func status(i Item, in lang.Language) string { return texts.Statuses[i.Status].In(in) }
