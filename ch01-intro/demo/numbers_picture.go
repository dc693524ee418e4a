package demo

import (
	"fmt"
	"slices"

	"insideetcd/ch01-intro/support/lang"
)

// A Sheet is the data behind the animation named "numbers". It is a table with one column per
// request, and one row for each value that is sampled after every request.
type Sheet struct {
	story     lang.Story
	Name      string      `json:"name"`    // prefix for the names of the sheet's frames
	Columns   [][2]string `json:"columns"` // a two-line heading for each column
	Rows      []*Row      `json:"rows"`
	At        int         `json:"at"`                  // the selected column, or -1 for none
	Compacted int         `json:"compacted,omitempty"` // number of leading columns that can no longer be read
}

// A Row tracks one value across the requests of a [Sheet].
type Row struct {
	Owner  string     `json:"owner"` // heading of the row's group: an entry in numberWords, or a key in the store
	Name   string     `json:"name"`
	Cells  []string   `json:"cells"`            // one per column, or "" where there is no value
	Broken []int      `json:"broken,omitempty"` // columns to mark as wrong
	Ask    func() any `json:"-"`                // samples the current value
}

// NewSheet returns a sheet with the given rows and no columns.
func NewSheet(story lang.Story, name string, rows ...[]*Row) *Sheet {
	return &Sheet{story: story, Name: name, Rows: slices.Concat(rows...)}
}

// Add adds a column for a request, fills it by sampling every row, and draws a frame of the animation.
// The frame's name is the sheet's name followed by the number of the column, counting from 1.
func (s *Sheet) Add(request, detail string, sentence lang.Text) {
	s.At = len(s.Columns)
	s.Columns = append(s.Columns, [2]string{request, detail})
	for _, r := range s.Rows {
		r.Cells = append(r.Cells, cell(r.Ask()))
	}
	s.story.Draw(fmt.Sprint(s.Name, " ", s.At+1), s, sentence)
}

func cell(v any) string {
	if text := fmt.Sprint(v); text != "0" {
		return text
	}
	return ""
}
