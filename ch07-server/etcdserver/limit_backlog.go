package etcdserver

import (
	"context"
	"errors"

	"insideetcd/ch03-etcdraft/raftpb"
)

// If a member applies entries more slowly than they are committed, its applyQueue fills the memory.
// Backpressure comes before raft, so that heartbeats and votes continue. While the queue is full,
// proposals wait (awaitSpace), and a follower drops the leader's entries (Process): the leader
// sends them again, and continues without this follower if it can.

const (
	// maxWaitingBytes is how much may wait to be applied. It has to hold the writes that come while a
	// large snapshot is installed; otherwise the member needs the next snapshot right after it.
	maxWaitingBytes = 256 << 20
	// entryOverhead is about the memory of an entry without its data, in raft's log and here.
	entryOverhead = 128
)

// awaitSpace waits while the queue is full. If apply has stalled, it returns ErrTooManyRequests at
// once: otherwise the proposals would fill the memory instead of the entries.
func (q *applyQueue) awaitSpace(ctx context.Context) error {
	if full := q.full.Load(); full != nil {
		select {
		case <-(*full).Done():
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	if q.hasStalled() {
		backlogRefusals.Inc()
		return ErrTooManyRequests
	}
	return nil
}

// emptied wakes the proposals that wait for space. The caller holds mu.
func (q *applyQueue) emptied() {
	if q.full.Swap(nil) != nil {
		q.endFull()
	}
}

func (q *applyQueue) isFull() bool { return q.full.Load() != nil }

func (q *applyQueue) hasStalled() bool {
	full := q.full.Load()
	return full != nil && (*full).Err() == context.DeadlineExceeded
}

var errBacklog = errors.New("too many committed entries are waiting to be applied: the database is slow")

// backpressure keeps new entries out of raft while the apply queue is full. A message of the leader
// must not wait, because its heartbeats would wait behind it.
func (r *raftNode) backpressure(ctx context.Context, m *raftpb.Message) error {
	switch {
	case m.Type == raftpb.MsgProp:
		return r.applyq.awaitSpace(ctx)
	case m.Type == raftpb.MsgApp && len(m.Entries) > 0 && r.applyq.isFull():
		backlogRefusals.Inc()
		return errBacklog
	}
	return nil
}

// resignIfStalled hands the leadership over if apply has stalled: this member refuses the proposals
// of all members then.
func (d *duties) resignIfStalled(ctx context.Context) {
	if d.server.r.applyq.hasStalled() {
		d.lg.Warn("refusing proposals", "error", errBacklog)
		d.transferLeadership(ctx)
	}
}
