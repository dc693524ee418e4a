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

// lastLesson is the folder of lesson 9, which has no chapter in the book.
const lastLesson = "final/course/drill"

// LessonID returns the number of the lesson that a folder's README holds, or "" if it holds none.
func LessonID(folder string) string {
	if folder == lastLesson {
		return "9"
	}
	if isChapter, _ := path.Match("ch0?*", folder); isChapter {
		return folder[3:4]
	}
	return ""
}

// Read returns the lessons and walks of all chapters in one language. They are in the order of the book.
// Each lesson comes before the walks of its chapter, and a walk that explains a design decision comes
// after the other walks for its section. A page that has mistakes is omitted, and the error lists each
// mistake with its file name and line number.
func Read(top fs.FS, l lang.Language) ([]Walk, error) {
	files, _ := fs.Glob(top, "ch*/book/en/*.*") // the patterns are well-formed
	if len(files) == 0 {
		return nil, errors.New("no walks here: run this in the top folder of the project")
	}

	var pages []Walk
	for _, file := range files {
		chapter, _, _ := strings.Cut(file, "/")
		pages = append(pages, Walk{Chapter: chapter, ID: strings.TrimSuffix(path.Base(file), ".md"), In: l})
	}
	for _, pattern := range []string{"ch0*", lastLesson} {
		lessons, _ := fs.Glob(top, pattern+"/README.md")
		for _, file := range lessons {
			pages = append(pages, Walk{Chapter: path.Dir(file), ID: LessonID(path.Dir(file)), In: l})
		}
	}

	var walks []Walk
	var errs []error
	for _, page := range pages {
		w, err := read(top, page)
		errs = append(errs, err)
		if err == nil {
			walks = append(walks, w)
		}
	}

	order := func(w Walk) string { return strings.Replace(w.ID, "-", "~", 1) } // ~ sorts after all letters
	slices.SortFunc(walks, func(a, b Walk) int { return cmp.Compare(order(a), order(b)) })
	return walks, errors.Join(errs...)
}

// Neighbors returns the pages before and after all[i] that are of the same kind, lesson or walk. A
// page that does not exist has an empty ID.
func Neighbors(all []Walk, i int) (previous, next Walk) {
	for j, w := range all {
		switch {
		case w.IsLesson() != all[i].IsLesson():
		case j < i:
			previous = w
		case j > i:
			return previous, w
		}
	}
	return previous, Walk{}
}

// read parses one page. If the page is a translation, it is also checked against the English version.
func read(top fs.FS, w Walk) (Walk, error) {
	if !pageID.MatchString(w.ID) {
		return w, fmt.Errorf("%s/book/en/%s.md:1: a walk is named like 2.2.md, 3.1.5a.md or 6.2.1-btree.md", w.Chapter, w.ID)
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
		return w, fmt.Errorf("%s:1: fix the English page first", w.File())
	}
	return w, compare(w, english)
}

// compare returns an error that lists the ways in which the structure of w differs from the English
// version.
func compare(w, english Walk) error {
	e := mistakes{file: w.File()}
	counts := func(w Walk) string {
		return fmt.Sprintf("%d questions at the top, %d sections, %d stops or excerpts, %d commands, %d cues, %d answers",
			len(w.Questions), len(w.Sections), len(w.Stops), len(w.Runs), len(w.Cues), w.Answers)
	}
	if counts(w) != counts(english) {
		e.add(1, "%s; in English %s", counts(w), counts(english))
		return e.joined()
	}

	for i, run := range w.Runs {
		if run.Command != english.Runs[i].Command || len(run.Outputs) != len(english.Runs[i].Outputs) {
			e.add(run.Line, "the command, or the number of blocks of its output, differs from the English page")
		}
	}
	for i, cue := range w.Cues {
		if (cue.Figure == "") != (english.Cues[i].Figure == "") {
			e.add(cue.Line, "this is a figure in one language, and only a cue in the other")
		}
	}
	for i, stop := range w.Stops {
		if !w.IsLesson() && (stop.Path != english.Stops[i].Path || stop.Symbol != english.Stops[i].Symbol) {
			e.add(stop.Line, "stop %d is not the one of the English walk", i+1)
		}
		if (stop.Difference == "") != (english.Stops[i].Difference == "") {
			e.add(stop.Line, "only one language says how our code differs at stop %d", i+1)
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
