package judge

import (
	"time"

	"insideetcd/ch02-raft/sim"
	"insideetcd/final/node"
)

// lease is what clients have asked of a lease.
type lease struct {
	ttl     int64
	revokes []*operation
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
	for id := int64(1); int(id) <= len(h.leases); id++ {
		if h.Promised(id) > 0 {
			ids = append(ids, id)
		}
	}
	return ids
}

func (h *history) beginLease(op *operation) {
	if op.request.Op == "grant" {
		h.leases = append(h.leases, &lease{ttl: op.request.TTL})
	} else if l := h.lease(op.request); l != nil && op.request.Op == "revoke" {
		l.revokes = append(l.revokes, op)
		h.Revoking(op.request.Lease, time.Duration(op.sent))
	}
}

// leaseState reports whether the lease of a request may have ended, and whether it had when the request was sent.
func (h *history) leaseState(op *operation) (mayBeGone, isGone bool) {
	id := leaseOf(op.request)
	if id == 0 || op.request.Op == "grant" {
		return false, false
	}
	l := h.lease(op.request)
	if l == nil { // the lease never existed
		return true, true
	}
	mayBeGone = time.Duration(h.run.now()) >= h.Promised(id)
	for _, revoke := range l.revokes {
		if revoke == op {
			continue
		}
		mayBeGone = true
		if revoke.succeeded() && revoke.ended < op.began {
			isGone = true
		}
	}
	return mayBeGone, isGone
}

// acknowledgeLease notes what a response promises. A node counts whole ticks, so it may be early by one.
func (h *history) acknowledgeLease(op *operation) {
	if l := h.lease(op.request); l != nil && (op.request.Op == "grant" || op.request.Op == "keepalive") {
		until := op.sent + (l.ttl*ticksPerSecond-1)*sim.Tick
		h.Promise(op.request.Lease, time.Duration(until))
	}
}

func (h *history) checkRenewal(op *operation) {
	if l := h.lease(op.request); op.response.TTL != l.ttl {
		h.failResponse(op, node.Response{TTL: l.ttl})
	}
}

// isSettled reports whether all revisions are explained, and all leases with keys have ended.
func (h *history) isSettled() bool { return h.Head() == h.Highest() && !h.HasLeasedKeys() }
