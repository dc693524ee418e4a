package etcdserver

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch07-server/apply"
)

// A put passes through several goroutines. This file contains the caller's steps, in the order they happen.
//
//	caller      Put              wraps the request; from here on, all writes take the same path
//	            admission.Write  checks the request and encodes it with an ID
//	            callers.await    registers the ID
//	            propose          passes the bytes to Raft, after which the caller waits
//	Raft loop   raftNode.begin   sends the entry to the followers (raftnode.go)
//	save loop   raftNode.finish  saves the entry; once it is both saved and committed, either loop
//	                             passes it to the apply queue
//	apply loop  apply            has the state machine execute the entry, and passes the result to
//	                             the caller that registered the entry's ID (apply.go)
//	caller      responseOf       extracts the response from that result
//
// Every member saves and applies the entry, but only the member that the client contacted has a
// caller waiting for it.

// Put writes one key.
func (s *EtcdServer) Put(ctx context.Context, r *pb.PutRequest) (*pb.PutResponse, error) {
	s.Cfg.Hop.AtCall(ctx, hop.Accepted, 0)
	return responseOf[*pb.PutResponse](s.raftRequest(ctx, &pb.InternalRaftRequest{Put: r}))
}

// raftRequest sends r through the Raft log and returns the result of applying it.
//
// If raftRequest itself returns an error, as opposed to a result that contains one, the request may
// or may not have taken effect, because the entry can still be committed after the caller stops
// waiting. Only a request that package admission rejected is certain to have changed nothing.
func (s *EtcdServer) raftRequest(ctx context.Context, r *pb.InternalRaftRequest) (apply.Result, error) {
	return s.admission.Write(ctx, r, s.proposeAndWait)
}

// proposeAndWait proposes data, the encoded request with the given ID, and waits for its result.
func (s *EtcdServer) proposeAndWait(ctx context.Context, id uint64, data []byte) (apply.Result, error) {
	return s.callers.await(ctx, id, func(deadline context.Context) error { return s.propose(ctx, deadline, data) })
}

// callers delivers the result of each request to the goroutine that is waiting for it. The result
// and the goroutine are matched by the request's unique ID.
//
// Invariants:
//  1. An ID is never reused, even after a restart, so a result cannot reach the wrong caller.
//  2. No caller waits forever. It returns when the result arrives, when it is canceled, when it times
//     out, or when the server stops.
type callers struct {
	*waiters
	ids     *ids.Generator
	timeout time.Duration   // how long a caller waits for its result
	running context.Context // canceled when the server stops
	hop     hop.Hook

	// explainTimeout returns the error for a request that started at the given time and timed out.
	explainTimeout func(start time.Time) error
}

// await registers id, calls propose, and waits for the result of the request with that ID.
func (c *callers) await(ctx context.Context, id uint64,
	propose func(deadline context.Context) error) (apply.Result, error) {
	result := c.register(id)
	start := time.Now()
	deadline, cancel := context.WithDeadline(c.running, start.Add(c.timeout))
	defer cancel()
	proposalsPending.Inc()
	defer proposalsPending.Dec()

	c.hop.AtCall(ctx, hop.Proposed, id)
	err := propose(deadline)
	if err == nil {
		select {
		case res := <-result:
			c.hop.AtCall(ctx, hop.Answered, id)
			return res, nil
		case <-ctx.Done():
		case <-deadline.Done():
		}
	}

	proposalsFailed.Inc()
	c.forget(id)
	return apply.Result{}, c.parseProposeCtxErr(ctx, deadline, start, err)
}

// waiters holds a channel for each request ID that a caller is waiting on. Most entries were proposed
// by other members, so most calls to the trigger method find no channel.
type waiters struct {
	mu      sync.Mutex
	waiting map[uint64]chan apply.Result
}

func newWaiters() *waiters { return &waiters{waiting: map[uint64]chan apply.Result{}} }

// register returns the channel on which the result for id will arrive. A caller that stops waiting
// must call [waiters.forget].
func (w *waiters) register(id uint64) chan apply.Result {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.waiting[id] != nil {
		panic(fmt.Sprintf("etcdserver: request ID %x is used twice", id))
	}
	c := make(chan apply.Result, 1) // buffered, so that trigger never blocks
	w.waiting[id] = c
	return c
}

// trigger sends r to the caller that is waiting on id, if there is one.
func (w *waiters) trigger(id uint64, r apply.Result) {
	if c := w.forget(id); c != nil {
		c <- r
	}
}

// forget unregisters id and returns its channel, or nil if it was not registered.
func (w *waiters) forget(id uint64) chan<- apply.Result {
	w.mu.Lock()
	defer w.mu.Unlock()
	c := w.waiting[id]
	delete(w.waiting, id)
	return c
}

// propose passes data to Raft. Raft accepts no proposals while there is no leader, so in that case
// propose blocks until one is elected, ctx is canceled or the deadline passes.
func (s *EtcdServer) propose(ctx, deadline context.Context, data []byte) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := s.r.applyq.awaitSpace(deadline); err != nil {
		return err
	}

	if s.Leader() != 0 {
		return s.r.Propose(deadline, data) // returns quickly, so there is no need to watch ctx
	}

	either, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := context.AfterFunc(deadline, cancel)
	defer stop()
	return s.r.Propose(either, data)
}

// responseOf extracts a response of type T from res. If err or res.Err is not nil, responseOf returns
// that error instead.
func responseOf[T any](res apply.Result, err error) (T, error) {
	var none T
	if err != nil {
		return none, err
	}
	if res.Err != nil {
		return none, res.Err
	}

	resp, ok := res.Resp.(T)
	if !ok {
		return none, fmt.Errorf("etcdserver: the request was applied, but its response is a %T, not a %T", res.Resp, none)
	}
	return resp, nil
}

// parseProposeCtxErr returns the error for a request that got no result. It distinguishes a stopping
// server, a canceled request, a rejected proposal and a timeout. The err argument is the error
// from proposing, or nil if Raft accepted the proposal.
func (c *callers) parseProposeCtxErr(ctx, deadline context.Context, start time.Time, err error) error {
	switch {
	case c.running.Err() != nil:
		return ErrStopped
	case errors.Is(ctx.Err(), context.Canceled):
		return ErrCanceled
	case ctx.Err() == nil && deadline.Err() == nil && err != nil:
		return err
	}
	return c.explainTimeout(start)
}

// explainTimeout guesses why a request that started at the given time has timed out. The request may
// have been lost with the previous leader, or on a connection that has been down since it started.
func (s *EtcdServer) explainTimeout(start time.Time) error {
	leader := s.Leader()
	voters, connected := s.countConnected(start, 0)
	switch {
	case s.r.leaderLostAround(start):
		return ErrTimeoutDueToLeaderFail
	case leader == s.id && connected <= voters/2, leader != 0 && !s.isConnected(leader, start):
		return ErrTimeoutDueToConnectionLost
	}
	return ErrTimeout
}

// proposeInTerm is like raftRequest, but appends r to the log only if this member is the leader of
// the given term. The entry stays in the log for as long as that term lasts, so instead of timing
// out, proposeInTerm waits until the leader changes.
func (s *EtcdServer) proposeInTerm(ctx context.Context, term uint64, r *pb.InternalRaftRequest) (apply.Result, error) {
	return s.admission.Write(ctx, r, func(ctx context.Context, id uint64, data []byte) (apply.Result, error) {
		return s.awaitInTerm(ctx, s.callers.waiters, id, func() error { return s.r.ProposeInTerm(ctx, term, data) })
	})
}

// awaitInTerm registers id with w, calls send, and waits for the result until the leader changes.
func (s *EtcdServer) awaitInTerm(ctx context.Context, w *waiters, id uint64, send func() error) (apply.Result, error) {
	result := w.register(id)
	defer w.forget(id)
	leaderChanged := s.r.leaderChangedNotify()
	if err := send(); err != nil {
		return apply.Result{}, err
	}

	select {
	case res := <-result:
		return res, nil
	case <-leaderChanged:
		return apply.Result{}, ErrTimeoutDueToLeaderFail
	case <-ctx.Done():
		return apply.Result{}, ctx.Err()
	case <-s.ctx.Done():
		return apply.Result{}, ErrStopped
	}
}
