package companion

import (
	"fmt"
	"html/template"
	"net/http"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/course/drill/incident"
)

// A drillView is the data for pages/drill.html.
type drillView struct {
	incident.Report
	in lang.Language

	Lesson link // the lesson that explains the incident's mechanism
}

// drill serves the page that shows a running drill, in place of the live cluster. The page is rendered
// completely on the server, and changes nothing. static/drill.js fetches it again every second.
func (c *companion) drill(p *page) {
	view := drillView{Report: c.Drill(), in: p.In}
	lesson := view.Incident.Lesson
	view.Lesson = link{Text: p.book.titles[lesson], URL: p.Link(p.In.Document(lesson + "/README"))}

	p.Tab = "live"
	p.Title = view.Incident.Title.In(p.In)
	p.Modules = []string{"drill.js"}
	p.Content = view
	p.w.Header().Set("Cache-Control", "no-store")
	p.render(http.StatusOK, "drill")
}

// Plain returns a text in the page's language.
func (v drillView) Plain(text lang.Text) string { return text.In(v.in) }

// Prose returns a Markdown text in the page's language, as HTML.
func (v drillView) Prose(text lang.Text) template.HTML { return markdown(text.In(v.in)) }

// Duration returns how long the incident has lasted, in words.
func (v drillView) Duration() string { return incident.InWords(v.Elapsed).In(v.in) }

// Position returns the horizontal position of a moment on the timeline, which ends at the present.
func (v drillView) Position(moment time.Duration) string {
	return fmt.Sprintf("%.2f%%", 100*moment.Seconds()/v.Elapsed.Seconds())
}

// A share is a part of the bar that shows what became of the acknowledged writes.
type share struct {
	Class, Label string
	X, Width     string // in percent
}

// Writes divides the acknowledged writes into those that were kept, and those that were lost.
func (v drillView) Writes() (bar []share) {
	p := v.Postmortem
	percent := func(count int) string { return fmt.Sprintf("%.2f%%", 100*float64(count)/float64(p.Acknowledged)) }
	before := 0
	add := func(count int, class string, label lang.Text) {
		if count > 0 {
			bar = append(bar, share{class, label.With(count).In(v.in), percent(before), percent(count)})
			before += count
		}
	}

	add(p.Acknowledged-p.Lost, "committed", lang.Text{EN: "%d kept", ZH: "保住%d次"})
	add(p.Lost-p.Avoidable, "gone", lang.Text{EN: "%d lost in the incident", ZH: "因事故丟失%d次"})
	add(p.Avoidable, "missing", lang.Text{EN: "%d lost in the repair", ZH: "因修復丟失%d次"})
	return bar
}

// Color returns the class that gives a span the color of its term; see look.css.
func (drillView) Color(span incident.Span) string {
	if span.Term == 0 {
		return "t0"
	}
	return fmt.Sprint("t", (span.Term-1)%5+1)
}

// Latest returns the span of a lane that describes the present.
func (drillView) Latest(lane incident.Lane) incident.Span { return lane.Spans[len(lane.Spans)-1] }
