package course

import (
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"insideetcd/labs/internal/texts"

	"golang.org/x/text/width"
)

// held stands for points that are held. It is NaN, so that any sum or maximum of them is held too.
var held = math.NaN()

var (
	absent   = inBothScripts(`^(缺考|absent)$`)
	deferred = inBothScripts(`緩考|延考|延期|deferred`)
)

// parseNumber parses a number, which may have full-width digits or a decimal comma.
func parseNumber(cell string) (float64, error) {
	return strconv.ParseFloat(width.Fold.String(strings.Replace(cell, ",", ".", 1)), 64)
}

// parsePercentage parses a number from 0 to 100.
func parsePercentage(cell string) (number float64, ok bool) {
	number, err := parseNumber(cell)
	return number, err == nil && 0 <= number && number <= 100
}

// parseMark parses points from 0 to 100, or a word for an absence or a deferral.
func parseMark(cell string) (points float64, ok bool) {
	points, ok = parsePercentage(strings.TrimRight(cell, " 分"))
	switch {
	case ok:
		return points, true
	case squeeze(cell) == HeldMark || deferred.MatchString(cell):
		return held, true
	}
	return 0, absent.MatchString(cell)
}

func hasDigits(text string) bool { return strings.ContainsAny(width.Fold.String(text), "0123456789") }

// readPoints returns the marks in the file for an assignment, keyed by the student's index in the class.
// [pointsSheet] gives the rules.
func readPoints(file string, w Weight, class roster, notes *notes) (map[int]float64, error) {
	s, err := readPointsSheet(file, class)
	if err != nil {
		return nil, err
	}
	if err := s.checkStudents(class, w.isGraded()); err != nil {
		return nil, err
	}

	marks, hasRow := s.marks(class, w.isGraded(), notes)
	s.summarize(file, marks, notes)
	hasDamagedIDs := s.nameOtherRows(class, w.isGraded(), notes)
	if w.Percent == 0 {
		return marks, nil
	}

	// Grading writes a row for everybody in the class, so a student without one may have work that was never graded.
	// A teacher who types the file of a replacement, though, lists only the few who handed it in.
	mayLackRows := w.IsReplacement && !s.headings.has(fileHeading) && !hasDamagedIDs
	advice := texts.HeldWithoutRow
	if mayLackRows {
		advice = texts.NoRows
	}

	var withoutRow []string
	for i, id := range class.ids {
		_, hasMark := marks[i]
		if !hasMark && !w.isGraded() || !hasRow[i] && !mayLackRows {
			marks[i] = held
		}
		if !hasRow[i] && w.isGraded() {
			withoutRow = append(withoutRow, id)
		}
	}
	if withoutRow != nil {
		notes.warn(texts.Errorf(advice, file, strings.Join(withoutRow, " ")))
	}
	return marks, nil
}

// checkStudents returns an error that lists the rows with an invalid mark, or else those with the wrong name.
func (s pointsSheet) checkStudents(class roster, isGraded bool) error {
	var badMarks, badNames []row
	nameColumns := s.headings.columns(nameHeading)
	headedAsNames := append(s.headings.columns(studentHeading), nameColumns...)
	for _, r := range s.students {
		if _, ok := parseMark(r.cell(s.column)); !ok && r.cell(s.column) != "" {
			badMarks = append(badMarks, r)
		}

		cells := r.cells
		if isGraded { // grading adds the name of the submission, which a student may have chosen freely
			cells = cells[:min(s.column, len(cells))]
		}
		fullName := []string{r.join(nameColumns)}
		names := fullName
		for _, column := range headedAsNames {
			names = append(names, r.cell(column))
		}

		// The names are first checked by themselves. If the ID is a partner's, another cell may have the name that
		// fits it.
		student, _ := class.find(r.cell(s.id))
		if class.namesOnlyOthers(student, names) || class.namesOnlyOthers(student, append(fullName, cells...)) {
			badNames = append(badNames, r)
		}
	}

	switch {
	case badMarks != nil:
		return listRows(texts.BadMarks, badMarks, maxBadRows)
	case badNames != nil:
		return listRows(texts.WrongNames, badNames, maxBadRows)
	}
	return nil
}

// marks returns the students' marks, and which students have a row. It names the rows that it doubts.
func (s pointsSheet) marks(class roster, isGraded bool, notes *notes) (marks map[int]float64, hasRow map[int]bool) {
	marks, hasRow = map[int]float64{}, map[int]bool{}
	var unmarked, unusual, shifted, repeated []row
	usual := s.usualLastNumber()
	isPlain := !isGraded && s.hasOnlyOneMark()
	isCertainZero := func(r row) bool { return r.has(absent) || isPlain && r.width() == max(s.id, s.column)+1 }
	for _, r := range s.students {
		student, _ := class.find(r.cell(s.id))
		hasRow[student] = true

		points, hasMark := parseMark(r.cell(s.column))
		switch {
		case !isGraded && points == 0 && (deferred.MatchString(r.String()) || hasMark && !isCertainZero(r)):
			points = held
		case !hasMark:
			beside := strings.Join(r.cells[s.id+1:], "")
			if isGraded && (hasDigits(beside) || squeeze(beside) == HeldMark) {
				unmarked = append(unmarked, r)
			}
			continue
		case math.IsNaN(points) || !s.isShifted(r, usual):
			// The other cells leave no doubt.
		case len(r.cells) == len(s.headings.cells):
			unusual = append(unusual, r)
		default:
			shifted = append(shifted, r)
			points = held
		}

		if earlier, ok := marks[student]; ok && earlier != points {
			repeated = append(repeated, r)
			points = max(earlier, points)
			if !isGraded {
				points = held
			}
		}
		marks[student] = points
	}

	notes.warnAbout(texts.EmptyMarks, unmarked)
	notes.warnAbout(texts.UnusualRows, unusual)
	notes.warnAbout(texts.ShiftedRows, shifted)
	notes.warnAbout(texts.RepeatedRows, repeated)
	return marks, hasRow
}

// hasOnlyOneMark reports whether the sheet has only names between the IDs and the points, and no numbers after them.
// In any other sheet, a 0 may be what a formula gives for a paper that has not been marked yet.
func (s pointsSheet) hasOnlyOneMark() bool {
	first, last := min(s.id, s.column), max(s.id, s.column)
	for column := first + 1; column < last; column++ {
		if !nameHeading.MatchString(squeeze(s.headings.cell(column))) {
			return false
		}
	}

	// As long as no paper has been marked, only its heading shows that a column is for numbers.
	hasLaterProblem := slices.ContainsFunc(s.headings.columns(problemHeading), func(i int) bool { return i > last })
	return !hasLaterProblem && !slices.ContainsFunc(s.students, func(r row) bool { return r.lastNumber() > last })
}

// isShifted reports whether a surplus or missing comma may have moved another number into the column that counts.
// If that column directly follows the IDs, a short row is harmless, because it lacks only later cells.
func (s pointsSheet) isShifted(r row, usualLast int) bool {
	last := r.lastNumber()
	return last > usualLast || s.column <= last && last < usualLast && s.column > s.id+1
}

// nameOtherRows names the rows that have a mark, but no student. In the file of a lab or a stage, a submission without
// a student has no mark either. It reports whether a spreadsheet has damaged some IDs.
func (s pointsSheet) nameOtherRows(class roster, isGraded bool, notes *notes) (hasDamagedIDs bool) {
	var damaged []row
	for _, r := range slices.Concat(s.titles, s.others) {
		_, hasMark := parseMark(r.cell(s.column))
		switch {
		case class.isDamaged(r.cell(s.id)):
			damaged = append(damaged, r)
		case hasMark || isGraded && r.line > s.headings.line && r.width() > 1:
			notes.addStranger(r, r.cell(s.id))
		}
	}
	notes.warnAbout(texts.IDsAsNumbers, damaged)
	return damaged != nil
}

// summarize adds the notes from which a teacher can see that the wrong column counts, or that it has another scale.
func (s pointsSheet) summarize(file string, marks map[int]float64, notes *notes) {
	count, sum, lowest, highest := 0, 0.0, 100.0, 0.0
	for _, points := range marks {
		if !math.IsNaN(points) {
			count++
			sum += points
			lowest, highest = min(lowest, points), max(highest, points)
		}
	}

	heading := ""
	if s.headings.cells != nil {
		heading = fmt.Sprintf(texts.Heading.In(notes.in), s.headings.cell(s.column))
	}
	if count == 0 {
		notes.add(texts.NoMarks, filepath.Base(file), s.column+1, heading)
		return
	}

	mean := round(sum/float64(count), 1)
	notes.add(texts.Summary, filepath.Base(file), s.column+1, heading, count, lowest, mean, highest)
	if highest <= 50 {
		notes.warn(texts.Errorf(texts.LowMarks, file, highest))
	}
}
