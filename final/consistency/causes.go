package consistency

import (
	"slices"
	"strings"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/model"
)

// AddChange takes events from the watch of all keys. Each event must be passed only once.
func (c *Checker) AddChange(events []*mvccpb.Event) {
	for _, e := range events {
		revision := e.Kv.ModRevision
		c.changes[revision] = append(c.changes[revision], e)
	}
}

// unanswered is a request that has got no response.
type unanswered struct {
	request   any
	sent      time.Duration
	signature string
}

// AddUnanswered takes a request that will never get a response. If it is a write, it may take effect
// once, at any time after it was sent. Such requests must be passed in the order in which they were sent.
//
// The checker recognizes their effects only if every put has a value of its own, every delete names
// a single key, and every transaction writes only on success and then begins with a put.
func (c *Checker) AddUnanswered(request any, sent time.Duration) {
	if signature := signatureOf(request); signature != "" {
		c.unanswered = append(c.unanswered, unanswered{request, sent, signature})
	}
}

// signatureOf returns what identifies a write in its first event: the value that it puts, or the
// key that it deletes.
func signatureOf(request any) string {
	switch r := request.(type) {
	case *pb.PutRequest:
		return string(r.Value)
	case *pb.DeleteRangeRequest:
		return string(r.Key)
	case *pb.TxnRequest:
		return signatureOf(r.Success[0].GetRequestPut())
	}
	return ""
}

// nextStore checks rule 3 for the revision after head, and returns the model at that revision. It
// returns nil if it needs more information. After a violation it believes the watch, so that one
// wrong response does not make all later ones look wrong too.
func (c *Checker) nextStore(openSince time.Duration) *model.Store {
	next := c.head + 1
	claim, isClaimed := c.claims[next]
	events := c.changes[next]
	seen := c.firstSeen(next).at
	noCause := Violation{Rule: Once, Revision: next}

	var after *model.Store
	switch {
	case isClaimed:
		after = c.verify(claim, c.head)
		if after != nil && events != nil && c.TrustWatch && !c.produced(after, events) {
			want := eventsAt(after, next, allKeys)
			c.report(claim.blame(Linearizable, nil), lostWrite, next, claim.Source, want, events)
			after = nil
		}
	case openSince <= seen:
		return nil // a write may yet claim the revision
	case events != nil:
		after = c.findCause(events, seen)
		if after == nil {
			c.report(noCause, unexplainedEvents, next, seen, events)
		}
	case !c.TrustWatch && !c.HasLeasedKeys(): // otherwise the events may yet explain it
		c.report(noCause, unexplained, next, seen)
	}

	if after == nil && events != nil {
		return c.replay(events)
	}
	return after
}

// findCause explains the events of a revision that no response claims, and that was first seen at
// the given time. It returns the model after the end of a lease, after a write of the server, or
// after an unanswered write. If none of these explains the events, it returns nil.
func (c *Checker) findCause(events []*mvccpb.Event, seen time.Duration) *model.Store {
	first := events[0]
	isServerKey := c.ServerPrefix != "" && strings.HasPrefix(string(first.Kv.Key), c.ServerPrefix)

	if id := c.leaseEndedBy(first); id != 0 {
		if !isServerKey { // the server may delete its own key while the lease lives
			c.lease(id).end = sighting{revision: c.head + 1, at: seen}
			c.verifyPromise(id)
		}
		after, _, _ := c.execute(&pb.LeaseRevokeRequest{ID: id}, c.head)
		return after
	}

	var after *model.Store
	if isServerKey {
		after = c.replay(events)
	} else if write := c.takeUnanswered(first, seen); write != nil {
		after, _, _ = c.execute(write, c.head)
	}
	if after == nil || !c.produced(after, events) {
		return nil
	}
	return after
}

// takeUnanswered removes and returns the oldest unanswered write that may have caused an event
// that was seen at the given time. It returns nil if there is none.
func (c *Checker) takeUnanswered(e *mvccpb.Event, seen time.Duration) any {
	signature := string(e.Kv.Value)
	if e.Type == mvccpb.Event_DELETE {
		signature = string(e.Kv.Key)
	}

	for i, u := range c.unanswered {
		if u.signature == signature && u.sent <= seen {
			c.unanswered = slices.Delete(c.unanswered, i, i+1)
			return u.request
		}
	}
	return nil
}

// replay returns the model at the next revision, by doing what the events say.
func (c *Checker) replay(events []*mvccpb.Event) *model.Store {
	txn := &pb.TxnRequest{}
	for _, e := range events {
		op := &pb.RequestOp{}
		if e.Type == mvccpb.Event_PUT {
			put := &pb.PutRequest{Key: e.Kv.Key, Value: e.Kv.Value, Lease: e.Kv.Lease}
			op.Request = &pb.RequestOp_RequestPut{RequestPut: put}
		} else {
			deletion := &pb.DeleteRangeRequest{Key: e.Kv.Key}
			op.Request = &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: deletion}
		}
		txn.Success = append(txn.Success, op)
	}

	after, _, _ := c.execute(txn, c.head)
	return after
}

// produced reports whether a candidate for the next revision has made exactly the given events.
func (c *Checker) produced(after *model.Store, events []*mvccpb.Event) bool {
	return slices.EqualFunc(eventsAt(after, c.head+1, allKeys), events, sameEvent)
}
