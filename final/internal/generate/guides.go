package main

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/walk"
)

var (
	// namedPart matches a generated block in a guide, including its markers, and captures the block's name.
	namedPart = regexp.MustCompile(`(?s)<!-- generated (\w+) -->\n.*?<!-- end -->`)

	// glossaryRow matches a row of the glossary's table. Group 2 captures the second cell. Groups 1, 3
	// and 4 capture the rest of the row, except for the third cell, which is not captured.
	glossaryRow = regexp.MustCompile(`(?m)^(\| [^|\n]+ \| )([^|\n]+)( \| )[^|\n]+( \|.*)`)

	contentsHead = lang.Text{EN: "| guide | walks |", ZH: "| 指南 | 導讀 |"}
	walksHead    = lang.Text{EN: "| walk | what it answers |", ZH: "| 導讀 | 回答的問題 |"}
	bugsHead     = lang.Text{EN: "| what goes wrong | walk |", ZH: "| 問題 | 導讀 |"}
)

// A guide is one language's version of a document, such as a chapter's README.
type guide struct {
	top   fs.FS
	file  string
	in    lang.Language
	walks []walk.Walk // all of the project's walks (guided tours of the code), in the guide's language
}

// guideParts maps the name of a generated block in a document to the function that produces its text.
// The text goes between the markers <!-- generated NAME --> and <!-- end -->.
var guideParts = map[string]func(guide) string{
	"contents":  guide.contents,
	"walks":     guide.walkTable,
	"questions": guide.questions,
	"bugs":      guide.bugs,
	"figure":    guide.figure,
}

// guides returns the generated text of every guide in every language. A guide is a document, such as a
// README, that has a version in Traditional Chinese.
func guides(top fs.FS) (output, error) {
	var names []string
	for _, pattern := range []string{"*", "*/*", "*/*/*"} {
		found, _ := fs.Glob(top, lang.Traditional.Document(pattern)) // the pattern is well-formed
		for _, file := range found {
			names = append(names, strings.TrimSuffix(file, lang.Traditional.Document("")))
		}
	}

	files := output{}
	var errs []error
	for _, l := range lang.All {
		all, _ := walksIn(top, l) // the walks function reports any mistakes
		for _, name := range names {
			g := guide{top: top, file: l.Document(name), in: l, walks: all}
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
	text = namedPart.ReplaceAllStringFunc(text, func(old string) string {
		part := namedPart.FindStringSubmatch(old)[1]
		if guideParts[part] == nil {
			err = fmt.Errorf("%s: unknown generated part %q", g.file, part)
			return old
		}
		return generated(part, guideParts[part](g))
	})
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

func (g guide) link(w walk.Walk) string { return linkTo(g.file, w.Title, w.File()) }

// chapter returns a link to a chapter's README, labeled with the README's title.
func (g guide) chapter(folder string) string {
	text, _ := readGuide(g.top, folder+"/README", g.in) // the guides function reports a missing file
	return linkTo(g.file, walk.TitleOf(text), g.in.Document(folder+"/README"))
}

// beginsChapter reports whether g.walks[i] is the first of its chapter's guided tours.
func (g guide) beginsChapter(i int) bool { return i == 0 || g.walks[i-1].Chapter != g.walks[i].Chapter }

// contents returns the table of contents. It has a row for each chapter, with links to all of that
// chapter's walks (guided tours of the code).
func (g guide) contents() string {
	table := contentsHead.In(g.in) + "\n|---|---|"
	for i, w := range g.walks {
		if g.beginsChapter(i) {
			table += "\n| **" + g.chapter(w.Chapter) + "** | " + g.link(w) + " |"
		} else {
			table = strings.TrimSuffix(table, " |") + " · " + g.link(w) + " |"
		}
	}
	return table + "\n"
}

// walkTable returns a table of the walks (guided tours of the code) in the guide's chapter. Each row
// shows the first two questions that the walk answers.
func (g guide) walkTable() string {
	table := walksHead.In(g.in) + "\n|---|---|\n"
	for _, w := range g.walks {
		if w.Chapter == path.Dir(g.file) {
			questions := w.Questions[:min(2, len(w.Questions))]
			table += "| " + g.link(w) + " | " + strings.Join(questions, "<br>") + " |\n"
		}
	}
	return table
}

// pictured lists, for each chapter, the ID of the walk (a guided tour of the code) whose figure is shown
// in the chapter's README.
var pictured = []string{"1.2", "2.2", "3.1.4", "4.2.2-channels", "5.1.3", "6.2.1d", "7.3.3b", "8.2.2"}

// figure returns the Markdown for the figure that represents the guide's chapter, with a link to the
// [walk.Walk] that the figure comes from.
func (g guide) figure() string {
	for _, w := range g.walks {
		if w.Chapter == path.Dir(g.file) && slices.Contains(pictured, w.ID) && len(w.Cues) > 0 {
			return figure(g.file, w) + " → " + g.link(w) + "\n"
		}
	}
	return ""
}

// questions returns a list of the questions that each [walk.Walk] answers, grouped by chapter.
func (g guide) questions() string {
	var list string
	for i, w := range g.walks {
		if g.beginsChapter(i) {
			list += "\n## " + g.chapter(w.Chapter) + "\n"
		}
		list += "\n" + g.link(w) + "\n- " + strings.Join(w.Questions, "\n- ") + "\n"
	}
	return list
}

// bugs returns a Markdown table of planted bugs, which are mistakes inserted on purpose to show why a
// piece of code is needed. Each row links to the page that demonstrates the bug.
func (g guide) bugs() string {
	table := bugsHead.In(g.in) + "\n|---|---|\n"
	for _, w := range g.walks {
		for _, bug := range w.Bugs {
			table += "| " + strings.TrimPrefix(bug.Heading, walk.BugHeading.In(g.in)) + " | " + g.link(w) + " |\n"
		}
	}
	return table
}
