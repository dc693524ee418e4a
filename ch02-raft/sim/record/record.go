// Package record captures a run of a cluster as plain data, so that the companion (the web pages in
// final/course/companion) can animate the run and jump to any step.
//
// A run is a sequence of moves. In one move, for example, a clock ticks, a message arrives or is
// lost, or a server crashes. A [Recorder] turns each move into a [Step], which holds the resulting
// state and a sentence that describes what happened (sentence.go). The moves can come from three
// sources:
//
//   - A script from package scenario.
//   - A case from the simulator (file.go). A failing run writes its recording to a file.
//   - A trace file (trace.go). A trace contains less information, so the animation shows less.
package record

import (
	"fmt"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/trace"
	"insideetcd/ch02-raft/sim"
)

// A Recording holds every step of a run, for playback as an animation. The nodes' logs and the texts
// rarely change from one step to the next, so they are stored once and the steps refer to them by index.
type Recording struct {
	Steps    []Step      `json:"steps"`
	Messages []Message   `json:"messages"`
	Logs     [][]Entry   `json:"logs"`
	Texts    []lang.Text `json:"texts"` // Texts[0] is empty
	Start    int         `json:"start"` // step to show first, which is the user's last command or the failure
	Full     bool        `json:"full"`  // whether the run was cut short by a size limit

	// Opaque is set if the contents of the nodes' disks and state machines are unknown.
	Opaque bool `json:"opaque,omitempty"`

	// ChangesMembers is set if some nodes may not be voters, so that the size of a majority is unknown.
	ChangesMembers bool `json:"changesMembers,omitempty"`
}

// A Step describes one move and the state of the cluster after it. A move is a single change, such as a
// clock tick, the arrival of a message or a crash.
type Step struct {
	Moves     int      `json:"moves"`               // number of moves so far
	Paragraph int      `json:"paragraph,omitempty"` // number of the script's current paragraph
	Title     Text     `json:"title,omitempty"`     // heading, if a paragraph or a user's command starts here
	Story     Text     `json:"story,omitempty"`     // the paragraph's comment, or the details of a violation
	Sentence  Text     `json:"sentence"`
	Subject   uint64   `json:"subject,omitempty"` // node that the sentence is about
	Lines     []string `json:"lines"`             // the move's events as text, or else its command
	Routine   bool     `json:"routine,omitempty"` // whether the move was an uneventful tick or message
	Tick      bool     `json:"tick,omitempty"`    // whether the move was a tick of a cluster that runs on its own
	Rule      *Rule    `json:"rule,omitempty"`    // the most significant Raft rule that was followed

	Nodes    []Node      `json:"nodes"`
	Cuts     [][2]uint64 `json:"cuts,omitempty"`
	Requests []Request   `json:"requests,omitempty"` // the most recent client requests
	Broken   Text        `json:"broken,omitempty"`   // the invariant that has been violated, if any
}

// A Text is an index into Recording.Texts.
type Text int

// Rule records that a node followed one of the rules in the Raft paper.
type Rule struct {
	Name   string            `json:"name"`
	Node   uint64            `json:"node"`
	Values map[string]string `json:"values,omitempty"` // the state that the rule depended on; see trace.Event
}

// A Node holds the parts of a [sim.ServerFrame] that the animation shows.
type Node struct {
	Role     string  `json:"role"` // the name of a sim.Role, or "down"
	Term     uint64  `json:"term"`
	Vote     uint64  `json:"vote,omitempty"`
	Log      int     `json:"log"` // index into Recording.Logs
	Snapshot uint64  `json:"snapshot,omitempty"`
	Commit   uint64  `json:"commit"`
	Applied  uint64  `json:"applied,omitempty"`
	State    Text    `json:"state,omitempty"` // contents of the state machine, such as "x=5 y=1"
	Match    uint64  `json:"match,omitempty"` // this node's matchIndex on the leader with the highest term
	Timer    float32 `json:"timer,omitempty"`
	Writing  bool    `json:"writing,omitempty"`

	Lease *sim.Lease `json:"lease,omitempty"`
}

// A Request is a client's request to a node, and what has become of it so far.
type Request struct {
	ID       uint64 `json:"id"`
	Node     uint64 `json:"node"`
	Command  string `json:"command"` // such as "put x=5"
	Outcome  string `json:"outcome"` // the name of a sim.Outcome
	Response string `json:"response,omitempty"`
	Stale    bool   `json:"stale,omitempty"` // whether the request is a read that missed an acknowledged write
}

// An Entry is one element of a node's log.
type Entry struct {
	Index  uint64 `json:"index"`
	Term   uint64 `json:"term"`
	Text   string `json:"text,omitempty"`
	Synced bool   `json:"synced"`
}

// A Message travels between two nodes. Sent is the index of the step in which the message is sent, and
// Ended is the index of the step in which the message arrives or is lost.
type Message struct {
	sim.Contents
	Seq   uint64 `json:"seq"`
	From  uint64 `json:"from"`
	To    uint64 `json:"to"`
	Term  uint64 `json:"term"`
	Kind  string `json:"kind"`
	Sent  int    `json:"sent"`
	Ended int    `json:"ended,omitempty"` // 0 if the message is still in flight when the recording ends
	Lost  bool   `json:"lost,omitempty"`
}

// Find returns the index of the first step whose Lines mention event, searching only the given paragraph
// of the script. If event is empty, Find returns the index of the paragraph's last step.
func (r Recording) Find(paragraph int, event string) (at int, err error) {
	at = -1
	for i, step := range r.Steps {
		switch {
		case event == "" && step.Paragraph <= paragraph: // a paragraph that only prints has no steps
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

// shownEntries is how many of the latest entries in each log are recorded. The animation has no room
// for more.
const shownEntries = 100

// A Recorder builds a [Recording]. Use it as the trace.Sink for the run's events, and call Moved after
// each move, that is, after each tick, message, crash or other change that should become a [Step].
type Recorder struct {
	Recording

	// Next is the template for the next step. The caller may set its Paragraph, Title and Story.
	Next Step

	// Suspect says that the nodes' code may be wrong, as a student's may be. The steps then say only what a
	// node did. They name none of Raft's rules, and give no reason that would only hold for correct code.
	Suspect bool

	current []Node                     // the nodes after the current move
	events  []trace.Event              // events of the current move
	entries [maxNodes][]sim.EntryFrame // each node's log as of the previous step
	sent    map[uint64]int             // maps the Seq of a message in flight to its index in Messages
	texts   map[lang.Text]Text         // maps a text to its index in Texts
	ended   Message                    // the message that most recently arrived or was lost
	waiting string                     // command of the previous step, if that step had no events
}

// NewRecorder returns a Recorder with no steps.
func NewRecorder() *Recorder {
	return &Recorder{
		Recording: Recording{Texts: []lang.Text{{}}},
		sent:      map[uint64]int{},
		texts:     map[lang.Text]Text{{}: 0},
	}
}

// Event implements trace.Sink. It keeps e for the step that the next call to Moved records.
func (r *Recorder) Event(e trace.Event) {
	if e.Kind != trace.Rule || !r.Suspect {
		r.events = append(r.events, e)
	}
}

// Add returns the index of text in r.Texts, adding text to r.Texts if necessary.
func (r *Recorder) Add(text lang.Text) Text {
	if _, known := r.texts[text]; !known {
		r.texts[text] = Text(len(r.Texts))
		r.Texts = append(r.Texts, text)
	}
	return r.texts[text]
}

// Moved tells r that a move has ended, and adds a [Step] for the events since the previous call. The
// command argument is the script command that caused the events, if any, and the after argument is the
// resulting state. Consecutive steps that have the same command and no events are merged into one.
func (r *Recorder) Moved(command string, after sim.Frame) {
	r.Next.Moves++
	step := r.Next
	if len(r.events) == 0 && command == r.waiting && step.Title == 0 && !step.Tick {
		step.Title = r.Steps[len(r.Steps)-1].Title
		r.Steps = r.Steps[:len(r.Steps)-1]
	}

	r.current = r.nodes(after)
	step.Nodes = r.current
	step.Cuts = after.Cuts
	step.Requests = newestRequests(after.History)
	r.messages(after.Wire)
	r.describe(&step, command, after.History)
	r.Steps = append(r.Steps, step)

	r.Next.Title = 0
	r.Next.Tick = false
	r.Next.Broken = step.Broken
	r.waiting = ""
	if len(r.events) == 0 {
		r.waiting = command
	}
	r.events = r.events[:0]
}

// Skip counts a move without recording it. It may only be called before the first call to Moved.
func (r *Recorder) Skip() {
	r.Next.Moves++
	r.Next.Title = 0
	r.Next.Tick = false
	r.events = nil
}

func (r *Recorder) nodes(f sim.Frame) (nodes []Node) {
	var leader sim.ServerFrame
	for _, s := range f.Servers {
		if s.Role == sim.Leader.String() && s.Term > leader.Term {
			leader = s
		}
	}
	delete(leader.Match, leader.ID) // engines differ in whether the leader lists itself

	for i, s := range f.Servers {
		state := strings.Join(s.State, " ")
		nodes = append(nodes, Node{
			Role:     s.Role,
			Term:     s.Term,
			Vote:     s.Vote,
			Log:      r.log(i, s.Log),
			Snapshot: s.Snapshot,
			Commit:   s.Commit,
			Applied:  s.Applied,
			State:    r.Add(lang.Text{EN: state, ZH: state}),
			Match:    leader.Match[s.ID],
			Timer:    float32(s.Timer),
			Writing:  s.Writing > 0,
			Lease:    s.Lease,
		})
	}
	return nodes
}

// log returns the index in r.Logs of a node's current log. If the log has changed since the previous
// step, the log is added to r.Logs first.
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

// messages records the messages that were delivered, lost or sent in the current step. A duplicated
// message is still in flight after its first copy arrives, so it is recorded as being sent again.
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

// shownRequests is how many of the latest client requests each step records.
const shownRequests = 3

func newestRequests(history []sim.Op) (requests []Request) {
	for _, op := range history[max(0, len(history)-shownRequests):] {
		// An Op prints as "#4 get x = old", or as "#4 get x waiting".
		_, text, _ := strings.Cut(op.String(), " ")
		command, response, _ := strings.Cut(strings.TrimSuffix(text, " "+op.Outcome.String()), " = ")
		if op.Kind == "put" {
			command = "put " + op.Key + "=" + op.New
		}
		if op.Outcome == sim.Refused {
			response = op.Seen // the name of the error, if the application has set it
		}

		requests = append(requests, Request{
			ID:       op.ID,
			Node:     op.Node,
			Command:  command,
			Outcome:  op.Outcome.String(),
			Response: response,
			Stale:    op.Outcome == sim.Answered && isStale(history, op.ID),
		})
	}
	return requests
}
