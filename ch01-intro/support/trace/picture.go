package trace

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
)

// Formats lists the formats that [Show] accepts.
var Formats = []string{"text", "table", "json"}

// columnWidth is the width of a server's column in a table.
const columnWidth = 34

// Show writes the events in the given format: as sentences, as a table with one column per server,
// or as JSON.
func Show(w io.Writer, format string, events []Event) error {
	switch format {
	case "json":
		lines := NewWriter(w)
		for _, e := range events {
			lines.Event(e)
		}
		return lines.Flush()
	case "table":
		return Table(w, events, columnWidth)
	}
	return Narrate(w, events)
}

// Narrate writes the events as sentences, one per line:
//
//	12.400 ms  S1 becomes candidate, term 2
//	12.400 ms  S1 → S2 RequestVote term 2 (…)
func Narrate(w io.Writer, events []Event) error {
	for i := range events {
		e := &events[i]
		who := ""
		if e.Node != 0 {
			who = fmt.Sprintf("S%d ", e.Node)
		}
		line := strings.TrimRight(clock(e.At)+"  "+who+Sentence(*e), " ")
		if _, err := fmt.Fprintln(w, line); err != nil {
			return err
		}
	}
	return nil
}

// Sentence describes an event, omitting the time and the server that it happened on.
func Sentence(e Event) string {
	switch e.Kind {
	case Send:
		return fmt.Sprintf("→ S%d %s", e.Peer, message(e))
	case Deliver:
		return fmt.Sprintf("← S%d %s", e.Peer, message(e))
	case Drop:
		return fmt.Sprintf("✗ S%d %s term %d: %s", e.Peer, e.Msg, e.Term, e.Text)
	case Role:
		return role(e)
	case Term:
		if e.Peer != 0 {
			return fmt.Sprintf("term %d, votes for S%d", e.Term, e.Peer)
		}
		return fmt.Sprintf("term %d", e.Term)
	case Append:
		return fmt.Sprintf("appends %d, proposed at S%d", e.Index, e.Peer)
	case Save:
		return "writes " + e.Text
	case Saved:
		return "has it on disk"
	case Commit:
		return fmt.Sprintf("commits up to %d", e.Last)
	case Apply:
		return strings.TrimSuffix(fmt.Sprintf("applies %d: %s", e.Index, e.Text), ": ")
	case Install:
		return fmt.Sprintf("installs the snapshot up to %d", e.Index)
	case Compact:
		return fmt.Sprintf("makes a snapshot up to %d", e.Index)
	case Crash:
		return "crashes" + inParentheses(e.Text)
	case Start:
		return fmt.Sprintf("starts, log up to %d, applied %d", e.Last, e.Index)
	case Call:
		return fmt.Sprintf("is asked #%d %s %s", e.Value, e.Msg, e.Text)
	case Return:
		return fmt.Sprintf("answers #%d %s", e.Value, e.Text)
	case Refuse:
		return fmt.Sprintf("refuses #%d: %s", e.Value, e.Text)
	case Timeout:
		return fmt.Sprintf("has not answered #%d in time", e.Value)
	case Rule:
		return "rule: " + e.Text
	case Violation:
		return "VIOLATION: " + e.Text
	default: // run, fault, and any kind that a later version adds
		return strings.TrimSpace(string(e.Kind) + " " + e.Text)
	}
}

func message(e Event) string {
	return fmt.Sprintf("%s term %d%s", e.Msg, e.Term, inParentheses(e.Text))
}

func role(e Event) string {
	switch {
	case e.Text == "leader":
		return fmt.Sprintf("IS LEADER of term %d", e.Term)
	case e.Peer != 0:
		return fmt.Sprintf("%s of S%d, term %d", e.Text, e.Peer, e.Term)
	default:
		return fmt.Sprintf("%s, term %d", e.Text, e.Term)
	}
}

func inParentheses(text string) string {
	if text == "" {
		return ""
	}
	return " (" + text + ")"
}

func clock(micros int64) string {
	return fmt.Sprintf("%5d.%03d ms", micros/1000, micros%1000)
}

// Table writes the events as a table with one row per event and one column of the given width per
// server. Events that concern the whole cluster span the entire row.
func Table(w io.Writer, events []Event, width int) error {
	servers := columns(events)
	var b strings.Builder
	b.WriteString(strings.Repeat(" ", len(clock(0))))
	for _, id := range servers {
		b.WriteString("  " + lang.Fit(fmt.Sprintf("S%d", id), width))
	}
	fmt.Fprintln(w, strings.TrimRight(b.String(), " "))

	for _, e := range events {
		b.Reset()
		b.WriteString(clock(e.At))
		if e.Node == 0 {
			b.WriteString("  ── " + Sentence(e))
		} else {
			column, _ := slices.BinarySearch(servers, e.Node)
			b.WriteString(strings.Repeat(" ", column*(width+2)+2))
			b.WriteString(lang.Fit(Sentence(e), width))
		}
		if _, err := fmt.Fprintln(w, strings.TrimRight(b.String(), " ")); err != nil {
			return err
		}
	}
	return nil
}

// columns returns the sorted IDs of all servers that appear in the events.
func columns(events []Event) []uint64 {
	var ids []uint64
	for _, e := range events {
		for _, id := range []uint64{e.Node, e.Peer} {
			if at, found := slices.BinarySearch(ids, id); id != 0 && !found {
				ids = slices.Insert(ids, at, id)
			}
		}
	}
	return ids
}
