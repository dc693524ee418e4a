package main

import (
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/course/walk"
)

var pathsIntro = lang.Text{EN: "See this code at work: ", ZH: "這些程式碼在完整流程中的位置："}

// steps returns the generated part of the page of a path, which consists of its diagram and its steps.
func (g guide) steps(p walk.Path, title string) string {
	parts := []string{"!" + linkTo(g.file, title, p.FigureIn(g.in)), walk.PathLegend.In(g.in)}
	for _, s := range p.Steps {
		if handoff := p.Handoff(s, g.in); handoff != "" {
			parts = append(parts, "---", handoff)
		}

		links := fmt.Sprintf("[%s:%d](%s)", s.Path, s.Line, s.URL())
		for _, w := range g.walks {
			if w.ID == s.Walk {
				links += " · " + linkTo(g.file, "§"+w.Title, w.File())
			}
		}
		parts = append(parts, fmt.Sprintf("### %d. `%s`", s.Number, s.Symbol), p.Explain(s, g.in), links)
	}
	return strings.Join(parts, "\n\n")
}

// pathsThrough returns a line with a link to each path that crosses the walk w, or "" if none does. A link leads to the
// first step that w explains.
func pathsThrough(top fs.FS, w walk.Walk, paths []walk.Path) string {
	var links []string
	for _, p := range paths {
		if i := slices.IndexFunc(p.Steps, func(s walk.Step) bool { return s.Walk == w.ID }); i >= 0 {
			name := strings.TrimSuffix(p.FileIn(lang.English), ".md")
			text, _ := readGuide(top, name, w.In) // the check of links reports a missing page
			links = append(links, linkTo(w.File(), walk.TitleOf(text), p.FileIn(w.In)+"#"+p.Steps[i].Anchor()))
		}
	}
	if links == nil {
		return ""
	}
	return generated("", pathsIntro.In(w.In)+strings.Join(links, " · "))
}
