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
	"insideetcd/final/course/walk"
)

// A book holds the data that all pages in one language share. It is loaded from the project's files only once.
type book struct {
	walks  []walk.Walk // the lessons and the walks
	paths  []walk.Path
	titles map[string]string // the title of each chapter, by folder

	indexOnce sync.Once
	index     []entry // the search index

	fieldsOnce sync.Once
	fields     []note // the notes on the fields of etcd's structs

	functionsOnce sync.Once
	functions     []note // the notes on etcd's functions and their phases
}

// Walks returns the lessons and the walks. The navigation bar lists the lessons among them.
func (p *page) Walks() []walk.Walk { return p.book.walks }

// readBridge returns the rows of the bridge that can be read. Some are out of date in a lab's workspace.
func readBridge(project fs.FS) walk.Bridge {
	if project == nil {
		return nil
	}
	bridge, _ := walk.ReadBridge(project)
	return bridge
}

// readFunctions returns the notes on etcd's functions that can be read.
func readFunctions(project fs.FS) []walk.Function {
	if project == nil {
		return nil
	}
	functions, _ := walk.ReadFunctions(project) // go generate reports the mistakes
	return functions
}

func readBook(project fs.FS, l lang.Language) *book {
	b := &book{titles: map[string]string{}}
	if project == nil {
		return b
	}

	b.paths, _ = walk.ReadPaths(project) // go generate reports the mistakes
	b.walks, _ = walk.Read(project, l)   // a malformed walk is left out, and is shown as a plain document
	for _, w := range b.walks {
		if w.IsLesson() {
			b.titles[w.Chapter] = w.Title
		}
	}
	return b
}

// A reading is a lesson or a walk that has been prepared for the template pages/read.html.
type reading struct {
	walk.Walk
	Number, Subject        string        // the two parts of the title, such as "2.2" and the words after it
	Lesson, Previous, Next link          // the chapter's lesson, and the neighboring pages
	Duration               template.HTML // a lesson's introduction, which says how long it takes
	Parts                  []part
	Pane                   *pane // nil if the page has no picture
}

// A part is a section of a [reading], rendered as HTML.
type part struct {
	ID, Heading string
	Anchor      string    // the heading's anchor on GitHub, if other pages may link to it and it is not ID
	Number      int       // the number of a walk's stop or of a lesson's section, or 0
	Code        *code     // a stop's code, or nil
	Versions    *versions // etcd's code, or nil
	Level       string    // the ID of the game's level for the bug that the section plants, if there is one
	Playground  bool      // whether the section ends with a link to the playground
	Recording   string    // the ID of the recording whose lines are lit at first, if there is one
	HTML        template.HTML
}

// sectionID returns the HTML ID of the section s of w.
func sectionID(w walk.Walk, s walk.Section) string {
	switch s.Kind {
	case walk.AtStop:
		return stopID(s.Stop)
	case walk.Bug:
		first := slices.IndexFunc(w.Sections, func(other walk.Section) bool { return other.Kind == walk.Bug })
		return fmt.Sprint("bug", slices.Index(w.Sections, s)-first+1)
	case walk.InLesson:
		return walk.Anchor(s.Heading)
	}
	return fixedIDs[s.Kind]
}

var fixedIDs = map[walk.Kind]string{
	walk.Intro:       "intro",
	walk.TryIt:       "try",
	walk.Without:     "without",
	walk.Differences: "differences",
	walk.Think:       "think",
}

// These are the HTML IDs of the sections that explain the fields of etcd's structs, and etcd's functions.
const (
	fieldsID    = "fields"
	functionsID = "functions"
)

// stopID returns the HTML ID of a walk's nth stop, counting from 1. A stop is a section about one declaration.
func stopID(n int) string { return fmt.Sprint("stop", n) }

// These patterns match the note after a walk's opening question that says where to find the answer. The note
// either names stops, as in "(stops 5 and 6)", or links to another section.
var (
	answeredAtStop    = regexp.MustCompile(`(?:stops? |第)(\d)`)
	answeredInSection = regexp.MustCompile(`\]\((#[^)]+)\)`)
)

// answerOf returns the URL fragment of the section that such a note refers to, or "" if it refers to none.
func answerOf(note string) string {
	if m := answeredAtStop.FindStringSubmatch(note); m != nil {
		return "#stop" + m[1]
	}
	if m := answeredInSection.FindStringSubmatch(note); m != nil {
		return m[1]
	}
	return ""
}

// These patterns match the parts of a page that go generate writes for readers of the Markdown file. The web
// page has its own navigation, pictures and code instead.
var (
	navigation   = regexp.MustCompile(`(?s)<!-- generated -->\n[^\n]*\n<!-- end -->\n\z`)
	figureOrHint = regexp.MustCompile(`(?s)<!-- generated (figure|hint) -->.*?<!-- end -->`)
	excerpt      = regexp.MustCompile(`(?s)<!-- generated code.*?<!-- end -->`)
)

// read renders the lesson or walk p.book.walks[at]. text is the current content of its Markdown file.
func (c *companion) read(p *page, at int, text string) {
	w, err := walk.Parse(p.book.walks[at], text)
	english, errEnglish := c.english(w)
	if err != nil || errEnglish != nil || len(english.Stops) != len(w.Stops) { // someone is editing the walk
		c.document(p, w.File(), text)
		return
	}

	lesson := link{Text: p.book.titles[w.Chapter], URL: p.Link(w.In.Document(w.Chapter + "/README"))}
	r := reading{Walk: w, Lesson: lesson}
	r.Number, r.Subject = splitTitle(w)
	previous, next := walk.Neighbors(p.book.walks, at)
	r.Previous = link{Text: previous.Title, URL: p.Link(previous.File())}
	r.Next = link{Text: next.Title, URL: p.Link(next.File())}

	p.Modules = []string{"read.js"}
	for i, chunk := range walk.Chunks(navigation.ReplaceAllString(text, "")) {
		r.Parts = append(r.Parts, c.part(p, w, english, i, chunk))
	}
	if w.IsLesson() {
		p.Tab = "lessons"
		r.Duration, r.Parts = r.Parts[0].HTML, r.Parts[1:]
		c.insertExcerpts(p, &r, english)
	} else if files := p.needEtcd(); files != nil {
		c.addVersions(p, &r, files)
	}

	p.Title = w.Title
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

// part renders the ith section of a page, whose Markdown is in chunk.
func (c *companion) part(p *page, w, english walk.Walk, i int, chunk walk.Text) part {
	heading, body, _ := strings.Cut(chunk.Markdown, "\n")
	heading = strings.TrimPrefix(heading, "## ")
	s := w.SectionAt(chunk.Line)
	result := part{ID: sectionID(w, s), Heading: s.Heading, Number: s.Stop}

	switch {
	case i == 0:
		_, body, _ = strings.Cut(chunk.Markdown, "# "+w.Title+"\n")
		body = strings.Replace(body, w.Layer, "", 1) // a lesson begins with its story
		result = part{ID: fixedIDs[walk.Intro]}
	case s.Line != chunk.Line && s.Kind == walk.TryIt: // the generated tables of fields
		result = part{ID: fieldsID, Heading: heading}
	case s.Line != chunk.Line && !w.IsLesson(): // the generated list of functions, which only a code host folds
		result = part{ID: functionsID, Heading: heading}
		body = strings.Replace(body, "<details>", "<details open>", 1)
	case s.Line != chunk.Line: // the whole section is generated
		result = part{ID: walk.Anchor(heading), Heading: heading}
	case s.Kind == walk.InLesson:
		result.Number = i
	case s.Kind == walk.Bug || s.Kind == walk.Without:
		result.Anchor = walk.Anchor(heading)
	case s.Kind == walk.AtStop:
		result.Anchor = walk.Anchor(heading)
		result.Code = c.stopCode(p, english, english.Stops[s.Stop-1])
		if result.Code != nil {
			result.Code.Difference = markdown(w.Stops[s.Stop-1].Difference)
		}
		result.Recording = english.Stops[s.Stop-1].Recording
	}

	// If the code is missing from the source file, the excerpt in the Markdown file is better than nothing.
	if result.Code != nil || w.IsLesson() {
		body = excerpt.ReplaceAllString(body, "")
	}
	result.Level = levelFor(body)
	result.Playground = strings.Contains(body, "<!-- playground -->")
	body = strings.ReplaceAll(body, "<!-- no picture -->", `<hr class="no-picture" hidden>`)
	body = pictured.ReplaceAllString(body, foldedListing.In(p.In))
	result.HTML = markdown(figureOrHint.ReplaceAllString(body, ""))
	if result.ID == functionsID || result.ID == fieldsID {
		result.HTML = withNoteIDs(result.HTML, result.ID)
	}
	return result
}

// pictured matches a code block that only repeats what the picture shows, and foldedListing replaces it.
var (
	pictured      = regexp.MustCompile("(?s)<!-- pictured -->\n(```.*?\n```)")
	foldedListing = lang.Text{
		EN: "<details><summary>The output, which the picture also shows</summary>\n\n$1\n\n</details>",
		ZH: "<details><summary>展開輸出（內容與圖中相同）</summary>\n\n$1\n\n</details>",
	}
)

// insertExcerpts replaces each excerpt comment in a lesson with the current code.
func (c *companion) insertExcerpts(p *page, r *reading, english walk.Walk) {
	r.replaceComments(p, walk.ExcerptComment, "code", func(n int) (any, bool) {
		code := c.stopCode(p, english, english.Stops[n])
		return code, code != nil
	})
}

// replaceComments replaces each HTML comment that matches the pattern with the output of the named template.
// The function data returns the template's data for the nth comment of the page, counting from 0, or false
// if the comment should only be removed.
func (r *reading) replaceComments(p *page, pattern *regexp.Regexp, name string, data func(n int) (any, bool)) {
	n := 0
	render := func(string) string {
		var html strings.Builder
		if value, ok := data(n); ok {
			_ = p.template.ExecuteTemplate(&html, name, value) // writing to a strings.Builder never fails
		}
		n++
		return html.String()
	}
	for i := range r.Parts {
		r.Parts[i].HTML = template.HTML(pattern.ReplaceAllStringFunc(string(r.Parts[i].HTML), render))
	}
}

// stopCode returns the current code of the declaration discussed at stop s of the walk w. It returns nil
// if the declaration is missing, as it may be in a student's lab workspace.
func (c *companion) stopCode(p *page, w walk.Walk, s walk.Stop) *code {
	d, err := w.Declaration(c.Project, s)
	if err != nil {
		return nil
	}
	return c.declaredCode(p, d, s.Spans)
}

// declaredCode returns the code of the declaration d, with its comments in the language of the page, and all
// lines outside of spans folded away. If the spans no longer match the code, nothing is folded.
func (c *companion) declaredCode(p *page, d walk.Declaration, spans []walk.Span) *code {
	listing := newCode(p, d.File, c.comments().Translate(d.Source, p.In), d.FirstLine)
	listing.URL += fmt.Sprint("#L", d.Line)
	if kinds, err := d.Select(spans); err == nil {
		listing.fold(kinds)
	}
	return &listing
}
