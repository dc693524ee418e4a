package companion

import (
	"fmt"
	"html/template"
	"maps"
	"net/http"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/course/upstream"
	"insideetcd/final/course/walk"
)

// eventTitles describes the event of each [upstream.Recording].
var eventTitles = map[string]lang.Text{
	upstream.OwnEvent:  {EN: "Your recording", ZH: "你的記錄"},
	upstream.IdleEvent: {EN: "An idle cluster", ZH: "空閒的叢集"},

	"put":        {EN: "A put", ZH: "一次put"},
	"get":        {EN: "A get", ZH: "一次get"},
	"txn":        {EN: "A transaction", ZH: "一個交易"},
	"watch":      {EN: "A watch", ZH: "一次watch"},
	"catch-up":   {EN: "A watch from an old revision", ZH: "從舊revision開始的watch"},
	"lease":      {EN: "A lease that expires", ZH: "租約到期"},
	"renewal":    {EN: "A lease that is renewed", ZH: "一次續約"},
	"v2":         {EN: "A v2 write", ZH: "一次v2寫入"},
	"compaction": {EN: "A compaction", ZH: "一次壓縮"},
	"election":   {EN: "An election", ZH: "一次選舉"},
	"snapshot":   {EN: "A snapshot for a follower", ZH: "給Follower發快照"},
	"restart":    {EN: "A restart", ZH: "成員重啟"},
	"bootstrap":  {EN: "A new cluster", ZH: "新叢集啟動"},
	"segment":    {EN: "A new WAL segment", ZH: "切換WAL檔案"},
	"member":     {EN: "A new member", ZH: "新成員加入"},
}

// A recording is an [upstream.Recording] with the names under which the pages offer it.
type recording struct {
	upstream.Recording
	ID    string `json:"id"`
	Title string `json:"title"`
	Who   string `json:"who"`
}

// recordings returns the reader's own recordings, if there are any, followed by the saved ones.
func (c *companion) recordings(p *page) (all []recording) {
	var own []upstream.Recording
	if c.Recorded != nil {
		own = c.Recorded()
	}

	for _, r := range slices.Concat(own, upstream.Saved()) {
		var roles []string
		for _, role := range r.Roles() {
			roles = append(roles, liveWords[role].In(p.In))
		}
		all = append(all, recording{
			Recording: r,
			ID:        r.ID(),
			Title:     eventTitles[r.Event].In(p.In),
			Who:       strings.TrimSpace(r.Member + " " + strings.Join(roles, " / ")),
		})
	}
	return all
}

// serveLines serves all recordings as JSON, for static/etcd-lines.js.
func (c *companion) serveLines(p *page) {
	p.sendJSON(c.recordings(p))
}

// A function is a row in the table of the functions that ran.
type function struct {
	Name   string
	Note   template.HTML
	IsIdle bool   // whether an idle cluster runs the same lines
	Cells  []link // for each member, the number of lines that ran; the zero link if none did
}

// A functionGroup lists the functions that ran in one section of the book.
type functionGroup struct {
	Title     link
	Functions []function
}

// functionsThatRan serves the page that lists the functions that ran during one event.
func (c *companion) functionsThatRan(p *page) {
	event := p.r.PathValue("event")
	var events []link
	var members, idle []recording
	for _, r := range c.recordings(p) {
		to := link{Text: r.Title, URL: p.Link("lines/" + r.Event), Current: r.Event == event}
		if !slices.Contains(events, to) {
			events = append(events, to)
		}
		if r.Event == event {
			members = append(members, r)
		}
		if r.Event == upstream.IdleEvent {
			idle = append(idle, r)
		}
	}
	if members == nil {
		p.notFound()
		return
	}

	ran := upstream.Lines{}
	for _, m := range members {
		maps.Copy(ran, m.Lines)
	}
	files := p.needEtcd()
	rows := map[walk.Place]function{}
	for file := range ran {
		declared, _ := walk.Declarations(files, walk.BookTag+"/"+file)
		for name, d := range declared {
			if f, ok := summarize(p, name, d, members, idle); ok {
				rows[walk.Place{Path: file, Symbol: name}] = f
			}
		}
	}

	p.Tab, p.Title = "read", members[0].Title
	sections := c.takeExplained(p, rows)
	others := map[string][]function{}
	for _, place := range slices.SortedFunc(maps.Keys(rows), bySymbol) {
		others[place.Path] = append(others[place.Path], rows[place])
	}
	p.Content = map[string]any{"Events": events, "Members": members, "Sections": sections, "Others": others}
	p.render(http.StatusOK, "lines")
}

func bySymbol(a, b walk.Place) int { return strings.Compare(a.Symbol, b.Symbol) }

// takeExplained removes the functions that have a note from rows, and returns them in the order of the book.
func (c *companion) takeExplained(p *page, rows map[walk.Place]function) (sections []functionGroup) {
	for _, w := range p.book.walks {
		section := functionGroup{Title: link{Text: w.Title, URL: p.Link(w.File())}}
		for _, explained := range w.Functions(c.functions()) {
			key := walk.Place{Path: explained.Path, Symbol: explained.Symbol}
			if f, hasRun := rows[key]; hasRun {
				f.Note = markdown(explained.Text.In(p.In))
				section.Functions = append(section.Functions, f)
				delete(rows, key)
			}
		}
		if section.Functions != nil {
			sections = append(sections, section)
		}
	}
	return sections
}

// summarize counts the lines of the function d that each member ran. It reports false if none ran.
func summarize(p *page, name string, d walk.Declaration, members, idle []recording) (f function, hasRun bool) {
	file := strings.TrimPrefix(d.File, walk.BookTag+"/")
	f = function{Name: name, IsIdle: true, Cells: make([]link, len(members))}
	for i, m := range members {
		count := 0
		for line := d.Line; d.Contains(line); line++ {
			if m.Lines.Has(file, line) {
				count++
				hasLine := func(r recording) bool { return r.Lines.Has(file, line) }
				f.IsIdle = f.IsIdle && slices.ContainsFunc(idle, hasLine)
			}
		}
		if count > 0 {
			source := fmt.Sprintf("etcd/%s?lines=%s#L%d", d.File, m.ID, d.Line)
			f.Cells[i] = link{Text: fmt.Sprint(count), URL: p.Link(source)}
			hasRun = true
		}
	}
	return f, hasRun
}
