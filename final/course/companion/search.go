package companion

import (
	"bytes"
	"fmt"
	"html"
	"html/template"
	"io/fs"
	"maps"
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
	Kind  string `json:"kind"` // "page", "question", "section", "answer", "term", "lab", "name", "note" or "source"
	Title string `json:"title"`
	Where string `json:"where"` // the context that is shown with the title, such as the walk or the file
	URL   string `json:"url"`
	Text  string `json:"text,omitempty"`

	// Package is the name of the package whose code the section explains, if any.
	Package string `json:"package,omitempty"`

	// Keywords are searched like the title, but are not shown.
	Keywords string `json:"keywords,omitempty"`

	// These fields are for static/references.js. Walk is the ID of a lesson or walk. File is a source file of etcd or
	// of this project. Line is set only for etcd's declarations and the notes on them. Quoted holds what an answer's
	// title or a question quotes, such as error messages, with the quotation marks.
	Walk   string   `json:"walk,omitempty"`
	File   string   `json:"file,omitempty"`
	Line   int      `json:"line,omitempty"`
	Quoted []string `json:"quoted,omitempty"`

	// Lines is the number of lines in File. Only one of a file's entries has it, and none if the file is missing.
	Lines int `json:"lines,omitempty"`
}

var (
	markup   = regexp.MustCompile(`(?s)<!--.*?-->|<[^>]*>`)
	listItem = regexp.MustCompile(`(?m)^- .*`)
	quoted   = regexp.MustCompile("`.+?`|[\"“「].+?[\"”」]")
)

// plain converts Markdown to a single line of plain text. It takes the text from the rendered HTML, because only the
// parser knows whether a character such as [ or * is markup or part of the code.
func plain(markdown string) string {
	var rendered bytes.Buffer
	source := []byte(markdown)
	_ = markdownRenderer.Render(&rendered, source, markdownParser.Parse(source)) // writing to a buffer never fails

	text := html.UnescapeString(markup.ReplaceAllString(rendered.String(), ""))
	return strings.Join(strings.Fields(text), " ")
}

// countLines returns the number of lines in a source file, or 0 if it cannot be read.
func countLines(files fs.FS, name string) int {
	text, _ := fs.ReadFile(files, name)
	return bytes.Count(text, []byte("\n"))
}

// index serves the search index as JSON.
func (c *companion) index(p *page) {
	// Appending to an empty slice ensures that the JSON is never null.
	p.book.indexOnce.Do(func() { p.book.index = append([]entry{}, c.entries(p)...) })
	p.sendJSON(p.book.index)
}

// serveConversions serves the table with which the search converts a query from one Chinese script to the other.
func serveConversions(p *page) { p.sendJSON(lang.Conversions()) }

// serveDeclarations serves an entry for each file and declaration of the book's etcd. It never downloads the source.
// If the source is missing, it lists only the files that the bridge mentions.
func (c *companion) serveDeclarations(p *page) {
	cited, _ := c.bridge().Places()
	isCited := map[string]bool{}
	for _, place := range cited {
		isCited[place.Path] = true
	}

	var places []walk.Place
	hasSource := c.ShowEtcd && c.etcd.current().files != nil
	if hasSource {
		places = c.declared()
	} else {
		for _, file := range slices.Sorted(maps.Keys(isCited)) {
			places = append(places, walk.Place{Tag: walk.BookTag, Path: file})
		}
	}

	entries := []entry{}
	for _, place := range places {
		e := etcdEntry(p, "source", place)
		if !c.ShowEtcd || (c.Site && !isCited[place.Path]) { // a static site has only the files that it cites
			e.URL = place.URL()
		}
		if hasSource && place.Symbol == "" {
			e.Lines = countLines(c.etcd.current().files, place.File())
		}
		entries = append(entries, e)
	}
	p.sendJSON(entries)
}

// declaredIn returns the place of each source file of the book's etcd, followed by the places of its declarations.
// It leaves out the tests.
func declaredIn(files fs.FS) (places []walk.Place) {
	_ = fs.WalkDir(files, walk.BookTag, func(name string, _ fs.DirEntry, _ error) error {
		if !slices.Contains([]string{".go", ".proto"}, path.Ext(name)) || strings.HasSuffix(name, "_test.go") {
			return nil
		}
		place := walk.Place{Tag: walk.BookTag, Path: strings.TrimPrefix(name, walk.BookTag+"/")}
		places = append(places, place)

		declared, _ := walk.Declarations(files, name) // the search works without a file that cannot be read
		for _, symbol := range slices.Sorted(maps.Keys(declared)) {
			place.Symbol, place.Line = symbol, declared[symbol].Line
			places = append(places, place)
		}
		return nil
	})
	return places
}

// etcdEntry returns an entry that leads to a place in the local copy of the book's etcd.
func etcdEntry(p *page, kind string, place walk.Place) entry {
	return entry{
		Kind:  kind,
		Title: place.Symbol,
		Where: "etcd 3.3 · " + place.Path,
		URL:   p.Link(fmt.Sprintf("etcd/%s#L%d", place.File(), place.Line)),
		File:  place.Path,
		Line:  place.Line,
	}
}

// entries builds the search index.
func (c *companion) entries(p *page) []entry {
	if c.Project == nil {
		return nil
	}
	return slices.Concat(walkEntries(p), c.answers(p), c.glossary(p), c.labEntries(p), gameEntries(p), c.names(p),
		pathEntries(p), c.noteEntries(p))
}

// keywords holds the words by which readers look for a page, besides its title. The key is a path's event or a
// walk's ID. A heading of the book that has no walk of its own is listed under its first walk.
var keywords = map[string]lang.Text{
	"put":      {EN: "write path", ZH: "write path 寫流程 寫入流程 寫請求 寫路徑"},
	"get":      {EN: "read path", ZH: "read path 讀流程 讀取流程 讀請求 讀路徑"},
	"election": {EN: "campaign", ZH: "選舉流程 選主流程"},
	"watch":    {EN: "notification", ZH: "事件推送"},
	"restart":  {EN: "recovery", ZH: "一次重啟流程 啟動流程 恢復流程"},
	"1.3.1":    {EN: "setup", ZH: "環境搭建"},
	"3.3.1":    {EN: "raftexample", ZH: "raftexample示例分析"},
	"4.3.1":    {EN: "handlers", ZH: "Handler實例"},
	"5.1.4":    {EN: "WAL file format", ZH: "WAL檔案格式"},
	"6.1.1":    {EN: "v2 storage", ZH: "v2版本存儲"},
	"6.2.1a":   {EN: "v3 storage", ZH: "v3版本存儲"},
	"6.2.2":    {EN: "watch mechanism", ZH: "watch機制"},
	"7.2":      {EN: "add or remove a node", ZH: "添加節點 刪除節點 擴容 縮容"},
	"8.1.1":    {EN: "gRPC basics", ZH: "GRPC基礎"},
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

			Walk:     w.ID,
			Keywords: keywords[w.ID].In(p.In),
		})

		for _, q := range w.Questions {
			_, rest, _ := strings.Cut(intro, q)
			restOfLine, _, _ := strings.Cut(rest, "\n")
			entries = append(entries, entry{
				Kind:  "question",
				Title: plain(q),
				Where: w.Title,
				URL:   url + answerOf(restOfLine),

				Quoted: quoted.FindAllString(q, -1),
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
				e.Title = strings.TrimSuffix(e.Title+" · "+stop.EtcdSymbol, " · ")
				e.Package = path.Base(path.Dir(stop.Path))
			}
			entries = append(entries, e)
		}
	}
	return entries
}

// headingOrAnswer matches a heading, or else a paragraph in bold together with the paragraph that follows it.
var headingOrAnswer = regexp.MustCompile(`(?m)^### (.*)|^\*\*(?:\d+\. )?([^*]+)\*\*\n\n((?:.+\n)+)`)

// withAnswerIDs gives each answer in a Markdown document an ID, so that a search result can lead to it. In the
// glossary, each term gets one.
func withAnswerIDs(text string) string {
	if strings.Contains(text, "| English |") {
		return glossaryRow.ReplaceAllStringFunc(text, func(row string) string {
			return fmt.Sprintf(`| <span id="%s"></span>%s`, termID(row), row[len("| "):])
		})
	}
	return headingOrAnswer.ReplaceAllStringFunc(text, func(match string) string {
		question := headingOrAnswer.FindStringSubmatch(match)[2]
		if question == "" { // a heading already has an ID
			return match
		}
		return fmt.Sprintf(`<span id="%s"></span>%s`, walk.Anchor(question), match)
	})
}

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
			URL:   p.Link(file + "#" + walk.Anchor(m[2])),
			Text:  plain(m[3]),

			Quoted: quoted.FindAllString(m[2], -1),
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

// termID returns the HTML ID for a glossary row. The ID is derived from the term in the first cell.
func termID(row string) string { return "term" + walk.Anchor(strings.Split(row, " |")[0]) }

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
		url := p.Link(file + "#" + termID(m[0]))
		entries = append(entries, entry{Kind: "term", Title: title, Where: plain(meaning), URL: url})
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

	isCounted := map[string]bool{}
	for _, n := range ours {
		e := entry{Kind: "name", Title: n.Name, Where: n.File, URL: p.Link(n.File), File: n.File}
		if n.Line > 0 { // a package has no line number
			e.URL += fmt.Sprint("#L", n.Line)
		}
		if !isCounted[n.File] {
			isCounted[n.File] = true
			e.Lines = countLines(c.Project, n.File)
		}
		if theirs[n] != nil {
			e.Title += " · etcd: " + strings.Join(theirs[n], ", ")
		}
		names = append(names, e)
	}
	return names
}

// pathEntries returns an entry for each path, and one for each of its steps.
func pathEntries(p *page) (entries []entry) {
	where := lang.Text{EN: "A path through etcd 3.3", ZH: "etcd 3.3的執行路徑"}.In(p.In)
	anyPath := lang.Text{EN: " path flow ", ZH: "流程 過程 呼叫鏈 執行路徑 "}.In(p.In)
	for i, to := range p.Paths() {
		event := p.book.paths[i].Event
		words := event + anyPath + keywords[event].In(p.In)
		entries = append(entries, entry{Kind: "page", Title: to.Text, Where: where, URL: to.URL, Keywords: words})
		for _, s := range p.book.paths[i].Steps {
			entries = append(entries, entry{
				Kind:  "section",
				Title: s.Symbol,
				Where: to.Text,
				URL:   fmt.Sprint(to.URL, "#step", s.Number),
				Text:  plain(s.Text.In(p.In)),
			})
		}
	}
	return entries
}

// noteStart matches the beginning of a note in a walk's list of functions, or in its tables of fields.
var noteStart = regexp.MustCompile(`<(li|tr)>\n?<(a|td><code)`)

// withNoteIDs numbers the notes in such a list, so that a search result can lead to one.
func withNoteIDs(list template.HTML, listID string) template.HTML {
	n := 0
	return template.HTML(noteStart.ReplaceAllStringFunc(string(list), func(start string) string {
		n++
		return strings.Replace(start, ">", fmt.Sprintf(` id="%s%d">`, listID, n), 1)
	}))
}

// noteEntries returns an entry for each note on a function, a phase or a field of the book's etcd. The entry leads to
// the code, or to the note in its walk if the pages do not show etcd's source. A struct always leads to its walk.
func (c *companion) noteEntries(p *page) (entries []entry) {
	for _, w := range p.book.walks {
		numbers := map[string]int{} // the number of the current note in each list
		add := func(place walk.Place, text lang.Text, listID string) {
			e := etcdEntry(p, "note", place)
			e.Text = plain(text.In(p.In))
			if !c.ShowEtcd {
				e.URL = p.Link(fmt.Sprint(w.File(), "#", listID, numbers[listID]))
			}
			entries = append(entries, e)
		}

		for _, f := range w.Functions(c.functions()) {
			for _, note := range append([]walk.Note{f.Note}, f.Phases...) {
				numbers[functionsID]++
				add(note.Place, note.Text, functionsID)
			}
		}
		for _, rows := range c.bridge().Structs(w) {
			whole := etcdEntry(p, "note", rows[0].Book[0])
			whole.Title, _ = rows[0].Fields()
			whole.URL = p.Link(w.File() + "#" + fieldsID)
			entries = append(entries, whole)

			for _, row := range rows {
				numbers[fieldsID]++
				for _, field := range row.Book {
					add(field, row.Note, fieldsID)
				}
			}
		}
	}
	return entries
}
