package simmember

import (
	"bytes"
	"fmt"
	"strings"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/model"
	"insideetcd/ch01-intro/model/v2"
	"insideetcd/ch02-raft/sim"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch07-server/auth"
	"insideetcd/ch07-server/membership"
	"insideetcd/ch07-server/statemachine"
)

// The oracle checks every response. It applies the committed log to the model, a simple reference
// implementation of etcd from chapter 1, and compares each member with the result.
//
// For example, suppose that entry 7 revokes Alice's permission to read a key, and root receives the
// response. Alice then reads the key at a member that has applied only up to entry 5. Invariant 3
// requires a response as of entry 7 or later, when the model no longer lets Alice read the key.
// Anything but a denial is therefore a violation.
//
// The oracle checks that the members maintain these invariants:
//  1. An entry has the same result on every member, no matter when it is applied.
//  2. That result is the same as in the model.
//  3. Every response matches the model's response after some entry. Unless the request is
//     serializable, that entry is at least as new as any whose result a user had seen when the call
//     began.
//  4. If a call succeeds, its user had permission at some point during the call. In particular, a
//     call fails if it begins after the revocation of its permission has been acknowledged.
//  5. A lease lasts at least its TTL after each grant or renewal, unless a user revokes it.
//
// As in etcd, a member checks some calls against its own copy of the auth store, which can be out of
// date. For those permission checks, call.oldestAuthState relaxes invariants 3 and 4.
type oracle struct {
	moments      []moment  // moments[i] is the state of the model after entry i, and never changes
	outcomes     []outcome // outcomes[i] is the result of entry i
	knownToUsers uint64    // the newest entry that any response so far reflects

	proposed  map[uint64]call     // a copy of each call as it was when proposed, keyed by request ID
	endings   []ending            // the entries that invalidated tokens, in order
	passwords map[string]string   // each user's latest password, kept even after the user is deleted
	leases    map[int64]*promised // the leases that currently exist
}

// A moment is the complete state of the reference model after one log entry.
type moment struct {
	keys         *model.Store
	tree         *v2.Tree
	authRevision uint64 // copied from the member, because no response reveals it
}

// An outcome is a response or an error, in a form that can be compared.
type outcome struct {
	response []byte // the encoded response
	err      error
}

func (o outcome) String() string {
	if o.err != nil {
		return "refused: " + o.err.Error()
	}
	return fmt.Sprintf("%q", o.response)
}

func newOracle() *oracle {
	return &oracle{passwords: map[string]string{}, leases: map[int64]*promised{}, proposed: map[uint64]call{}}
}

func outcomeOf(response any, refusal error) outcome {
	if refusal != nil {
		return outcome{err: refusal}
	}
	return outcome{response: encode(response)}
}

func same(a, b outcome) bool { return sameRefusal(a.err, b.err) && bytes.Equal(a.response, b.response) }

// begin initializes the oracle when the first member starts.
func (o *oracle) begin(m *member) {
	if len(o.moments) == 0 {
		o.add(m, moment{keys: model.New(), tree: v2.New(m.state.Tree().Index(), m.now())}, outcome{})
	}
}

// now returns the index of the newest entry that any member has applied.
func (o *oracle) now() uint64 { return uint64(len(o.moments)) - 1 }

// applied checks the result of an entry on one member. The first member to apply the entry is
// compared with the reference model, and every later member is compared with the first. A replayed
// v3 entry has no result to check.
func (o *oracle) applied(m *member, e *raftpb.Entry, out statemachine.Outcome, replayed bool) error {
	if e.Index > o.now()+1 {
		return fmt.Errorf("it applies entry %d, but no member has applied entry %d", e.Index, o.now()+1)
	}
	if e.Type != raftpb.EntryNormal || len(e.Data) == 0 {
		if e.Index == o.now()+1 {
			o.addUnchanged(m, outcome{})
		}
		return nil
	}

	r, v2, err := pb.DecodeRaftEntry(e.Data)
	if err != nil {
		return err
	}
	got := outcomeOf(out.Result.Resp, out.Result.Err)
	switch {
	case e.Index == o.now()+1 && v2 != nil:
		return o.executeV2(m, v2, got)
	case e.Index == o.now()+1:
		return o.execute(m, r, got)
	case replayed && v2 == nil:
		return nil
	}
	if want := o.outcomes[e.Index]; !same(want, got) {
		return mismatch(e.Index, r, "another member", want, got)
	}
	return nil
}

// mismatch returns an error that shows two different responses to the same request.
func mismatch(entry uint64, request any, who string, want, got outcome) error {
	return fmt.Errorf("entry %d, %T{%v}: %s got\n  %v\nand this one\n  %v", entry, request, request, who, want, got)
}

// addUnchanged records an entry that does not change the reference model.
func (o *oracle) addUnchanged(m *member, got outcome) {
	next := o.moments[o.now()]
	if index := m.state.Tree().Index(); index != next.tree.Index() { // the server changed its own keys under /0
		next.tree = next.tree.Clone()
		next.tree.Skip(index)
	}
	o.add(m, next, got)
}

func (o *oracle) add(m *member, next moment, got outcome) {
	next.authRevision = m.state.Accounts().Revision()
	o.moments = append(o.moments, next)
	o.outcomes = append(o.outcomes, got)
}

// execute runs a v3 request on the reference model, and compares the result with got, which is the
// result from the first member that applied the request.
func (o *oracle) execute(m *member, r *pb.InternalRaftRequest, got outcome) error {
	before := o.moments[o.now()]
	if r.Txn != nil && len(r.Txn.Compare) == 0 {
		// The failure branch never runs, and may only be there because of apply.BindToAuthRevision.
		r.Txn = &pb.TxnRequest{Success: r.Txn.Success}
	}

	request := requestIn(r)
	if request == nil || o.isRefused(before, r, request, got.err) {
		o.addUnchanged(m, got)
		return nil
	}

	next := before
	next.keys = before.keys.Clone()
	want := outcomeOf(next.keys.Do(model.Call{User: model.Root, Request: request}))
	if !same(want, got) {
		return mismatch(o.now()+1, request, "the model", want, got)
	}

	o.add(m, next, got)
	if want.err != nil {
		return nil
	}

	o.endTokens(before.keys, request)
	by, isCall := o.proposed[r.Header.GetID()]
	if err := o.followLease(request, m.run.ended[r.Header.GetID()], m.now()); err != nil || !isCall {
		return err
	}
	return o.judgeRight(&by)
}

// judge compares a response with that of the reference model, and checks that the user had permission
// for the request (invariants 3 and 4 of [oracle]).
func (o *oracle) judge(c *call, response any, refusal error, shown span) error {
	if refusal == auth.ErrInvalidAuthToken {
		return nil // always possible, because a member loses its tokens when it restarts
	}

	oldest := c.knownToUsers
	if response == nil { // the request was rejected
		oldest = c.oldestAuthState()
	}
	if shown.to < oldest && !c.acceptsOldData() {
		return c.violation("the answer is as of entry %d, but a user knew the result of entry %d when the call began",
			shown.to, c.knownToUsers)
	}

	isPermitted, reason := o.isPermitted(c, refusal, shown.from)
	switch {
	case reason != nil && sameRefusal(reason, refusal):
		return nil
	case !isPermitted:
		return c.violation("the answer is %v as of entry %d, but the request has been forbidden since entry %d: %v",
			outcomeOf(response, refusal), shown.to, c.oldestAuthState(), reason)
	}

	keys := o.moments[shown.from].keys
	if _, renews := c.request.(*pb.LeaseKeepAliveRequest); renews || shown.from != shown.to {
		keys = keys.Clone()
	}
	if a, ok := response.(*pb.AuthenticateResponse); ok { // the model does not issue tokens
		response = &pb.AuthenticateResponse{Header: a.Header}
	}

	want := outcomeOf(keys.Do(model.Call{User: model.Root, Request: c.request}))
	got := outcomeOf(response, refusal)
	if want.err == model.ErrCompacted && got.err == nil && c.readsAtRevision() {
		return nil // the read was done before the compaction, and the entry has already been checked
	}
	if !same(want, got) {
		return c.violation("as of entry %d the answer is\n  %v\nand the model's\n  %v", shown.to, got, want)
	}
	return nil
}

func (c *call) violation(format string, args ...any) error {
	who := model.Call{User: c.user, Request: c.request}
	message := fmt.Sprintf("%v: ", who) + fmt.Sprintf(format, args...)
	return &sim.Violation{Invariant: sim.Linearizability, Node: c.m.server.ID(), Message: message}
}

// promised records the time before which a lease must not expire, even if the leader changes
// (invariant 5 of [oracle]). The oracle has to track that time itself, because the members do not
// record when a lease was granted or renewed.
type promised struct {
	granted uint64 // index of the entry that granted the lease, which matters because IDs can be reused
	until   time.Time
}

// promise records that a member has told a client that a lease will last until the given time. The
// known argument is the index of the last entry that the member had applied. If the current lease
// was granted after that entry, the member meant an earlier lease with the same ID, and promise does
// nothing.
func (o *oracle) promise(id int64, known uint64, until time.Time) {
	if p := o.leases[id]; p != nil && p.granted <= known && until.After(p.until) {
		p.until = until
	}
}

// followLease tracks grants and revocations, and returns an error if the leader revoked a lease
// before its TTL had run out. knownToLeader is the last entry that the leader had applied when it
// proposed the revocation. A lease granted after that entry is exempt, because the revocation cannot
// distinguish the new lease from an expired one with the same ID.
func (o *oracle) followLease(request any, knownToLeader uint64, now time.Time) error {
	switch r := request.(type) {
	case *pb.LeaseGrantRequest:
		o.leases[r.ID] = &promised{granted: o.now()}
	case *pb.LeaseRevokeRequest:
		if p := o.leases[r.ID]; p != nil && p.granted <= knownToLeader && now.Before(p.until) {
			return fmt.Errorf("invariant 5: lease %d has expired %v before the time that was promised",
				r.ID, p.until.Sub(now))
		}
		delete(o.leases, r.ID)
	}
	return nil
}

// executeV2 is like [oracle.execute], but for a v2 request.
func (o *oracle) executeV2(m *member, r *pb.Request, got outcome) error {
	if r.Method != "SYNC" && !strings.HasPrefix(r.Path, membership.StoreKeysPrefix) { // the server's own keys
		o.addUnchanged(m, got)
		return nil
	}

	next := o.moments[o.now()]
	next.tree = next.tree.Clone()
	if want := inTree(next.tree, r); !same(want, got) {
		return mismatch(o.now()+1, r, "the model", want, got)
	}
	o.add(m, next, got)
	return nil
}

// inTree runs a v2 request on the reference model's tree, and returns the outcome.
func inTree(t *v2.Tree, r *pb.Request) outcome {
	own := *r
	own.Path = strings.TrimPrefix(r.Path, membership.StoreKeysPrefix)
	event, err := t.Do(own)
	if event == nil {
		return outcome{err: err}
	}
	return outcomeOf(event, err)
}

// judgeTree checks got, the result of a v2 read from a member's own tree, against the reference model.
func (o *oracle) judgeTree(c *call, r *pb.Request, got outcome, at uint64) error {
	if want := inTree(o.moments[at].tree, r); !same(want, got) {
		return c.violation("as of entry %d the answer is\n  %v\nand the model's\n  %v", at, got, want)
	}
	return nil
}
