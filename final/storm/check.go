package storm

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/model"
	"insideetcd/ch01-intro/support/oracle/compare"
)

// Violation is a broken rule; the package comment lists them.
type Violation struct {
	Rule, Detail string
	Member       string // that has shown it; may be empty

	revision int64
	wrong    []*operation // the one that is, and one that proves it
	around   []*operation // for the picture
}

// checker needs no search for an order. The watches tell the order of all changes, and each response tells its revision.
// So a history is linearizable if
//
//	L1  each change was made by one request, which was sent before anybody saw that revision
//	L2  each response is that of the model at its revision
//	L3  no request returns a revision that was already past when it was sent, unless it is serializable
type checker struct {
	revisions map[int64]*revision // the newest ones
	head      int64
	unknown   map[string][]*operation // without a response, by their signature; the oldest first
	promised  map[int64]time.Duration // until when each lease must live
	token     int64                   // in the register
	found     []Violation
}

type revision struct {
	store   *model.Store    // after it
	events  []*mvccpb.Event // with previous values
	seen    time.Duration   // when anybody first saw it, or a later one
	witness *operation      // that saw it then; nil: a watch
	cause   *operation
}

const (
	keptRevisions = 20_000          // of earlier rounds; older reads and watches are not checked
	keptUnknown   = 5 * time.Minute // after which a request is taken to be lost
	never         = time.Duration(math.MaxInt64)
)

func newChecker() *checker {
	return &checker{revisions: map[int64]*revision{1: {store: model.New()}}, head: 1, unknown: map[string][]*operation{}, promised: map[int64]time.Duration{}}
}

// check returns the first violation of each rule at each member in a round. One fault often causes thousands.
func (c *checker) check(round recorded) []Violation {
	c.found = nil
	first := c.head + 1
	for _, change := range round.changes {
		c.advance(change)
	}
	c.learn(round.operations)
	for _, op := range round.operations {
		c.checkResponse(op)
	}
	for r := first; r <= c.head; r++ {
		c.explain(r)
	}
	for _, w := range round.watches {
		c.checkWatch(w, round.compacted)
	}
	for _, v := range round.violations {
		c.report(v, "%s", v.Detail)
	}
	for i := range c.found {
		c.found[i].around = around(c.found[i], round.operations)
	}
	c.forget()
	return c.found
}

func (c *checker) report(v Violation, format string, args ...any) {
	if !slices.ContainsFunc(c.found, func(other Violation) bool { return other.Rule == v.Rule && other.Member == v.Member }) {
		v.Detail = fmt.Sprintf(format, args...)
		c.found = append(c.found, v)
	}
}

// advance makes the next revision by doing what its events say.
func (c *checker) advance(change change) {
	txn := &pb.TxnRequest{}
	for _, e := range change.events {
		op := &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: &pb.DeleteRangeRequest{Key: e.Kv.Key}}}
		if e.Type == mvccpb.Event_PUT {
			op = putOp(e.Kv.Key, e.Kv.Value)
			op.GetRequestPut().Lease = e.Kv.Lease
		}
		txn.Success = append(txn.Success, op)
	}
	store, _, events := c.try(c.head, txn, change.events[0].Kv.Lease)
	if c.head++; !slices.EqualFunc(events, change.events, sameEvent) {
		c.report(Violation{Rule: "linearizable", revision: c.head}, "a watch reports %v; the model makes %v of that", change.events, events)
	}
	for _, e := range events {
		if e.Type == mvccpb.Event_DELETE {
			store.LeaseRevoke(&pb.LeaseRevokeRequest{ID: e.PrevKv.Lease}) // it had only this key
		}
	}
	store.Forget()
	c.revisions[c.head] = &revision{store: store, events: events, seen: change.seen}
}

// try executes a request on a copy of a revision. The lease exists there.
func (c *checker) try(at int64, request any, lease int64) (after *model.Store, outcome compare.Outcome, events []*mvccpb.Event) {
	after = c.revisions[at].store.Clone()
	if lease != 0 {
		after.LeaseGrant(&pb.LeaseGrantRequest{ID: lease})
	}
	outcome.Response, outcome.Err = after.Do(request)
	events, _, _ = after.Events(model.Watcher{Request: &pb.WatchCreateRequest{Key: []byte{0}, RangeEnd: []byte{0}, PrevKv: true}, Next: at + 1})
	return after, outcome, events
}

func sameEvent(a, b *mvccpb.Event) bool { return a.Type == b.Type && a.Kv.EqualVT(b.Kv) }

// learn notes when each revision was first seen, what was promised of leases, and which requests have no response.
func (c *checker) learn(operations []*operation) {
	slices.SortFunc(operations, func(a, b *operation) int { return cmp.Compare(a.call, b.call) })
	c.revisions[c.head+1] = &revision{seen: never} // and all later ones, which no watch has reported
	for _, op := range operations {
		if r := c.revisions[min(revisionOf(op.response), c.head+1)]; r != nil && op.end < r.seen {
			r.seen, r.witness = op.end, op
		}
		if renewal, ok := op.response.(interface{ GetTTL() int64 }); ok && renewal.GetTTL() > 0 {
			c.promised[leaseOf(op.request)] = op.call + time.Duration(renewal.GetTTL())*time.Second
		} else if revoke, ok := op.request.(*pb.LeaseRevokeRequest); ok {
			c.promised[revoke.ID] = min(c.promised[revoke.ID], op.call)
		} else if signature := signatureOf(op.request); op.response == nil && signature != "" {
			c.unknown[signature] = append(c.unknown[signature], op)
		}
	}
	for at := c.head; c.revisions[at] != nil; at-- {
		if r, next := c.revisions[at], c.revisions[at+1]; next.seen < r.seen {
			r.seen, r.witness = next.seen, next.witness
		}
	}
}

func leaseOf(request any) int64 {
	switch r := request.(type) {
	case interface{ GetID() int64 }:
		return r.GetID()
	case *pb.PutRequest:
		return r.Lease
	}
	return 0
}

// signatureOf returns by what the change of a request is recognised: its unique value, or the key that it deletes.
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

// checkResponse holds L2 and L3.
func (c *checker) checkResponse(op *operation) {
	told, request := revisionOf(op.response), op.request
	at, executed, isSerializable := told, told, false // the revisions at which it arrived, and which it reads
	switch r := op.response.(type) {
	case *pb.RangeResponse:
		read := request.(*pb.RangeRequest).CloneVT()
		if read.Revision > 0 {
			executed, read.Revision = read.Revision, 0
		}
		request, isSerializable = read, read.Serializable
	case *pb.PutResponse, *pb.DeleteRangeResponse, *pb.TxnResponse:
		if hasChanged(r) {
			at, executed = told-1, told-1
		}
	default:
		return
	}
	v := Violation{Rule: "linearizable", Member: op.member, revision: told, wrong: []*operation{op}}
	if next := c.revisions[max(at+1, c.head+2-int64(len(c.revisions)))]; next != nil && next.seen < op.call && !isSerializable {
		v.wrong = append(v.wrong, next.witness)
		c.report(v, "%v\nbut revision %d had been seen %v before it was sent", op, at+1, op.call-next.seen)
	}
	if told > c.head || executed > c.head || c.revisions[executed] == nil {
		return
	}
	_, want, events := c.try(executed, request, leaseOf(request))
	if read, ok := want.Response.(*pb.RangeResponse); ok {
		read.Header.Revision = told
	}
	if !compare.Same(want, compare.Outcome{Response: op.response}) {
		c.report(v, "%v\nbut at revision %d the model says %v", op, executed, want)
	} else if r := c.revisions[told]; at < told && (r.cause != nil || !slices.EqualFunc(events, r.events, sameEvent)) {
		c.report(v, "%v\nbut that is lost: revision %d is %v", op, told, r.events)
	} else if at < told {
		r.cause = op
	}
}

func hasChanged(response any) bool {
	deletion, isDeletion := response.(*pb.DeleteRangeResponse)
	txn, isTxn := response.(*pb.TxnResponse)
	return !(isDeletion && deletion.Deleted == 0 || isTxn && !txn.Succeeded)
}

// explain holds L1 for a revision, and the rules of leases and of the lock.
func (c *checker) explain(at int64) {
	r, v := c.revisions[at], Violation{revision: at}
	if len(r.events) == 0 {
		return // advance has reported it
	}
	e := r.events[0]
	if string(e.Kv.Key) == register {
		before := c.token
		if fmt.Sscan(string(e.Kv.Value), &c.token); c.token < before {
			v.Rule = "fencing"
			c.report(v, "at revision %d the owner with token %d writes after that with %d", at, c.token, before)
		}
	}
	switch lease := e.PrevKv.GetLease(); {
	case r.cause != nil || bytes.HasPrefix(e.Kv.Key, []byte(lockName)): // the server writes the keys of the lock
	case lease != 0 && e.Type == mvccpb.Event_DELETE:
		if v.Rule = "lease"; r.seen < c.promised[lease] {
			c.report(v, "lease %d has ended at revision %d, %v before the time that its last renewal promised", lease, at, c.promised[lease]-r.seen)
		}
	case !c.settle(at):
		v.Rule = "linearizable"
		c.report(v, "no request explains revision %d: %v", at, r.events)
	}
}

// settle finds the request without a response that has made a revision. Each can do so once.
func (c *checker) settle(at int64) bool {
	r := c.revisions[at]
	signature := string(r.events[0].Kv.Value)
	if r.events[0].Type == mvccpb.Event_DELETE {
		signature = string(r.events[0].Kv.Key)
	}
	candidates := c.unknown[signature]
	if len(candidates) == 0 || candidates[0].call > r.seen {
		return false
	}
	c.unknown[signature] = candidates[1:]
	_, _, events := c.try(at-1, candidates[0].request, leaseOf(candidates[0].request))
	return slices.EqualFunc(events, r.events, sameEvent)
}

// checkWatch compares each response with all changes of its keys since the response before.
func (c *checker) checkWatch(w *watch, compacted int64) {
	next := w.request.StartRevision
	for _, response := range w.responses {
		through := revisionOf(response) // of a progress notification
		if n := len(response.Events); n > 0 {
			through = response.Events[n-1].Kv.GetModRevision()
		}
		v := Violation{Rule: "watch", Member: w.member, revision: next}
		switch at := response.CompactRevision; {
		case at != 0 && (at <= next || at > compacted):
			c.report(v, "the watch {%v} needs revision %d, and is ended by a compaction at %d", w.request, next, at)
		case response.Created && next == 0:
			next = through + 1
		case response.Created || response.Canceled:
		case c.revisions[next] == nil && next <= c.head || through > c.head:
			return
		default:
			want := c.eventsOf(w.request, next, through)
			if !slices.EqualFunc(want, response.Events, func(want, got *mvccpb.Event) bool {
				mayLack := !w.request.PrevKv || want.Kv.ModRevision <= compacted
				return sameEvent(want, got) && (want.PrevKv.EqualVT(got.PrevKv) || got.PrevKv == nil && mayLack)
			}) {
				c.report(v, "the watch {%v} needs revision %d next. In a response that reaches %d it gets\n%s, and should get\n%s", w.request, next, through, listed(response.Events), listed(want))
				return
			}
			next = max(next, through+1)
		}
	}
}

func (c *checker) eventsOf(r *pb.WatchCreateRequest, from, through int64) (events []*mvccpb.Event) {
	for at := from; at <= through; at++ {
		for _, e := range c.revisions[at].events {
			if bytes.Equal(e.Kv.Key, r.Key) || len(r.RangeEnd) > 0 && bytes.HasPrefix(e.Kv.Key, bytes.TrimSuffix(r.Key, []byte{0})) { // a range is a prefix here
				events = append(events, e)
			}
		}
	}
	return events
}

func (c *checker) forget() {
	now := c.revisions[c.head].seen
	maps.DeleteFunc(c.revisions, func(at int64, _ *revision) bool { return at < c.head-keptRevisions || at > c.head })
	maps.DeleteFunc(c.promised, func(_ int64, until time.Duration) bool { return until < now })
	for signature, all := range c.unknown {
		if c.unknown[signature] = slices.DeleteFunc(all, func(op *operation) bool { return op.call < now-keptUnknown }); len(c.unknown[signature]) == 0 {
			delete(c.unknown, signature)
		}
	}
}
