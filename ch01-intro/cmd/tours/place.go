package main

import (
	"fmt"
	"io/fs"
	"regexp"
	"strings"

	"insideetcd/ch01-intro/walk"
)

// place is a folder, or the first line of a file at which a regular expression matches. A line number
// would be wrong as soon as the reader edits the file.
type place struct {
	Directory string `json:"directory,omitempty"`
	File      string `json:"file,omitempty"`
	Pattern   string `json:"pattern,omitempty"`
}

func placeOf(top fs.FS, chapter string, stop walk.Stop) (place, error) {
	name := walk.Find(top, chapter, stop.Path)
	info, err := fs.Stat(top, name)
	switch {
	case err != nil:
		return place{}, fmt.Errorf("no file %s", stop.Path)
	case stop.Symbol == "" && info.IsDir():
		return place{Directory: name}, nil
	case stop.Symbol == "":
		return place{File: name, Pattern: "^."}, nil
	}
	declared, err := walk.Declarations(top, name)
	if err != nil {
		return place{}, err
	}
	d, ok := declared[stop.Symbol]
	if !ok {
		return place{}, fmt.Errorf("%s declares no %s", stop.Path, stop.Symbol)
	}
	source, err := fs.ReadFile(top, d.File)
	if err != nil {
		return place{}, err
	}
	return place{File: d.File, Pattern: pattern(string(source), d.NameEnd)}, nil
}

// pattern matches the line of a name from its beginning to the end of that name. If an earlier line begins
// in the same way, as a field of another type may, the pattern goes on line by line until the two differ.
// It means the same in Go and in JavaScript.
func pattern(source string, nameEnd int) string {
	begin := strings.LastIndex(source[:nameEnd], "\n") + 1
	p := "^" + regexp.QuoteMeta(source[begin:nameEnd]) + `\b`
	for line := range strings.Lines(source[nameEnd:]) {
		if regexp.MustCompile("(?m)" + p).FindStringIndex(source)[0] == begin {
			break
		}
		p += regexp.QuoteMeta(line)
	}
	return p
}
