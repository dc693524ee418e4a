package main

import (
	"cmp"
	"fmt"
	"html"
	"regexp"
	"slices"
	"strings"
)

// labels maps the command-line name of a scenario to its label in the SVG chart. A scenario that is not
// listed here is labeled with its name.
var labels = map[string]string{
	"put-1":       "put, one client",
	"put-16k":     "put, 16 KiB",
	"list-keys":   "list, keys only",
	"txn-cas":     "txn",
	"mixed":       "get and put",
	"watch":       "watch, one prefix",
	"watch-own":   "watch, many keys",
	"lease-grant": "lease grant",
}

// pictureStyle is the style sheet of the SVG chart. The chart paints its own background, so that it
// stays legible on both light and dark pages.
const pictureStyle = `<style>
svg { --paper: #ffffff; --ink: #1f2328; --faint: #59636e; --bar: #62b8a7; --track: #eef0f2 }
@media (prefers-color-scheme: dark) {
  svg { --paper: #0d1117; --ink: #e6edf3; --faint: #9198a1; --bar: #23806f; --track: #1c222b }
}
text { font: 14px -apple-system, "Segoe UI", "Noto Sans", "Liberation Sans", sans-serif; fill: var(--ink) }
.title { font-size: 19px; font-weight: 600 } .strong { font-weight: 600 } .note { font-size: 12px; fill: var(--faint) }
.paper { fill: var(--paper) } .bar { fill: var(--bar) } .track { fill: var(--track) }
path { stroke: var(--ink); fill: none }
</style>`

// These constants define the layout of the picture, in pixels.
const (
	pictureWidth = 760
	margin       = 24

	titleY    = 36
	subtitleY = 56
	chartTop  = 88

	groupGap   = 32 // the distance between a group's heading and the row above it
	rowHeight  = 22
	noteHeight = 17

	barsLeft = 220 // where all bars begin
	barsMax  = 490 // the length of the longest bar that fits
)

// A chart accumulates the SVG elements of the picture. Every y coordinate passed to its methods is
// the baseline of a line of text.
type chart struct {
	strings.Builder
	unit float64 // the length of a bar for a ratio of 1
}

// x returns the horizontal position at which a bar for the given ratio ends.
func (c *chart) x(ratio float64) float64 { return barsLeft + ratio*c.unit }

func (c *chart) text(x float64, y int, class, anchor, s string) {
	fmt.Fprintf(c, `<text x="%.0f" y="%d" class="%s" text-anchor="%s">%s</text>`+"\n",
		x, y, class, anchor, html.EscapeString(s))
}

func (c *chart) bar(y int, class string, ratio float64) {
	fmt.Fprintf(c, `<rect x="%d" y="%d" width="%.1f" height="14" class="%s"/>`+"\n",
		barsLeft, y-12, ratio*c.unit, class)
}

// row draws a label, a bar for the median of ratios, and whiskers that span their range.
func (c *chart) row(y int, label string, ratios []float64) {
	c.text(margin+12, y, "", "start", label)
	c.text(barsLeft-10, y, "", "end", fmt.Sprintf("%.2f", median(ratios)))
	c.bar(y, "track", 1)
	c.bar(y, "bar", median(ratios))
	fmt.Fprintf(c, `<path d="M%.1f %dv6m0 -3H%.1fm0 -3v6"/>`+"\n",
		c.x(slices.Min(ratios)), y-8, c.x(slices.Max(ratios)))
}

// picture returns the results as an SVG bar chart, with the notes printed below it. Each row of the
// table has one bar, which shows our server's CPU time divided by the CPU time of the most efficient
// etcd release that was measured.
func picture(table []comparison, notes string) string {
	// Choose a scale that fits the largest ratio, and always leaves some room to the right of 1.0.
	largest := 1.1
	for _, result := range table {
		largest = slices.Max(append(result.ratios(result.best()), largest))
	}
	c := &chart{unit: barsMax / largest}

	c.text(margin, titleY, "title", "start", "CPU time per request, as a fraction of etcd's")
	c.text(margin, subtitleY, "note", "start",
		"Shorter is better. Bars show the median of the rounds, and whiskers the minimum and maximum.")
	c.text(c.x(1), chartTop-2, "strong", "middle", "best etcd = 1.0")

	// Draw the rows, with a heading wherever the cluster setup changes. The first heading is level with
	// the top of the chart.
	y := chartTop + 2 - groupGap
	var heading string
	for _, result := range table {
		ratios := result.ratios(result.best())
		if ratios == nil {
			continue
		}
		if heading != result.row.shape.title {
			heading = result.row.shape.title
			y += groupGap
			c.text(margin, y, "strong", "start", heading)
		}
		y += rowHeight
		name := result.row.scenario.name
		c.row(y, cmp.Or(labels[name], name), ratios)
	}

	// Draw a vertical line at 1.0 through all the rows.
	fmt.Fprintf(c, `<path d="M%.1f %dV%d" stroke-width="1.5"/>`+"\n", c.x(1), chartTop+6, y+8)

	y += 18
	for _, line := range noteLine.FindAllString(notes, -1) {
		y += noteHeight
		c.text(margin, y, "note", "start", strings.TrimSpace(line))
	}

	return fmt.Sprintf(`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %[1]d %[2]d" width="%[1]d" height="%[2]d">
%s
<rect width="100%%" height="100%%" rx="6" class="paper"/>
%s</svg>
`, pictureWidth, y+margin, pictureStyle, c.String())
}

// noteLine is used to word-wrap the notes below the chart. It matches as many whole words as fit on
// one line.
var noteLine = regexp.MustCompile(`.{1,115}(\s|$)`)
