package etcdserver

import (
	"context"
	"encoding/binary"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"insideetcd/ch01-intro/hop"
)

// readRetryInterval is how long to wait for a response before ReadIndex is
// repeated.
const readRetryInterval = 500 * time.Millisecond

// readers lets linearizable reads wait until this member has applied everything that was
// acknowledged before they began (book §2.5.1). One ReadIndex request, which returns the commit
// index, serves all reads that wait at that moment.
//
// Invariants
//  1. A read that begins during a round waits for the next one: the index of this round may be too
//     old for it.
//  2. Only a response to a request of this round counts (regression R1).
//  3. A change of the leader ends the round (regression R2).
type readers struct {
	lg      *slog.Logger
	raft    *raftNode
	callers *callers // for IDs and the timeout
	applied *appliedIndex

	wanted chan struct{} // holds a token when a read waits for next
	next   atomic.Pointer[readRound]

	question uint64 // ID of the last request; only linearizableReadLoop uses it
}

// readRound is one round: all reads that wait for it get the same result.
type readRound struct {
	done     chan struct{}
	err      error  // set BEFORE done is closed
	question uint64 // also set BEFORE done is closed
}

func newReadRound() *readRound { return &readRound{done: make(chan struct{})} }

func (r *readRound) finish(err error) {
	r.err = err
	close(r.done)
}

func newReaders(lg *slog.Logger, raft *raftNode, c *callers, applied *appliedIndex) *readers {
	r := &readers{lg: lg, raft: raft, callers: c, applied: applied, wanted: make(chan struct{}, 1)}
	r.next.Store(newReadRound())
	return r
}

// LinearizableReadNotify returns once this member's store holds everything
// that was acknowledged, anywhere in the cluster, before the call.
func (s *EtcdServer) LinearizableReadNotify(ctx context.Context) error { return s.readers.wait(ctx) }

func (r *readers) wait(ctx context.Context) error {
	r.raft.cfg.Hop.AtCall(ctx, hop.Waiting, 0)
	round := r.next.Load()
	select {
	case r.wanted <- struct{}{}:
	default: // the loop has a signal already
	}
	select {
	case <-round.done:
		r.raft.cfg.Hop.AtCall(ctx, hop.Woken, round.question)
		return round.err
	case <-ctx.Done():
		return ctx.Err()
	case <-r.callers.running.Done():
		return ErrStopped
	}
}

// linearizableReadLoop performs one round after the other.
func (r *readers) linearizableReadLoop() {
	for {
		select {
		case <-r.wanted:
		case <-r.callers.running.Done():
			return
		}
		// Taken BEFORE the round: a leader that changes after this line is
		// noticed during the round (invariant 3).
		leaderChanged := r.raft.leaderChangedNotify()
		round := r.next.Swap(newReadRound())
		index, err := r.confirmedIndex(leaderChanged)
		if err == nil {
			err = r.applied.wait(r.callers.running, index)
		}
		round.question = r.question
		r.raft.cfg.Hop.At(hop.CaughtUp, hop.IDs{Request: r.question})
		round.finish(err)
	}
}

// confirmedIndex requests the commit index from a leader that was confirmed
// after the request. Each attempt has an ID of its own, so that a late response
// to an earlier round is not taken for a response to this one (invariant 2); the
// response to any attempt of this round counts.
func (r *readers) confirmedIndex(leaderChanged <-chan struct{}) (uint64, error) {
	start := time.Now()
	deadline, cancel := context.WithDeadline(r.callers.running, start.Add(r.callers.timeout))
	defer cancel()
	retry := time.NewTimer(r.raft.cfg.scaled(readRetryInterval))
	defer retry.Stop()
	var attempts []uint64
	for {
		id := r.callers.ids.Next()
		attempts = append(attempts, id)
		r.question = id
		r.raft.cfg.Hop.At(hop.Asked, hop.IDs{Request: id})
		if err := r.raft.ReadIndex(deadline, binary.BigEndian.AppendUint64(nil, id)); err != nil {
			return 0, r.callers.parseProposeCtxErr(r.callers.running, deadline, start, err)
		}
		index, answered, err := r.awaitAnswer(attempts, retry.C, leaderChanged, deadline)
		if answered || err != nil {
			return index, err
		}
		slowReadIndexes.Inc()
		r.lg.Warn("waiting for ReadIndex response took too long, retrying", "attempts", len(attempts))
		retry.Reset(r.raft.cfg.scaled(readRetryInterval))
	}
}

// questionOf returns the request ID in the context of a ReadIndex, 0 if there is none.
func questionOf(context []byte) uint64 {
	if len(context) != 8 {
		return 0
	}
	return binary.BigEndian.Uint64(context)
}

// awaitAnswer waits for the response to one of the attempts, until retry fires.
func (r *readers) awaitAnswer(attempts []uint64, retry <-chan time.Time, leaderChanged <-chan struct{}, deadline context.Context) (index uint64, answered bool, err error) {
	for {
		select {
		case rs := <-r.raft.readStateC:
			if slices.Contains(attempts, questionOf(rs.RequestCtx)) {
				return rs.Index, true, nil
			}
		case <-retry:
			return 0, false, nil
		case <-leaderChanged:
			readIndexesFailed.Inc()
			return 0, false, ErrLeaderChanged
		case <-deadline.Done():
			if r.callers.running.Err() != nil {
				return 0, false, ErrStopped
			}
			slowReadIndexes.Inc()
			return 0, false, ErrTimeout
		}
	}
}
