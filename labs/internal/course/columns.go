package course

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"

	"insideetcd/labs/internal/texts"

	"golang.org/x/text/width"
)

// A pointsSheet is a file of points, which grading has written or the teacher has filled in. It is read by these rules:
//
//  1. The IDs are in the first of the [roster.idColumns], and a student's row has a known ID there. The others must
//     not name a different student in any row, unless they hold the points.
//  2. The headings are above the first student, in the first row with "points" or a heading for IDs, or else in the
//     last one that speaks of points to the right of the IDs. They must match the columns, and not change later.
//  3. The column headed "points" counts. Otherwise the only [plainHeading] does, or in a file with only IDs, marks and
//     remarks, the second column. Then no heading may give a weight, and none to its right may speak of points.
//  4. Nothing is scaled, so no title, heading or row may give that column a maximum other than 100.
//  5. A student's row has a mark there or nothing, and does not have a classmate's name instead of its own.
//  6. A student who has not exactly one certain mark is held. For labs and stages, though, the best row counts, and a
//     row without a mark is 0, because that is what grading means by it.
//
// A file that breaks one of the first five rules is refused. Any other row that has a mark is named in a note.
type pointsSheet struct {
	sheet
	students []row // the rows with a known ID
	others   []row // the remaining rows below the headings
	column   int   // the column that counts
}

// These patterns match headings after [squeeze].
var (
	pointsHeading = regexp.MustCompile(`^points$`)

	// plainHeading matches what plainly means all points, such as "total score", "期中成績" and "總分（滿分100）".
	// A "final score" is not plain, because learning platforms use that heading for the overall grade.
	plainHeading = inBothScripts(`^final$|^(total|midterm|(final)?exam|oral|points|score|marks?|` +
		`期中|期末|口試|考試|卷面|總?成績|總分|得分|分數?|合計)+` +
		`([(/](滿分|總分?|outof|max)?:?(100(\.0+)?|百)(分制?|points|pts)?\)?)?$`)

	// scaledHeading matches what may be an overall grade, or have a maximum of its own, such as "quiz/10".
	scaledHeading = inBothScripts(`總評|overall|折[合算]|滿分|分制|outof|\d分|[(/]\D*\d`)

	// aboutPoints matches any heading that speaks of points, but not "remarks", 分組 or 分布式.
	aboutPoints = inBothScripts(`total|points|score|grade|final|bonus|(^|[^e])mark|成績|合計|最終|分([^組布]|$)|` +
		plainHeading.String() + "|" + scaledHeading.String())

	weightHeading = inBothScripts(`\d%|\b0\.\d|weight|權重`)

	// problemHeading matches the heading of the marks for one problem, such as "Q1" or 第一題.
	problemHeading = inBothScripts(`\d|題`)

	// fileHeading matches the heading of the submissions' names, which shows that grading has written a sheet.
	fileHeading = inBothScripts(`^(` + texts.FileColumn.EN + `|` + texts.FileColumn.ZH + `)$`)

	// maximumLabel matches the label of a row that gives each column's maximum.
	maximumLabel = inBothScripts(`滿分|分值|^max(imum)?\.?(points|score|marks?)?$|possible|outof|fullmark`)
)

// statedMaximum matches the words with which a title or a footnote gives the maximum, but not a duration.
var statedMaximum = inBothScripts(`(滿分|總分|\bout of|\bmax(imum)?|(full|total|maximum) (marks?|points))` +
	`[\s:,為是]*\d+|\(\d+ ?(分|points|marks)\)|\d+分(制|滿分)|(共|卷面)\d+分(\P{Han}|$)`)

// readPointsSheet reads a file of points, and applies the first four rules.
func readPointsSheet(file string, class roster) (pointsSheet, error) {
	rows, err := readRows(file, class)
	if err != nil {
		return pointsSheet{}, err
	}

	candidates := class.idColumns(rows)
	if candidates == nil {
		return pointsSheet{}, class.explainNoIDs(file, rows)
	}
	id := candidates[0]
	isStudent := func(r row) bool { return class.has(r.cell(id)) }
	first := slices.IndexFunc(rows, isStudent)

	s := pointsSheet{sheet: newSheet(rows, findHeadings(rows[:first], id))}
	s.id = id
	if heading := s.headings.cell(id); heading != "" && slices.Contains(s.headings.cells[id+1:], heading) {
		return s, s.headings.errorf(texts.HeadingsTwice) // two tables stand side by side
	}
	for i, r := range s.rows {
		switch {
		case isStudent(r):
			s.students = append(s.students, r)
		case (i == 0 || r.cell(id) != "") && r.isHeadings(id): // a submission without a student can have any name
			return s, r.errorf(texts.HeadingsTwice)
		default:
			s.others = append(s.others, r)
		}
	}

	if err := s.chooseColumn(); err != nil {
		return s, err
	}
	return s, cmp.Or(s.checkIDs(class, candidates[1:]), s.checkMaximum())
}

// checkIDs returns an error if a row would be another student's if the IDs were in one of the rival columns.
func (s pointsSheet) checkIDs(class roster, rivals []int) error {
	for _, column := range rivals {
		for _, r := range s.rows {
			student, isKnown := class.find(r.cell(s.id))
			other, hasOther := class.find(r.cell(column))
			if column != s.column && hasOther && (!isKnown || other != student) {
				return r.errorf(texts.WhichIDs, s.id+1, column+1)
			}
		}
	}
	return nil
}

// isHeadings reports whether the row is a further row of headings, given the column of the IDs.
func (r row) isHeadings(id int) bool {
	headsPoints := r.has(plainHeading) && r.width() > 1 && r.lastNumber() < 0
	return !hasDigits(r.cell(id)) && (r.has(idHeading) || headsPoints)
}

// findHeadings returns the index of the headings among the rows above the first student, or -1.
func findHeadings(above []row, id int) int {
	i := slices.IndexFunc(above, func(r row) bool { return r.has(idHeading) || r.has(pointsHeading) })
	if i >= 0 {
		return i
	}
	for i, r := range slices.Backward(above) {
		if r.speaksOfPointsAfter(id) && !hasDigits(r.cell(id)) {
			return i
		}
	}
	return -1
}

func (r row) speaksOfPointsAfter(column int) bool {
	return slices.ContainsFunc(r.columns(aboutPoints), func(i int) bool { return i > column })
}

// chooseColumn sets the column that counts.
func (s *pointsSheet) chooseColumn() error {
	wide := slices.IndexFunc(s.students, func(r row) bool { return s.id > 0 || r.lastNumber() > 1 })
	hasOnlyMarks := wide < 0
	if s.headings.cells == nil && !hasOnlyMarks {
		return s.students[wide].errorf(texts.WhichColumn, s.students[wide])
	}

	columns := s.headings.columns(pointsHeading)
	isDoubtful := false
	if columns == nil {
		columns = s.headings.columns(plainHeading)
		if columns == nil && hasOnlyMarks && !scaledHeading.MatchString(squeeze(s.headings.cell(1))) {
			columns = []int{1}
		}
		isDoubtful = columns == nil || s.headings.speaksOfPointsAfter(columns[0]) || s.headings.has(weightHeading)
	}
	if isDoubtful || len(columns) > 1 || columns[0] == s.id {
		return s.headings.errorf(texts.WhichColumn, s.headings)
	}
	s.column = columns[0]

	if !hasOnlyMarks && (!s.headingsLineUp() || s.headingSpansColumns()) {
		return s.headings.errorf(texts.HeadingsMoved, s.headings)
	}
	return nil
}

// headingsLineUp reports false if a missing or surplus comma may have moved the headings above the wrong columns.
// Rows may well be shorter than the headings, because people leave out the empty cells at the end.
func (s pointsSheet) headingsLineUp() bool {
	count := len(s.headings.cells)
	hasGap := slices.Contains(s.headings.cells[:s.column], "")
	fits := func(r row) bool { return len(r.cells) == count || len(r.cells) < count && !hasGap }
	return slices.ContainsFunc(s.students, fits) && s.usualLastNumber() < s.headings.width()
}

// headingSpansColumns reports whether the heading of the points seems to be a merged cell above several columns of
// numbers. A spreadsheet saves such a heading above the first of them, which is rarely the total.
func (s pointsSheet) headingSpansColumns() bool {
	next := s.column + 1
	isFilled := func(r row) bool { return r.cell(next) != "" }
	return s.headings.cell(next) == "" && s.usualLastNumber() >= next && slices.ContainsFunc(s.rows, isFilled)
}

var firstNumber = regexp.MustCompile(`\d+([.,]\d+)?`)

// checkMaximum returns an error if a title, a footnote or a row gives the points a maximum other than 100.
func (s pointsSheet) checkMaximum() error {
	for _, r := range slices.Concat(s.titles, s.others) {
		mark, _ := parseMark(r.cell(s.column))
		isText := (r.line < s.students[0].line || r.width() == 1) && mark != 100
		if isText && statesOtherMaximum(r.String()) {
			return r.errorf(texts.NotOutOf100, r)
		}
	}

	for _, r := range s.others {
		maximum, err := parseNumber(firstNumber.FindString(squeeze(r.cell(s.column))))
		if err == nil && maximum != 100 && r.has(maximumLabel) {
			return r.errorf(texts.NotOutOf100, r)
		}
	}
	return nil
}

// statesOtherMaximum reports whether text gives a maximum other than 100. The parts of an exam may each have their
// own, if the text also gives 100, or if they add up to that.
func statesOtherMaximum(text string) bool {
	sum := 0
	for _, words := range statedMaximum.FindAllString(width.Fold.String(text), -1) {
		maximum, _ := strconv.Atoi(firstNumber.FindString(words))
		if maximum == 100 {
			return false
		}
		sum += maximum
	}
	return sum != 0 && sum != 100
}

// usualLastNumber returns the column in which most of the rows with a mark have their last number.
func (s pointsSheet) usualLastNumber() (usual int) {
	counts := map[int]int{}
	for _, r := range s.students {
		if last := r.lastNumber(); last >= s.column {
			counts[last]++
			if counts[last] > counts[usual] {
				usual = last
			}
		}
	}
	return usual
}
