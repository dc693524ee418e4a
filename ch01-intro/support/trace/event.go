// Package trace defines the format of a trace, which is an ordered list of the events in a cluster.
// The simulator writes traces, and checkers and visualizers read them. A server started with
// --trace-file writes hops instead (see package hop), which [Read] converts to events.
//
// # Schema, version 1
//
// A trace is a file of JSON lines, each of which is one [Event]. The first event is of kind run.
// Fields appear in the order in which Event declares them, and are omitted if they are zero, except
// for v, seq, at and kind. New fields and kinds may be added without changing the version, so
// readers must ignore those that they do not know. The meaning of the existing ones never changes:
//
//	kind       node         peer       index, last             meaning, value and text
//	run        a server                                        text: what is being run; value: the seed, or the
//	           or none                                         server's start time in Unix microseconds
//	send       sender       receiver                           msg: the message's name; text: its contents
//	deliver    receiver     sender                             as for send; value: seq of the send event
//	drop       receiver     sender                             text: loss, cut or down; value: as for deliver
//	role       server       its leader commit, end of log      text: the new role
//	term       server       voted for                          the term or the vote changed
//	append     server       proposer   index                   a leader appended an entry to its log in memory
//	save       server                  first and last entry    a write began; text: what is being written
//	saved      server                  first and last entry    the write is durable
//	commit     server                  old and new             the commit index increased
//	apply      server                  index                   text: the entry's data
//	install    server                  index                   a snapshot replaced the state machine
//	compact    server                  index                   the log was compacted up to index
//	crash      server                  last durable entry      text: what was lost
//	start      server                  applied, last entry
//	fault                                                      text: a fault began or ended (partition, heal, …)
//	call       server                                          msg: put, get, cas; text: the request; value: its ID
//	return     server                  index                   text: the response; value: the request's ID
//	refuse     server                                          the request was not executed; text: the error
//	timeout    server                                          the outcome is unknown; value: the request's ID
//	rule       server                                          text: the name of a rule from the Raft paper
//	violation  server                                          text: what went wrong; value: the invariant's number
//
// The simulator writes every kind of event. A real server's trace covers only proposals and
// elections, and its apply events also carry the request's ID in value.
//
// Two traces with the same [Hash] describe the same run. The hash ignores text and events of kind
// rule, so it does not depend on whether the Raft implementation reports the rules that it applies.
//
// The format is defined in event.go. The code that converts and merges the files of real servers is
// in file.go, and picture.go prints traces in human-readable forms.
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

// Version is the schema version that this package writes, and the latest one that it can read.
const Version = 1

// Kind identifies the type of an event. The package comment describes each kind.
type Kind string

// These are the kinds of events in schema version 1.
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
	V     int    `json:"v"`   // schema version
	Seq   uint64 `json:"seq"` // position in the trace, counting from 1
	At    int64  `json:"at"`  // microseconds since the run began
	Kind  Kind   `json:"kind"`
	Node  uint64 `json:"node,omitempty"` // server on which the event happened
	Peer  uint64 `json:"peer,omitempty"` // the other server involved
	Msg   string `json:"msg,omitempty"`  // one-word name of the message or request
	Term  uint64 `json:"term,omitempty"` // term of the server or the message
	Index uint64 `json:"index,omitempty"`
	Last  uint64 `json:"last,omitempty"`
	Value uint64 `json:"value,omitempty"`
	Text  string `json:"text,omitempty"`  // human-readable detail, which programs must not rely on
	Place string `json:"place,omitempty"` // source location, if the event came from a real server

	// Values annotates the source code of a Raft rule with the state that the rule depended on. Each
	// key is a fragment of source code, and its value is the note to display next to a line that
	// contains the fragment.
	Values map[string]string `json:"values,omitempty"`
}

// A Sink receives events one at a time.
type Sink interface {
	Event(Event)
}

// A Log is a [Sink] that stores all events in memory.
type Log []Event

// Event appends e to the log.
func (l *Log) Event(e Event) { *l = append(*l, e) }

// A Writer is a [Sink] that writes events as JSON lines. Errors are reported by Flush.
type Writer struct {
	buffer *bufio.Writer
	err    error
}

// NewWriter returns a Writer that writes to w. The caller must call Flush after the last event.
func NewWriter(w io.Writer) *Writer { return &Writer{buffer: bufio.NewWriter(w)} }

// Event writes e as one line.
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

// Flush writes any buffered data, and returns any error that has occurred since the Writer was
// created.
func (w *Writer) Flush() error {
	return errors.Join(w.err, w.buffer.Flush())
}

// Read reads an entire trace. It also accepts the file that a real server writes (see hop.File), and
// converts that file's lines to events. Read ignores an incomplete last line, which a crash can leave
// behind. Any other invalid line causes an error that gives the line number.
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
			return events, fmt.Errorf("trace: line %d is of version %d; this program reads 1 to %d",
				number, e.V, Version)
		}
		events = append(events, e)
	}
}

// A Hash is a running hash of a sequence of events. The zero value is the hash of the empty
// sequence. Events of kind rule do not affect the hash, and neither do the fields V, Seq, Text, Place
// and Values.
type Hash uint64

// Event adds e to the hash.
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

// Mix hashes two numbers into one. The result depends on their order.
func Mix(a, b uint64) uint64 { return mix(a, b) }

// mix uses wyhash's technique of folding a 128-bit product, which is fast and lets every input bit
// affect the result.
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
