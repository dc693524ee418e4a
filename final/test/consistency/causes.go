package consistency

import (
	"slices"
	"strings"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/model"
)

// AddChange records events that were reported by a watch of all keys. The checker uses them to work
// out what caused each revision. Each event must be passed only once.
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
// The checker can recognize the effect of an unanswered write only if every put has a unique value, every
// delete is for a single key, and every transaction writes only in its success branch, which must begin
// with a put.
func (c *Checker) AddUnanswered(request any, sent time.Duration) {
	if signature := signatureOf(request); signature != "" {
		c.unanswered = append(c.unanswered, unanswered{request, sent, signature})
	}
}

// signatureOf returns the string by which a write can be recognized in the first event that it causes.
// For a put the signature is the value, for a delete it is the key, and for a transaction it is the
// value of the put with which the success branch begins. signatureOf returns "" for any other request.
func signatureOf(request any) string {
	switch r := request.(type) {
	case *pb.PutRequest:
		return string(r.Value)
	case *pb.DeleteRangeRequest:
		return string(r.Key)
	case *pb.TxnRequest:
		if len(r.Success) > 0 {
			return string(r.Success[0].GetRequestPut().GetValue())
		}
	}
	return ""
}

// nextStore finds the cause of revision c.head+1 (rule 3 in the package comment), and returns the model
// store at that revision. It returns nil if it needs more information. See [Checker.Advance] for the
// meaning of openSince.
//
// If nextStore finds a violation, it builds the store from the revision's watch events instead, so that
// one wrong response does not make all later responses look wrong too.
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
		if after != nil && events != nil && c.WatchIsComplete && !c.produced(after, events) {
			want := eventsAt(after, next, allKeys)
			c.report(claim.blame(Linearizable, nil), lostWrite, next, claim.Source, want, events)
			after = nil
		}
	case openSince <= seen:
		return nil // a write that is still in flight may turn out to have created the revision
	case events != nil:
		after = c.findCause(events, seen)
		if after == nil {
			c.report(noCause, unexplainedEvents, next, seen, events)
		}
	case c.WatchIsComplete || c.HasLeasedKeys():
		return nil // events that explain the revision may still arrive
	default:
		c.report(noCause, unexplained, next, seen)
	}

	if after == nil && events != nil {
		return c.replay(events)
	}
	return after
}

// findCause looks for the cause of revision c.head+1 when no write claims to have created that revision.
// The arguments are the revision's events and the time at which the revision was first seen. The cause may
// be the end of a lease, a write by the server itself, or a write that never got a response. findCause
// returns the model store at that revision, or nil if none of these causes explains the events.
func (c *Checker) findCause(events []*mvccpb.Event, seen time.Duration) *model.Store {
	first := events[0]
	isServerKey := c.ServerPrefix != "" && strings.HasPrefix(string(first.Kv.Key), c.ServerPrefix)

	// An unclaimed deletion of a leased key is taken to be the end of its lease, so clients must not delete
	// such keys themselves. If the events are wrong in any other way, the check of the watch reports it.
	if id := c.leaseEndedBy(first); id != 0 {
		// The server may delete its own key while the lease is still alive, so such a deletion is never too
		// early. The model then revokes the lease only to remove the key, so the lease must have no other keys.
		if !isServerKey {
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

// replay applies events to a copy of the model at revision c.head, and returns the copy.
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

// produced reports whether after, a candidate for the model at revision c.head+1, has exactly the given
// events at that revision.
func (c *Checker) produced(after *model.Store, events []*mvccpb.Event) bool {
	return slices.EqualFunc(eventsAt(after, c.head+1, allKeys), events, sameEvent)
}
