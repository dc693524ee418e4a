package etcdserver

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch03-etcdraft/raft"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/snap"
	"insideetcd/ch07-server/statemachine"
)

// applyLoop is the only goroutine that changes the state.
func (s *EtcdServer) applyLoop() {
	defer close(s.applyDone)
	for {
		err := s.applyAll()
		if errors.Is(err, ErrStopped) {
			return
		}
		if err != nil {
			s.fail(err)
			return
		}
	}
}

// applyAll waits for something to do, and does it.
func (s *EtcdServer) applyAll() error {
	select {
	case <-s.r.applyq.ready:
	case m := <-s.snapshotsToSend():
		return s.sendSnapshot(m)
	case <-s.ctx.Done():
		return ErrStopped
	}
	work := s.r.applyq.take()
	if work.snapshot != nil {
		if err := s.applySnapshot(*work.snapshot); err != nil {
			return err
		}
	}
	if err := s.apply(work.entries); err != nil {
		return err
	}
	proposalsApplied.Set(float64(s.AppliedIndex()))
	setTo(isLearner, s.IsLearner())
	s.triggerSnapshot()
	return nil
}

func (s *EtcdServer) apply(entries []raftpb.Entry) error {
	for i := range entries {
		e := &entries[i]
		if e.Index <= s.AppliedIndex() {
			continue
		}
		if s.isStopping() { // a batch can be a whole replayed log
			return ErrStopped
		}
		s.Cfg.Hop.At(hop.Applying, hop.IDs{Term: e.Term, Index: e.Index})
		start := time.Now()
		out, err := s.applyEntry(e)
		if took := time.Since(start); took > s.Cfg.WarningApplyDuration {
			slowApplies.Inc()
			s.lg.Warn("apply request took too long", "took", took, "expected-duration", s.Cfg.WarningApplyDuration, "index", e.Index)
		}
		if err != nil {
			return fmt.Errorf("etcdserver: cannot apply raft entry %d of term %d: %w", e.Index, e.Term, err)
		}
		s.snapshots.bytes += len(e.Data)
		s.applied.advance(e.Index)
		s.Cfg.Hop.At(hop.Applied, hop.IDs{Request: out.Request, Term: e.Term, Index: e.Index})
		s.callers.trigger(out.Request, out.Result)
	}
	return nil
}

// applyEntry executes one entry, and its effects outside the state machine. An error means that
// this member must stop; the error of a wrong request is in the result.
func (s *EtcdServer) applyEntry(e *raftpb.Entry) (statemachine.Outcome, error) {
	out, err := s.execute(e)
	if err != nil {
		return out, err
	}
	if out.ConfChange != nil {
		err = s.reportConfChange(*out.ConfChange)
	}
	if out.TermBegan {
		s.duties.signalTerm()
	}
	if out.NoSpace {
		s.raiseNoSpace()
	}
	if out.Hash != nil {
		s.goAttach(func() { s.corrupt.KeepHash(out.Hash) })
	}
	return out, err
}

// reportConfChange passes a change of the members to raft and, unless it was refused, to the
// transport.
func (s *EtcdServer) reportConfChange(cc raftpb.ConfChange) error {
	confState := s.r.ApplyConfChange(cc)
	if len(confState.Voters) == 0 {
		// The node has stopped, so the ConfState is unknown, and no snapshot may be
		// made without it.
		return ErrStopped
	}
	s.machine.SetConfState(*confState)
	if cc.NodeID != raft.None {
		s.followConfChange(cc)
	}
	return nil
}

// maxSpareEntries is the largest batch whose memory is reused.
const maxSpareEntries = 4096

// applyQueue takes committed entries from the raft loop without ever blocking
// it, and gives the apply loop all entries that are waiting: while one batch is
// applied, the next one collects. limit_backlog.go keeps it from growing without end.
//
// Invariant: if a snapshot is waiting, all waiting entries come after it.
type applyQueue struct {
	mu      sync.Mutex
	waiting toApply
	spare   []raftpb.Entry // the batch before, to be used again
	ready   chan struct{}  // holds a token when something may be waiting

	maxBytes     int           // the queue is full when the waiting entries are larger than this
	stallTimeout time.Duration // the apply loop counts as stalled once the queue has been full this long

	// full is nil while the queue has room. Otherwise it points to a context that expires after
	// stallTimeout, or is canceled by endFull as soon as there is room again.
	full    atomic.Pointer[context.Context]
	endFull context.CancelFunc
}

// toApply is what the apply loop does at a time (apply in the book's §7.1):
// first the snapshot, if there is one, then the entries.
type toApply struct {
	snapshot *receivedSnapshot
	entries  []raftpb.Entry
	bytes    int // of entries
}

// receivedSnapshot is one from the leader, with the database that came with it.
type receivedSnapshot struct {
	raftpb.Snapshot
	database *snap.HeldDB
}

func newApplyQueue(stallTimeout time.Duration) *applyQueue {
	return &applyQueue{ready: make(chan struct{}, 1), maxBytes: maxWaitingBytes, stallTimeout: stallTimeout}
}

func (q *applyQueue) push(entries []raftpb.Entry) {
	q.mu.Lock()
	q.waiting.entries = append(q.waiting.entries, entries...)
	for i := range entries {
		q.waiting.bytes += len(entries[i].Data) + entryOverhead
	}
	if q.waiting.bytes > q.maxBytes && !q.isFull() {
		full, cancel := context.WithTimeout(context.Background(), q.stallTimeout)
		q.full.Store(&full)
		q.endFull = cancel
	}
	q.mu.Unlock()
	q.signal()
}

// replaceWith drops the waiting entries: the snapshot includes them.
func (q *applyQueue) replaceWith(snapshot receivedSnapshot) {
	q.mu.Lock()
	dropped := q.waiting.snapshot
	q.waiting = toApply{snapshot: &snapshot}
	q.emptied()
	q.mu.Unlock()
	if dropped != nil {
		dropped.database.Close()
	}
	q.signal()
}

func (q *applyQueue) signal() {
	select {
	case q.ready <- struct{}{}:
	default:
	}
}

// take returns all that waits. Its entries are valid until the next take.
func (q *applyQueue) take() toApply {
	q.mu.Lock()
	defer q.mu.Unlock()
	batch := q.waiting
	q.emptied()
	clear(q.spare) // these entries have been applied, so let the garbage collector free their data
	q.waiting = toApply{entries: q.spare[:0]}
	q.spare = batch.entries
	if cap(batch.entries) > maxSpareEntries {
		q.spare = nil // a replayed log; ordinary batches do not need so much memory
	}
	return batch
}

// appliedIndex is the index of the last applied entry, with the callers that wait for a later one:
// the linearizable reads, the raft loop after a change of the members, and a few administrative
// calls.
//
// Invariants
//  1. It never goes back.
//  2. No caller waits for an index that is applied.
type appliedIndex struct {
	index   atomic.Uint64 // changes with mu held
	mu      sync.Mutex
	waiting []appliedWaiter
}

type appliedWaiter struct {
	index uint64
	c     chan struct{}
}

// advance records that every entry up to index is applied.
func (a *appliedIndex) advance(index uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.index.Store(index)
	left := a.waiting[:0]
	for _, w := range a.waiting {
		if w.index > index {
			left = append(left, w)
			continue
		}
		close(w.c)
	}
	a.waiting = left
}

// reached returns a channel that is closed once everything up to index is applied.
func (a *appliedIndex) reached(index uint64) <-chan struct{} {
	a.mu.Lock()
	defer a.mu.Unlock()
	c := make(chan struct{})
	if a.index.Load() >= index {
		close(c)
		return c
	}
	a.waiting = append(a.waiting, appliedWaiter{index, c})
	return c
}

// wait returns when everything up to index is applied, or ErrStopped when running ends.
func (a *appliedIndex) wait(running context.Context, index uint64) error {
	if a.index.Load() >= index {
		return nil
	}
	select {
	case <-a.reached(index):
		return nil
	case <-running.Done():
		return ErrStopped
	}
}

// waitApplied is for callers that cannot continue before an entry is applied.
func (s *EtcdServer) waitApplied(index uint64) error { return s.applied.wait(s.ctx, index) }
