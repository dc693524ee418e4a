// Package trace defines the format of traces: the events of a cluster in their order. The simulator
// writes them, and checkers and visualizers read them. A server started with --trace-file writes
// hops instead (see package hop), and [Read] converts those to events.
//
// # Schema, version 1
//
// A trace is JSON lines. Each line is one [Event], its fields in the order in which the type
// declares them; fields that are zero are left out, except v, seq, at and kind. Readers ignore
// unknown fields, and unknown kinds are not an error: fields and kinds may be added to version 1,
// but none changes its meaning. The first line is of kind run.
//
//	kind       node         peer       index, last             value and text
//	run        a server                                        text: what runs; value: the seed, or when a server
//	           or none                                         was started, in microseconds of Unix time
//	send       sender       receiver                           msg: the message's name; text: its contents
//	deliver    receiver     sender                             the same; value: seq of its send
//	drop       receiver     sender                             text: why (loss, cut, down); value: seq of its send
//	role       itself       leader it                          text: the new role; index: commit, last: end of its log
//	                        follows
//	term       itself       voted for                          a new term or vote
//	append     itself       proposer   index                   a leader appends an entry to its log, in memory
//	save       itself                  first and last entry    text: what is being written
//	saved      itself                  first and last entry    it is durable
//	commit     itself                  old and new             the commit index increased
//	apply      itself                  index                   text: the entry's data
//	install    itself                  index                   the state machine was replaced by a snapshot
//	compact    itself                  index                   the log was compacted up to index
//	crash      itself                  last durable entry      text: what was lost
//	start      itself                  applied, last entry
//	fault                                                      text: the fault or its end (partition, heal, …)
//	call       asked node                                      msg: put, get, cas; text: the request; value: its number
//	return     asked node              index                   text: the response; value: its number
//	refuse     asked node                                      text: the error; the request was certainly not executed
//	timeout    asked node                                      it is not known whether it was done; value: its number
//	rule       itself                                          text: a rule of the paper that fired
//	violation  itself                                          text: the invariant and the numbers; value: its number
//
// The simulator writes all kinds. The trace of a server only has the events of its
// proposals, and the elections. There, value is the ID of the request, also at apply.
//
// Two traces with the same [Hash] are of the same run. The hash leaves out text and events of kind
// rule, so it does not depend on whether the engine explains its rules.
//
// event.go has the format, file.go converts and merges the files of servers, and picture.go prints
// a trace for people.
package trace

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/bits"

	"insideetcd/ch01-intro/hop"
)

// Version of the schema that this package writes, and the newest that it reads.
const Version = 1

// Kind is the kind of an event; the package comment lists them.
type Kind string

// The kinds of schema version 1.
const (
	Run       Kind = "run"
	Send      Kind = "send"
	Deliver   Kind = "deliver"
	Drop      Kind = "drop"
	Role      Kind = "role"
	Term      Kind = "term"
	Append    Kind = "append"
	Save      Kind = "save"
	Saved     Kind = "saved"
	Commit    Kind = "commit"
	Apply     Kind = "apply"
	Install   Kind = "install"
	Compact   Kind = "compact"
	Crash     Kind = "crash"
	Start     Kind = "start"
	Fault     Kind = "fault"
	Call      Kind = "call"
	Return    Kind = "return"
	Refuse    Kind = "refuse"
	Timeout   Kind = "timeout"
	Rule      Kind = "rule"
	Violation Kind = "violation"
)

// Event is one line of a trace.
type Event struct {
	V     int    `json:"v"`   // Version
	Seq   uint64 `json:"seq"` // counts up from 1
	At    int64  `json:"at"`  // microseconds since the run began
	Kind  Kind   `json:"kind"`
	Node  uint64 `json:"node,omitempty"` // the server whose column it is
	Peer  uint64 `json:"peer,omitempty"` // the other server
	Msg   string `json:"msg,omitempty"`  // one word
	Term  uint64 `json:"term,omitempty"` // of the server, or of the message
	Index uint64 `json:"index,omitempty"`
	Last  uint64 `json:"last,omitempty"`
	Value uint64 `json:"value,omitempty"`
	Text  string `json:"text,omitempty"`  // for people; programs must not depend on it
	Place string `json:"place,omitempty"` // line of the source that did it, if a server wrote this

	// Values are what a rule has decided by. The key is a part of the code, the value a note for its line.
	Values map[string]string `json:"values,omitempty"`
}

// Sink receives events one by one.
type Sink interface {
	Event(Event)
}

// Log is a Sink that keeps all events.
type Log []Event

// Event keeps e.
func (l *Log) Event(e Event) { *l = append(*l, e) }

// Writer is a Sink that writes JSON lines. Flush returns the first error.
type Writer struct {
	buffer *bufio.Writer
	err    error
}

// NewWriter writes to w; call Flush at the end.
func NewWriter(w io.Writer) *Writer { return &Writer{buffer: bufio.NewWriter(w)} }

// Event writes one line.
func (w *Writer) Event(e Event) {
	if w.err != nil {
		return
	}
	e.V = Version
	line, err := json.Marshal(e)
	if err != nil {
		w.err = fmt.Errorf("trace: event %d: %w", e.Seq, err)
		return
	}
	_, w.err = w.buffer.Write(append(line, '\n'))
}

// Flush writes what is buffered and returns the first error since the writer was created.
func (w *Writer) Flush() error {
	return errors.Join(w.err, w.buffer.Flush())
}

// Read reads a whole trace, or the file of hops that a server has written. A last line that is
// incomplete, after a crash of the writer, is ignored. For any other line that is neither an event
// nor a hop, the error has its number.
func Read(r io.Reader) ([]Event, error) {
	var events []Event
	var server serverRun
	lines := bufio.NewReader(r)
	for number := 1; ; number++ {
		line, err := lines.ReadBytes('\n')
		if err == io.EOF {
			return events, nil
		}
		if err != nil {
			return events, fmt.Errorf("trace: line %d: %w", number, err)
		}

		var h hop.Hop
		if json.Unmarshal(line, &h) == nil && h.Step != "" {
			if e, ok := server.event(h); ok {
				events = append(events, e)
			}
			continue
		}

		var e Event
		if err := json.Unmarshal(line, &e); err != nil {
			return events, fmt.Errorf("trace: line %d is not an event: %w", number, err)
		}
		if e.V < 1 || e.V > Version || e.Kind == "" {
			return events, fmt.Errorf("trace: line %d is of version %d; this program reads 1 to %d", number, e.V, Version)
		}
		events = append(events, e)
	}
}

// Hash is a hash of a sequence of events, updated with each event. The zero value is the hash of no
// events. It leaves out V, Seq, Text and events of kind rule.
type Hash uint64

// Event adds one more event.
func (h *Hash) Event(e *Event) {
	if e.Kind == Rule {
		return
	}
	x := uint64(*h)
	x = mix(x, uint64(e.At))
	x = mix(x, word(string(e.Kind)))
	x = mix(x, e.Node<<32|e.Peer)
	x = mix(x, word(e.Msg))
	x = mix(x, e.Term)
	x = mix(x, e.Index)
	x = mix(x, e.Last)
	*h = Hash(mix(x, e.Value))
}

// Mix joins two numbers into one that depends on both and on their order.
func Mix(a, b uint64) uint64 { return mix(a, b) }

// mix multiplies to 128 bits and folds (the step of wyhash): fast, and every bit counts.
func mix(a, b uint64) uint64 {
	high, low := bits.Mul64(a^0x9e3779b97f4a7c15, b^0xbf58476d1ce4e5b9)
	return high ^ low ^ bits.RotateLeft64(a, 23)
}

// word returns the FNV-1a hash of a short name.
func word(s string) uint64 {
	x := uint64(14695981039346656037)
	for i := range len(s) {
		x = (x ^ uint64(s[i])) * 1099511628211
	}
	return x
}
