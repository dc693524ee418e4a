package etcdserver

import (
	"context"
	"encoding/binary"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"insideetcd/ch01-intro/hop"
)

// readRetryInterval is how long to wait for a ReadIndex response before repeating the request.
const readRetryInterval = 500 * time.Millisecond

// readers makes a linearizable read wait until this member has applied everything that was
// acknowledged before the read began (book §2.5.1). It works in rounds. Each round gets the leader's
// commit index with a ReadIndex request, and serves all reads that were waiting when the round
// started.
//
// Invariants:
//  1. A read that begins during a round waits for the next round, because the current round's index
//     may be too old for that read.
//  2. A round accepts only responses to its own requests (regression R1).
//  3. A round that is still waiting for a response fails if the leader changes (regression R2). If the
//     response is ready at the same moment, the round may use it. That is safe, because every request
//     has a new ID, so the leader was confirmed after the round's reads began.
type readers struct {
	lg      *slog.Logger
	raft    *raftNode
	callers *callers // provides request IDs and the timeout
	applied *appliedIndex

	wanted chan struct{} // holds a token when a read is waiting for the next round
	next   atomic.Pointer[readRound]

	requestID uint64 // ID of the latest ReadIndex request; used only by linearizableReadLoop
}

// A readRound delivers the outcome of one ReadIndex round to all the reads that share it.
type readRound struct {
	done chan struct{}

	// These fields may be read once the done channel is closed.
	err       error
	requestID uint64 // ID of the round's last ReadIndex request, for tracing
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

// LinearizableReadNotify blocks until this member's store reflects every write that was acknowledged,
// by any member, before the call.
func (s *EtcdServer) LinearizableReadNotify(ctx context.Context) error { return s.readers.wait(ctx) }

func (r *readers) wait(ctx context.Context) error {
	r.raft.cfg.Hop.AtCall(ctx, hop.Waiting, 0)
	round := r.next.Load()
	select {
	case r.wanted <- struct{}{}:
	default: // the loop has already been signaled
	}

	select {
	case <-round.done:
		r.raft.cfg.Hop.AtCall(ctx, hop.Woken, round.requestID)
		return round.err
	case <-ctx.Done():
		return ctx.Err()
	case <-r.callers.running.Done():
		return ErrStopped
	}
}

// linearizableReadLoop runs a ReadIndex round whenever reads are waiting, until the server stops.
func (r *readers) linearizableReadLoop() {
	for {
		select {
		case <-r.wanted:
		case <-r.callers.running.Done():
			return
		}

		// Get the channel before the round starts, so that no leader change is missed (invariant 3).
		leaderChanged := r.raft.leaderChangedNotify()
		round := r.next.Swap(newReadRound())
		index, err := r.confirmedIndex(leaderChanged)
		if err == nil {
			err = r.applied.wait(r.callers.running, index)
		}

		round.requestID = r.requestID
		r.raft.cfg.Hop.At(hop.CaughtUp, hop.IDs{Request: r.requestID})
		round.finish(err)
	}
}

// confirmedIndex asks for the leader's commit index, which the leader returns only after a quorum has
// confirmed its leadership. If the response is slow, confirmedIndex asks again. Every attempt has a
// new ID, so that a late response from an earlier round cannot be mistaken for a current one
// (invariant 2 of [readers]). A response to any attempt of the current round is accepted.
func (r *readers) confirmedIndex(leaderChanged <-chan struct{}) (uint64, error) {
	deadline, cancel := context.WithTimeout(r.callers.running, r.callers.timeout)
	defer cancel()
	retry := time.NewTimer(r.raft.cfg.scaled(readRetryInterval))
	defer retry.Stop()

	var attempts []uint64
	for {
		id := r.callers.ids.Next()
		attempts = append(attempts, id)
		r.requestID = id
		r.raft.cfg.Hop.At(hop.Asked, hop.IDs{Request: id})
		err := r.raft.ReadIndex(deadline, binary.BigEndian.AppendUint64(nil, id))
		switch {
		case r.callers.running.Err() != nil:
			return 0, ErrStopped
		case errors.Is(err, context.DeadlineExceeded):
			return 0, ErrTimeout
		case err != nil:
			return 0, err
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

// requestIDOf decodes the request ID from a ReadIndex context. It returns 0 if there is none.
func requestIDOf(context []byte) uint64 {
	if len(context) != 8 {
		return 0
	}
	return binary.BigEndian.Uint64(context)
}

// awaitAnswer waits for a response to any of the ReadIndex requests whose IDs are in attempts. If the
// retry timer fires first, awaitAnswer returns with answered set to false and no error.
func (r *readers) awaitAnswer(attempts []uint64, retry <-chan time.Time, leaderChanged <-chan struct{},
	deadline context.Context) (index uint64, answered bool, err error) {
	for {
		select {
		case rs := <-r.raft.readStateC:
			if slices.Contains(attempts, requestIDOf(rs.RequestCtx)) {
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
