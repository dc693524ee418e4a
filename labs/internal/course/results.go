package course

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/texts"
)

// This file reads the results of an earlier grading, so that grading again loses no points without a word.

// A table is a sheet that grading has written. The teacher may have edited it since.
type table struct {
	sheet
	points int   // the column with the total
	err    error // why the rows end before the file does, or nil
}

// readTable reads a file, and reports whether it is one of grading's tables, in any language and with any separator.
func readTable(file string, class roster) (t table, ok bool) {
	rows, err := readRows(file, class)
	top := slices.IndexFunc(rows, func(r row) bool { return r.idHeadings() != nil || r.has(pointsHeading) })
	t = table{sheet: newSheet(rows, top), points: 1, err: err}
	if t.beginsAsWritten() {
		return t, true
	}

	// The teacher may have moved the columns.
	if columns := t.headings.idHeadings(); columns != nil {
		t.id = columns[0]
	}
	if columns := t.headings.columns(plainHeading); columns != nil {
		t.points = columns[0]
	}
	return t, t.headings.has(fileHeading)
}

// IsResults reports whether file is a table with the results of a whole class.
func IsResults(file string) bool {
	_, ok := readTable(file, roster{})
	return ok
}

// beginsAsWritten reports whether the table begins with the first two headings that grading writes.
func (t table) beginsAsWritten() bool {
	return slices.ContainsFunc(lang.All, func(in lang.Language) bool {
		return strings.HasPrefix(squeeze(t.headings.String()), strings.ReplaceAll(texts.PointsColumns.In(in), "|", ","))
	})
}

// edits returns a message that lists the students' rows which grading cannot have written, or nil if there are none.
func (t table) edits() error {
	// The parts lie between the points and the name of the submission, which only the notes follow.
	end, isAsWritten := t.headings.width(), t.beginsAsWritten()
	if columns := t.headings.columns(fileHeading); columns != nil {
		isAsWritten = isAsWritten && end <= columns[0]+2
		end = columns[0]
	}
	if !isAsWritten {
		return t.headings.errorf(texts.ColumnsChanged)
	}

	var edited []row
	for _, r := range t.rows {
		if r.cell(t.id) != "" && !r.addsUp(end) {
			edited = append(edited, r)
		}
	}
	if edited == nil {
		return nil
	}
	return listRows(texts.EditedRows, edited, len(edited))
}

// addsUp reports whether the row's points are the sum of its parts, which end before the given column. If the parts
// are blank, the submission was not graded, so the points have to be empty or held.
func (r row) addsUp(end int) bool {
	sum, hasParts := 0.0, false
	for column := 2; column < end; column++ {
		if part, err := parseNumber(r.cell(column)); err == nil {
			sum += part
			hasParts = true
		}
	}

	if !hasParts {
		return r.cell(1) == "" || squeeze(r.cell(1)) == HeldMark
	}
	points, ok := parseMark(r.cell(1))
	return ok && points == sum
}

// isForAnotherClass reports whether the table has points, and fewer than half of its IDs are in the class list.
func (t table) isForAnotherClass(class roster) bool {
	known, unknown, hasPoints := 0, 0, false
	for _, r := range t.rows {
		_, hasMark := parseMark(r.cell(t.points))
		hasPoints = hasPoints || hasMark

		id := r.cell(t.id)
		if class.has(id) || class.isDamaged(id) {
			known++
		} else if id != "" {
			unknown++
		}
	}
	return hasPoints && known < unknown
}

// Results describes a file of points that grading is about to replace. The zero value stands for no file.
type Results struct {
	File string

	// Points holds the best points of each student in the class list who has some. They are NaN if all of that
	// student's rows are held.
	Points map[string]float64

	// Damaged lists the rows that cannot be compared, because a spreadsheet has damaged their IDs. It may be nil.
	Damaged error

	// The remaining fields are set only if the file is one of grading's tables.
	Strangers []string // the IDs that are not in the class list but have points, as in "b01 (85)"
	Edits     error    // describes what the teacher has changed by hand, or is nil
}

// results sorts the rows that have points into those of students, those with a damaged ID, and those of strangers.
func (t table) results(file string, class roster) Results {
	results := Results{File: file, Points: map[string]float64{}}
	var damaged []row
	for _, r := range slices.Concat(t.titles, t.rows) { // sorting can move students above the headings
		id := r.cell(t.id)
		points, hasMark := parseMark(r.cell(t.points))
		if !hasMark || id == "" {
			continue
		}

		student, isMatched := class.findDespiteZeros(id)
		best, hasPoints := results.Points[student]
		if isMatched && (!hasPoints || cmp.Less(best, points)) { // NaN is less than any number
			results.Points[student] = points
		}

		isDamaged := class.isDamaged(id)
		if isDamaged && !isMatched {
			damaged = append(damaged, r)
		} else if !isDamaged && !class.has(id) && r.line > t.headings.line {
			results.Strangers = append(results.Strangers, fmt.Sprintf("%s (%s)", id, r.cell(t.points)))
		}
	}

	if damaged != nil {
		results.Damaged = listRows(texts.UncomparedRows, damaged, len(damaged))
	}
	return results
}

// ReadResults reads a file that grading is about to replace, which may have any content. The students are those in
// classFile. It returns an error if the file is the table of another class, or if it is a table or a CSV file that
// cannot be read to its end. For such a CSV file, the error matches texts.OutputIsUnreadable.
func ReadResults(file, classFile string, students []string) (Results, error) {
	class := newRoster(students)
	t, ok := readTable(file, class)
	switch {
	case ok && t.isForAnotherClass(class):
		return Results{}, texts.Errorf(texts.OutputIsForAnotherClass, file, classFile)
	case t.err != nil && IsCSV(file):
		return Results{}, texts.Errorf(texts.OutputIsUnreadable, file, t.err)
	case !ok:
		// The teacher may have typed the file. If the gradebook can read it, use the same columns.
		if s, err := readPointsSheet(file, class); err == nil {
			t = table{sheet: s.sheet, points: s.column}
		}
		results := t.results(file, class)
		results.Strangers = nil // in such a file, they may be a mean or a total
		return results, nil
	}

	results := t.results(file, class)
	results.Edits = t.edits()
	return results, t.err
}
