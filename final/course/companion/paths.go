package companion

import (
	"fmt"
	"net/http"
	"slices"

	"insideetcd/final/course/walk"
)

// pathEvents lists the events that have a path in [walk.PathsFile].
var pathEvents = []string{"put", "get", "election", "watch", "restart"}

// Paths returns a link to each path.
func (p *page) Paths() (links []link) {
	for _, event := range pathEvents {
		url := p.Link("paths/" + event)
		links = append(links, link{Text: eventTitles[event].In(p.In), URL: url, Current: url == p.r.URL.Path})
	}
	return links
}

// A step is a [walk.Step] that has been prepared for the template pages/path.html.
type step struct {
	part
	Step    walk.Step
	Who     string // the member's roles, if the step before ran in another goroutine
	Section link   // the walk that explains the step
}

// eventPath serves the page on which the reader steps through the functions of one event. The page is laid out
// like a walk, with a stop for each step, so that the same scripts show the code next to the text.
func (c *companion) eventPath(p *page) {
	event := p.r.PathValue("event")
	if c.Project == nil || !slices.Contains(pathEvents, event) {
		p.notFound()
		return
	}

	who := map[string]string{}
	for _, r := range c.recordings(p) {
		who[r.ID] = r.Who
	}
	sections := map[string]link{}
	for _, w := range p.book.walks {
		sections[w.ID] = link{Text: w.Title, URL: p.Link(w.File())}
	}

	p.Modules = []string{"read.js"}
	files := p.needEtcd()
	paths, _ := walk.ReadPaths(c.Project, c.functions()) // a test checks the file
	var steps []step
	var previous walk.Step
	for i, s := range paths[event] {
		shown := step{Step: s, Section: sections[s.Walk]}
		shown.ID, shown.Number = fmt.Sprint("step", i+1), i+1
		shown.HTML, shown.Recording = markdown(s.Text.In(p.In)), s.Recording()
		if s.Role != previous.Role || s.Goroutine != previous.Goroutine {
			shown.Who = who[s.Recording()]
		}
		if files != nil {
			shown.Versions = c.versionsOf(p, files, nil, []note{{Place: s.Place}})
		}
		steps = append(steps, shown)
		previous = s
	}

	p.Tab, p.Title = "read", eventTitles[event].In(p.In)
	p.Content = map[string]any{"Event": event, "Steps": steps}
	p.render(http.StatusOK, "path")
}
