// Package record turns a run of a cluster into plain values, so that a picture can show its steps in any order.
//
// A run consists of moves: a clock ticks, a message arrives or is lost, a server crashes. A [Recorder] makes a [Step]
// of each move. Three things have moves:
//
//	a script of package scenario
//	a case of the simulator      file.go; a failure writes its recording to a file, which the companion opens
//	a trace file                 trace.go; it tells less, and the picture shows only that
//
// sentence.go puts a move into words.
package record

import (
	"fmt"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/trace"
	"insideetcd/ch02-raft/sim"
)

// Recording is a whole run.
type Recording struct {
	Steps    []Step      `json:"steps"`
	Messages []Message   `json:"messages"`
	Logs     [][]Entry   `json:"logs"`  // few steps change a log, so each version is here once
	Texts    []lang.Text `json:"texts"` // and so is each text; the first is empty
	Start    int         `json:"start"` // the step to show first: that of the last act, or of the failure
	Full     bool        `json:"full"`  // a limit has ended the run
}

// Step is what has happened, and the state after it. A Text is a place in Recording.Texts.
type Step struct {
	Moves     int      `json:"moves"`               // so far
	Paragraph int      `json:"paragraph,omitempty"` // of a script
	Title     Text     `json:"title,omitempty"`     // of the paragraph or the act that begins here
	Story     Text     `json:"story,omitempty"`     // the comment of the paragraph, or the numbers of a violation
	Sentence  Text     `json:"sentence"`
	Subject   uint64   `json:"subject,omitempty"` // the node of which it speaks
	Lines     []string `json:"lines"`             // the events as a script prints them, or else the command
	Routine   bool     `json:"routine,omitempty"` // only time has passed, or a message that changed nothing
	Rule      *Rule    `json:"rule,omitempty"`    // the one that matters most of those that fired

	Nodes    []Node      `json:"nodes"`
	Cuts     [][2]uint64 `json:"cuts,omitempty"`
	Requests []Text      `json:"requests,omitempty"` // the newest
	Broken   Text        `json:"broken,omitempty"`   // the invariant that does not hold any more
}

// Text is a place in Recording.Texts.
type Text int

// Rule is a rule of the paper that a node has followed.
type Rule struct {
	Name   string            `json:"name"`
	Node   uint64            `json:"node"`
	Values map[string]string `json:"values,omitempty"` // see trace.Event
}

// Node is a part of [sim.ServerFrame].
type Node struct {
	Role     string  `json:"role"` // or "down"
	Term     uint64  `json:"term"`
	Log      int     `json:"log"` // its place in Recording.Logs
	Snapshot uint64  `json:"snapshot,omitempty"`
	Commit   uint64  `json:"commit"`
	Match    uint64  `json:"match,omitempty"` // as the leader of the highest term knows it
	Timer    float32 `json:"timer,omitempty"`
	Writing  bool    `json:"writing,omitempty"`
}

// Entry is one of a log.
type Entry struct {
	Index  uint64 `json:"index"`
	Term   uint64 `json:"term"`
	Text   string `json:"text,omitempty"`
	Synced bool   `json:"synced"`
}

// Message is under way from the step Sent until before the step Ended.
type Message struct {
	sim.Contents
	Seq   uint64 `json:"seq"`
	From  uint64 `json:"from"`
	To    uint64 `json:"to"`
	Term  uint64 `json:"term"`
	Kind  string `json:"kind"`
	Sent  int    `json:"sent"`
	Ended int    `json:"ended,omitempty"` // 0: never
	Lost  bool   `json:"lost,omitempty"`
}

// Find returns the first step of a paragraph that has event in one of its lines; without an event, its last step.
func (r Recording) Find(paragraph int, event string) (at int, err error) {
	at = -1
	for i, step := range r.Steps {
		switch {
		case event == "" && step.Paragraph <= paragraph: // one that only prints has no step
			at = i
		case step.Paragraph == paragraph && strings.Contains(strings.Join(step.Lines, "\n"), event):
			return i, nil
		}
	}
	if at < 0 {
		return 0, fmt.Errorf("record: paragraph %d has no event %q", paragraph, event)
	}
	return at, nil
}

// shownEntries is how many entries at the end of a log are recorded. No picture has room for more.
const shownEntries = 100

// Recorder makes a recording. It is the sink of the run's events, and Moved follows each move.
type Recorder struct {
	Recording

	Next Step

	events  []trace.Event              // events of the current move
	entries [maxNodes][]sim.EntryFrame // each node's log as of the previous step
	sent    map[uint64]int             // maps the Seq of a message in flight to its index in Messages
	texts   map[lang.Text]Text         // maps a text to its index in Texts
	ended   Message                    // the message that most recently arrived or was lost
	waiting string                     // command of the previous step, if that step had no events
}

// NewRecorder has no step yet.
func NewRecorder() *Recorder {
	return &Recorder{
		Recording: Recording{Texts: []lang.Text{{}}},
		sent:      map[uint64]int{},
		texts:     map[lang.Text]Text{{}: 0},
	}
}

// Event notes an event of the present move.
func (r *Recorder) Event(e trace.Event) { r.events = append(r.events, e) }

// Add returns the place of a text.
func (r *Recorder) Add(text lang.Text) Text {
	if _, known := r.texts[text]; !known {
		r.texts[text] = Text(len(r.Texts))
		r.Texts = append(r.Texts, text)
	}
	return r.texts[text]
}

// Moved records a move and the state after it. Ticks of one command at which nothing happens share a step.
func (r *Recorder) Moved(command string, after sim.Frame) {
	r.Next.Moves++
	step := r.Next
	if len(r.events) == 0 && command == r.waiting && step.Title == 0 {
		step.Title = r.Steps[len(r.Steps)-1].Title
		r.Steps = r.Steps[:len(r.Steps)-1]
	}
	step.Nodes = r.nodes(after)
	step.Cuts = after.Cuts
	step.Requests = r.newestRequests(after.History)
	r.messages(after.Wire)
	r.describe(&step, command, after.History)
	r.Steps = append(r.Steps, step)
	r.Next.Title = 0
	r.Next.Broken = step.Broken
	r.waiting = ""
	if len(r.events) == 0 {
		r.waiting = command
	}
	r.events = r.events[:0]
}

func (r *Recorder) nodes(f sim.Frame) (nodes []Node) {
	var leader sim.ServerFrame
	for _, s := range f.Servers {
		if s.Role == sim.Leader.String() && s.Term > leader.Term {
			leader = s
		}
	}
	delete(leader.Match, leader.ID) // only one of the engines has it
	for i, s := range f.Servers {
		nodes = append(nodes, Node{
			Role:     s.Role,
			Term:     s.Term,
			Log:      r.log(i, s.Log),
			Snapshot: s.Snapshot,
			Commit:   s.Commit,
			Match:    leader.Match[s.ID],
			Timer:    float32(s.Timer),
			Writing:  s.Writing > 0,
		})
	}
	return nodes
}

// log returns the place of a node's log in Logs.
func (r *Recorder) log(node int, entries []sim.EntryFrame) int {
	entries = entries[max(0, len(entries)-shownEntries):]
	if len(r.Steps) > 0 && slices.Equal(r.entries[node], entries) {
		return r.Steps[len(r.Steps)-1].Nodes[node].Log
	}
	log := []Entry{}
	for _, e := range entries {
		log = append(log, Entry{Index: e.Index, Term: e.Term, Text: e.Effect(), Synced: e.Synced})
	}
	r.entries[node] = slices.Clone(entries)
	r.Logs = append(r.Logs, log)
	return len(r.Logs) - 1
}

// messages notes the one that the move has ended, and those that it has sent. One that the network repeats is still
// under way after its arrival, and so counts as sent again.
func (r *Recorder) messages(wire []sim.FlightFrame) {
	for _, e := range r.events {
		if at, known := r.sent[e.Value]; known && (e.Kind == trace.Deliver || e.Kind == trace.Drop) {
			r.Messages[at].Ended = len(r.Steps)
			r.Messages[at].Lost = e.Kind == trace.Drop
			r.ended = r.Messages[at]
			delete(r.sent, e.Value)
		}
	}
	for _, f := range wire {
		if _, known := r.sent[f.Seq]; !known {
			r.sent[f.Seq] = len(r.Messages)
			r.Messages = append(r.Messages, Message{
				Contents: f.Contents,
				Seq:      f.Seq,
				From:     f.From,
				To:       f.To,
				Term:     f.Term,
				Kind:     f.Kind,
				Sent:     len(r.Steps),
			})
		}
	}
}
