package judge

import (
	"slices"

	"insideetcd/ch01-intro/model"
	"insideetcd/ch02-raft/sim"
	"insideetcd/final/node"
)

// lease is what clients know of one. The end of a lease with keys is a revision that no response claims.
type lease struct {
	ttl      int64
	promised int64 // until when it must live; 0 until it is granted
	revokes  []*operation
	end      sighting // of the revision at which its keys were deleted
}

func leaseOf(r node.Request) int64 {
	for _, op := range r.Success { // no drawn transaction with a lease has compares
		r.Lease = max(r.Lease, op.Lease)
	}
	return r.Lease
}

// lease returns that of a request; nil if it has none, or none that was ever asked for.
func (h *history) lease(r node.Request) *lease {
	if id := leaseOf(r); id > 0 && int(id) <= len(h.leases) {
		return h.leases[id-1]
	}
	return nil
}

func (h *history) granted() (ids []int64) {
	for i, l := range h.leases {
		if l.promised > 0 {
			ids = append(ids, int64(i+1))
		}
	}
	return ids
}

func (h *history) beginLease(op *operation) {
	if op.request.Op == "grant" {
		h.leases = append(h.leases, &lease{ttl: op.request.TTL})
	} else if l := h.lease(op.request); l != nil && op.request.Op == "revoke" {
		l.revokes = append(l.revokes, op)
	}
}

// leaseState reports whether the lease of a request may have ended, and whether it had when the request was sent.
func (h *history) leaseState(op *operation) (mayBeGone, isGone bool) {
	l := h.lease(op.request)
	if l == nil || op.request.Op == "grant" {
		return l == nil && leaseOf(op.request) != 0, l == nil && leaseOf(op.request) != 0
	}
	for _, revoke := range l.revokes {
		mayBeGone = mayBeGone || revoke != op
		isGone = isGone || revoke != op && revoke.isAnswered() && revoke.response.Error == "" && revoke.ended < op.began
	}
	return mayBeGone || h.run.now() >= l.promised, isGone
}

// acknowledgeLease notes what a response promises. A node counts whole ticks, so it may be early by one.
func (h *history) acknowledgeLease(op *operation) {
	if l := h.lease(op.request); l != nil && (op.request.Op == "grant" || op.request.Op == "keepalive") {
		l.promised = max(l.promised, op.sent+(l.ttl*ticksPerSecond-1)*sim.Tick)
		h.checkEnd(op.request.Lease)
	}
}

func (h *history) renewed(op *operation) {
	if l := h.lease(op.request); op.response.TTL != l.ttl {
		h.wrong(op, node.Response{TTL: l.ttl})
	}
}

func (h *history) checkEnd(id int64) {
	l := h.leases[id-1]
	if l.end.revision != 0 && l.end.at < l.promised && (len(l.revokes) == 0 || l.revokes[0].sent > l.end.at) {
		h.run.fail(leaseRule, 0, endedEarly, id, l.end.revision, ticks(l.end.at), ticks(l.promised))
	}
}

// lend gives a store the lease of a request, unless that has ended by then.
func (h *history) lend(store *model.Store, r node.Request, at int64) {
	if l := h.lease(r); l != nil && (l.end.revision == 0 || l.end.revision > at) {
		node.Execute(store, node.Request{Op: "grant", Lease: leaseOf(r), TTL: l.ttl})
	}
}

func (h *history) checkRevoked(op *operation, at int64) {
	for _, kv := range node.Execute(h.states[at], everything).KVs {
		if kv.Lease == op.request.Lease {
			h.run.fail(leaseRule, op.from, keyStays, op, compact(op.response), kv.Key)
		}
	}
}

func (h *history) leased() []node.KV {
	return slices.DeleteFunc(h.read(everything), func(kv node.KV) bool { return kv.Lease == 0 })
}

// explainByLease explains a revision that no request has made, as soon as the observer has reported it.
func (h *history) explainByLease(revision int64) {
	leased, events := h.leased(), h.observed[revision]
	if len(leased) > 0 && events == nil {
		return
	}
	at := slices.IndexFunc(leased, func(kv node.KV) bool { return kv.Key == events[0].Key && events[0].Version == 0 })
	if at < 0 {
		h.run.fail(once, 0, unexplained, revision, ticks(h.seen(revision)))
		return
	}
	store, id := h.states[revision-1].Clone(), leased[at].Lease
	node.Execute(store, node.Request{Op: "revoke", Lease: id})
	h.states, h.leases[id-1].end = append(h.states, store), sighting{revision, h.seen(revision)}
	h.checkEnd(id)
}

// isSettled reports whether all revisions are explained, and all leases with keys have ended.
func (h *history) isSettled() bool { return h.known() == h.highest() && len(h.leased()) == 0 }
