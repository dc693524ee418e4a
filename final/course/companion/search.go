package companion

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/course/companion/game"
	"insideetcd/final/course/walk"
)

// An entry is one item in the search index. static/ranking.js decides which entries match a query best.
type entry struct {
	Kind  string `json:"kind"` // "page", "question", "section", "answer", "term", "lab", "name" or "function"
	Title string `json:"title"`
	Where string `json:"where"` // the context that is shown with the title, such as the walk or the file
	URL   string `json:"url"`
	Text  string `json:"text,omitempty"`

	// Package is the name of the package whose code the section explains, if any.
	Package string `json:"package,omitempty"`
}

var (
	markup   = regexp.MustCompile("(?s)<!--.*?-->|</?[a-z]+>|\\]\\([^)]*\\)|[`*\\[|]")
	listItem = regexp.MustCompile(`(?m)^- .*`)
)

// plain converts Markdown to a single line of plain text.
func plain(markdown string) string {
	return strings.Join(strings.Fields(markup.ReplaceAllString(markdown, "")), " ")
}

// index serves the search index as JSON.
func (c *companion) index(p *page) {
	// Appending to an empty slice ensures that the JSON is never null.
	p.book.indexOnce.Do(func() { p.book.index = append([]entry{}, c.entries(p)...) })
	p.w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(p.w).Encode(p.book.index) // fails only if the browser has disconnected
}

// serveConversions serves the table with which the search converts a query to Simplified Chinese.
func serveConversions(p *page) {
	p.w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(p.w).Encode(lang.Conversions()) // fails only if the browser has disconnected
}

// entries builds the search index.
func (c *companion) entries(p *page) []entry {
	if c.Project == nil {
		return nil
	}
	return slices.Concat(walkEntries(p), c.answers(p), c.glossary(p), c.labEntries(p), gameEntries(p), c.names(p),
		c.structEntries(p), c.functionEntries(p))
}

// walkEntries returns an entry for each lesson and walk, and for each of their opening questions and sections.
func walkEntries(p *page) (entries []entry) {
	for _, w := range p.book.walks {
		url := p.Link(w.File())
		intro := w.Sections[0].Text.Prose()
		entries = append(entries, entry{
			Kind:  "page",
			Title: w.Title,
			Where: p.book.titles[w.Chapter],
			URL:   url,
			Text:  plain(listItem.ReplaceAllString(intro, "")), // the questions get entries of their own
		})

		for _, q := range w.Questions {
			_, rest, _ := strings.Cut(intro, q)
			restOfLine, _, _ := strings.Cut(rest, "\n")
			entries = append(entries, entry{
				Kind:  "question",
				Title: plain(answeredAt.ReplaceAllString(q, "")),
				Where: w.Title,
				URL:   url + answerOf(q+restOfLine),
			})
		}

		for _, s := range w.Sections[1:] {
			e := entry{
				Kind:  "section",
				Title: plain(s.Heading),
				Where: w.Title,
				URL:   url + "#" + sectionID(w, s),
				Text:  plain(s.Text.Prose()),
			}
			if s.Kind == walk.AtStop {
				stop := w.Stops[s.Stop-1]
				e.Title += " · " + stop.Symbol
				e.Package = path.Base(path.Dir(stop.Path))
			}
			entries = append(entries, e)
		}
	}
	return entries
}

// headingOrAnswer matches a heading, or else a paragraph in bold together with the paragraph that follows it.
var headingOrAnswer = regexp.MustCompile(`(?m)^### (.*)|^\*\*(?:\d+\. )?([^*]+)\*\*\n\n((?:.+\n)+)`)

// answers returns an entry for each error message and interview question in QUESTIONS.md.
func (c *companion) answers(p *page) (entries []entry) {
	file := p.In.Document("ch01-intro/QUESTIONS")
	text, _ := fs.ReadFile(c.Project, file) // the search index works without this file

	var heading string
	for _, m := range headingOrAnswer.FindAllStringSubmatch(string(text), -1) {
		if m[1] != "" {
			heading = m[1]
			continue
		}
		entries = append(entries, entry{
			Kind:  "answer",
			Title: plain(m[2]),
			Where: plain(heading),
			URL:   p.Link(file + "#" + anchor(heading)),
			Text:  plain(m[3]),
		})
	}
	return entries
}

// labEntries returns an entry for the title of each lab.
func (c *companion) labEntries(p *page) (entries []entry) {
	label := lang.Text{EN: "Lab ", ZH: "實驗"}.In(p.In)
	for _, chapter := range c.chapters(p) {
		for _, lab := range chapter.Labs {
			title := label + lab.Number + " " + lab.Subject
			entries = append(entries, entry{Kind: "lab", Title: title, Where: chapter.Lesson.Subject, URL: lab.URL})
		}
	}
	return entries
}

// gameEntries returns an entry for the game, and one for each of its levels.
func gameEntries(p *page) []entry {
	title := lang.Text{EN: "Game: ", ZH: "遊戲："}.In(p.In) + game.Words["title"].In(p.In)
	entries := []entry{{Kind: "page", Title: title, Where: p.book.titles["ch02-raft"], URL: p.Link("game")}}
	for _, level := range game.Levels {
		entries = append(entries, entry{
			Kind:  "section",
			Title: level.Title.In(p.In),
			Where: title,
			URL:   p.Link("game?level=" + level.ID),
			Text:  level.Rule.In(p.In),
		})
	}
	return entries
}

var glossaryRow = regexp.MustCompile(`(?m)^\| (.*) \| ([^|]*) \|\n`)

// glossary returns an entry for each term in the glossary.
func (c *companion) glossary(p *page) (entries []entry) {
	file := p.In.Document("ch01-intro/GLOSSARY")
	text, _ := fs.ReadFile(c.Project, file) // the search index works without the glossary
	for _, m := range glossaryRow.FindAllStringSubmatch(string(text), -1) {
		terms, meaning := m[1], m[2]
		if strings.Contains(terms, "English") { // the header of a table
			continue
		}
		title := plain(strings.ReplaceAll(terms, "|", "·"))
		entries = append(entries, entry{Kind: "term", Title: title, Where: plain(meaning), URL: p.Link(file)})
	}
	return entries
}

// names returns a search entry for each of this project's declarations that has a counterpart in etcd. The entry's
// title contains both names, so that a reader can search for either.
func (c *companion) names(p *page) (names []entry) {
	var ours []walk.Name
	theirs := map[walk.Name][]string{} // several of etcd's declarations may correspond to one of ours
	for _, row := range c.bridge() {
		for _, n := range row.Ours {
			if n.File != "" && !slices.Contains(ours, n) {
				ours = append(ours, n)
			}
			for _, place := range slices.Concat(row.Book, row.Today) {
				if place.Symbol != "" && !slices.Contains(theirs[n], place.Symbol) {
					theirs[n] = append(theirs[n], place.Symbol)
				}
			}
		}
	}

	for _, n := range ours {
		e := entry{Kind: "name", Title: n.Name, Where: n.File, URL: p.Link(n.File)}
		if n.Line > 0 { // a package has no line number
			e.URL += fmt.Sprint("#L", n.Line)
		}
		if theirs[n] != nil {
			e.Title += " · etcd: " + strings.Join(theirs[n], ", ")
		}
		names = append(names, e)
	}
	return names
}

// structEntries returns a search entry for each struct of etcd whose fields are explained.
func (c *companion) structEntries(p *page) (entries []entry) {
	for _, w := range p.book.walks {
		for _, rows := range c.bridge().Structs(w) {
			e := entry{Kind: "name", Where: w.Title, URL: p.Link(w.File() + "#" + fieldsID)}
			for _, row := range rows {
				name, fields := row.Fields()
				e.Title = name
				e.Text += plain(fields) + " "
			}
			entries = append(entries, e)
		}
	}
	return entries
}

// functionEntries returns a search entry for each function of the book's etcd that has a note. The entry leads to the
// function's code, or to the list in its walk if the pages do not show etcd's source.
func (c *companion) functionEntries(p *page) (entries []entry) {
	for _, w := range p.book.walks {
		for _, f := range w.Functions(c.functions()) {
			url := w.File() + "#" + functionsID
			if c.ShowEtcd {
				url = fmt.Sprintf("etcd/%s#L%d", f.File(), f.Line)
			}
			where := "etcd 3.3 · " + f.Path + " — " + plain(f.Text.In(p.In))
			entries = append(entries, entry{Kind: "function", Title: f.Symbol, Where: where, URL: p.Link(url)})
		}
	}
	return entries
}
