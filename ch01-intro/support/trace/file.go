package trace

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"insideetcd/ch01-intro/hop"
)

// eventOfStep maps each step that appears in a trace to a template for its event.
var eventOfStep = map[hop.Step]Event{
	hop.Started: {Kind: Run},

	hop.Voted:        {Kind: Term},
	hop.Follower:     {Kind: Role, Text: "follower"},
	hop.PreCandidate: {Kind: Role, Text: "pre-candidate"},
	hop.Candidate:    {Kind: Role, Text: "candidate"},
	hop.Leader:       {Kind: Role, Text: "leader"},

	hop.Proposed:     {Kind: Call, Msg: "propose"},
	hop.Appended:     {Kind: Append},
	hop.Replicated:   {Kind: Send, Msg: "MsgApp"},
	hop.Received:     {Kind: Deliver, Msg: "MsgApp"},
	hop.Saving:       {Kind: Save},
	hop.Saved:        {Kind: Saved},
	hop.Acknowledged: {Kind: Send, Msg: "MsgAppResp"},
	hop.Counted:      {Kind: Deliver, Msg: "MsgAppResp"},
	hop.Committed:    {Kind: Commit},
	hop.Applied:      {Kind: Apply},
	hop.Answered:     {Kind: Return},
}

// serverRun converts the hops in a server's file (see hop.File) to events.
type serverRun struct {
	began time.Time // when the server was last started
	node  uint64    // the server's ID
	seq   uint64    // the Seq of the previous event
}

// event converts the next hop in the file to an event. It returns false if traces omit that step.
func (r *serverRun) event(h hop.Hop) (Event, bool) {
	e, known := eventOfStep[h.Step]
	if !known {
		return Event{}, false
	}

	e.V = Version
	e.Place = fmt.Sprint(h.File, ":", h.Line)
	e.Peer = h.Peer
	e.Term = h.Term
	e.Index = h.Index
	e.Value = h.Request

	switch e.Kind {
	case Run:
		*r = serverRun{began: h.At, node: h.Peer}
		e.Peer = 0
		e.Value = uint64(h.At.UnixMicro())
		e.Text = "member " + h.Member
	case Append:
		if e.Peer == 0 { // the leader itself made the proposal
			e.Peer = r.node
		}
	case Save, Send, Deliver:
		e.Last = h.Index
		e.Text = fmt.Sprint("entry ", h.Index)
	case Saved:
		e.Last = h.Index
	case Commit:
		e.Index, e.Last = h.Index-1, h.Index
	}

	r.seq++
	e.Seq = r.seq
	e.Node = r.node
	e.At = h.At.Sub(r.began).Microseconds()
	return e, true
}

// Merge combines the traces of several servers into one, in which the events are ordered by wall-clock
// time. It renumbers the servers and the requests from 1, in the order in which they appear in the
// given traces.
func Merge(traces ...[]Event) []Event {
	var merged []Event
	servers, requests := numbers{}, numbers{}
	for _, events := range traces {
		for _, e := range events {
			servers.of(e.Node)
		}
	}

	for _, events := range traces {
		began := int64(0)
		for _, e := range events {
			switch e.Kind {
			case Run:
				began = int64(e.Value)
			case Call, Return, Apply:
				e.Value = requests.of(e.Value)
			}
			e.At += began
			e.Node = servers.of(e.Node)
			e.Peer = servers.of(e.Peer)
			merged = append(merged, e)
		}
	}

	slices.SortStableFunc(merged, func(a, b Event) int { return cmp.Compare(a.At, b.At) })
	for i := range merged {
		merged[i].Seq = uint64(i + 1)
	}
	// Make the times relative to the first event, which therefore has to be updated last.
	for i := len(merged) - 1; i >= 0; i-- {
		merged[i].At -= merged[0].At
	}
	return merged
}

// numbers assigns consecutive numbers, starting at 1, to nonzero IDs.
type numbers map[uint64]uint64

func (n numbers) of(id uint64) uint64 {
	if id != 0 && n[id] == 0 {
		n[id] = uint64(len(n)) + 1
	}
	return n[id]
}
