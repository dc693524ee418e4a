package consistency

import (
	"slices"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/model"
)

// lease is what clients know about a lease.
type lease struct {
	promised time.Duration // the time until which the lease is guaranteed to live
	revoked  time.Duration // when a client first asked to revoke it
	end      sighting      // the revision that deleted its keys; zero until then
}

func (c *Checker) lease(id int64) *lease {
	if c.leases[id] == nil {
		c.leases[id] = &lease{revoked: Never}
	}
	return c.leases[id]
}

// Promise tells the checker that the cluster has granted or renewed the lease with the given ID. The lease
// must then stay alive until the given time, unless it is revoked.
func (c *Checker) Promise(id int64, until time.Duration) {
	l := c.lease(id)
	l.promised = max(l.promised, until)
	c.verifyPromise(id)
}

// Promised returns the time until which a lease must live, or 0 if nothing was promised.
func (c *Checker) Promised(id int64) time.Duration { return c.lease(id).promised }

// Revoking tells the checker that a client has sent a request to revoke a lease. The lease may end at any
// time after sent, whether or not the client gets a response.
func (c *Checker) Revoking(id int64, sent time.Duration) {
	l := c.lease(id)
	l.revoked = min(l.revoked, sent)
}

// HasLeasedKeys reports whether any key has a lease at Head.
func (c *Checker) HasLeasedKeys() bool {
	return slices.ContainsFunc(c.keysAt(c.head).Kvs, func(kv *mvccpb.KeyValue) bool { return kv.Lease != 0 })
}

// verifyPromise checks that a lease did not end before the time that was promised to its client. The
// check runs both when the lease ends and after each grant or renewal, because a faulty cluster may
// acknowledge a renewal after the lease has ended.
func (c *Checker) verifyPromise(id int64) {
	// The lease ended too early if its end was seen before both the promised time and any revocation.
	l := c.lease(id)
	if l.end.revision != 0 && l.end.at < min(l.promised, l.revoked) {
		v := Violation{Rule: Lease, Revision: l.end.revision}
		c.report(v, endedEarly, id, l.end.revision, l.end.at, l.promised)
	}
}

// verifyRevoked checks that a revoked lease has no keys at the given revision.
func (c *Checker) verifyRevoked(op Operation, id, at int64) {
	response := c.stores[at].LeaseTimeToLive(&pb.LeaseTimeToLiveRequest{ID: id, Keys: true})
	if len(response.Keys) > 0 {
		c.report(op.blame(Lease, nil), keyRemains, op.Source, op.Response, response.Keys[0])
	}
}

// leaseEndedBy returns the lease ID of the key that e deletes, or 0 if e is a put or the key had no lease.
// The event must belong to revision c.head+1.
func (c *Checker) leaseEndedBy(e *mvccpb.Event) int64 {
	if e.Type != mvccpb.Event_DELETE {
		return 0
	}
	response, _ := c.Store().Range(&pb.RangeRequest{Key: e.Kv.Key})
	if len(response.GetKvs()) == 0 {
		return 0
	}
	return response.Kvs[0].Lease
}

// grantLeases creates the leases that the puts in request refer to, except for any lease that has ended by
// store's revision. Leases are created on demand because granting a lease does not create a revision, so
// the checker cannot tell exactly where the grant belongs in the order of requests.
func (c *Checker) grantLeases(store *model.Store, request any) {
	switch r := request.(type) {
	case *pb.TxnRequest:
		for _, op := range r.Success {
			c.grantLeases(store, op.GetRequestPut())
		}
	case *pb.PutRequest:
		id := r.GetLease()
		if id == 0 {
			return
		}
		if end := c.lease(id).end.revision; end == 0 || end > store.Rev() {
			_, _ = store.LeaseGrant(&pb.LeaseGrantRequest{ID: id}) // fails harmlessly if the lease exists
		}
	}
}
