package class

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/course"
	"insideetcd/labs/internal/report"
	"insideetcd/labs/internal/similar"
	"insideetcd/labs/internal/texts"
)

// Table holds the results for a whole class.
type Table []*Row

// Row describes one submission, or a student who handed in nothing.
type Row struct {
	Student string // empty if the submission could not be attributed to a student
	File    string // empty if the student handed in nothing
	Problem string // why the row was not graded, or "" if it was
	Report  report.Report

	Closest     string        // the student with the most similar submission
	InClosest   similar.Share // the code shared with that submission
	InReference similar.Share // the code shared with the reference solution

	submissions int           // the number of submissions attributed to this student
	files       similar.Files // the source files to compare
	unfinished  bool          // whether grading was abandoned because it took too long
}

// held reports whether the row needs the teacher's attention before its points can count.
func (r *Row) held() bool {
	flagged := max(r.InReference.Percent, r.InClosest.Percent) >= notablePercent
	return r.unfinished || flagged && r.Report.Points() > 0
}

// points returns the text of the column with the row's total points.
func (r *Row) points() string {
	switch {
	case r.unfinished:
		return course.HeldMark
	case r.held():
		return strconv.Itoa(r.Report.Points()) + course.HeldMark
	}
	return strconv.Itoa(r.Report.Points())
}

// graded returns the rows that have a submission to grade.
func (t Table) graded() Table {
	return slices.DeleteFunc(slices.Clone(t), func(r *Row) bool { return r.Problem != "" })
}

func headings(in lang.Language) []string { return strings.Split(texts.ClassColumns.In(in), "|") }

func (r *Row) name() string { return strings.TrimSpace(r.Student + "  " + r.File) }

// cells returns the text of each of the row's columns. A row that was not graded has empty cells
// rather than zeros.
func (r *Row) cells() []string {
	cells := []string{r.Student, r.points()}
	for _, part := range report.Parts {
		cells = append(cells, strconv.Itoa(r.Report.Part(part).Points()))
	}
	cells = append(cells, strconv.Itoa(r.InReference.Percent), strconv.Itoa(r.InClosest.Percent), r.Closest)
	if r.Problem != "" {
		clear(cells[1:])
	}
	return cells
}

// notes returns the remarks about the row that deserve the teacher's attention.
func (r *Row) notes(in lang.Language) []string {
	if r.Problem != "" {
		return []string{r.Problem}
	}

	notes := slices.Clone(r.Report.Notes)
	if r.submissions > 1 {
		notes = append(notes, fmt.Sprintf(texts.HandedInTwice.In(in), r.submissions))
	}

	// These statuses suggest more than an ordinary mistake. Mention the first item with each status.
	for _, status := range []string{"tampered", "unsafe", "refused", "timeout", "output", "memory", "vanished"} {
		if at := slices.IndexFunc(r.Report.Items, func(i report.Item) bool { return i.Status == status }); at >= 0 {
			item := r.Report.Items[at]
			oneLine := strings.Join(strings.Fields(item.Output), " ")
			notes = append(notes, fmt.Sprintf("%s: %.300s", item.Number, oneLine))
		}
	}

	shares := func(s similar.Share, with string) {
		if s.Percent >= notablePercent {
			notes = append(notes, fmt.Sprintf(texts.Shares.In(in), s.Percent, with, strings.Join(s.Lines, " ")))
		}
	}
	shares(r.InReference, texts.Reference.In(in))
	shares(r.InClosest, r.Closest)
	return notes
}

// Text writes the table for a terminal, followed by the notes.
func (t Table) Text(w io.Writer, in lang.Language) error {
	lines := [][]string{headings(in)}
	var notes strings.Builder
	for _, r := range t {
		if r.Student != "" {
			lines = append(lines, r.cells())
		}
		if all := r.notes(in); len(all) > 0 {
			fmt.Fprintf(&notes, "\n%s\n%s\n", r.name(), texts.Page(strings.Join(all, "\n")))
		}
	}

	legend := texts.Page(texts.AboutShares.In(in))
	_, err := fmt.Fprintf(w, "%s\n%s\n%s", aligned(lines), legend, report.Printable(notes.String()))
	return err
}

// aligned formats the cells in aligned columns. Package tabwriter cannot be used for this, because it
// does not know that Chinese characters are two columns wide.
func aligned(lines [][]string) (text string) {
	widths := make([]int, len(lines[0]))
	for _, cells := range lines {
		for i, cell := range cells {
			widths[i] = max(widths[i], lang.Width(cell))
		}
	}

	for _, cells := range lines {
		for i, cell := range cells {
			text += lang.Pad(cell, widths[i]+2)
		}
		text = strings.TrimRight(text, " ") + "\n"
	}
	return text
}

// CSV writes the table for a spreadsheet.
func (t Table) CSV(w io.Writer, in lang.Language) error {
	lines := [][]string{append(headings(in), texts.FileColumn.In(in), texts.NotesColumn.In(in))}
	for _, r := range t {
		lines = append(lines, append(r.cells(), r.File, strings.Join(r.notes(in), "\n")))
	}

	// Without a byte order mark, Excel does not recognize the file as UTF-8.
	if _, err := io.WriteString(w, "\ufeff"); err != nil {
		return err
	}
	return report.Spreadsheet(w, lines)
}
