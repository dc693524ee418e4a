package record

import (
	"fmt"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/trace"
	"insideetcd/ch02-raft/sim"
)

const (
	maxNodes   = 63 // same limit as in the simulator
	maxFlights = 50 // limit on messages in flight, which pile up if the receiver's trace is missing
)

// fromTrace builds a recording with one step per event. The servers must be numbered from 1. The
// recording ends at the first violation of an invariant, if there is one, and playback starts at the
// recording's last step.
func fromTrace(events []trace.Event) (Recording, error) {
	var nodes uint64
	for _, e := range events {
		nodes = max(nodes, e.Node, e.Peer)
	}
	if nodes == 0 || nodes > maxNodes {
		return Recording{}, fmt.Errorf("record: the trace has events of %d servers; a picture needs 1 to %d", nodes, maxNodes)
	}
	if at := slices.IndexFunc(events, func(e trace.Event) bool { return e.Kind == trace.Violation }); at >= 0 {
		events = events[:at+1]
	}

	var state sim.Frame
	for id := range nodes {
		state.Servers = append(state.Servers, sim.ServerFrame{ID: id + 1, Role: sim.Follower.String()})
	}

	r := NewRecorder()
	for i, e := range events {
		if e.Node != 0 {
			change(&state.Servers[e.Node-1], e)
			state.Wire, e.Value = travel(state.Wire, e)
		}
		if i >= len(events)-lastEvents {
			r.Event(e)
			r.Moved("", state)
		}
	}

	r.Start = len(r.Steps) - 1
	// Real servers do not trace every arrival, so omit the messages that never seem to arrive.
	r.Messages = slices.DeleteFunc(r.Messages, func(m Message) bool { return m.Ended == 0 })
	return r.Recording, nil
}

// change updates a server's state to reflect an event.
func change(s *sim.ServerFrame, e trace.Event) {
	switch e.Kind {
	case trace.Run, trace.Start:
		s.Role = sim.Follower.String()
	case trace.Crash:
		s.Role, s.Commit = sim.Down, 0
		s.Log = slices.DeleteFunc(s.Log, func(entry sim.EntryFrame) bool { return entry.Index > e.Last })
	case trace.Role:
		s.Role, s.Term = e.Text, e.Term
	case trace.Term:
		s.Term = e.Term
	case trace.Append:
		write(s, e.Index, e.Index)
	case trace.Save:
		write(s, e.Index, e.Last)
	case trace.Commit:
		s.Commit = e.Last
	case trace.Install, trace.Compact:
		s.Snapshot = e.Index
		s.Log = slices.DeleteFunc(s.Log, func(entry sim.EntryFrame) bool { return entry.Index <= e.Index })
	}

	for i := range s.Log {
		if entry := &s.Log[i]; e.Kind == trace.Saved && entry.Index <= e.Last {
			entry.Synced = true
		} else if e.Kind == trace.Apply && entry.Index == e.Index && e.Term != 0 {
			entry.Term, entry.Data = e.Term, e.Text
		}
	}
}

// write replaces the end of a server's log with the entries from first to last. A trace does not reveal
// an entry's term until the entry is applied, so the term is left unknown, except on a leader, whose new
// entries always have its current term. A real server does not trace every entry, so any gap is filled
// with entries of unknown term.
func write(s *sim.ServerFrame, first, last uint64) {
	if first == 0 || last < first || last >= 1<<53 { // JavaScript cannot represent larger integers exactly
		return
	}

	s.Log = slices.DeleteFunc(s.Log, func(e sim.EntryFrame) bool {
		return e.Index >= first || e.Index+shownEntries <= last
	})
	from := max(first, last-min(last, shownEntries)+1)
	if len(s.Log) > 0 {
		from = s.Log[len(s.Log)-1].Index + 1
	}
	for index := from; index <= last; index++ {
		entry := sim.EntryFrame{Index: index, Synced: index < first}
		if index >= first && s.Role == sim.Leader.String() {
			entry.Term = s.Term
		}
		s.Log = append(s.Log, entry)
	}
}

// travel updates wire, the list of messages in flight, to reflect e. It returns the updated list and a
// replacement for e.Value, which is the message's Seq if e is an arrival or a loss. A real server does
// not know the Seq of a message that it receives, so travel identifies such a message by the index
// of the first entry in the message.
func travel(wire []sim.FlightFrame, e trace.Event) (after []sim.FlightFrame, value uint64) {
	if e.Kind == trace.Send && e.Peer != 0 {
		isReply := strings.HasSuffix(e.Msg, "Resp") || strings.HasSuffix(e.Msg, "Reply")
		contents := sim.Contents{Reply: isReply, First: e.Index, Last: e.Last}
		sent := sim.FlightFrame{Seq: e.Seq, From: e.Node, To: e.Peer, Term: e.Term, Kind: e.Msg, Contents: contents}
		return append(wire[max(0, len(wire)-maxFlights):], sent), e.Value
	}

	at := slices.IndexFunc(wire, func(f sim.FlightFrame) bool {
		sameEntry := f.Contents.First != 0 && f.Contents.First == e.Index
		return f.From == e.Peer && f.To == e.Node && f.Kind == e.Msg && (f.Seq == e.Value || sameEntry)
	})
	if at < 0 || e.Kind != trace.Deliver && e.Kind != trace.Drop {
		return wire, e.Value
	}
	value = wire[at].Seq
	return slices.Delete(wire, at, at+1), value
}
