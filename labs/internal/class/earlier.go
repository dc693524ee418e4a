package class

import (
	"fmt"
	"strconv"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/course"
	"insideetcd/labs/internal/report"
	"insideetcd/labs/internal/texts"
)

// This file compares a grading with the earlier results that it replaces.

// checkLosses returns an error if grading the submissions in table, which are in dir, would lose earlier points. The
// error lists all such losses, because its last remedy is to delete the earlier results, which ends these checks.
func (c Class) checkLosses(table Table, dir string) error {
	var missing []string
	var unowned string
	for _, row := range table {
		if row.Student == "" {
			unowned += "\n  " + report.Printable(row.File)
		} else if row.File == "" && c.Earlier.Points[row.Student] != "" {
			missing = append(missing, row.Student)
		}
	}

	var losses []string
	if c.Earlier.Edits != nil {
		losses = append(losses, texts.Of(c.Earlier.Edits, c.In)+"\n"+c.say(texts.KeepEdits, c.Subject.ID()))
	}
	// A file's name changes when it is downloaded again, so any file without an owner may be a stranger's.
	if c.Earlier.Strangers != nil && unowned != "" {
		losses = append(losses, c.say(texts.LostOwners, strings.Join(c.Earlier.Strangers, " "), dir, unowned))
	}
	if missing != nil {
		losses = append(losses, c.say(texts.LostSubmissions, dir, strings.Join(missing, " ")))
	}

	if losses == nil {
		return nil
	}
	return texts.Errorf(texts.OutputHasMorePoints, c.Earlier.File, strings.Join(losses, "\n\n"))
}

// showChanges prints the old and the new points of each student whose earlier points have changed, and the earlier
// points that it cannot compare. This is the only trace of an edit that keeps a row's sum right, because such a row
// looks like any earlier result.
func (c Class) showChanges(table Table) {
	var changes []string
	for _, student := range c.Students {
		before, after := c.Earlier.Points[student], table.pointsOf(student)
		if before != "" && before != after {
			changes = append(changes, fmt.Sprintf("\n  %s  %s -> %s", student, before, after))
		}
	}

	show := func(text lang.Text, list []string, separator string) {
		if list != nil {
			fmt.Fprintf(c.Progress, "\n%s\n", texts.Page(c.say(text, c.Earlier.File, strings.Join(list, separator))))
		}
	}
	show(texts.ChangedPoints, changes, "")
	show(texts.DroppedIDs, c.Earlier.Strangers, " ")
	show(texts.DamagedIDs, c.Earlier.Damaged, " ")
}

// pointsOf returns the points that count for a student. They are those of the best row, unless a row is held.
func (t Table) pointsOf(student string) string {
	best := 0
	for _, row := range t {
		if row.Student != student {
			continue
		}
		if row.unfinished {
			return course.HeldMark
		}
		best = max(best, row.Report.Points())
	}
	return strconv.Itoa(best)
}
