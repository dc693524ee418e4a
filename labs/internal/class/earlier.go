package class

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"insideetcd/labs/internal/course"
	"insideetcd/labs/internal/report"
	"insideetcd/labs/internal/texts"
)

// This file compares a grading with the earlier results that it replaces.

// checkLosses returns an error if replacing the earlier results with table would lose points. The submissions are in
// dir. The last remedy is to delete the earlier results, so checkLosses shows every change, also if it refuses.
func (c Class) checkLosses(table Table, dir string) error {
	lower, other := c.changes(table)
	if other != "" {
		// This is the only trace of an edit that lowered both a total and its parts.
		c.show(c.say(texts.ChangedPoints, c.Earlier.File, other))
	}

	missing, unowned := c.unmatched(table)
	var losses []string
	if lower != "" {
		losses = append(losses, c.say(texts.LowerPoints, lower))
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

// changes returns two lists with a line for each student whose points differ from the earlier ones. The first has
// those who would lose points.
func (c Class) changes(table Table) (lower, other string) {
	for _, student := range c.Students {
		before, hadPoints := c.Earlier.Points[student]
		after := table.pointsOf(student)
		if !hadPoints || cmp.Compare(after, before) == 0 {
			continue
		}

		line := fmt.Sprintf("\n  %s  %s -> %s", student, formatPoints(before), formatPoints(after))
		if before > 0 && cmp.Less(after, before) { // NaN is less than any number
			lower += line
		} else {
			other += line
		}
	}
	return lower, other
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
