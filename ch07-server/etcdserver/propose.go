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
	"insideetcd/ch07-server/admission"
	"insideetcd/ch07-server/apply"
)

// The way of a put. Three goroutines take part; the caller's steps are in this file, in their order.
//
//	caller      Put             wraps the request; every other write goes the same way from here
//	            stepWrite       package admission checks permission and space, and encodes it with an ID
//	            callers.await   registers the ID
//	            propose         hands the bytes to raft; the caller now waits under its ID
//	raft loop   raftNode.handle saves the entry and sends it to the followers; when a majority has it, it
//	                            is committed, and goes to the apply queue (raftnode.go)
//	apply loop  apply           has the state machine execute the entry, and passes the result to the
//	                            caller that waits under the entry's ID (apply.go)
//	caller      responseOf      returns the response in that result
//
// Every member saves and applies the entry. Only the member that the client called has a caller for it.

// Put writes one key.
func (s *EtcdServer) Put(ctx context.Context, r *pb.PutRequest) (*apply.PutResponse, error) {
	s.Cfg.Hop.AtCall(ctx, hop.Accepted, 0)
	return responseOf[*apply.PutResponse](s.raftRequest(ctx, &pb.InternalRaftRequest{Put: r}))
}

// raftRequest sends r through the raft log and returns the result of applying it.
//
// An error of this function (not of the result) leaves open whether the request
// took effect: the entry may be committed after the caller stopped waiting. Only
// a request that was refused before the proposal (package admission) has
// certainly changed nothing.
func (s *EtcdServer) raftRequest(ctx context.Context, r *pb.InternalRaftRequest) (apply.Result, error) {
	return s.stepWrite(ctx, r, s.proposeAndWait)
}

// stepWrite performs the steps of package admission for r until there is a
// result.
func (s *EtcdServer) stepWrite(ctx context.Context, r *pb.InternalRaftRequest,
	propose func(ctx context.Context, id uint64, data []byte) (apply.Result, error)) (apply.Result, error) {
	w, step := s.admission.Write(r)
	for {
		switch step.Do {
		case admission.CatchUp:
			step = w.CaughtUp(s.LinearizableReadNotify(ctx))
		case admission.Identify:
			step = w.Identified(s.AuthInfoFromCtx(ctx))
		case admission.CheckPassword:
			step = w.PasswordChecked(s.checkPassword(ctx, r.Authenticate))
		case admission.Propose:
			step = w.Applied(propose(ctx, step.ID, step.Data))
		case admission.Done:
			return step.Result, step.Err
		}
	}
}

// proposeAndWait proposes the encoded request with this ID, and returns the result of its entry.
func (s *EtcdServer) proposeAndWait(ctx context.Context, id uint64, data []byte) (apply.Result, error) {
	return s.callers.await(ctx, id, func(deadline context.Context) error { return s.propose(ctx, deadline, data) })
}

// callers connects requests with their results. Each request has an ID, under which its caller
// waits until the entry is applied.
//
// Invariants
//  1. Each ID is used once, also after restarts: a result cannot reach another caller.
//  2. Every wait ends: with the result, when the caller gives up, when its time is up, or when the
//     server stops.
//  3. A caller that stops waiting leaves nothing in memory.
type callers struct {
	*waiters
	ids     *ids.Generator
	timeout time.Duration   // how long a caller waits for its result
	running context.Context // canceled when the server stops
	hop     hop.Hook

	// leaderLostAround reports whether the leader failed around the time that a request started.
	leaderLostAround func(start time.Time) bool
}

// await proposes the request with this ID, and waits for its result.
func (c *callers) await(ctx context.Context, id uint64, propose func(deadline context.Context) error) (apply.Result, error) {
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

// waiters has a channel for each ID whose caller waits. Most entries are from callers at other
// members, so most triggers find none.
type waiters struct {
	mu      sync.Mutex
	waiting map[uint64]chan apply.Result
}

func newWaiters() *waiters { return &waiters{waiting: map[uint64]chan apply.Result{}} }

// register returns the channel for the result of id. A caller that gives up MUST call forget.
func (w *waiters) register(id uint64) chan apply.Result {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.waiting[id] != nil {
		panic(fmt.Sprintf("etcdserver: request ID %x is used twice", id))
	}
	c := make(chan apply.Result, 1) // so that trigger never waits
	w.waiting[id] = c
	return c
}

// trigger sends the result to the caller that waits for id.
func (w *waiters) trigger(id uint64, r apply.Result) {
	if c := w.forget(id); c != nil {
		c <- r
	}
}

// forget removes the channel of id, and returns it; nil if there is none.
func (w *waiters) forget(id uint64) chan<- apply.Result {
	w.mu.Lock()
	defer w.mu.Unlock()
	c := w.waiting[id]
	delete(w.waiting, id)
	return c
}

// propose passes data to raft. Without a leader raft does not accept proposals,
// so propose waits until there is one or the caller cancels.
func (s *EtcdServer) propose(ctx, deadline context.Context, data []byte) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := s.r.applyq.awaitSpace(deadline); err != nil {
		return err
	}
	if s.Leader() == 0 {
		merged, cancel := context.WithCancel(ctx)
		defer cancel()
		stop := context.AfterFunc(deadline, cancel)
		defer stop()
		deadline = merged
	}
	return s.r.Propose(deadline, data)
}

// responseOf returns the response in a result, with the type of its request.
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

// parseProposeCtxErr turns the end of a wait that began at start into the error that a
// client gets: the caller cancelled the request, the server stops, or the
// request timed out, and then for which reason. err is the error of the
// proposal, nil if raft accepted it.
func (c *callers) parseProposeCtxErr(ctx, deadline context.Context, start time.Time, err error) error {
	switch {
	case c.running.Err() != nil:
		return ErrStopped
	case errors.Is(ctx.Err(), context.Canceled):
		return ErrCanceled
	case ctx.Err() == nil && deadline.Err() == nil && err != nil:
		return err
	case c.leaderLostAround(start):
		return ErrTimeoutDueToLeaderFail
	}
	return ErrTimeout
}

// proposeInTerm is raftRequest for the leader of a term: no other leader appends the entry. The
// entry stays in the log while the term lasts, so proposeInTerm waits that long for its result.
func (s *EtcdServer) proposeInTerm(ctx context.Context, term uint64, r *pb.InternalRaftRequest) (apply.Result, error) {
	return s.stepWrite(ctx, r, func(ctx context.Context, id uint64, data []byte) (apply.Result, error) {
		result := s.callers.register(id)
		leaderChanged := s.r.leaderChangedNotify()
		err := s.r.ProposeInTerm(ctx, term, data)
		if err == nil {
			select {
			case res := <-result:
				return res, nil
			case <-leaderChanged:
				err = ErrTimeoutDueToLeaderFail
			case <-ctx.Done():
				err = ctx.Err()
			}
		}
		s.callers.forget(id)
		return apply.Result{}, err
	})
}
