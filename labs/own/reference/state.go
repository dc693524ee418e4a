package main

import (
	"maps"
	"slices"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/model"
	"insideetcd/labs/own/node"
)

// state is the replicated state machine. Apart from the deadlines of leases, the state is the same on
// all nodes that have applied the same entries.
type state struct {
	Sessions map[int64]session // the last write of each client
	Leases   map[int64]*lease
	store    *model.Store
}

// A session remembers a client's last write, so that a retry gets the same response.
type session struct {
	Serial   int64
	Response node.Response
}

// A lease is the node's record of one lease. Grants, renewals and expirations all go through the Raft log.
// An "expire" entry names the last renewal that its proposer knew about, and has no effect if the lease has
// been renewed since.
type lease struct {
	TTL     int64  // in seconds
	Renewed uint64 // the index of the last entry that granted or renewed the lease

	// deadline is the time on this node's clock at which the lease expires. The TTL is counted from when
	// the node applied the grant or renewal, which is never earlier than when the client sent it.
	deadline int64
}

// A snapshot is the JSON form of a [state]. The key-value store is represented by the list of changes
// that it still remembers.
type snapshot struct {
	state
	Changes   []*mvccpb.Event
	Compacted int64
}

func newState() *state {
	return &state{Sessions: map[int64]session{}, Leases: map[int64]*lease{}, store: model.New()}
}

// encode returns a snapshot of the state.
func (s *state) encode() []byte {
	return encode(snapshot{state: *s, Changes: s.store.Remembered(), Compacted: s.store.Compacted()})
}

// decodeState restores a state from a snapshot. The snapshot does not say how much time each lease has
// left, so every lease gets its full TTL again.
func decodeState(text []byte, now int64, ticksPerSecond int) *state {
	saved := snapshot{state: *newState()}
	decode(text, &saved)

	saved.store = model.Restore(saved.Changes, saved.Compacted)
	for id, l := range saved.Leases {
		node.Execute(saved.store, node.Request{Op: "grant", Lease: id, TTL: l.TTL})
		l.deadline = now + l.TTL*int64(ticksPerSecond)
	}
	return &saved.state
}

// apply executes the request in the entry with the given index. Besides client requests, it handles the
// internal operation "expire", whose Serial field holds the index of the lease's last known renewal (see
// [state.expiries]).
func (s *state) apply(r node.Request, index uint64, now int64, ticksPerSecond int) node.Response {
	if r.Op == "expire" {
		if l := s.Leases[r.Lease]; l != nil && l.Renewed == uint64(r.Serial) {
			node.Execute(s.store, node.Request{Op: "revoke", Lease: r.Lease})
			delete(s.Leases, r.Lease)
		}
		return node.Response{}
	}

	// A client may retry a write, so the same write can appear in the log more than once.
	if last := s.Sessions[r.Client]; r.Serial <= last.Serial {
		return last.Response
	}
	response := node.Execute(s.store, r)
	s.Sessions[r.Client] = session{Serial: r.Serial, Response: response}

	switch {
	case response.Error != "":
	case r.Op == "grant" || r.Op == "keepalive":
		ttl := max(r.TTL, response.TTL)
		s.Leases[r.Lease] = &lease{TTL: ttl, Renewed: index, deadline: now + ttl*int64(ticksPerSecond)}
	case r.Op == "revoke":
		delete(s.Leases, r.Lease)
	}
	return response
}

// expiries returns an "expire" request for each lease whose deadline has passed. The request may be lost,
// so if the lease still exists a few ticks later, expiries returns the request again.
func (s *state) expiries(now int64) (entries []node.Request) {
	const retryTicks = 5
	for _, id := range slices.Sorted(maps.Keys(s.Leases)) {
		if l := s.Leases[id]; l.deadline <= now {
			entries = append(entries, node.Request{Op: "expire", Lease: id, Serial: int64(l.Renewed)})
			l.deadline = now + retryTicks
		}
	}
	return entries
}
