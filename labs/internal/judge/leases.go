package judge

import (
	"time"

	"insideetcd/ch02-raft/sim"
	"insideetcd/labs/own/node"
)

// A lease holds what clients have requested for one lease ID: its grant, and any revocations.
type lease struct {
	grant   *operation
	revokes []*operation
}

// leaseOf returns the ID of the lease that a request uses, or 0. In a transaction, leaseOf looks only at the
// success branch, because the judge's transactions that use a lease have no conditions.
func leaseOf(r node.Request) int64 {
	for _, op := range r.Success {
		r.Lease = max(r.Lease, op.Lease)
	}
	return r.Lease
}

// lease returns the lease that a request uses. It returns nil if the request has no lease, or if no
// client has asked for a lease with that ID.
func (h *history) lease(r node.Request) *lease {
	if id := leaseOf(r); id > 0 && int(id) <= len(h.leases) {
		return h.leases[id-1]
	}
	return nil
}

// granted returns the IDs of the leases whose grant was acknowledged, including those that have ended.
func (h *history) granted() (ids []int64) {
	for id := int64(1); int(id) <= len(h.leases); id++ {
		if h.Promised(id) > 0 {
			ids = append(ids, id)
		}
	}
	return ids
}

// beginLease records the beginning of a grant or a revocation. It ignores other operations.
func (h *history) beginLease(op *operation) {
	l := h.lease(op.request)
	if l == nil && op.request.Op == "grant" {
		h.leases = append(h.leases, &lease{grant: op})
	} else if l != nil && op.request.Op == "revoke" {
		l.revokes = append(l.revokes, op)
		h.Revoking(op.request.Lease, time.Duration(op.sent))
	}
}

// leaseState reports whether the lease that an operation uses may have ended by now, and whether the
// lease had certainly ended when the operation began.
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

// acknowledgeLease tells the consistency checker how long a lease must live after op, a successful grant
// or keepalive. That is one full TTL from when the request was first sent, minus one tick, because a node
// can count only whole ticks. Other operations are ignored.
func (h *history) acknowledgeLease(op *operation) {
	if l := h.lease(op.request); l != nil && (op.request.Op == "grant" || op.request.Op == "keepalive") {
		until := op.sent + (l.grant.request.TTL*ticksPerSecond-1)*sim.Tick
		h.Promise(op.request.Lease, time.Duration(until))
	}
}

// checkRenewal checks that the response to a keepalive reports the TTL with which the lease was granted.
func (h *history) checkRenewal(op *operation) {
	if l := h.lease(op.request); op.response.TTL != l.grant.request.TTL {
		h.failResponse(op, node.Response{TTL: l.grant.request.TTL})
	}
}

// isSettled reports whether the consistency checker has accounted for every revision that clients have
// seen, and no key is still attached to a lease.
func (h *history) isSettled() bool { return h.Head() == h.Highest() && !h.HasLeasedKeys() }
