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

// call is a request of a user at a member. It performs the steps of package admission, as etcdserver
// does; but each step is an event, and other events can come before the next one.
//
//	ask ──► begin ──► step … step ──► end ──► the oracle judges the response ──► the user has it
//	          ▲                        │
//	          └─────── signIn ◄────────┘ the member cannot identify the user
type call struct {
	*callers
	task
	number        uint64 // of the request in the run
	dice          *rand.Rand
	token         token // of the user
	began         time.Time
	knownToUsers  uint64 // the newest entry whose result any user knew when the call began
	knownToMember uint64 // the newest entry that the member had applied then
	taken         bool   // the member has begun the request
	again         bool   // the user has just signed in
	// waiting is the call for which this one requests a token.
	waiting *call
}

// operation is a write or a read of package admission (calls_admission.go).
type operation interface {
	CaughtUp(error) admission.Step
	identified(*auth.Info, error) admission.Step
	applied(apply.Result, error) admission.Step
	// response returns what the client gets, and the entries that it reflects.
	response(last admission.Step) (any, span)
}

// unavailable says that a member cannot continue a call.
type unavailable struct{ error }

// step performs one step after the other, until the call has to wait or ends.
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

func (c *call) waits(err error) bool {
	c.taken = c.taken || err == nil
	return err == nil
}

// mustWait reports whether the call waits before the user is identified. It must wait for the
// entry of the token, as the simple tokens of package auth do; otherwise it waits at random.
func (c *call) mustWait() bool { return c.token.index > c.m.AppliedIndex() || c.dice.IntN(6) == 0 }

func (c *call) identify() (*auth.Info, error) {
	ctx := auth.WithCredentials(context.Background(), auth.Credentials{Token: c.token.text})
	if c.isProbe {
		ctx = auth.WithRoot(ctx)
	}
	return c.m.state.Accounts().Identify(ctx, false)
}

// end checks a response and passes it to the user, if the user still waits.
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

// respond passes a response, which reflects the state after entry asOf, to the
// user.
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

// isUnidentified reports whether the member could not identify the user. It may have lost its
// tokens.
func isUnidentified(refusal error) bool {
	return refusal == auth.ErrInvalidAuthToken || refusal == auth.ErrUserEmpty
}

// signIn requests a token first, unless the user has another one by now.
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

// afterSignIn continues the request for which a token was requested, also if there is no token.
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

// The interface between a simulated member and its clients.
type allClients interface {
	// at returns the clients of one member. They survive its crashes.
	at(m *member) memberClients

	// allClients are all clients of one run, with the responses that they have received.
	choose(op *sim.Op, history []sim.Op)
	judge(history []sim.Op) error
}

// memberClients are the clients of one member. They use member.catchUp and member.propose, and answer
// through member.server.
type memberClients interface {
	// ask is sim.Machine.Ask.
	ask(op *sim.Op) error
	// started is called at each start of the member, with a new member.state. The member has lost all
	// earlier requests.
	started()
	// applied is called with each entry that the member applies, BEFORE its caller gets the result.
	// An error ends the run as a violation. A replayed entry was in the database at the start of the
	// member: then the result of a v3 request is empty.
	applied(e *raftpb.Entry, out statemachine.Outcome, replayed bool) error
}

var errNotLeader = errors.New("only the leader renews leases")

// renew is LeaseRenew of etcdserver/lease.go: a quorum has confirmed the leader recently.
func (c *call) renew(r *pb.LeaseKeepAliveRequest) error {
	if c.m.Leader() != c.m.ID() {
		return c.end(nil, unavailable{errNotLeader}, span{})
	}
	return c.read(admission.Linearizable, func() (any, error) {
		c.m.updateLeadership()
		now := c.m.now()
		if now.Sub(c.began) >= c.m.run.electionTimeout {
			return nil, unavailable{errNotLeader} // there may be another one by now
		}
		canceled, cancel := context.WithCancel(context.Background())
		cancel()
		ttl, err := c.m.state.Lessor().Renew(canceled, lease.ID(r.ID))
		switch err {
		case nil:
			c.oracle.promise(r.ID, c.m.known(), now.Add(time.Duration(ttl)*time.Second))
		case lease.ErrLeaseNotFound: // chapter 8 converts this error
		default:
			return nil, unavailable{err}
		}
		header := &pb.ResponseHeader{Revision: c.m.state.KV().Rev()}
		return &pb.LeaseKeepAliveResponse{Header: header, ID: r.ID, TTL: ttl}, nil
	})
}

// requestV2 is a request of the v2 API, which does not use package admission (etcdserver/v2.go): a
// member reads its own tree, and proposes everything else. Only chapter 8 and package v2auth check
// permissions for it.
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

// tokens are those of --auth-token simple, but they depend only on the seed.
type tokens struct {
	auth.TokenProvider
	dice *rand.Rand
}

func newTokens(dice *rand.Rand) auth.TokenProvider {
	simple, err := auth.NewTokenProvider("simple", 24*time.Hour) // they do not expire in a run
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

// questions are the ReadIndex requests of a member (etcdserver/read.go). There may be no leader,
// or the response may be lost, so they are repeated.
type questions struct {
	asked   map[uint64]*question // by the number of each attempt; the response to any of them is valid
	open    []*question          // in the order of their first attempts
	attempt uint64
}

type question struct {
	done  func() error // nil: it has a response
	ticks int          // since the last attempt
}

const askAgainTicks = 5 // as in a server

// catchUp calls done when the member has applied everything that was acknowledged before, at any
// member, which may never happen. After an error it certainly will not happen.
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
	id := m.life<<32 | m.questions.attempt // a response from before a crash may still arrive
	if err := m.server.Node().Read(id); err != nil {
		return err
	}
	m.questions.asked[id] = q
	return nil
}

// askAgain is called at each tick.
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
