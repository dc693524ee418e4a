package class

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/course"
	"insideetcd/labs/internal/report"
	"insideetcd/labs/internal/texts"
)

// This file compares a grading with the earlier results that it replaces.

// CheckLosses returns an error if replacing the earlier results with table would lose points. The submissions are in
// dir, and reportCommand prints the report on one of them. The last remedy is to delete the earlier results, so
// CheckLosses shows every change, also if it refuses.
func (c Class) CheckLosses(table Table, dir, reportCommand string) error {
	lower, other, added := c.changes(table)
	if other != "" {
		// An edit that lowered both a total and its parts shows up only here.
		c.show(c.say(texts.ChangedPoints, c.Earlier.File, other))
	}

	missing, unowned := c.unmatched(table)
	var losses []string
	if lower != "" {
		losses = append(losses, c.say(texts.LowerPoints, lower, reportCommand))
	}
	if c.Earlier.Strangers != nil {
		// A file's name changes when it is downloaded again, so any file without an owner may be a stranger's.
		dropped := c.say(texts.DroppedIDs, c.Earlier.File, strings.Join(c.Earlier.Strangers, " "))
		if unowned != "" {
			losses = append(losses, dropped)
		} else {
			c.show(dropped)
		}
	}
	for _, rows := range []error{c.Earlier.Edits, c.Earlier.Damaged} {
		if rows != nil {
			losses = append(losses, texts.Of(rows, c.In))
		}
	}

	if losses == nil && missing == nil {
		return nil
	}
	if added != "" && c.Earlier.Damaged == nil { // a damaged row may have their earlier points
		losses = append(losses, c.say(texts.AddedPoints, added))
	}
	fmt.Fprintln(c.Progress)
	paragraphs := append(losses, c.remedies(table, dir)...)
	return texts.Errorf(texts.OutputHasMorePoints, c.Earlier.File, strings.Join(paragraphs, "\n\n"))
}

// unmatched returns the students who may have had points but have no submission, and a list with a line for each
// file that has no owner.
func (c Class) unmatched(table Table) (missing []string, unowned string) {
	for _, row := range table {
		_, hadPoints := c.Earlier.Points[row.Student]
		if row.Student == "" {
			unowned += "\n  " + report.Printable(row.File)
		} else if row.File == "" && (hadPoints || c.Earlier.Damaged != nil) { // a damaged row could be anybody's
			missing = append(missing, row.Student)
		}
	}
	return missing, unowned
}

// remedies returns what the teacher should try before deleting the earlier results, in that order.
func (c Class) remedies(table Table, dir string) []string {
	missing, unowned := c.unmatched(table)
	remedies := []string{c.say(texts.KeepEdits, c.Subject.ID()), c.say(texts.CheckInbox, dir)}
	if missing != nil {
		remedies = append(remedies, c.say(texts.LostSubmissions, dir, strings.Join(missing, " ")))
	}
	if table.suggestsDamagedIDs() {
		remedies = append(remedies, c.say(texts.CheckClassList))
	}
	if unowned != "" {
		remedies = append(remedies, c.say(texts.LostOwners, dir, unowned))
	}
	return remedies
}

// suggestsDamagedIDs reports whether a student has no submission and a file has no owner, which is what happens if a
// spreadsheet has damaged the class list.
func (t Table) suggestsDamagedIDs() bool {
	lacksFile := func(r *Row) bool { return r.File == "" }
	lacksStudent := func(r *Row) bool { return r.Student == "" }
	return slices.ContainsFunc(t, lacksFile) && slices.ContainsFunc(t, lacksStudent)
}

func (c Class) show(note string) { fmt.Fprintf(c.Progress, "\n%s\n", texts.Page(note)) }

// changes returns three lists of the students whose points differ from the earlier ones: those who would lose points,
// with their notes, the others who had points, and those who had none.
func (c Class) changes(table Table) (lower, other, added string) {
	for _, student := range c.Students {
		before, hadPoints := c.Earlier.Points[student]
		after := table.pointsOf(student)
		if !hadPoints && after > 0 {
			added += " " + student
		}
		if !hadPoints || cmp.Compare(after, before) == 0 {
			continue
		}

		line := fmt.Sprintf("\n  %s  %s -> %s", student, formatPoints(before), formatPoints(after))
		if before > 0 && cmp.Less(after, before) { // NaN is less than any number
			lower += line + table.notesOn(student, c.In)
		} else {
			other += line
		}
	}
	return lower, other, added
}

// notesOn returns the notes of a student's rows, wrapped and indented, with a newline before each line.
func (t Table) notesOn(student string, in lang.Language) (text string) {
	for _, row := range t {
		if notes := row.notes(in); row.Student == student && len(notes) > 0 {
			text += "\n" + texts.Page(report.Printable(strings.Join(notes, "\n")))
		}
	}
	return strings.ReplaceAll(text, "\n", "\n    ")
}

// pointsOf returns the points of a student's best row, or NaN if all of their rows are held.
func (t Table) pointsOf(student string) float64 {
	best := math.NaN()
	for _, row := range t {
		points := float64(row.Report.Points())
		if row.Student == student && !row.unfinished && cmp.Less(best, points) {
			best = points
		}
	}
	return best
}

func formatPoints(points float64) string {
	if math.IsNaN(points) {
		return course.HeldMark
	}
	return fmt.Sprint(points)
}
