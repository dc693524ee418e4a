package storm

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/oracle/compare"
	"insideetcd/final/consistency"
)

// Violation is a broken rule; the package comment lists them.
type Violation struct {
	Rule   string
	Detail string
	Member string // the member at which the violation was observed, or "" if there is no single one

	revision int64        // the revision at which the violation occurred
	wrong    *operation   // the operation with the wrong response, or nil
	witness  *operation   // another operation that proves it wrong, or nil
	around   []*operation // the operations to draw
}

// checker passes each round to package consistency, and checks the rules that only a storm has.
type checker struct {
	*consistency.Checker
	token int64 // the fencing token in the register
	found []Violation
}

const (
	keptRevisions  = 20_000          // reads and watches of older revisions are not checked
	keptUnanswered = 5 * time.Minute // an unanswered write is assumed to be lost after this time
)

func newChecker() *checker {
	config := consistency.Config{Compare: compareResponse, Show: show, TrustWatch: true, ServerPrefix: lockName}
	return &checker{Checker: consistency.New(config)}
}

func compareResponse(op consistency.Operation, want any, err error) (any, bool) {
	expected := compare.Outcome{Response: want, Err: err}
	return expected, compare.Same(expected, compare.Outcome{Response: op.Response})
}

// check returns the first violation of each rule at each member in a round. One fault often causes thousands.
func (c *checker) check(round recorded) []Violation {
	c.found = nil
	for _, change := range round.changes {
		first := change.events[0].Kv
		c.See(first.ModRevision, change.seen, nil)
		c.AddChange(change.events)
		c.checkFencing(first)
	}
	slices.SortFunc(round.operations, func(a, b *operation) int { return cmp.Compare(a.call, b.call) })
	for _, op := range round.operations {
		c.addOperation(op)
	}
	for _, w := range round.watches {
		c.addWatch(w, round.compacted)
	}

	for _, v := range c.Advance(consistency.Never) { // the clients have stopped, so no write is open
		c.report(violationOf(v), v.Text.In(lang.English), v.Args...)
	}
	for _, v := range round.violations {
		c.report(v, "%s", v.Detail)
	}
	for i, v := range c.found {
		c.found[i].around = around(v, round.operations)
	}
	c.Forget(keptRevisions, keptUnanswered)
	return c.found
}

// addOperation must be called in the order in which the requests were sent, so that the checker has
// seen every response that arrived before this request.
func (c *checker) addOperation(op *operation) {
	revision := revisionOf(op.response)
	if revoke, ok := op.request.(*pb.LeaseRevokeRequest); ok {
		c.Revoking(revoke.ID, op.call)
	}

	switch r := op.response.(type) {
	case nil:
		c.AddUnanswered(op.request, op.call)
	case *pb.RangeResponse, *pb.PutResponse, *pb.DeleteRangeResponse, *pb.TxnResponse, *pb.LeaseRevokeResponse:
		c.Add(consistency.Operation{
			Source:   op,
			Request:  op.request,
			Response: r,
			Sent:     op.call,
			Floor:    c.HighestAt(op.call - 1), // a coarse clock cannot order what has the same time
			Revision: revision,
			Changed:  hasChanged(r),
		})
	case renewal:
		if r.GetTTL() > 0 {
			c.Promise(r.GetID(), op.call+time.Duration(r.GetTTL())*time.Second)
		}
	}
	c.See(revision, op.end, op)
}

// renewal is the response to a grant or to a keepalive.
type renewal interface {
	GetID() int64
	GetTTL() int64
}

// hasChanged reports whether a response says that its request made a revision. The storm's
// transactions write if and only if they succeed.
func hasChanged(response any) bool {
	switch r := response.(type) {
	case *pb.PutResponse:
		return true
	case *pb.DeleteRangeResponse:
		return r.Deleted > 0
	case *pb.TxnResponse:
		return r.Succeeded
	}
	return false
}

// addWatch works out which revisions each response of a watch must cover.
func (c *checker) addWatch(w *watch, compacted int64) {
	next := w.request.StartRevision
	for _, response := range w.responses {
		through := revisionOf(response) // of a progress notification
		if n := len(response.Events); n > 0 {
			through = response.Events[n-1].Kv.GetModRevision()
		}

		canceledAt := response.CompactRevision
		isWronglyCanceled := canceledAt != 0 && (canceledAt > compacted || canceledAt <= next)

		switch {
		case isWronglyCanceled:
			v := Violation{Rule: consistency.Watch, Member: w.member, revision: next}
			c.report(v, "the watch {%v} needs revision %d, but was canceled by a compaction at %d",
				w.request, next, canceledAt)
		case response.Created && next == 0: // a watch without a start revision begins after this one
			next = through + 1
		case !response.Created && !response.Canceled:
			c.AddBatch(consistency.Batch{
				Source:    w,
				Watch:     w.request,
				From:      next,
				Through:   through,
				Events:    response.Events,
				Compacted: compacted,
			})
			next = max(next, through+1)
		}
	}
}

// checkFencing checks that the tokens in the register never decrease.
func (c *checker) checkFencing(kv *mvccpb.KeyValue) {
	if string(kv.Key) != register {
		return
	}
	before := c.token
	_, _ = fmt.Sscan(string(kv.Value), &c.token) // the storm wrote this value itself
	if c.token < before {
		v := Violation{Rule: "fencing", revision: kv.ModRevision}
		c.report(v, "at revision %d, the owner with token %d wrote after the owner with token %d",
			kv.ModRevision, c.token, before)
	}
}

// violationOf finds the member and the operations that a violation is about.
func violationOf(found consistency.Violation) Violation {
	v := Violation{Rule: found.Rule, revision: found.Revision}
	switch source := found.Source.(type) {
	case *operation:
		v.Member = source.member
		v.wrong = source
		v.witness, _ = found.Witness.(*operation)
	case *watch:
		v.Member = source.member
	}
	return v
}

func (c *checker) report(v Violation, format string, args ...any) {
	isSame := func(other Violation) bool { return other.Rule == v.Rule && other.Member == v.Member }
	if !slices.ContainsFunc(c.found, isSame) {
		v.Detail = fmt.Sprintf(format, args...)
		c.found = append(c.found, v)
	}
}
