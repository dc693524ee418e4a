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

// An Op is a client request and its result. Clients never resend a request. A retry is a new Op with
// a new ID, because the first attempt may still be executed.
type Op struct {
	ID      uint64  `json:"id"`
	Kind    string  `json:"kind"` // put, get, cas, or a kind that the application defines
	Key     string  `json:"key"`
	Draw    uint64  `json:"draw,omitempty"`   // random number from which the application builds the request
	Old     string  `json:"old,omitempty"`    // value that a cas expects
	New     string  `json:"new,omitempty"`    // value that a put or cas writes, unique within a history
	Node    uint64  `json:"node"`             // server that received the request
	Call    int64   `json:"call"`             // number of the event that sent the request
	Return  int64   `json:"return,omitempty"` // number of the event that returned the response
	Outcome Outcome `json:"outcome"`
	Seen    string  `json:"seen,omitempty"`  // value that a read returned, or that a write replaced
	Index   uint64  `json:"index,omitempty"` // log index of a write, or read index of a read
}

// Outcome is the state of a request from the client's point of view.
type Outcome uint8

// These are the possible outcomes of a request. Unknown means that the request timed out or that its
// server crashed. Such a request may already have been executed, may be executed later, or may never
// be executed.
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

// String describes the request and its response, as in "#17 cas a 5→17 = swapped".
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

// Request sends a client's request to the server with the given ID. It returns the request's position
// in the history, counting from 1, and whether the server accepted the request.
func (c *Cluster) Request(id uint64, op Op) (number uint64, taken bool) {
	m := c.member(id)
	if m == nil || !m.up {
		return 0, false
	}
	number = uint64(len(c.history)) + 1
	return number, c.call(m, op)
}

// call sends a request to a server. It returns false if the server will definitely not execute the
// request.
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

// answerReads tells m's state machine to answer each pending read whose read index has been applied.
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

// giveUp makes the client stop waiting for a response to op.
func (c *Cluster) giveUp(op *Op) {
	if op.Outcome == Waiting {
		op.Outcome = Unknown
		c.emit(trace.Event{Kind: trace.Timeout, Node: op.Node, Value: op.ID})
	}
}

// giveUpAll makes all of a server's clients stop waiting.
func (c *Cluster) giveUpAll(m *member) {
	for i := range c.history {
		if c.history[i].Node == m.id {
			c.giveUp(&c.history[i])
		}
	}
}

// register models a single key for Porcupine, the linearizability checker.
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
			return false, state // some client has seen the new value, so the swap must have succeeded
		default:
			return true, state
		}
	},
}

// Linearizable checks that a history is linearizable, one key at a time. The response to a write
// includes the value that the write replaced, which makes the check stricter. If a key fails the check,
// the error lists the requests for that key, ending with the response that no sequential order can
// explain.
//
// A write without a response would make the search very slow, because the write could have taken effect
// at any later time. However, every value is written by only one request. If some response contains the
// write's value, the write must have taken effect before that response. If no response does, the write
// can be left out, because the next answered request for that key would have revealed its effect.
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

// firstSeen maps each value to the event number of the first response that contained it.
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

// offendingOps lists the requests for one key, ending with the first response that no sequential order
// of the requests can explain.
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
