package consistency

import (
	"maps"
	"math"
	"slices"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/model"
)

// Never is later than any other time.
const Never time.Duration = math.MaxInt64

// Config connects a Checker to its caller.
type Config struct {
	// Compare reports whether an operation's response agrees with the model's response or error. It
	// also returns the expected response, in the same form as Operation.Response.
	Compare func(op Operation, want any, err error) (expected any, ok bool)

	// Show converts an argument of a violation's message to a form that suits the caller's users, or
	// returns it unchanged. Besides numbers and the caller's own values, the arguments are times
	// (time.Duration), events ([]*mvccpb.Event) and the keys of a store (*pb.RangeResponse).
	Show func(arg any) any

	// Sequential is true if there is only one request at a time. The checker then knows at which
	// revision each request executes, and does not rely on the revision in the response.
	Sequential bool

	// TrustWatch is true if AddChange receives the events of every revision. A write then counts as lost
	// if those events contradict it. Otherwise the events are used only to find out when leases end.
	TrustWatch bool

	// ServerPrefix, if not empty, is the prefix of the keys that the server writes on its own, as its
	// Lock service does. Changes to these keys do not need a request to explain them.
	ServerPrefix string
}

// A Checker checks the history of one cluster, which must be empty at first. Times are measured
// from any fixed moment. A Checker is not safe for concurrent use.
type Checker struct {
	Config

	head      int64                  // the newest revision whose cause is known
	stores    map[int64]*model.Store // the model at each revision up to head
	sightings []sighting             // in ascending order of both revision and time

	claims     map[int64]Operation       // writes, by the revision that they claim
	changes    map[int64][]*mvccpb.Event // what the watch of all keys reported, by revision
	unanswered []unanswered              // in the order in which they were sent
	leases     map[int64]*lease

	// Reads and batches wait here until head reaches their revision.
	reads   []Operation
	batches []Batch

	found []Violation // the violations found since the last call to Advance
}

// An Operation is a request that a client has sent, with the facts about its response that
// determine its place in the order.
type Operation struct {
	Source   any // the caller's own record, which is printed as the request in a violation
	Request  any // a message that model.Store.Do accepts
	Response any // in any form that Config.Compare understands

	Sent  time.Duration // when the request was first sent
	Floor int64         // the highest revision that any client had seen by then

	Revision int64 // the revision in the response
	Changed  bool  // whether the response says that the request created that revision
}

// New returns a checker for a cluster that is at revision 1.
func New(config Config) *Checker {
	return &Checker{
		Config:    config,
		head:      1,
		stores:    map[int64]*model.Store{1: model.New()},
		sightings: []sighting{{revision: 1}},
		claims:    map[int64]Operation{},
		changes:   map[int64][]*mvccpb.Event{},
		leases:    map[int64]*lease{},
	}
}

// Head returns the newest revision whose cause is known.
func (c *Checker) Head() int64 { return c.head }

// Store returns the model at Head. It holds the current keys but not their older versions. The
// caller must not change it.
func (c *Checker) Store() *model.Store { return c.stores[c.head] }

// Add records an operation that succeeded. It checks rule 1, and keeps the operation for Advance.
func (c *Checker) Add(op Operation) {
	executedAt := op.Revision
	if op.Changed {
		executedAt--
	}
	read, _ := op.Request.(*pb.RangeRequest)
	rival, isClaimed := c.claims[op.Revision]

	switch {
	case c.Sequential:
		after := c.verify(op, c.head)
		if after != nil && op.Changed {
			c.extend(after)
		}
	case executedAt < op.Floor && !read.GetSerializable():
		seen := c.firstSeen(executedAt + 1)
		v := op.blame(Linearizable, seen.witness)
		c.report(v, stale, op.Source, op.Response, seen.revision, seen.at, op.Sent)
	case !op.Changed:
		c.reads = append(c.reads, op)
	case isClaimed:
		c.report(op.blame(Linearizable, rival.Source), claimedTwice, op.Revision, rival.Source, op.Source)
	default:
		c.claims[op.Revision] = op
	}
}

// Advance finds the causes of as many revisions as possible, and then checks the reads and batches
// that were waiting for them. It returns the violations that were found since the last call.
//
// openSince is the time at which the oldest write that still awaits its response was sent, or
// Never if there is none. Such a write may yet claim any revision that was seen since then.
func (c *Checker) Advance(openSince time.Duration) []Violation {
	for c.head < c.Highest() {
		next := c.nextStore(openSince)
		if next == nil {
			break
		}
		c.extend(next)
	}

	c.reads = slices.DeleteFunc(c.reads, func(op Operation) bool {
		if op.Revision > c.head {
			return false
		}
		c.verify(op, op.Revision)
		return true
	})
	c.batches = slices.DeleteFunc(c.batches, func(b Batch) bool {
		if b.Through > c.head {
			return false
		}
		c.verifyBatch(b)
		return true
	})

	found := c.found
	c.found = nil
	return found
}

// extend advances head by one revision.
func (c *Checker) extend(next *model.Store) {
	c.head++
	c.stores[c.head] = next
}

// verify checks rule 2 for an operation that executed at the given revision. For a write it returns
// the model after the write, or nil if the response is wrong.
func (c *Checker) verify(op Operation, at int64) *model.Store {
	// A stored model has no older versions, so a read of a past revision runs on that revision's model.
	readAt := at
	if read, ok := op.Request.(*pb.RangeRequest); ok && read.Revision > 0 {
		readAt = min(read.Revision, at)
	}
	if c.stores[readAt] == nil {
		return nil // Forget has dropped that revision
	}
	if revoke, ok := op.Request.(*pb.LeaseRevokeRequest); ok {
		c.verifyRevoked(op, revoke.ID, at)
		return nil
	}

	after, want, err := c.execute(op.Request, readAt)
	if response, ok := want.(*pb.RangeResponse); ok {
		response.Header.Revision = at
	}
	expected, ok := c.Compare(op, want, err)
	if !ok {
		c.report(op.blame(Linearizable, nil), WrongResponse, op.Source, expected, op.Response, c.keysAt(at), at)
		return nil
	}
	return after
}

// keysAt returns all keys in the model at the given revision.
func (c *Checker) keysAt(revision int64) *pb.RangeResponse {
	keys, _ := c.stores[revision].Range(&pb.RangeRequest{Key: allKeys.Key, RangeEnd: allKeys.RangeEnd})
	return keys
}

// execute runs a request on a copy of the model at the given revision. It returns the copy, and the
// response or the error. The copy discards old versions before it runs the request. That keeps it small
// however long the history is, while it still knows the request's events and their previous values.
func (c *Checker) execute(request any, at int64) (*model.Store, any, error) {
	store := c.stores[at].Clone()
	store.Forget()
	c.grantLeases(store, request)

	response, err := store.Do(request)
	return store, response, err
}

// Forget bounds the memory of a long history. It keeps the given number of revisions before Head;
// reads and watches of older ones are not checked from now on. It also assumes that an unanswered
// write will never take effect once it is older than lostAfter.
func (c *Checker) Forget(revisions int64, lostAfter time.Duration) {
	oldest := c.head - revisions
	maps.DeleteFunc(c.stores, func(revision int64, _ *model.Store) bool { return revision < oldest })
	maps.DeleteFunc(c.claims, func(revision int64, _ Operation) bool { return revision <= c.head })
	maps.DeleteFunc(c.changes, func(revision int64, _ []*mvccpb.Event) bool { return revision <= c.head })
	c.sightings = slices.Delete(c.sightings, 0, c.sightingsBelow(oldest))

	now := c.firstSeen(c.head).at
	maps.DeleteFunc(c.leases, func(_ int64, l *lease) bool { return l.promised < now })
	c.unanswered = slices.DeleteFunc(c.unanswered, func(u unanswered) bool { return u.sent < now-lostAfter })
}
