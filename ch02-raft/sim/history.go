package sim

import (
	"errors"
	"fmt"
	"slices"
	"sort"
	"strconv"
	"strings"

	"github.com/anishathalye/porcupine"

	"insideetcd/ch01-intro/support/trace"
)

// Op is one request of a client and its result. A client never repeats a request: another attempt
// is a new Op with a new number, because the first may still be executed.
type Op struct {
	ID      uint64  `json:"id"`
	Kind    string  `json:"kind"` // put, get, cas, or a name of the application
	Key     string  `json:"key"`
	Draw    uint64  `json:"draw,omitempty"` // request: a random number that determines it
	Old     string  `json:"old,omitempty"`  // cas: the expected value
	New     string  `json:"new,omitempty"`  // put, cas: the new value; unique in a history
	Node    uint64  `json:"node"`           // the server that was asked
	Call    int64   `json:"call"`           // number of the event at which it began
	Return  int64   `json:"return,omitempty"`
	Outcome Outcome `json:"outcome"`
	Seen    string  `json:"seen,omitempty"`  // the key's value before it, or as read
	Index   uint64  `json:"index,omitempty"` // a write's position in the log
}

// Outcome of a request.
type Outcome uint8

// The outcomes. Unknown means that the request timed out or its server crashed: it may have been
// executed, may be executed later, or never.
const (
	Waiting Outcome = iota
	Answered
	Unknown
	Refused
)

// String returns the outcome as one word.
func (o Outcome) String() string {
	return [...]string{"waiting", "answered", "unknown", "refused"}[o]
}

// String returns the request and its response, "#17 cas a 5→17 = 5".
func (o Op) String() string {
	s := fmt.Sprintf("#%d %s %s", o.ID, o.Kind, o.request())
	switch o.Outcome {
	case Answered:
		return s + " = " + o.answer()
	default:
		return s + " " + o.Outcome.String()
	}
}

func (o Op) request() string {
	switch o.Kind {
	case "put":
		return o.Key + " " + o.New
	case "cas":
		return o.Key + " " + dash(o.Old) + "→" + o.New
	default:
		return o.Key
	}
}

func (o Op) answer() string {
	switch {
	case o.Kind == "put":
		return "ok"
	case o.Kind == "cas" && o.Seen == o.Old:
		return "swapped"
	default:
		return dash(o.Seen)
	}
}

// Request sends a client's request to a server. Its number is its position in the history, from 1; false
// if it was refused.
func (c *Cluster) Request(id uint64, op Op) (number uint64, taken bool) {
	m := c.member(id)
	if m == nil || !m.up {
		return 0, false
	}
	number = uint64(len(c.history)) + 1
	return number, c.call(m, op)
}

// call sends a request to a server. False if the server certainly will not execute it.
func (c *Cluster) call(m *member, op Op) bool {
	op.ID, op.Node = uint64(len(c.history)+1), m.id
	if op.New == "" && op.Kind != "get" {
		op.New = strconv.FormatUint(op.ID, 10)
	}
	event := trace.Event{Kind: trace.Call, Node: m.id, Msg: op.Kind, Value: op.ID}
	if c.sink != nil {
		event.Text = op.request()
	}
	c.emit(event)
	op.Call = int64(c.seq)
	c.history = append(c.history, op)
	c.stats.Requests++
	err := m.machine.Request(&c.history[op.ID-1])
	if _, isViolation := errors.AsType[*Violation](err); isViolation {
		c.failMachine(m, err, "it is asked for #%d", op.ID)
	} else if err != nil {
		c.refuse(&c.history[op.ID-1], err)
	}
	c.settle(m)
	return err == nil
}

// answerReads makes the state machine answer the reads whose index has been applied.
func (c *Cluster) answerReads(m *member) {
	left := m.reads[:0]
	for _, read := range m.reads {
		if read.Index > m.applied {
			left = append(left, read)
		} else if err := m.machine.Read(read); err != nil {
			c.failMachine(m, err, "it reads at %d", read.Index)
		}
	}
	m.reads = left
}

func (c *Cluster) refuse(op *Op, why error) {
	op.Outcome = Refused
	c.emit(trace.Event{Kind: trace.Refuse, Node: op.Node, Value: op.ID, Text: why.Error()})
}

func (c *Cluster) answer(op *Op) {
	op.Outcome = Answered
	event := trace.Event{Kind: trace.Return, Node: op.Node, Index: op.Index, Value: op.ID}
	if c.sink != nil {
		event.Text = op.answer()
	}
	c.emit(event)
	op.Return = int64(c.seq)
	c.stats.Answered++
}

func (c *Cluster) waiting(m *member, id uint64) *Op {
	if id == 0 || id > uint64(len(c.history)) {
		return nil
	}
	if op := &c.history[id-1]; op.Outcome == Waiting && op.Node == m.id {
		return op
	}
	return nil
}

// giveUp ends a client's wait for a response.
func (c *Cluster) giveUp(op *Op) {
	if op.Outcome == Waiting {
		op.Outcome = Unknown
		c.emit(trace.Event{Kind: trace.Timeout, Node: op.Node, Value: op.ID})
	}
}

// giveUpAll ends the wait for all requests at a server.
func (c *Cluster) giveUpAll(m *member) {
	for i := range c.history {
		if c.history[i].Node == m.id {
			c.giveUp(&c.history[i])
		}
	}
}

// register is the porcupine model of one key.
var register = porcupine.Model{
	Init: func() any { return "" },
	Step: func(state, input, output any) (bool, any) {
		op, value := input.(*Op), state.(string)
		if op.Outcome == Answered && op.Seen != value {
			return false, state
		}
		switch {
		case op.Kind == "put" || op.Kind == "cas" && op.Old == value:
			return true, op.New
		case op.Kind == "cas" && op.Outcome != Answered:
			return false, state // another client has read the new value, so it did swap
		default:
			return true, state
		}
	},
}

// Linearizable checks a history, key by key. Writes also return what they replaced, which makes the
// check stricter. The error shows the requests of the first key that fails, up to the response that
// no order explains.
//
// A request without a response makes the search very slow, because it may have been executed at any
// later time. But every value is written by one request only, so the responses show which of these
// writes were executed, and by when. The others can be left out: the next answered request of the
// key would have shown them.
func Linearizable(history []Op) error {
	byKey := map[string][]porcupine.Operation{}
	var keys []string
	seen := firstSeen(history)
	for i := range history {
		op := &history[i]
		end := op.Return
		if op.Outcome != Answered && op.Outcome != Refused && op.Kind != "get" {
			end = seen[op.New]
		}
		if end == 0 {
			continue
		}
		if byKey[op.Key] == nil {
			keys = append(keys, op.Key)
		}
		byKey[op.Key] = append(byKey[op.Key], porcupine.Operation{Input: op, Call: op.Call, Return: end})
	}
	slices.Sort(keys)
	for _, key := range keys {
		if !porcupine.CheckOperations(register, byKey[key]) {
			return fmt.Errorf("no order of the requests of key %s explains their answers:%s", key, offendingOps(byKey[key]))
		}
	}
	return nil
}

// firstSeen returns for each value when the first response that contains it arrived.
func firstSeen(history []Op) map[string]int64 {
	seen := map[string]int64{}
	for i := range history {
		op := &history[i]
		if old, ok := seen[op.Seen]; op.Outcome == Answered && op.Seen != "" && (!ok || op.Return < old) {
			seen[op.Seen] = op.Return
		}
	}
	return seen
}

// offendingOps lists the requests of a key up to the first response that no order explains.
func offendingOps(ops []porcupine.Operation) string {
	slices.SortStableFunc(ops, func(a, b porcupine.Operation) int { return int(a.Return - b.Return) })
	wrong := sort.Search(len(ops), func(n int) bool { return !porcupine.CheckOperations(register, ops[:n]) })
	const maxShown = 12
	var b strings.Builder
	if wrong > maxShown {
		fmt.Fprintf(&b, "\n    … %d earlier ones", wrong-maxShown)
	}
	for _, o := range ops[max(0, wrong-maxShown):wrong] {
		op := o.Input.(*Op)
		fmt.Fprintf(&b, "\n    events %d to %d: S%d %v", op.Call, o.Return, op.Node, op)
	}
	return b.String()
}
