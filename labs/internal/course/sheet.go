package course

import (
	"regexp"
	"slices"

	"insideetcd/labs/internal/texts"
)

// A sheet is the class list, a file of points, or the teacher's decisions.
type sheet struct {
	titles   []row // the rows above the headings
	headings row   // has no cells if the file has no headings
	rows     []row // the rows below the headings
	id       int   // the column with the students' IDs
}

// newSheet divides rows at the headings, whose index is top, or -1 if there are none. It drops the copies of the
// titles and the headings with which a long list begins each page.
func newSheet(rows []row, top int) sheet {
	if top < 0 {
		return sheet{rows: rows}
	}

	isCopy := func(r row) bool {
		return slices.ContainsFunc(rows[:top+1], func(above row) bool { return slices.Equal(r.cells, above.cells) })
	}
	return sheet{titles: rows[:top], headings: rows[top], rows: slices.DeleteFunc(rows[top+1:], isCopy)}
}

// likeAnID matches what could be the ID of a student who is not in the roster, or is mistyped.
var likeAnID = regexp.MustCompile(`^[A-Za-z]*\d\d\w*$`)

// readList reads the class list or the decisions, whose headings are in the first row that has the given one. Nothing
// would show that one of their rows is missing, so a title that may be such a row is an error. The class is empty if
// the file is the class list itself.
func readList(file string, class roster, heading *regexp.Regexp) (sheet, error) {
	rows, err := readRows(file, class)
	if err != nil {
		return sheet{}, err
	}

	s := newSheet(rows, slices.IndexFunc(rows, func(r row) bool { return r.has(heading) }))
	if columns := s.headings.idHeadings(); columns != nil {
		s.id = columns[0]
	}
	for _, title := range s.titles {
		id := plainID(title.cell(s.id))
		if class.has(firstWord.FindString(id)) || title.width() > 1 && likeAnID.MatchString(id) {
			return sheet{}, title.errorf(texts.AboveHeadings, title)
		}
	}
	return s, nil
}
