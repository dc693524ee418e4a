package main

import (
	"errors"
	"io/fs"
	"path"
	"regexp"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/course/walk"
)

var (
	// questionsPart matches the generated list of questions in a guide, including its markers.
	questionsPart = regexp.MustCompile(`(?s)<!-- generated questions -->\n.*?<!-- end -->`)

	// stepsPart matches the generated part of a path's page in the same way.
	stepsPart = regexp.MustCompile(`(?s)<!-- generated steps -->\n.*?<!-- end -->`)

	// glossaryRow matches a row of the glossary's table. Group 2 captures the second cell. Groups 1, 3
	// and 4 capture the rest of the row, except for the third cell, which is not captured.
	glossaryRow = regexp.MustCompile(`(?m)^(\| [^|\n]+ \| )([^|\n]+)( \| )[^|\n]+( \|.*)`)
)

// A guide is one language's version of a document, such as the project's README.
type guide struct {
	top   fs.FS
	file  string
	in    lang.Language
	walks []walk.Walk // all of the project's lessons and walks, in the guide's language
	paths []walk.Path
}

// guides returns the generated text of every guide in every language. A guide is a document, such as a
// README, that has a version in Traditional Chinese and is not a lesson.
func guides(top fs.FS) (output, error) {
	var names []string
	for _, pattern := range []string{"*", "*/*", "*/*/*", "final/course/*/*"} {
		found, _ := fs.Glob(top, lang.Traditional.Document(pattern)) // the pattern is well-formed
		for _, file := range found {
			name := strings.TrimSuffix(file, lang.Traditional.Document(""))
			if path.Base(name) != "README" || walk.LessonID(path.Dir(name)) == "" {
				names = append(names, name)
			}
		}
	}

	paths, _ := walk.ReadPaths(top) // the walks function reports any mistakes
	files := output{}
	var errs []error
	for _, l := range lang.All {
		all, _ := walksIn(top, l) // likewise
		for _, name := range names {
			g := guide{top: top, file: l.Document(name), in: l, walks: all, paths: paths}
			text, err := g.page(name)
			if err != nil {
				errs = append(errs, err)
				continue
			}
			files[g.file] = []byte(text)
		}
	}
	return files, errors.Join(errs...)
}

// page returns the guide's text with its generated parts filled in, preceded by links to the other
// languages. The name parameter is the guide's path without the language suffix and file extension.
func (g guide) page(name string) (string, error) {
	text, err := readGuide(g.top, name, g.in)
	text = questionsPart.ReplaceAllLiteralString(text, generated("questions", g.questions()))
	for _, p := range g.paths {
		if p.FileIn(g.in) == g.file {
			text = stepsPart.ReplaceAllLiteralString(text, generated("steps", g.steps(p, walk.TitleOf(text))))
		}
	}
	if path.Base(g.file) == "GLOSSARY.md" {
		text = simplifiedColumn(text)
	}

	links := languageLinks(g.in, func(l lang.Language) string { return l.Document(name) })
	return generated("", links) + "\n\n" + text, err
}

// readGuide returns the Markdown of the named document in language l, without its links to the other
// languages. Simplified Chinese is not written by hand, so readGuide converts it from Traditional.
func readGuide(top fs.FS, name string, l lang.Language) (string, error) {
	if l == lang.Simplified {
		text, err := readGuide(top, name, lang.Traditional)
		return lang.Simplify(text), err
	}
	text, err := fs.ReadFile(top, l.Document(name))
	return walk.WithoutLanguages(string(text)), err
}

// simplifiedColumn fills in the glossary's third column by converting the Traditional Chinese terms in
// its second column to Simplified Chinese.
func simplifiedColumn(text string) string {
	return glossaryRow.ReplaceAllStringFunc(text, func(row string) string {
		m := glossaryRow.FindStringSubmatch(row)
		if m[2] == lang.Traditional.Name() { // the row of headings
			return row
		}
		return m[1] + m[2] + m[3] + lang.Simplify(m[2]) + m[4]
	})
}

// questions returns a list of the questions that each walk answers, grouped by chapter.
// A chapter without walks gets no heading.
func (g guide) questions() string {
	var list, heading string
	for _, w := range g.walks {
		link := linkTo(g.file, w.Title, w.File())
		if w.IsLesson() {
			heading = "\n### " + link + "\n"
		} else {
			list += heading + "\n" + link + "\n- " + strings.Join(w.Questions, "\n- ") + "\n"
			heading = ""
		}
	}
	return list
}
