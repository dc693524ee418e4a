package companion

import (
	"io/fs"
	"net/http"
	"path"
	"strconv"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/walk"
)

// A station is one chapter on the home page's map. The map shows the path of a put, and each chapter appears
// where the put passes through that chapter's code.
type station struct {
	Number   int
	X, Y     int
	Title    string
	Question string // the question that the chapter answers
	Lesson   link
	Walks    []mark
	Labs     []mark
}

// A mark is the small symbol for one walk or lab within a chapter's [station] on the home page. The browser uses
// the ID to remember whether the reader has finished that walk or lab.
type mark struct {
	ID, Title, URL string
	X              int // the horizontal offset within the station
}

// These constants set the spacing of the symbols for a chapter's walks and labs on the home page.
const (
	markWidth = 14
	labsGap   = 8 // the space between the walks and the labs
)

// stations lists the chapters in order, with their positions on the home page's map.
var stations = []struct {
	folder          string
	x, y            int
	title, question lang.Text
}{
	{
		folder: "ch01-intro", x: 0, y: 564,
		title:    lang.Text{EN: "Introduction", ZH: "緒論"},
		question: lang.Text{EN: "What does a revision mean?", ZH: "revision代表什麼？"},
	},
	{
		folder: "ch02-raft", x: 718, y: 564,
		title:    lang.Text{EN: "Raft", ZH: "Raft協議"},
		question: lang.Text{EN: "When can a write no longer be lost?", ZH: "寫入從何時起不會再遺失？"},
	},
	{
		folder: "ch03-etcdraft", x: 718, y: 76,
		title:    lang.Text{EN: "The raft library", ZH: "etcd-raft模組"},
		question: lang.Text{EN: "Save, send, apply: in which order?", ZH: "寫入、送出、套用，順序是什麼？"},
	},
	{
		folder: "ch04-rafthttp", x: 1090, y: 76,
		title:    lang.Text{EN: "Network", ZH: "網路層"},
		question: lang.Text{EN: "Which way does a message take?", ZH: "訊息走哪一條路？"},
	},
	{
		folder: "ch05-wal-snap", x: 356, y: 320,
		title:    lang.Text{EN: "WAL and snapshots", ZH: "WAL日誌與快照"},
		question: lang.Text{EN: "What survives a power failure?", ZH: "斷電之後還剩下什麼？"},
	},
	{
		folder: "ch06-storage", x: 356, y: 564,
		title:    lang.Text{EN: "Storage", ZH: "儲存層"},
		question: lang.Text{EN: "How is the past kept, and forgotten?", ZH: "歷史如何保存，又如何清除？"},
	},
	{
		folder: "ch07-server", x: 356, y: 76,
		title:    lang.Text{EN: "Server", ZH: "etcd服務端"},
		question: lang.Text{EN: "Who wakes the waiting call?", ZH: "誰喚醒等待中的呼叫？"},
	},
	{
		folder: "ch08-client", x: 0, y: 76,
		title:    lang.Text{EN: "Clients", ZH: "etcd客戶端"},
		question: lang.Text{EN: "What may be sent again?", ZH: "哪些請求可以重送？"},
	},
}

// home serves the home page, a map that follows one put through the eight chapters.
func (c *companion) home(p *page) {
	if c.Project == nil {
		p.fail(http.StatusNotFound, noSources.In(p.In))
		return
	}

	var all []station
	for i, chapter := range stations {
		s := station{
			Number:   i + 1,
			X:        chapter.x,
			Y:        chapter.y,
			Title:    chapter.title.In(p.In),
			Question: chapter.question.In(p.In),
			Lesson:   link{Text: p.book.titles[chapter.folder], URL: p.Link(p.In.Document(chapter.folder + "/README"))},
		}

		x := 0
		for _, w := range p.book.walks {
			if w.Chapter == chapter.folder && !w.IsLesson() {
				s.Walks = append(s.Walks, mark{ID: w.ID, Title: w.Title, URL: p.Link(w.File()), X: x})
				x += markWidth
			}
		}

		x += labsGap
		for _, lab := range walk.Labs(c.Project, strconv.Itoa(s.Number)) {
			guide := p.In.Document(lab + "/README")
			text, _ := fs.ReadFile(c.Project, guide)
			title := walk.TitleOf(string(text))
			s.Labs = append(s.Labs, mark{ID: path.Base(lab), Title: title, URL: p.Link(guide), X: x})
			x += markWidth
		}
		all = append(all, s)
	}

	p.Tab = "map"
	p.Content = all
	p.Modules = []string{"home.js"}
	if c.Cluster != nil {
		p.Modules = append(p.Modules, "live-station.js")
	}
	p.render(http.StatusOK, "home")
}
