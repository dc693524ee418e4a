package companion

import (
	"fmt"
	"html/template"
	"io/fs"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/walk"
)

// A book holds the data that all pages in one language share. It is loaded from the project's files only once.
type book struct {
	walks  []walk.Walk
	titles map[string]string // the title of each chapter, by folder

	indexOnce sync.Once
	index     []entry // the search index
}

func readBook(project fs.FS, l lang.Language) *book {
	b := &book{titles: map[string]string{}}
	if project == nil {
		return b
	}

	b.walks, _ = walk.Read(project, l) // a malformed walk is left out, and is shown as a plain document
	for _, w := range b.walks {
		guide, _ := fs.ReadFile(project, l.Document(w.Chapter+"/README"))
		b.titles[w.Chapter] = walk.TitleOf(string(guide))
	}
	return b
}

// A reading is a walk (a guided tour of the code) that has been prepared for the template pages/read.html.
type reading struct {
	walk.Walk
	Number, Subject       string // the two parts of the title, such as "2.2" and the words after it
	Guide, Previous, Next link   // the chapter's README, and the neighboring walks
	Sections              []section
	Pane                  *pane // nil if the walk has no picture
}

// A section is the part of a walk under one heading, or the introduction before the first heading. A section that
// discusses one declaration in the code is called a stop.
type section struct {
	ID, Heading string
	Stop        int           // the number of the stop, or 0 if the section is not a stop
	Code        *code         // the stop's code, or nil
	Example     *walk.Example // the section's commands to run, or nil
	Before      template.HTML // the text before the example
	HTML        template.HTML // the remaining text
}

// stopID returns the HTML ID of a walk's nth stop, counting from 1. A stop is a section about one declaration.
func stopID(n int) string { return fmt.Sprint("stop", n) }

// answeredAt matches the note at the end of a walk's opening question that says where to find the answer.
// The note names either stops, as in "(stops 5 and 6)", or a section heading, in English or Chinese.
// Chinese headings are matched mostly by their length, so that the pattern works for both Traditional
// and Simplified Chinese.
var answeredAt = regexp.MustCompile(
	`(?m)\((?:stops? (\d+)[^)]*|(Without this rule)|A bug of the book's etcd)\)$` +
		`|（(?:第(\d+)[^）]*站|(\p{Han}{6})|..etcd的..)）$`)

// answerOf returns the URL fragment of the section that answers one of a walk's opening questions. It returns "" if
// the question does not say where it is answered.
func answerOf(question string) string {
	m := answeredAt.FindStringSubmatch(question)
	if m == nil {
		return ""
	}

	stop := m[1] + m[3] // only one of the two languages can have matched
	withoutRule := m[2] + m[4]
	switch {
	case stop != "":
		return "#stop" + stop
	case withoutRule != "":
		return "#" + exampleID(1)
	}
	return "#" + exampleID(2)
}

// These patterns match two parts of a walk that go generate writes: the navigation links at the end, and the code
// excerpts. The web page removes both, because it renders its own navigation and code.
var (
	navigation = regexp.MustCompile(`(?s)<!-- generated -->\n[^\n]*\n<!-- end -->\n\z`)
	excerpt    = regexp.MustCompile(
		`(?s)<!-- generated(?: solution of ([^>]*))? -->\n(?:<details>|` + "```" + `).*?<!-- end -->`)
)

// read renders the walk p.book.walks[at]. text is the current content of the walk's Markdown file.
func (c *companion) read(p *page, at int, text string) {
	w, err := walk.Parse(p.book.walks[at], text)
	english, errEnglish := c.english(w)
	if err != nil || errEnglish != nil || len(english.Stops) != len(w.Stops) { // someone is editing the walk
		c.document(p, w.File(), text)
		return
	}

	guide := link{Text: p.book.titles[w.Chapter], URL: p.Link(w.In.Document(w.Chapter + "/README"))}
	r := reading{Walk: w, Subject: w.Title, Guide: guide}
	if !w.IsWhy() {
		r.Number, r.Subject, _ = strings.Cut(w.Title, " ")
	}
	if at > 0 {
		r.Previous = link{Text: p.book.walks[at-1].Title, URL: p.Link(p.book.walks[at-1].File())}
	}
	if at+1 < len(p.book.walks) {
		r.Next = link{Text: p.book.walks[at+1].Title, URL: p.Link(p.book.walks[at+1].File())}
	}
	for i, chunk := range walk.Chunks(navigation.ReplaceAllString(text, "")) {
		r.Sections = append(r.Sections, c.section(p, w, english, i, chunk))
	}

	p.Title = w.Title
	p.Modules = []string{"read.js"}
	p.Content = &r
	p.path = w.FileIn
	c.addPane(p, &r, english)
	p.render(http.StatusOK, "read")
}

// english returns the English version of a walk. Only that version specifies which lines of code to show.
func (c *companion) english(w walk.Walk) (walk.Walk, error) {
	w.In = lang.English
	text, err := fs.ReadFile(c.Project, w.File())
	if err != nil {
		return w, err
	}
	return walk.Parse(w, string(text))
}

// section renders the ith section of a walk, whose Markdown is in chunk.
func (c *companion) section(p *page, w, english walk.Walk, i int, chunk walk.Text) section {
	if i == 0 {
		linked := answeredAt.ReplaceAllStringFunc(w.Intro.Markdown, func(pointer string) string {
			return "[" + pointer + "](" + answerOf(pointer) + ")"
		})
		return section{ID: "intro", HTML: markdown(linked)}
	}
	heading, body, _ := strings.Cut(chunk.Markdown, "\n")
	s := section{ID: fmt.Sprint("part", i), Heading: strings.TrimPrefix(heading, "## ")}

	if n := slices.IndexFunc(w.Stops, func(stop walk.Stop) bool { return stop.Line == chunk.Line }); n >= 0 {
		s.Stop = n + 1
		s.ID = stopID(s.Stop)
		s.Heading = w.Stops[n].Subject
		s.Code = c.stopCode(p, english, english.Stops[n])

		// The page shows the current code separately, so remove the excerpt from the text.
		if m := excerpt.FindStringSubmatch(body); m != nil && s.Code != nil {
			body = strings.Replace(body, m[0], "", 1)
			s.Code.SolutionOf = m[1]
		}
	}

	for n, e := range w.Examples() {
		if e.Line == chunk.Line {
			s.ID = exampleID(n)
			s.Example = &e
			s.Before = markdown(e.Before.Markdown)
			body = e.Text.Markdown
		}
	}

	if s.Heading == walk.ThinkHeading.In(w.In) {
		s.ID = "think"
	}
	s.HTML = markdown(body)
	return s
}

// exampleID returns the HTML ID of the example with index n in walk.Walk.Examples.
func exampleID(n int) string {
	switch n {
	case 0:
		return "try"
	case 1:
		return "without"
	}
	return fmt.Sprint("bug", n-1)
}

// stopCode returns the current code of the declaration discussed at stop s of the walk w. It returns nil
// if the declaration is missing, as it may be in a student's lab workspace.
func (c *companion) stopCode(p *page, w walk.Walk, s walk.Stop) *code {
	d, err := w.Declaration(c.Project, s)
	if err != nil {
		return nil
	}
	return declaredCode(p, d, s.Spans)
}

// declaredCode returns the code of the declaration d, with all lines outside of spans folded away. If the
// spans no longer match the code, nothing is folded.
func declaredCode(p *page, d walk.Declaration, spans []walk.Span) *code {
	c := newCode(p, d.File, d.Source, d.FirstLine)
	c.URL += fmt.Sprint("#L", d.Line)

	kinds, err := d.Select(spans)
	for i := range c.Lines {
		line := &c.Lines[i]
		line.Shown = err != nil || kinds[i] == walk.Shown
		line.Gap = err == nil && kinds[i] == walk.Gap
		c.Folded = c.Folded || !line.Shown
	}
	markClosedBlocks(c.Lines, strings.Split(d.Source, "\n"))
	return &c
}

// markClosedBlocks sets Closed on each visible line that opens a block whose body and closing brace are both folded
// away. source holds the plain text of the same lines.
func markClosedBlocks(lines []codeLine, source []string) {
	opener := -1 // the previous visible line, if it opens a block
	for i, text := range source {
		if !lines[i].Shown {
			continue
		}

		if opener >= 0 && i > opener+1 {
			isInside := indent(text) > indent(source[opener])
			isClosingBrace := strings.HasPrefix(strings.TrimSpace(text), "}")
			lines[opener].Closed = !isInside && !isClosingBrace
		}

		opener = -1
		if strings.HasSuffix(text, "{") {
			opener = i
		}
	}
}

// indent returns the number of tabs at the start of a line.
func indent(line string) int { return len(line) - len(strings.TrimLeft(line, "\t")) }
