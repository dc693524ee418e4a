package class

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/atomicfile"
	"insideetcd/labs/internal/course"
	"insideetcd/labs/internal/report"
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

	doubt       string // why the submission may be another student's, or "" if there is no such reason
	submissions int    // the number of submissions attributed to this student
	unfinished  bool   // whether the work was not found, grading took too long, or the compiler cannot run
}

// points returns the text of the column with the row's total points.
func (r *Row) points() string {
	if r.unfinished {
		return course.HeldMark
	}
	return strconv.Itoa(r.Report.Points())
}

// graded returns the rows that have a submission to grade.
func (t Table) graded() Table {
	return slices.DeleteFunc(slices.Clone(t), func(r *Row) bool { return r.Problem != "" })
}

// parts returns the parts of the lab, or the checks of the stage. Each of them has a column.
func (t Table) parts() (parts []string) {
	for _, row := range t {
		for _, item := range row.Report.Items {
			if !slices.Contains(parts, item.Part) {
				parts = append(parts, item.Part)
			}
		}
	}
	return parts
}

// headings returns the headings of the columns that [Row.cells] fills.
func headings(parts []string, in lang.Language) []string {
	line := strings.Split(texts.PointsColumns.In(in), "|")
	for _, part := range parts {
		line = append(line, cmp.Or(texts.PartColumns[part].In(in), part)) // the names of checks are not translated
	}
	return line
}

func (r *Row) name() string { return strings.TrimSpace(r.Student + "  " + r.File) }

// cells returns the text of each of the row's columns. A row that was not graded has empty cells
// rather than zeros.
func (r *Row) cells(parts []string) []string {
	cells := []string{r.Student, r.points()}
	for _, part := range parts {
		cells = append(cells, strconv.Itoa(r.Report.Part(part).Points()))
	}
	if r.unfinished {
		clear(cells[2:])
	}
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
	if r.doubt != "" {
		notes = append(notes, r.doubt)
	}
	if r.submissions > 1 {
		notes = append(notes, fmt.Sprintf(texts.HandedInTwice.In(in), r.submissions))
	}

	// These statuses suggest more than an ordinary mistake. Mention the first item with each status. Each of the
	// student's files can be refused for a reason of its own, so mention all of those reasons.
	unusual := []string{"unsafe", report.Refused, "timeout", "output", "memory", "vanished"}
	mentioned := map[string]bool{}
	for _, item := range r.Report.Items {
		kind := item.Status
		if kind == report.Refused {
			kind = item.Output
		}
		if slices.Contains(unusual, item.Status) && !mentioned[kind] {
			mentioned[kind] = true
			oneLine := strings.Join(strings.Fields(item.Output), " ")
			notes = append(notes, fmt.Sprintf("%s: %.300s", item.Number, oneLine))
		}
	}
	return notes
}

// Text writes the table for a terminal, followed by the notes.
func (t Table) Text(w io.Writer, in lang.Language) error {
	parts := t.parts()
	lines := [][]string{headings(parts, in)}
	var notes strings.Builder
	for _, r := range t {
		if r.Student != "" {
			lines = append(lines, r.cells(parts))
		}
		if all := r.notes(in); len(all) > 0 {
			fmt.Fprintf(&notes, "\n%s\n%s\n", r.name(), texts.Page(strings.Join(all, "\n")))
		}
	}

	_, err := io.WriteString(w, aligned(lines)+report.Printable(notes.String()))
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
	parts := t.parts()
	lines := [][]string{append(headings(parts, in), texts.FileColumn.In(in), texts.NotesColumn.In(in))}
	for _, r := range t {
		lines = append(lines, append(r.cells(parts), r.File, strings.Join(r.notes(in), "\n")))
	}

	// Without a byte order mark, Excel does not recognize the file as UTF-8.
	if _, err := io.WriteString(w, "\ufeff"); err != nil {
		return err
	}
	return report.Spreadsheet(w, lines)
}

// WriteFeedback writes each student's report to the file ID.txt in dir, and creates dir if necessary. If a
// student has several submissions, it writes the best one, because that one counts. If a student gets no report,
// it renames the old one to ID.txt.old, because that report is outdated, but the teacher may have written it.
func (t Table) WriteFeedback(dir string, in lang.Language) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("class: %w", err)
	}

	// Go from the worst report to the best, so that a better one overwrites a worse one.
	rows := slices.DeleteFunc(t.graded(), func(r *Row) bool { return r.unfinished })
	slices.SortStableFunc(rows, func(a, b *Row) int { return a.Report.Points() - b.Report.Points() })
	hasReport := map[string]bool{}
	for _, row := range rows {
		var text bytes.Buffer
		if err := report.Text(&text, row.Report, in); err != nil {
			return err
		}
		if err := atomicfile.Replace(filepath.Join(dir, row.Student+".txt"), text.Bytes(), 0o644); err != nil {
			return fmt.Errorf("class: %w", err)
		}
		hasReport[row.Student] = true
	}

	for _, row := range t {
		if row.Student == "" || hasReport[row.Student] {
			continue
		}
		file := filepath.Join(dir, row.Student+".txt")
		if err := os.Rename(file, file+atomicfile.OldSuffix); err != nil && !os.IsNotExist(err) {
			return fmt.Errorf("class: %w", err)
		}
	}
	return nil
}
