package storm

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/oracle/compare"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/final/test/consistency"
)

// A Violation is a breach of one of the rules in the package comment.
type Violation struct {
	Rule   string
	Detail string
	Member string // the member at which the violation was observed, or "" if there is no single one

	// At is when the violation first showed, measured from the start of the storm. One bug often breaks several
	// rules, and the earliest violation is the closest to the cause.
	At time.Duration

	// These fields are for Draw.
	revision int64        // the revision at which the violation occurred
	wrong    *operation   // the operation with the wrong response, or nil
	witness  *operation   // another operation that proves the response wrong, or nil
	around   []*operation // the operations to draw
}

// A checker checks the rounds of a storm, in order.
//
// Package consistency does most of the work. It rebuilds the store one revision at a time on chapter 1's
// model, and compares every response and every watch event with that model. The checker's job is to
// translate what a round has recorded into that package's terms. It checks only two things itself: that
// an earlier owner of the lock never writes after a later one (see checkFencing), and that a watch is
// canceled by a compaction only for a valid reason. Some further checks need no model, and are made
// elsewhere while the storm runs. See [client.v2] and [round.awaitRecovery], for example.
type checker struct {
	*consistency.Checker
	token int64       // the last fencing token that a lock owner wrote; see client.lock
	found []Violation // the violations in the current round
}

// These constants bound the checker's memory.
const (
	keptRevisions  = 20_000          // reads and watches of older revisions are not checked
	keptUnanswered = 5 * time.Minute // an unanswered write is assumed to be lost after this time
)

func newChecker() *checker {
	config := consistency.Config{Compare: compareResponse, Show: show, WatchIsComplete: true, ServerPrefix: lockName}
	return &checker{Checker: consistency.New(config)}
}

// compareResponse implements consistency.Config.Compare.
func compareResponse(op consistency.Operation, want any, err error) (any, bool) {
	expected := compare.Outcome{Response: want, Err: err}
	return expected, compare.Same(expected, compare.Outcome{Response: op.Response})
}

// check checks the record of one round, and returns the violations, earliest first. It returns only the
// earliest violation of each rule at each member, because a single bug often causes thousands of them.
func (c *checker) check(round recorded) []Violation {
	c.found = nil

	// First, add what actually happened at each revision, according to the watches of all keys. This is
	// the only way to learn about expired leases, and about writes whose response was lost.
	for _, change := range round.changes {
		first := change.events[0].Kv
		c.See(first.ModRevision, change.seen, nil)
		c.AddChange(change.events)
		c.checkFencing(first, change.seen)
	}

	// Next, add what the clients were told.
	slices.SortFunc(round.operations, func(a, b *operation) int { return cmp.Compare(a.call, b.call) })
	for _, op := range round.operations {
		c.addOperation(op)
	}
	for _, w := range round.watches {
		c.addWatch(w, round.compacted)
	}

	// Now check the responses against the changes. The clients have stopped, so no write is in flight.
	for _, v := range c.Advance(consistency.Never) {
		c.report(round.violationOf(v), v.Text.In(lang.English), v.Args...)
	}
	for _, v := range round.violations {
		c.report(v, "%s", v.Detail)
	}

	slices.SortStableFunc(c.found, func(a, b Violation) int { return cmp.Compare(a.At, b.At) })
	for i, v := range c.found {
		c.found[i].around = around(v, round.operations)
	}
	c.Forget(keptRevisions, keptUnanswered)
	return c.found
}

// addOperation passes one request and its response to package consistency. Operations must be added in
// the order in which they were sent, so that the checker already has every response that arrived before
// op was sent. Those responses determine the oldest revision at which op may have executed.
func (c *checker) addOperation(op *operation) {
	revision := revisionOf(op.response)
	if revoke, ok := op.request.(*pb.LeaseRevokeRequest); ok {
		c.Revoking(revoke.ID, op.call)
	}

	switch r := op.response.(type) {
	case nil:
		if !errors.Is(op.err, rpctypes.ErrPermissionDenied) { // a request that was denied must have no effect
			c.AddUnanswered(op.request, op.call)
		}
	case *pb.RangeResponse, *pb.PutResponse, *pb.DeleteRangeResponse, *pb.TxnResponse, *pb.LeaseRevokeResponse:
		c.Add(consistency.Operation{
			Source:   op,
			Request:  op.request,
			Response: r,
			Sent:     op.call,
			Floor:    c.HighestAt(op.call - 1), // a response with the same timestamp may have come later
			Revision: revision,
			Changed:  hasChanged(r),
		})
	case *pb.LeaseGrantResponse:
		c.Promise(r.ID, op.call+seconds(r.TTL))
	case *pb.LeaseKeepAliveResponse:
		c.Promise(r.ID, op.call+seconds(r.TTL))
	}
	c.See(revision, op.end, op)
}

// hasChanged reports whether a response claims that its request created a revision.
func hasChanged(response any) bool {
	switch r := response.(type) {
	case *pb.PutResponse:
		return true
	case *pb.DeleteRangeResponse:
		return r.Deleted > 0
	case *pb.TxnResponse:
		return slices.ContainsFunc(r.Responses, func(op *pb.ResponseOp) bool {
			return op.GetResponsePut() != nil || op.GetResponseDeleteRange().GetDeleted() > 0
		})
	}
	return false
}

// addWatch passes the responses of one watch to package consistency, along with the range of revisions
// that each must cover. A response must continue exactly where the previous one left off. The compacted
// argument is the highest revision at which the storm has requested a compaction.
func (c *checker) addWatch(w *watch, compacted int64) {
	next := w.request.StartRevision // the first revision that the watch has not covered yet

	// The client library may resume a watch before next, because it does not trust all progress notifications.
	resume := next
	for _, response := range w.responses {
		through := coveredBy(response.WatchResponse)

		// A compaction may cancel a watch only if the storm really requested that compaction, and only if the
		// compaction removed a revision that the watch still needs. A compaction at N keeps revision N itself.
		compactRev := response.CompactRevision
		isWronglyCanceled := compactRev != 0 && (compactRev > compacted || compactRev <= resume)

		switch {
		case isWronglyCanceled:
			v := Violation{Rule: consistency.Watch, Member: w.member, At: response.at, revision: next}
			c.report(v, "the watch {%v} needs revision %d, but was canceled by a compaction at %d",
				w.request, resume, compactRev)
		case response.Created && next == 0: // with no start revision, a watch begins after the header's revision
			next, resume = through+1, through+1
		case !response.Created && !response.Canceled:
			c.AddBatch(consistency.Batch{
				Source:    delivery{w, response.at},
				Watch:     w.request,
				From:      next,
				Through:   through,
				Events:    response.Events,
				Compacted: compacted,
			})
			next = max(next, through+1)
			if len(response.Events) > 0 {
				resume = next
			}
		}
	}
}

// A delivery identifies one response to a watch in a violation.
type delivery struct {
	*watch
	at time.Duration
}

// checkFencing checks that the fencing tokens that lock owners write to the register key never decrease.
// Each owner has a higher token than the previous owner, so a decrease would mean that a client wrote the
// key after the lock had already passed to another client. See client.lock.
func (c *checker) checkFencing(kv *mvccpb.KeyValue, seen time.Duration) {
	if string(kv.Key) != register {
		return
	}

	before := c.token
	_, _ = fmt.Sscan(string(kv.Value), &c.token) // the storm wrote this value itself
	if c.token < before {
		v := Violation{Rule: "fencing", At: seen, revision: kv.ModRevision}
		c.report(v, "at revision %d, the owner with token %d wrote after the owner with token %d",
			kv.ModRevision, c.token, before)
	}
}

// violationOf converts a violation from package consistency to this package's type. It leaves Detail empty.
func (r recorded) violationOf(found consistency.Violation) Violation {
	v := Violation{Rule: found.Rule, revision: found.Revision}
	switch source := found.Source.(type) {
	case *operation:
		v.Member, v.At = source.member, source.end
		v.wrong = source
		v.witness, _ = found.Witness.(*operation)
	case delivery:
		v.Member, v.At = source.member, source.at
	default:
		v.At = r.seenAt(found.Revision)
	}
	return v
}

// seenAt returns the time at which a watch first reported the given revision or a later one in this round, or
// [consistency.Never] if none did.
func (r recorded) seenAt(revision int64) time.Duration {
	for _, c := range r.changes {
		if c.events[0].Kv.ModRevision >= revision {
			return c.seen
		}
	}
	return consistency.Never
}

// report records a violation, unless the same member has broken the same rule earlier in this round.
func (c *checker) report(v Violation, format string, args ...any) {
	isSame := func(other Violation) bool { return other.Rule == v.Rule && other.Member == v.Member }
	if i := slices.IndexFunc(c.found, isSame); i >= 0 && c.found[i].At <= v.At {
		return
	}
	v.Detail = fmt.Sprintf(format, args...)
	c.found = append(slices.DeleteFunc(c.found, isSame), v)
}
