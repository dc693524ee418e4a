package companion

import (
	"fmt"
	"html/template"
	"net/http"
	"strings"

	"insideetcd/final/course/walk"
)

// Paths returns a link to each path.
func (p *page) Paths() (links []link) {
	for _, path := range p.book.paths {
		url := p.Link(path.FileIn(p.In))
		links = append(links, link{Text: eventTitles[path.Event].In(p.In), URL: url, Current: url == p.r.URL.Path})
	}
	return links
}

// A step is a [walk.Step] that has been prepared for the template pages/path.html.
type step struct {
	part
	Step    walk.Step
	Handoff template.HTML
	Section link // the walk that explains the step
}

// readPath serves the page on which the reader steps through a path, whose Markdown page is in text. The page is laid
// out like a walk, with a stop for each step, so that the same scripts show the code next to the text.
func (c *companion) readPath(p *page, path walk.Path, text string) {
	sections := map[string]link{}
	for _, w := range p.book.walks {
		sections[w.ID] = link{Text: w.Title, URL: p.Link(w.File())}
	}

	p.Modules = []string{"path.js", "read.js"}
	files := p.needEtcd()
	var steps []step
	for _, s := range path.Steps {
		shown := step{Step: s, Handoff: markdown(path.Handoff(s, p.In)), Section: sections[s.Walk]}
		shown.ID, shown.Number = fmt.Sprint("step", s.Number), s.Number
		shown.HTML, shown.Recording = markdown(path.Explain(s, p.In)), s.Recording()
		if files != nil {
			shown.Versions = c.versionsOf(p, files, nil, []note{{Place: s.Place}})
		}
		steps = append(steps, shown)
	}

	p.Tab, p.Title, p.path = "paths", walk.TitleOf(text), path.FileIn
	_, written, _ := strings.Cut(walk.WithoutGenerated(text), p.Title)
	intro, summary, _ := strings.Cut(written, "\n## ")
	p.Content = map[string]any{
		"Event":   path.Event,
		"Intro":   markdown(intro + walk.PathLegend.In(p.In)),
		"Steps":   steps,
		"Summary": markdown("## " + summary),
	}
	p.render(http.StatusOK, "path")
}
