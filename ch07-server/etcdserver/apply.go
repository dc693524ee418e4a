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

// applyLoop applies committed entries until the server stops. It is the only goroutine that changes
// the state machine.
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

// applyAll runs one iteration of the apply loop. It waits for work, and then either sends a snapshot
// to a follower or applies everything that is in the queue.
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

// apply applies entries in order, and hands each result to the caller that is waiting for it.
func (s *EtcdServer) apply(entries []raftpb.Entry) error {
	for i := range entries {
		e := &entries[i]
		if e.Index <= s.AppliedIndex() {
			continue
		}
		if s.isStopping() { // after a restart, one batch can be the entire log
			return ErrStopped
		}

		s.Cfg.Hop.At(hop.Applying, hop.IDs{Term: e.Term, Index: e.Index})
		start := time.Now()
		out, err := s.applyEntry(e)
		if took := time.Since(start); took > s.Cfg.WarningApplyDuration {
			slowApplies.Inc()
			s.lg.Warn("apply request took too long",
				"took", took, "expected-duration", s.Cfg.WarningApplyDuration, "index", e.Index)
		}
		if err != nil {
			return fmt.Errorf("etcdserver: cannot apply raft entry %d of term %d: %w", e.Index, e.Term, err)
		}

		s.snapshots.bytes += len(e.Data)
		s.applied.advance(e.Index, e.Term)
		s.Cfg.Hop.At(hop.Applied, hop.IDs{Request: out.Request, Term: e.Term, Index: e.Index})
		if out.NoSpace {
			s.raiseNoSpace(out.Request, out.Result)
		} else {
			s.callers.trigger(out.Request, out.Result)
		}
	}
	return nil
}

// applyEntry executes one entry, and then carries out its effects outside the state machine. If it
// returns an error, this member must stop. A request that merely fails, such as a put with an
// unknown lease, reports its error in the result instead.
func (s *EtcdServer) applyEntry(e *raftpb.Entry) (statemachine.Outcome, error) {
	out, err := s.execute(e) // calls Machine.Apply
	if err != nil {
		return out, err
	}

	if out.ConfChange != nil {
		err = s.reportConfChange(*out.ConfChange)
	}
	if out.TermBegan {
		s.duties.beginTerm(e.Term)
	}
	if out.Hash != nil {
		s.goAttach(func() { s.corrupt.KeepHash(out.Hash) })
	}
	return out, err
}

// reportConfChange passes an applied membership change on to Raft and, unless the state machine
// rejected the change, to the transport.
func (s *EtcdServer) reportConfChange(cc raftpb.ConfChange) error {
	confState := s.r.ApplyConfChange(cc)
	if len(confState.Voters) == 0 {
		// The Raft node has stopped and returned an empty ConfState. Stop applying entries, so that
		// the empty ConfState cannot end up in a snapshot.
		return ErrStopped
	}

	s.machine.SetConfState(*confState)
	if cc.NodeID != raft.None {
		s.followConfChange(cc)
	}
	return nil
}

// An applyQueue carries committed entries from the raftNode to the apply loop. Adding to the queue
// never blocks. The apply loop takes everything that is waiting as one batch, and the next batch
// builds up in the meantime. The backpressure in limit_backlog.go limits the size of the queue, except
// while a snapshot is being installed.
//
// Invariant: if a snapshot is waiting, all waiting entries come after it in the log.
type applyQueue struct {
	mu      sync.Mutex
	waiting toApply
	ready   chan struct{} // holds a token when there may be work waiting

	maxBytes     int           // the queue is full when the waiting entries are larger than this
	stallTimeout time.Duration // the apply loop counts as stalled once the queue has been full this long

	// The queue never becomes full while a snapshot is being installed. If the member refused the entries that
	// follow the snapshot, the leader could discard them meanwhile, and would have to send one snapshot after another.
	// A higher limit would have the same effect on a larger database. So, as in etcd, everything that the cluster
	// writes during an installation stays in memory, however long the installation takes.
	installing atomic.Bool

	// The full field is nil while the queue has room. Otherwise it points to a context that expires
	// after stallTimeout, or is canceled by endFull as soon as there is room again.
	full    atomic.Pointer[context.Context]
	endFull context.CancelFunc
}

// toApply is one batch of work for the apply loop. If it includes a snapshot, the snapshot is applied
// before the entries. Book §7.1 calls this type "apply".
type toApply struct {
	snapshot *receivedSnapshot
	entries  []raftpb.Entry
	bytes    int // approximate memory used by entries
}

// A receivedSnapshot is a snapshot from the leader, together with the database that came with it.
type receivedSnapshot struct {
	raftpb.Snapshot
	database *snap.HeldDB
}

func newApplyQueue(maxBytes int, stallTimeout time.Duration) *applyQueue {
	return &applyQueue{ready: make(chan struct{}, 1), maxBytes: maxBytes, stallTimeout: stallTimeout}
}

func (q *applyQueue) push(entries []raftpb.Entry) {
	q.mu.Lock()
	q.waiting.entries = append(q.waiting.entries, entries...)
	for i := range entries {
		q.waiting.bytes += len(entries[i].Data) + entryOverhead
	}
	if q.waiting.bytes > q.maxBytes && !q.isFull() && !q.installing.Load() {
		full, cancel := context.WithTimeout(context.Background(), q.stallTimeout)
		q.full.Store(&full)
		q.endFull = cancel
	}
	q.mu.Unlock()

	q.signal()
}

// replaceWith queues a snapshot. It drops everything that was already in the queue, because the
// snapshot supersedes it.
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

// take empties the queue and returns its contents.
func (q *applyQueue) take() toApply {
	q.mu.Lock()
	defer q.mu.Unlock()

	batch := q.waiting
	q.waiting = toApply{}
	q.emptied()
	return batch
}

// appliedIndex tracks the index of the last applied entry, and lets goroutines wait for that index
// to reach a given value. It is used by linearizable reads, by the save loop after a membership
// change, and by a few administrative calls.
//
// Invariants:
//  1. The index never decreases.
//  2. No goroutine is left waiting for an index that has been applied.
type appliedIndex struct {
	index   atomic.Uint64 // written only with mu held
	term    atomic.Uint64 // the term of the entry at index
	mu      sync.Mutex
	waiting []appliedWaiter
}

type appliedWaiter struct {
	index uint64
	c     chan struct{}
}

// advance records that every entry up to index has been applied, and wakes the goroutines that are
// waiting for any of those entries. The term is that of the entry at index.
func (a *appliedIndex) advance(index, term uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.term.Store(term) // comes first, so that whoever sees the new index also sees its term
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

// reached returns a channel that is closed once every entry up to index has been applied.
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

// wait blocks until every entry up to index has been applied. It returns ErrStopped if the context
// is canceled first.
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

// waitApplied blocks until the entry at index has been applied or the server stops.
func (s *EtcdServer) waitApplied(index uint64) error { return s.applied.wait(s.ctx, index) }
