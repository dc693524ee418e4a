package main

import (
	"cmp"
	"fmt"
	"html"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// labels describe the scenarios in the picture. A scenario without a label appears with its name.
var labels = map[string]string{
	"put-1": "put, one client", "put-16k": "put, 16 KiB", "list-keys": "list, keys only", "txn-cas": "txn", "mixed": "get and put",
	"watch": "watch, one prefix", "watch-own": "watch, many keys", "lease-grant": "lease grant",
}

// The picture has its own background, so it is legible on a page of either theme.
const pictureStyle = `<style>
svg { --paper: #ffffff; --ink: #1f2328; --faint: #59636e; --bar: #62b8a7; --track: #eef0f2 }
@media (prefers-color-scheme: dark) { svg { --paper: #0d1117; --ink: #e6edf3; --faint: #9198a1; --bar: #23806f; --track: #1c222b } }
text { font: 14px -apple-system, "Segoe UI", "Noto Sans", "Liberation Sans", sans-serif; fill: var(--ink) }
.title { font-size: 19px; font-weight: 600 } .strong { font-weight: 600 } .note { font-size: 12px; fill: var(--faint) }
.paper { fill: var(--paper) } .bar { fill: var(--bar) } .track { fill: var(--track) } path { stroke: var(--ink); fill: none }
</style>`

// Positions in the picture, in pixels.
const (
	pictureWidth      = 760
	margin, rowHeight = 24, 22
	barsLeft, barsMax = 220, 490
)

// picture draws the table as SVG: one bar for each row, our CPU time as a share of the best
// reference's. The notes go below.
func picture(table []comparison, notes ...string) string {
	most := 1.1
	for _, c := range table {
		most = slices.Max(append(c.ratios(c.best()), most))
	}
	unit := barsMax / most // the length of 1.0
	var b strings.Builder
	text := func(x float64, y int, class, anchor, s string) {
		fmt.Fprintf(&b, `<text x="%.0f" y="%d" class="%s" text-anchor="%s">%s</text>`+"\n", x, y, class, anchor, html.EscapeString(s))
	}
	bar := func(y int, class string, share float64) {
		fmt.Fprintf(&b, `<rect x="%d" y="%d" width="%.1f" height="14" class="%s"/>`+"\n", barsLeft, y-12, share*unit, class)
	}
	text(margin, 36, "title", "start", "CPU time for a request, as a share of etcd's")
	text(margin, 56, "note", "start", "Shorter is better. Bars: the median of the rounds. Whiskers: the least and the most.")
	const top = 88
	text(barsLeft+unit, top-2, "strong", "middle", "best etcd = 1.0")
	y := top - 30
	for _, sh := range shapes {
		first := true
		for _, c := range table {
			ratios := c.ratios(c.best())
			if c.row.shape != sh || ratios == nil {
				continue
			}
			if first {
				y, first = y+32, false
				text(margin, y, "strong", "start", sh.title)
			}
			y += rowHeight
			text(margin+12, y, "", "start", cmp.Or(labels[c.row.scenario.name], c.row.scenario.name))
			text(barsLeft-10, y, "", "end", fmt.Sprintf("%.2f", median(ratios)))
			bar(y, "track", 1)
			bar(y, "bar", median(ratios))
			fmt.Fprintf(&b, `<path d="M%.1f %dv6m0 -3H%.1fm0 -3v6"/>`+"\n", barsLeft+slices.Min(ratios)*unit, y-8, barsLeft+slices.Max(ratios)*unit)
		}
	}
	fmt.Fprintf(&b, `<path d="M%.1f %dV%d" stroke-width="1.5"/>`+"\n", barsLeft+unit, top+6, y+8)
	y += 18
	for _, note := range notes {
		for _, line := range noteLine.FindAllString(note, -1) {
			y += 17
			text(margin, y, "note", "start", strings.TrimSpace(line))
		}
	}
	return fmt.Sprintf(`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %[1]d %[2]d" width="%[1]d" height="%[2]d">
%s
<rect width="100%%" height="100%%" rx="6" class="paper"/>
%s</svg>
`, pictureWidth, y+margin, pictureStyle, b.String())
}

// noteLine matches as many words as fit into a line.
var noteLine = regexp.MustCompile(`.{1,115}( |$)`)

// commandLine returns the command with these arguments. Of absolute paths it keeps the last
// element, because they mean nothing on another machine.
func commandLine(args []string) string {
	line := "go run ./final/cmd/benchmark"
	for _, arg := range args {
		if filepath.IsAbs(arg) {
			arg = filepath.Base(arg)
		}
		line += " " + arg
	}
	return line
}
