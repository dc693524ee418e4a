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

// oracle checks every response. It applies the committed log to the model of chapter 1, and compares
// each member with it.
//
// An example. Entry 7 revokes the permission of user u for key a, and root gets the response. Then u
// reads a at a member that has only applied entry 5. Invariant 3 needs a response as of entry 7 or
// later, and in the model u may not read a then: so any response except a refusal is a violation.
//
// Invariants, of the members
//  1. The result of an entry is the same on every member, whenever it is applied.
//  2. It is the same as in the model.
//  3. A response is that of the model after some entry. This entry is not older than any whose result
//     a user knew when the call began, unless the request accepts old data.
//  4. The user of a successful call had the permission for it at some moment since then: a call fails
//     if it begins after the revocation of the permission was acknowledged.
//  5. A lease is valid for at least its TTL after a grant or renewal, unless a user revokes it.
type oracle struct {
	moments      []moment  // moments[i] is the model after entry i; it never changes
	outcomes     []outcome // outcomes[i] is the result of entry i on every member
	knownToUsers uint64    // the newest entry that a response reflects

	proposed  map[uint64]call     // by the ID of their entry: the calls at the time of the proposal
	endings   []ending            // ends of tokens, in order
	passwords map[string]string   // of all users, also deleted ones
	leases    map[int64]*promised // the current leases
}

// moment is the whole state of the model after an entry.
type moment struct {
	keys         *model.Store
	tree         *v2.Tree
	authRevision uint64 // the auth revision, which is in no response
}

// outcome is the result of an entry on the first member that applied it.
type outcome struct {
	response []byte // encoded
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

// now is the newest entry that any member has applied.
func (o *oracle) now() uint64 { return uint64(len(o.moments)) - 1 }

// applied checks the result of an entry on a member. While a member replays its log, it has no v3
// results.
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

// mismatch returns an error with two different responses.
func mismatch(entry uint64, request any, who string, want, got outcome) error {
	return fmt.Errorf("entry %d, %T{%v}: %s got\n  %v\nand this one\n  %v", entry, request, request, who, want, got)
}

// addUnchanged records an entry that does not change the model.
func (o *oracle) addUnchanged(m *member, got outcome) {
	next := o.moments[o.now()]
	if index := m.state.Tree().Index(); index != next.tree.Index() { // the members' own keys have changed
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

// execute executes a request in the model when the first member has applied
// it.
func (o *oracle) execute(m *member, r *pb.InternalRaftRequest, got outcome) error {
	before := o.moments[o.now()]
	if r.Txn != nil && len(r.Txn.Compare) == 0 { // the other branch is never taken; see apply.BindToAuthRevision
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

// judge compares a response with the model's, and checks the permission for it (invariants 3 and
// 4).
func (o *oracle) judge(c *call, response any, refusal error, shown span) error {
	if refusal == auth.ErrInvalidAuthToken {
		return nil // a member that starts again has lost its tokens
	}
	if shown.to < c.knownToUsers && !c.acceptsOldData() {
		return c.violation("the answer is as of entry %d, but a user knew the result of entry %d when the call began", shown.to, c.knownToUsers)
	}
	isPermitted, reason := o.isPermitted(c, refusal, shown.from)
	switch {
	case reason != nil && sameRefusal(reason, refusal):
		return nil
	case !isPermitted:
		return c.violation("the answer is %v as of entry %d, but the request has been forbidden since entry %d: %v", outcomeOf(response, refusal), shown.to, c.oldestAuthState(), reason)
	}
	keys := o.moments[shown.from].keys
	if _, renews := c.request.(*pb.LeaseKeepAliveRequest); renews || shown.from != shown.to {
		keys = keys.Clone()
	}
	if a, ok := response.(*pb.AuthenticateResponse); ok { // the model creates no tokens
		response = &pb.AuthenticateResponse{Header: a.Header}
	}
	want := outcomeOf(keys.Do(model.Call{User: model.Root, Request: c.request}))
	got := outcomeOf(response, refusal)
	if want.err == model.ErrCompacted && got.err == nil && c.readsAtRevision() {
		return nil // it read before the compaction; the entry was checked already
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

// A lease is valid for its TTL after each grant or renewal, even if the leader changes (invariant
// 5). The members do not record when that was.

// promised is a lease that must not expire before a time. Its ID can be used again later.
type promised struct {
	granted uint64 // by this entry
	until   time.Time
}

// promise records that a lease was granted or renewed, by a member that had applied entry known.
func (o *oracle) promise(id int64, known uint64, until time.Time) {
	if p := o.leases[id]; p != nil && p.granted <= known && until.After(p.until) {
		p.until = until
	}
}

// followLease records the current leases. If a leader revokes an expired lease, its promised time
// must be over. The ID may have been granted again after the last entry that the leader had applied;
// the entry of the revoke does not distinguish these leases.
func (o *oracle) followLease(request any, knownToLeader uint64, now time.Time) error {
	switch r := request.(type) {
	case *pb.LeaseGrantRequest:
		o.leases[r.ID] = &promised{granted: o.now()}
	case *pb.LeaseRevokeRequest:
		if p := o.leases[r.ID]; p != nil && p.granted <= knownToLeader && now.Before(p.until) {
			return fmt.Errorf("invariant 5: lease %d has expired %v before the time that was promised", r.ID, p.until.Sub(now))
		}
		delete(o.leases, r.ID)
	}
	return nil
}

// executeV2 executes a request to the v2 tree in the model when the first member has applied it.
func (o *oracle) executeV2(m *member, r *pb.Request, got outcome) error {
	if r.Method != "SYNC" && !strings.HasPrefix(r.Path, membership.StoreKeysPrefix) { // the members' own keys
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

// inTree returns the result of a request to the v2 tree in the model.
func inTree(t *v2.Tree, r *pb.Request) outcome {
	own := *r
	own.Path = strings.TrimPrefix(r.Path, membership.StoreKeysPrefix)
	event, err := t.Do(own)
	if event == nil {
		return outcome{err: err}
	}
	return outcomeOf(event, err)
}

// judgeTree compares a read from a member's own tree with the model.
func (o *oracle) judgeTree(c *call, r *pb.Request, got outcome, at uint64) error {
	if want := inTree(o.moments[at].tree, r); !same(want, got) {
		return c.violation("as of entry %d the answer is\n  %v\nand the model's\n  %v", at, got, want)
	}
	return nil
}
