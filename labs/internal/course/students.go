package course

import (
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/texts"

	"golang.org/x/text/width"
)

// studentID matches the IDs that are safe to use both as a file name and in a spreadsheet cell.
var studentID = regexp.MustCompile(`^[\pL\pN][\pL\pN._@-]{0,63}$`)

// CheckStudent returns an error if id is not a valid student ID. Full-width digits and letters are not allowed,
// because such an ID would look right, but would get another trace and match nobody in the class.
func CheckStudent(id string) error {
	if !studentID.MatchString(id) || width.Fold.String(id) != id {
		return texts.Errorf(texts.NoStudentID, id)
	}
	return nil
}

// idHeading matches the headings that learning platforms and registrars use for the column of IDs.
var idHeading = inBothScripts(`^((student_?|s|sisuser)?id|idnumber|(學生)?學工?號(/工號)?)$`)

// studentHeading matches the heading that grading gives the IDs. Next to an [idHeading], such a column holds names.
var studentHeading = regexp.MustCompile(`(?i)^student$`)

// idHeadings returns the columns in which the row has a heading for IDs, with those of [studentHeading] last.
func (r row) idHeadings() []int { return append(r.columns(idHeading), r.columns(studentHeading)...) }

// nameHeading matches the headings of columns that contain a student's name or a part of it.
var nameHeading = inBothScripts(`^((full|first|last|sur|given|family|student)?_?name|(學生)?姓名|姓|名字?)$`)

// pageFurniture matches the page numbers, totals and lines for signatures in a registrar's class list.
var pageFurniture = inBothScripts(`\d *[頁人]|頁碼|人數|簽[名字章]|教師|日期|時間|\bpage \d|signature|(instructor|teacher|date):`)

// A roster lists the students of a class.
type roster struct {
	ids   []string
	names []string       // "" if the class list has no names
	index map[string]int // maps each ID, in lower case, to its index in ids

	// numbers holds the value of each ID that is a number. A spreadsheet keeps the value, but drops leading zeros.
	numbers map[float64]bool

	isName map[string]bool // holds the names, after [squeeze]
}

// newRoster returns a roster with the given IDs, and without names.
func newRoster(ids []string) roster {
	class := roster{index: map[string]int{}, numbers: map[float64]bool{}, isName: map[string]bool{}}
	for _, id := range ids {
		class.add(id, "")
	}
	return class
}

// plainID removes the marks with which people and exports make a spreadsheet treat an ID as text.
func plainID(cell string) string { return strings.Trim(cell, `'="`) }

// find returns the index of the student with the given ID. IDs are used as file names, which are not case-sensitive
// on Windows and macOS, so letter case makes no difference.
func (c roster) find(id string) (student int, ok bool) {
	student, ok = c.index[strings.ToLower(plainID(width.Fold.String(id)))]
	return student, ok
}

func (c roster) has(id string) bool {
	_, ok := c.find(id)
	return ok
}

// findDespiteZeros is like find, but returns the student's ID. An unknown ID also matches if it differs only in
// leading zeros from that of exactly one student.
func (c roster) findDespiteZeros(id string) (student string, ok bool) {
	if i, ok := c.find(id); ok {
		return c.ids[i], true
	}

	differs := func(other string) bool { return strings.TrimLeft(other, "0") != strings.TrimLeft(plainID(id), "0") }
	matches := slices.DeleteFunc(slices.Clone(c.ids), differs)
	if len(matches) != 1 {
		return "", false
	}
	return matches[0], true
}

var firstWord = regexp.MustCompile(`[\pL\pN._@-]+`)

// idColumns returns the columns that may be the one with the students' IDs, from left to right. Ranks, partners or
// marks can look like IDs too, and the right column may have typing errors, so the highest count alone proves nothing.
// A column qualifies if it has at least half as many different IDs of the class as the best one. If some of those
// have a heading for IDs, idColumns returns only them, unless the first merely numbers the rows and is not the best.
func (c roster) idColumns(rows []row) (columns []int) {
	type place struct{ student, column int }
	seen, counts, firstRow := map[place]bool{}, map[int]int{}, map[int]int{}
	most := 0
	for i, r := range slices.Backward(rows) {
		for column, cell := range r.cells {
			student, ok := c.find(cell)
			if !ok {
				continue
			}

			firstRow[column] = i
			if !seen[place{student, column}] {
				seen[place{student, column}] = true
				counts[column]++
				most = max(most, counts[column])
			}
		}
	}

	var headed []int
	for _, column := range slices.Sorted(maps.Keys(counts)) {
		if 2*counts[column] < most {
			continue
		}
		columns = append(columns, column)
		isHeading := func(r row) bool { return slices.Contains(r.idHeadings(), column) }
		if slices.ContainsFunc(rows[:firstRow[column]], isHeading) {
			headed = append(headed, column)
		}
	}
	if headed == nil || counts[headed[0]] < most && numbersRows(rows, headed[0]) {
		return columns
	}
	return headed
}

// numbersRows reports whether the numbers in a column are 1, 2, 3 and so on.
func numbersRows(rows []row, column int) bool {
	next := 1
	for _, r := range rows {
		number, err := strconv.Atoi(r.cell(column))
		if err != nil {
			continue
		}
		if number != next {
			return false
		}
		next++
	}
	return true
}

// namesOnlyOthers reports whether cells have the name of a classmate, but not that of the student.
func (c roster) namesOnlyOthers(student int, cells []string) (found bool) {
	for _, cell := range cells {
		name := squeeze(cell)
		if name == "" || !c.isName[name] {
			continue
		}
		if name == squeeze(c.names[student]) {
			return false
		}
		found = true
	}
	return found
}

// scientific matches a long ID that a spreadsheet has rounded, such as 2.02401E+11.
var scientific = regexp.MustCompile(`(?i)^[\d.,]+E\+\d+$`)

// isDamaged reports whether an unknown ID looks as if a spreadsheet had treated it, or the class list, as numbers.
func (c roster) isDamaged(id string) bool {
	number, err := strconv.ParseFloat(plainID(id), 64)
	return err == nil && c.numbers[number] || scientific.MatchString(id)
}

// explainNoIDs returns the error for a file whose rows have no ID of the class.
func (c roster) explainNoIDs(file string, rows []row) error {
	damaged := slices.DeleteFunc(rows, func(r row) bool { return !slices.ContainsFunc(r.cells, c.isDamaged) })
	if len(damaged) > 0 {
		return listRows(texts.IDsAsNumbers, damaged, maxBadRows)
	}
	return texts.Errorf(texts.NoIDs, file, c.ids[0])
}

// ReadClass returns the IDs of the students listed in a CSV file, and notes for the teacher.
func ReadClass(file string, in lang.Language) (students, warnings []string, err error) {
	n := notes{in: in}
	class, err := readRoster(file, &n)
	return class.ids, n.warnings, err
}

// readRoster reads the class list. It skips and names further rows of headings, and rows with neither a name nor a
// valid ID. A row with a name but no valid ID is an error, because it may be that of a student.
func readRoster(file string, notes *notes) (roster, error) {
	s, err := readList(file, roster{}, idHeading)
	switch {
	case err != nil:
		return roster{}, err
	case s.headings.cells == nil:
		return roster{}, texts.Errorf(texts.NoClass, file)
	case len(s.headings.columns(idHeading)) > 1:
		return roster{}, s.headings.errorf(texts.SeveralIDHeadings, s.headings)
	}

	class := newRoster(nil)
	nameColumns := s.headings.columns(nameHeading)
	var skipped []row
	for _, r := range s.rows {
		id, name := plainID(r.cell(s.id)), r.join(nameColumns)
		err := CheckStudent(id)
		isHeadings := !hasDigits(id) && (r.has(idHeading) || r.has(nameHeading))
		switch {
		case scientific.MatchString(id):
			return roster{}, listRows(texts.IDsAsNumbers, []row{r}, 1)
		case isHeadings && r.has(idHeading) && !idHeading.MatchString(squeeze(id)):
			return roster{}, r.errorf(texts.HeadingsTwice)
		case isHeadings || pageFurniture.MatchString(id) || err != nil && !r.hasName(nameColumns):
			skipped = append(skipped, r)
		case err != nil:
			return roster{}, r.errorf(texts.NoStudentRow, r, err)
		case class.has(id):
			return roster{}, r.errorf(texts.StudentTwice, id)
		default:
			class.add(id, name)
		}
	}

	if class.ids == nil {
		return roster{}, texts.Errorf(texts.NoClass, file)
	}
	notes.warnAbout(texts.SkippedRows, skipped)
	return class, nil
}

// hasName reports whether a row of the class list may contain a name. If the list has no heading for names, hasName
// looks at all cells.
func (r row) hasName(nameColumns []int) bool {
	name := r.join(nameColumns)
	if nameColumns == nil {
		name = r.String()
	}
	return name != "" && !pageFurniture.MatchString(name)
}

func (c *roster) add(id, name string) {
	if number, err := strconv.ParseFloat(id, 64); err == nil {
		c.numbers[number] = true
	}
	c.index[strings.ToLower(id)] = len(c.ids)
	c.ids = append(c.ids, id)
	c.names = append(c.names, name)
	c.isName[squeeze(name)] = true
}
