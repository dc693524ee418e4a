package consistency

import (
	"slices"
	"strings"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/model"
)

// AddChange records events from the watch of all keys. Each event must be passed only once.
func (c *Checker) AddChange(events []*mvccpb.Event) {
	for _, e := range events {
		revision := e.Kv.ModRevision
		c.changes[revision] = append(c.changes[revision], e)
	}
}

// unanswered is a request that never received a response.
type unanswered struct {
	request   any
	sent      time.Duration
	signature string // see signatureOf
}

// AddUnanswered records a request that will never get a response. If it is a write, it may take effect
// once, at any time after it was sent. Such requests must be passed in the order in which they were sent.
//
// The checker can recognize their effects only if every put has a unique value, every delete is for a
// single key, and every transaction writes only in its success branch, which must begin with a put.
func (c *Checker) AddUnanswered(request any, sent time.Duration) {
	if signature := signatureOf(request); signature != "" {
		c.unanswered = append(c.unanswered, unanswered{request, sent, signature})
	}
}

// signatureOf returns the string by which a write can be recognized in its first event. That is the
// value that it puts, or the key that it deletes. It returns "" for any other request.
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
// returns nil if it needs more information. After a violation it continues with what the watch reported,
// so that one wrong response does not make all later ones look wrong too.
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

// findCause explains a revision that no response claims, given its events and the time at which it was
// first seen. The possible causes are the end of a lease, a write by the server itself, and an unanswered
// write. findCause returns the model after that cause, or nil if none of them explains the events.
func (c *Checker) findCause(events []*mvccpb.Event, seen time.Duration) *model.Store {
	first := events[0]
	isServerKey := c.ServerPrefix != "" && strings.HasPrefix(string(first.Kv.Key), c.ServerPrefix)

	if id := c.leaseEndedBy(first); id != 0 {
		if !isServerKey { // the server may delete its own key while the lease is still alive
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

// replay returns the model at the next revision, by making the changes that the events describe.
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

// produced reports whether after, a candidate for the model at the next revision, has exactly the
// given events at that revision.
func (c *Checker) produced(after *model.Store, events []*mvccpb.Event) bool {
	return slices.EqualFunc(eventsAt(after, c.head+1, allKeys), events, sameEvent)
}
