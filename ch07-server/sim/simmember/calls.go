package simmember

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch02-raft/sim"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch07-server/admission"
	"insideetcd/ch07-server/apply"
	"insideetcd/ch07-server/auth"
	"insideetcd/ch07-server/statemachine"
)

// A call is one user's request in progress at a member. It goes through the steps of package
// admission, just as it would in etcdserver, except that other simulated events can happen between
// any two steps.
//
//	ask ──► begin ──► step … step ──► end ──► the oracle checks the response ──► the user gets it
//	          ▲                        │
//	          └─────── signIn ◄────────┘ if the member cannot identify the user
type call struct {
	*callers
	task
	number        uint64 // identifies the request within the run
	dice          *rand.Rand
	token         token // the user's token when the call began
	began         time.Time
	knownToUsers  uint64 // the newest entry whose result any user had seen when the call began
	knownToMember uint64 // the newest entry in the member's stores when the call began
	taken         bool   // whether the member has started working on the request
	again         bool   // whether this is a retry after signing in

	// waiting is set if this call signs in on behalf of another call, which is waiting for the token.
	waiting *call
}

// An operation is an [admission.Write] or an [admission.Read], adapted so that the simulator can
// drive both in the same way. The two implementations are in calls_admission.go.
type operation interface {
	CaughtUp(error) admission.Step
	identified(*auth.Info, error) admission.Step
	applied(apply.Result, error) admission.Step

	// response returns the response for the client, and the log position that the response reflects.
	response(last admission.Step) (any, span)
}

// unavailable wraps an error that keeps a member from continuing a call, such as having no leader.
type unavailable struct{ error }

// step runs the steps of operation w, starting with next, until the call has to wait or is done.
func (c *call) step(w operation, next admission.Step) error {
	for {
		switch next.Do {
		case admission.CatchUp:
			err := c.m.catchUp(func() error { return c.step(w, w.CaughtUp(nil)) })
			if c.waits(err) {
				return nil
			}
			next = w.CaughtUp(unavailable{err})
		case admission.Identify:
			if c.mustWait() {
				err := c.m.catchUp(func() error { return c.step(w, w.identified(c.identify())) })
				if c.waits(err) {
					return nil
				}
			}
			next = w.identified(c.identify())
		case admission.CheckPassword:
			signIn := c.request.(*pb.AuthenticateRequest)
			next = w.(*write).PasswordChecked(c.m.state.Accounts().CheckPassword(signIn.Name, signIn.Password))
		case admission.Propose:
			c.oracle.proposed[next.ID] = *c
			resume := func(res apply.Result) error { return c.step(w, w.applied(res, nil)) }
			err := c.m.propose(next.ID, next.Data, resume)
			if c.waits(err) {
				return nil
			}
			next = w.applied(apply.Result{}, unavailable{err})
		case admission.Done:
			response, shown := w.response(next)
			return c.end(response, cmp.Or(next.Err, next.Result.Err), shown)
		}
	}
}

// waits reports whether the call is now waiting for an asynchronous step, given the error from
// starting that step. If so, it marks the call as taken up by the member.
func (c *call) waits(err error) bool {
	c.taken = c.taken || err == nil
	return err == nil
}

// mustWait reports whether the member should catch up before it identifies the user. As with the
// simple tokens in package auth, the member must catch up if it has not applied the entry that
// created the user's token. Otherwise the choice is random.
func (c *call) mustWait() bool { return c.token.index > c.m.AppliedIndex() || c.dice.IntN(6) == 0 }

func (c *call) identify() (*auth.Info, error) {
	ctx := auth.WithCredentials(context.Background(), auth.Credentials{Token: c.token.text})
	if c.isProbe {
		ctx = auth.WithRoot(ctx)
	}
	return c.m.state.Accounts().Identify(ctx, false)
}

// end finishes a call. If the user is still waiting, end has the [oracle] check the response against
// the reference model, and then delivers the response.
func (c *call) end(response any, refusal error, shown span) error {
	var trouble unavailable
	switch {
	case errors.As(refusal, &trouble) && !c.taken:
		return trouble
	case errors.As(refusal, &trouble):
		c.m.server.Refuse(c.number, trouble)
		return nil
	case c.m.server.Waiting(c.number) == nil:
		return nil
	case c.user != "" && !c.again && isUnidentified(refusal):
		return c.signIn()
	}

	if err := c.oracle.judge(c, response, refusal, shown); err != nil {
		return err
	}
	if l, ok := response.(*pb.LeaseGrantResponse); ok && refusal == nil {
		c.oracle.promise(l.ID, shown.to, c.began.Add(time.Duration(l.TTL)*time.Second))
	}
	if c.waiting != nil {
		return c.afterSignIn(response, refusal, shown.to)
	}
	return c.respond(refusal, shown.to)
}

// respond sends the user the outcome of the call, unless the user has stopped waiting. The asOf
// argument is the index of the last log entry that the outcome reflects.
func (c *call) respond(refusal error, asOf uint64) error {
	if c.m.server.Waiting(c.number) == nil {
		return nil
	}

	seen := "ok"
	if refusal != nil {
		seen = refusal.Error()
	}
	c.oracle.knownToUsers = max(c.oracle.knownToUsers, asOf)
	c.m.server.Answer(c.number, seen, asOf)
	return nil
}

// isUnidentified reports whether a call failed because the member could not identify the user, for
// example because the member has lost its tokens in a restart.
func isUnidentified(refusal error) bool {
	return refusal == auth.ErrInvalidAuthToken || refusal == auth.ErrUserEmpty
}

// signIn gets a new token for the user and then retries the call. If another call has already
// obtained a new token, signIn retries immediately.
func (c *call) signIn() error {
	if c.tokens[c.user] != c.token {
		return c.begin()
	}

	password := &pb.AuthenticateRequest{Name: c.user, Password: c.oracle.passwords[c.user]}
	in := &call{
		callers: c.callers,
		task:    task{request: password},
		number:  c.number,
		dice:    c.dice,
		taken:   c.taken,
		waiting: c,
	}
	return in.begin()
}

// afterSignIn stores the new token, and retries the call that was waiting for it, even if signing
// in failed.
func (c *call) afterSignIn(response any, refusal error, index uint64) error {
	c.oracle.knownToUsers = max(c.oracle.knownToUsers, index)
	user := c.waiting.user
	delete(c.tokens, user)
	if refusal == nil {
		c.tokens[user] = token{text: response.(*pb.AuthenticateResponse).Token, user: user, index: index}
	}

	c.waiting.taken = c.taken
	c.waiting.again = true
	return c.waiting.begin()
}

// allClients represents all the clients in a run, and the responses that they have received.
type allClients interface {
	// at returns the clients of one member. The clients survive that member's crashes.
	at(m *member) memberClients

	// The choose and judge methods implement CompleteRequest and CheckHistory of sim.Application.
	choose(op *sim.Op, history []sim.Op)
	judge(history []sim.Op) error
}

// memberClients represents the clients of one member. It runs their requests with member.catchUp
// and member.propose, and reports the results through member.server.
type memberClients interface {
	// ask starts a request.
	ask(op *sim.Op) error

	// started is called whenever the member has started, with a new member.state. All earlier
	// requests are lost.
	started()

	// applied is called for each entry that the member applies, before the caller gets its result.
	// Returning an error ends the run with a violation. If replayed is true, the database already
	// reflected the entry when the member started, so a v3 request has an empty result.
	applied(e *raftpb.Entry, out statemachine.Outcome, replayed bool) error
}

var errNotLeader = errors.New("only the leader renews leases")

// renew mirrors LeaseRenew in etcdserver/lease.go. It succeeds only if a quorum has recently
// confirmed that this member is the leader.
func (c *call) renew(r *pb.LeaseKeepAliveRequest) error {
	if c.m.Leader() != c.m.ID() {
		return c.end(nil, unavailable{errNotLeader}, span{})
	}
	return c.read(admission.Linearizable, func() (any, error) {
		c.m.updateLeadership()
		now := c.m.now()
		if now.Sub(c.began) >= c.m.run.electionTimeout {
			return nil, unavailable{errNotLeader} // another leader may have been elected by now
		}

		// Renew must not block the simulation, so it gets a context that is already canceled.
		canceled, cancel := context.WithCancel(context.Background())
		cancel()
		ttl, err := c.m.state.Lessor().Renew(canceled, lease.ID(r.ID))
		switch err {
		case nil:
			c.oracle.promise(r.ID, c.m.known(), now.Add(time.Duration(ttl)*time.Second))
		case lease.ErrLeaseNotFound: // the gRPC layer turns this into a response with a TTL of 0
		default:
			return nil, unavailable{err}
		}
		header := &pb.ResponseHeader{Revision: c.m.state.KV().Rev()}
		return &pb.LeaseKeepAliveResponse{Header: header, ID: r.ID, TTL: ttl}, nil
	})
}

// requestV2 mirrors etcdserver/v2.go. A GET reads the member's own tree, and everything else is
// proposed. v2 requests bypass package admission, because their permissions are checked by the HTTP
// layer, which is not simulated.
func (c *call) requestV2(r *pb.Request) error {
	if r.Method == "GET" {
		event, err := c.m.state.Tree().Get(r.Path, r.Recursive)
		at := c.m.AppliedIndex()
		if err := c.oracle.judgeTree(c, r, outcomeOf(event, err), at); err != nil {
			return err
		}
		return c.respond(err, at)
	}

	r.ID = c.m.ids.Next()
	data, err := r.Marshal()
	if err != nil {
		return err
	}
	return c.m.propose(r.ID, data, func(res apply.Result) error { return c.respond(res.Err, c.m.AppliedIndex()) })
}

// tokens is the provider for --auth-token simple, except that its secrets are derived from the
// simulation's seed, which keeps runs reproducible.
type tokens struct {
	auth.TokenProvider
	dice *rand.Rand
}

func newTokens(dice *rand.Rand) auth.TokenProvider {
	simple, err := auth.NewTokenProvider("simple", 24*time.Hour) // long enough never to expire in a run
	if err != nil {
		panic(err)
	}
	return tokens{simple, dice}
}

// NewSecret implements auth.TokenProvider.
func (t tokens) NewSecret() string {
	secret := make([]byte, 16)
	for i := range secret {
		secret[i] = 'a' + byte(t.dice.IntN(26))
	}
	return string(secret)
}

// questions tracks a member's ReadIndex requests, and mirrors etcdserver/read.go. A request is
// repeated until it gets a response, because there may be no leader, or the response may be lost.
type questions struct {
	asked   map[uint64]*question // keyed by attempt ID; a response to any attempt will do
	open    []*question          // in the order in which they were first asked
	attempt uint64               // number of attempts so far
}

// A question is one ReadIndex request.
type question struct {
	done  func() error // set to nil once the response has arrived
	ticks int          // ticks since the last attempt
}

// askAgainTicks is the number of ticks after which an unanswered ReadIndex request is repeated. It
// corresponds to readRetryInterval in package etcdserver.
const askAgainTicks = 5

// catchUp arranges for done to be called once the member has applied every write acknowledged so
// far. If the member never catches up, or if catchUp returns an error, done is never called.
func (m *member) catchUp(done func() error) error {
	q := &question{done: done}
	if err := m.ask(q); err != nil {
		return err
	}
	m.questions.open = append(m.questions.open, q)
	return nil
}

func (m *member) ask(q *question) error {
	q.ticks = 0
	m.questions.attempt++
	id := m.life<<32 | m.questions.attempt // unique across restarts, because an old response may still arrive
	if err := m.server.Node().Read(id); err != nil {
		return err
	}
	m.questions.asked[id] = q
	return nil
}

// askAgain repeats the ReadIndex requests that have waited too long. It is called on every tick.
func (m *member) askAgain() {
	open := m.questions.open[:0]
	for _, q := range m.questions.open {
		if q.done == nil {
			continue
		}
		open = append(open, q)
		q.ticks++
		if q.ticks >= askAgainTicks {
			_ = m.ask(q) // if this fails, a later tick tries again
		}
	}
	m.questions.open = open
}

// Read implements sim.Machine.
func (m *member) Read(r sim.ReadState) error {
	q := m.questions.asked[r.ID]
	delete(m.questions.asked, r.ID)
	if q == nil || q.done == nil {
		return nil
	}
	done := q.done
	q.done = nil
	return done()
}
