package walk

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
)

// Read returns the walks of all chapters in one language. The walks are in the order of the book, with
// each "Why so?" walk (which explains a design decision) after the other walks for its section. A
// walk that has mistakes is omitted, and the error lists each mistake with its file name and line
// number.
func Read(top fs.FS, l lang.Language) ([]Walk, error) {
	files, _ := fs.Glob(top, "ch*/book/en/*.*") // the pattern is well-formed
	if len(files) == 0 {
		return nil, errors.New("no walks here: run this in the top folder of the project")
	}

	var walks []Walk
	var errs []error
	for _, file := range files {
		chapter, _, _ := strings.Cut(file, "/")
		w, err := read(top, Walk{Chapter: chapter, ID: strings.TrimSuffix(path.Base(file), ".md"), In: l})
		errs = append(errs, err)
		if err == nil {
			walks = append(walks, w)
		}
	}

	order := func(w Walk) string { return strings.Replace(w.ID, "-", "~", 1) } // ~ sorts after all letters
	slices.SortFunc(walks, func(a, b Walk) int { return cmp.Compare(order(a), order(b)) })
	return walks, errors.Join(errs...)
}

// read parses one walk. If the walk is a translation, it is also checked against the English version.
func read(top fs.FS, w Walk) (Walk, error) {
	if !walkID.MatchString(w.ID) {
		return w, fmt.Errorf("%s:1: a walk is named like 2.2.md, 3.1.5a.md or 6.2.1-btree.md", w.File())
	}
	text, err := fs.ReadFile(top, w.File())
	if err != nil {
		return w, err
	}
	w, err = Parse(w, string(text))
	if err != nil || w.In == lang.English {
		return w, err
	}

	english, err := read(top, Walk{Chapter: w.Chapter, ID: w.ID})
	if err != nil {
		return w, fmt.Errorf("%s:1: fix the English walk first", w.File())
	}
	return w, compare(w, english)
}

// compare returns an error that lists the ways in which the structure of w differs from the English
// version.
func compare(w, english Walk) error {
	e := mistakes{file: w.File()}
	counts := func(w Walk) string {
		return fmt.Sprintf("%d questions at the top, %d stops, %d bugs, %d answers",
			len(w.Questions), len(w.Stops), len(w.Bugs), w.Answers)
	}
	if counts(w) != counts(english) {
		e.add(1, "%s; in English %s", counts(w), counts(english))
		return e.joined()
	}

	for i, example := range w.Examples() {
		if !slices.Equal(example.Commands, english.Examples()[i].Commands) {
			e.add(max(example.Line, 1), "the commands are not those of the English walk")
		}
	}
	for i, stop := range w.Stops {
		if stop.Path != english.Stops[i].Path || stop.Symbol != english.Stops[i].Symbol {
			e.add(stop.Line, "stop %d is not the one of the English walk", i+1)
		}
	}
	return e.joined()
}

// The mistakes type collects the errors found in one file, and prefixes each with its position.
type mistakes struct {
	file string
	errs []error
}

func (e *mistakes) add(line int, format string, args ...any) {
	e.errs = append(e.errs, fmt.Errorf("%s:%d: %s", e.file, line, fmt.Sprintf(format, args...)))
}

func (e *mistakes) joined() error { return errors.Join(e.errs...) }
