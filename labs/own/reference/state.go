package main

import (
	"maps"
	"slices"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/model"
	"insideetcd/final/node"
)

// state is equal on all nodes that have applied the same entries, except for the deadlines of leases.
type state struct {
	Sessions map[int64]session // by client
	Leases   map[int64]*lease
	store    *model.Store
}

// session is the last write of a client.
type session struct {
	Serial   int64
	Response node.Response
}

// A lease is renewed and ended by entries. An expiry names the last renewal that its leader knew, so a later one cancels it.
type lease struct {
	TTL      int64
	Renewed  uint64 // index of the entry
	deadline int64  // on this node's clock, which begins the TTL no earlier than the client has asked
}

// snapshot is a state, with its store as data.
type snapshot struct {
	state
	Changes   []*mvccpb.Event
	Compacted int64
}

func newState() *state {
	return &state{Sessions: map[int64]session{}, Leases: map[int64]*lease{}, store: model.New()}
}

func (s *state) encode() []byte {
	return encode(snapshot{state: *s, Changes: s.store.Remembered(), Compacted: s.store.Compacted()})
}

// decodeState restores a state from a snapshot. The snapshot does not say how much time each lease has
// left, so they all get their full TTL again.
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

func (s *state) apply(r node.Request, index uint64, now int64, ticksPerSecond int) node.Response {
	if r.Op == "expire" {
		if l := s.Leases[r.Lease]; l != nil && l.Renewed == uint64(r.Serial) {
			node.Execute(s.store, node.Request{Op: "revoke", Lease: r.Lease})
			delete(s.Leases, r.Lease)
		}
		return node.Response{}
	}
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

// expiries returns the entries that would end the leases whose time is over. Each is returned again a few ticks later.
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
