package companion

import (
	"io/fs"
	"net/http"
	"path"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/course/walk"
)

// A chapter lists the pages of one chapter for the table of contents.
type chapter struct {
	Lesson      item
	Walks, Labs []item
}

// An item is a lesson, a walk or a lab in the table of contents.
type item struct {
	ID              string // the name under which the browser remembers that the reader has finished the page
	Number, Subject string // the two parts of the title; not every page has a number
	URL             string
}

// contents serves the table of contents. On every other page, static/contents.js fetches it and shows it in a drawer.
func (c *companion) contents(p *page) {
	if c.Project == nil {
		p.fail(http.StatusNotFound, noSources.In(p.In))
		return
	}

	p.Tab = "read"
	p.Title = lang.Text{EN: "Contents", ZH: "目錄"}.In(p.In)
	p.Content = c.chapters(p)
	p.render(http.StatusOK, "contents")
}

// chapters returns all chapters in order. It relies on the book listing each lesson before its walks.
func (c *companion) chapters(p *page) (chapters []chapter) {
	for _, w := range p.book.walks {
		number, subject := splitTitle(w)
		it := item{ID: w.ID, Number: number, Subject: subject, URL: p.Link(w.File())}
		if w.IsLesson() {
			chapters = append(chapters, chapter{Lesson: it, Labs: c.labs(p, w.ID)})
		} else if len(chapters) > 0 {
			last := &chapters[len(chapters)-1]
			last.Walks = append(last.Walks, it)
		}
	}
	return chapters
}

// labs returns the labs of the chapter with the given number.
func (c *companion) labs(p *page, chapterNumber string) (labs []item) {
	for _, folder := range walk.Labs(c.Project, chapterNumber) {
		guide := p.In.Document(folder + "/README")
		if text, err := fs.ReadFile(c.Project, guide); err == nil {
			number, subject, _ := strings.Cut(walk.TitleOf(string(text)), " ")
			labs = append(labs, item{ID: path.Base(folder), Number: number, Subject: subject, URL: p.Link(guide)})
		}
	}
	return labs
}

// splitTitle splits a title such as "2.2 Log replication". The number is empty if the title does not begin with one.
func splitTitle(w walk.Walk) (number, subject string) {
	if subject, ok := strings.CutPrefix(w.Title, w.ID+" "); ok {
		return w.ID, subject
	}
	return "", w.Title
}
