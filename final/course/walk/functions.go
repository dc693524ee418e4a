package walk

import (
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
)

// FunctionFiles matches the tables that explain the functions of the book's etcd. The package comment describes them.
const FunctionFiles = "ch*/book/functions.tsv"

// A Note explains the code that begins at a place in the book's etcd.
type Note struct {
	Place
	Text lang.Text // inline Markdown
}

// A Function is a function of the book's etcd, or a method of one of its interfaces, with the note that explains it.
type Function struct {
	Walk string // ID of the walk that lists the function
	Note
	Phases []Note // the parts of a long function
}

// ReadFunctions reads the tables that [FunctionFiles] matches, if there are any. The functions of each walk are
// in reading order. If the tables have mistakes, the error lists each on a line of its own.
func ReadFunctions(top fs.FS) (functions []Function, err error) {
	files, _ := fs.Glob(top, FunctionFiles) // the pattern is well-formed
	for _, file := range files {
		r := bridgeReader{top: top, file: file}
		for cells := range r.rows(4) {
			r.checkWalk(path.Dir(file), cells[0])
			places := r.places(cells[1], BookTag)
			if len(places) != 1 || places[0].Line == 0 || cells[2] == "" || strings.Contains(cells[2]+cells[3], "|") {
				r.add(r.line, "a row has one path:symbol:line, and a note without |")
				continue
			}

			note := Note{places[0], lang.Text{EN: cells[2], ZH: cells[3]}}
			last := len(functions) - 1
			if last >= 0 && functions[last].Path == note.Path && functions[last].Symbol == note.Symbol {
				functions[last].Phases = append(functions[last].Phases, note)
			} else {
				functions = append(functions, Function{Walk: cells[0], Note: note})
			}
		}
		err = errors.Join(err, r.joined())
	}
	return functions, err
}

// Functions returns those of the given functions that w lists.
func (w Walk) Functions(all []Function) []Function {
	return slices.DeleteFunc(slices.Clone(all), func(f Function) bool { return f.Walk != w.ID })
}
