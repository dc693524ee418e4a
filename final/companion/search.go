package companion

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/walk"
)

// An entry is one item in the search index. In the search results, static/search.js lists the entries whose Title
// matches before the entries whose Text matches. Within each group it keeps the order of the index.
type entry struct {
	Title string `json:"title"`
	Where string `json:"where"` // the context that is shown with the title, such as the walk or the file
	URL   string `json:"url"`
	Text  string `json:"text,omitempty"`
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

// entries builds the search index. The index lists the lessons and walks first, followed by the glossary, the
// walks' opening questions, the sections of all pages, and the names of declarations.
func (c *companion) entries(p *page) []entry {
	var walks, questions, sections []entry
	for _, w := range p.book.walks {
		url := p.Link(w.File())
		intro := w.Sections[0].Text.Prose()
		walks = append(walks, entry{
			Title: w.Title,
			Where: p.book.titles[w.Chapter],
			URL:   url,
			Text:  plain(listItem.ReplaceAllString(intro, "")), // the questions get entries of their own
		})

		for _, q := range w.Questions {
			_, rest, _ := strings.Cut(intro, q)
			restOfLine, _, _ := strings.Cut(rest, "\n")
			questions = append(questions, entry{Title: plain(q), Where: w.Title, URL: url + answerOf(q+restOfLine)})
		}

		for _, s := range w.Sections[1:] {
			e := entry{
				Title: plain(s.Heading),
				Where: w.Title,
				URL:   url + "#" + sectionID(w, s),
				Text:  plain(s.Text.Prose()),
			}
			if s.Kind == walk.AtStop {
				e.Title += " · " + w.Stops[s.Stop-1].Symbol
			}
			sections = append(sections, e)
		}
	}
	return slices.Concat(walks, c.glossary(p), questions, sections, c.names(p))
}

var glossaryRow = regexp.MustCompile(`(?m)^\| (.*) \| ([^|]*) \|\n`)

// glossary returns an entry for each term in the glossary.
func (c *companion) glossary(p *page) (entries []entry) {
	if c.Project == nil {
		return nil
	}

	file := p.In.Document("ch01-intro/GLOSSARY")
	text, _ := fs.ReadFile(c.Project, file) // the search index works without the glossary
	for _, m := range glossaryRow.FindAllStringSubmatch(string(text), -1) {
		terms, meaning := m[1], m[2]
		if strings.Contains(terms, "English") { // the header of a table
			continue
		}
		title := plain(strings.ReplaceAll(terms, "|", "·"))
		entries = append(entries, entry{Title: title, Where: plain(meaning), URL: p.Link(file)})
	}
	return entries
}

// names returns a search entry for each of this project's declarations that has a counterpart in etcd. The entry's
// title contains both names, so that a reader can search for either.
func (c *companion) names(p *page) (names []entry) {
	if c.Project == nil {
		return nil
	}

	bridge, _ := walk.ReadBridge(c.Project) // the table of counterparts; an outdated row does not affect the others
	var ours []walk.Name
	theirs := map[walk.Name][]string{} // several of etcd's declarations may correspond to one of ours
	for _, row := range bridge {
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
		e := entry{Title: n.Name, Where: n.File, URL: p.Link(n.File)}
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
