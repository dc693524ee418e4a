package trail

import (
	"fmt"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/support/lang"
)

const (
	margin = 13 // width of the column that shows the elapsed time
	page   = 79 // total width of a line
)

// Print writes hops in a human-readable form, starting a new paragraph whenever the goroutine
// changes. A paragraph break thus means that the request passed through a channel, a queue or the
// network. The times, the places in the code and the IDs are details, which a brief story omits.
func Print(story lang.Story, hops []hop.Hop) {
	out, details := story.Out, story.Detail().Out
	var before hop.Hop
	for _, h := range hops {
		if h.Member != before.Member || h.Goroutine != before.Goroutine {
			fmt.Fprintf(out, "\n%s  goroutine %s\n", h.Member, h.Goroutine)
		}
		fmt.Fprintf(details, "%*s%s:%d  %s\n", -margin, since(before, h), h.File, h.Line, h.Function)
		for _, line := range lang.Fold(Meaning(h.Step).In(story.In), page-margin) {
			fmt.Fprintf(out, "%*s%s\n", margin, "", line)
		}
		for _, line := range newIDs(h.IDs, before.IDs) {
			fmt.Fprintf(details, "%*s%s\n", margin, "", line)
		}
		before = h
	}
}

// since formats the time between two consecutive hops. It returns "" if h is the first hop.
func since(before, h hop.Hop) string {
	if before.At.IsZero() {
		return ""
	}
	return fmt.Sprintf("%8.3f ms", h.At.Sub(before.At).Seconds()*1000)
}

// newIDs formats the IDs that differ from those of the previous hop.
func newIDs(of, before hop.IDs) (lines []string) {
	if of.Request != 0 && of.Request != before.Request {
		lines = append(lines, fmt.Sprintf("request=%x", of.Request))
	}
	if of.Index != 0 && of.Term != 0 && of.Index != before.Index {
		lines = append(lines, fmt.Sprintf("term=%d index=%d", of.Term, of.Index))
	}
	if of.Revision != 0 && of.Revision != before.Revision {
		lines = append(lines, fmt.Sprintf("revision=%d", of.Revision))
	}
	return lines
}
