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

// Never stands for a time that never comes. It is later than any other time.
const Never time.Duration = math.MaxInt64

// Config holds the settings and callbacks for a Checker.
type Config struct {
	// Compare reports whether an operation's response agrees with the model's response or error. It
	// also returns the expected response, in the same form as Operation.Response.
	Compare func(op Operation, want any, err error) (expected any, ok bool)

	// Show formats one argument of a violation's message for the caller's users, or returns the
	// argument unchanged. An argument is a number, one of the caller's own values, a time
	// (time.Duration), a list of events ([]*mvccpb.Event) or the keys of a store (*pb.RangeResponse).
	Show func(arg any) any

	// Sequential is true if there is only one request at a time. The checker then knows at which
	// revision each request executes, and does not rely on the revision in the response.
	Sequential bool

	// WatchIsComplete is true if AddChange receives the events of every revision. In that case, a write
	// counts as lost if the events of its revision contradict it. Otherwise the events are used only
	// to explain the revisions that no write claims, such as the end of a lease.
	WatchIsComplete bool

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

	claims     map[int64]Operation       // writes, by the revision that each claims to have created
	changes    map[int64][]*mvccpb.Event // what the watch of all keys reported, by revision
	unanswered []unanswered              // in the order in which they were sent
	leases     map[int64]*lease

	// Operations that claim no revision, which are mostly reads, and batches of watch events wait here
	// until head reaches their revision.
	reads   []Operation
	batches []Batch

	found []Violation // the violations found since the last call to Advance
}

// An Operation is a request that a client has sent, together with its response and the facts that
// determine its place in the order of all requests.
type Operation struct {
	Source   any // the caller's own record of the operation, which violations print as the request
	Request  any // a message that model.Store.Do accepts
	Response any // in any form that Config.Compare understands

	Sent  time.Duration // when the request was first sent
	Floor int64         // the highest revision that any client had seen when the request was sent

	Revision int64 // the revision in the response

	// Changed is true if the response says that the request created a new revision. Changed is never true
	// for a lease revocation, whose response does not say whether any keys were deleted.
	Changed bool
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

// Head returns the newest revision whose cause the checker has identified. The cause is usually a
// client's write.
func (c *Checker) Head() int64 { return c.head }

// Store returns the model at Head. The model holds the current keys but not their older versions. The
// caller must not change the model.
func (c *Checker) Store() *model.Store { return c.stores[c.head] }

// Add records an operation that succeeded. It checks that the operation did not execute at a stale
// revision (rule 1 in the package comment), and keeps the operation for Advance to check further.
func (c *Checker) Add(op Operation) {
	executedAt := op.Revision
	if op.Changed {
		executedAt-- // a write that creates revision N executes on the state at N-1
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

// Advance finds the causes of as many revisions as possible, and then checks the reads and the batches
// of watch events that were waiting for those revisions. It returns the violations that were found
// since the last call.
//
// openSince is the send time of the oldest write that is still waiting for its response, or Never if
// there is no such write. That write may turn out to have created any revision that was first seen at
// or after openSince.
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

// extend advances c.head by one revision, and saves next as the state of the model at the new revision.
func (c *Checker) extend(next *model.Store) {
	c.head++
	c.stores[c.head] = next
}

// verify checks that an operation got the response that the model gives at the revision at which the
// operation executed (rule 2 in the package comment). For a write, verify returns the model store after
// the write, or nil if the response is wrong.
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

// execute runs a request on a copy of the model at the given revision, and returns the copy along with
// the response or error. To keep the copy small, execute first discards the old versions of the keys.
// The events that the request causes, including their previous values, can still be read from the copy.
func (c *Checker) execute(request any, at int64) (*model.Store, any, error) {
	store := c.stores[at].Clone()
	store.Forget()
	c.grantLeases(store, request)

	response, err := store.Do(request)
	return store, response, err
}

// Forget limits the memory that a long history uses. It keeps only the given number of revisions before
// Head, so reads and watches of older revisions are no longer checked. It also drops the unanswered
// writes that are older than lostAfter, on the assumption that they will never take effect.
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
