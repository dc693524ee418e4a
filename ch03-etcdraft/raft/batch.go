package raft

import (
	"cmp"
	"slices"
	"time"

	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch03-etcdraft/tracker"
)

// A batch collects a Node's proposals and passes them to raft as a single message. This pays off
// because the cost of replication depends mostly on the number of messages and fsyncs, and very
// little on how many entries each of them covers. A follower forwards a whole batch in one message,
// and a leader replicates it in one append message. (etcd sends each proposal separately.)
//
// A busy leader holds the next batch back until its followers have stored the previous one, so
// batches grow with the load. When the load is light, nothing waits.
//
//	proposed        a … h    i  j  k
//	passed to raft [a … h]            [i j k]
//	acknowledged                   a … h
//
// Invariants:
//  1. Proposals reach raft in the order in which they arrived, and each proposer receives the result
//     of the whole batch.
//  2. No proposal is held back for longer than maxDelay, even if the quorum is slow or missing.
type batch struct {
	raft     *raft
	maxDelay time.Duration

	proposals []*proposal
	entries   []pb.Entry  // the entries of all the proposals
	bytes     uint64      // the total size of the data in entries
	timer     *time.Timer // nil until the batch has to wait

	prev, last uint64 // the previous batch was appended at the indexes in (prev, last]
	busyFor    int    // the number of batches left until the leader no longer counts as busy
}

// A leader counts as busy if one of its last busyBatches batches had at least busyEntries entries.
// Under a lighter load, waiting would collect too few proposals to make up for the delay.
const (
	busyBatches = 8
	busyEntries = 8
)

// add adds a proposal to the batch. A proposal that raft might reject goes to raft on its own instead,
// so that it cannot make the whole batch fail. That applies to a proposal that needs validation or
// would exceed the limit on uncommitted data. When tracing is on, forwarded proposals also bypass the
// batch, because a batch does not record where its entries came from.
func (b *batch) add(p *proposal) {
	size := payload(p.m.Entries)
	if size > 0 && b.raft.uncommittedSize+b.bytes+size > b.raft.maxUncommittedSize {
		b.propose()
		p.result <- b.proposeEach(p.m)
		return
	}

	needsCheck := p.m.Term != 0 || len(p.m.Entries) == 0 || slices.ContainsFunc(p.m.Entries, isConfChange)
	if needsCheck || (p.m.From != None && b.raft.hop != nil) {
		b.propose()
		p.result <- b.raft.Step(p.m)
		return
	}

	b.proposals = append(b.proposals, p)
	b.entries = append(b.entries, p.m.Entries...)
	b.bytes += size
	if b.bytes >= b.raft.maxMsgSize {
		b.propose()
	}
}

// proposeEach passes the entries of m to raft one by one, and returns the first error. The entries may
// be unrelated proposals that a follower has batched, so they should not all fail together.
func (b *batch) proposeEach(m pb.Message) (err error) {
	for entry := range slices.Chunk(m.Entries, 1) {
		m.Entries = entry
		stepErr := b.raft.Step(m)
		err = cmp.Or(err, stepErr)
	}
	return err
}

// proposeIfDue passes the batch to raft and returns nil, unless the batch should be held back (see
// mustWait). In that case proposeIfDue returns a timer channel, and the caller must call b.propose when
// the timer fires.
func (b *batch) proposeIfDue() <-chan time.Time {
	if len(b.proposals) == 0 || !b.mustWait() {
		b.propose()
		return nil
	}
	if b.timer == nil {
		b.timer = time.NewTimer(b.maxDelay)
	}
	return b.timer.C
}

// mustWait reports whether a busy leader should hold the batch back, because the previous batch is
// not committed yet or some member is still storing it. The leader does not wait for a member that
// also lacks entries from before the previous batch, since that member is slow or down. A leader that
// is the only voter never waits, because proposals pile up anyway while it writes to disk.
func (b *batch) mustWait() bool {
	if b.busyFor == 0 || b.maxDelay == 0 || b.raft.state != StateLeader || b.raft.isOnlyVoter() {
		return false
	}

	wait := b.raft.raftLog.committed < b.last
	b.raft.prs.Visit(func(_ uint64, pr *tracker.Progress) {
		wait = wait || b.prev <= pr.Match && pr.Match < b.last
	})
	return wait
}

// propose passes the batch to raft, sends the result to each proposer, and starts a new batch.
func (b *batch) propose() {
	if len(b.proposals) == 0 {
		return
	}

	l := b.raft.raftLog
	b.prev = l.lastIndex()
	err := b.raft.Step(pb.Message{Type: pb.MsgProp, Entries: b.entries})
	b.last = l.lastIndex()
	b.busyFor = max(0, b.busyFor-1)
	if len(b.entries) >= busyEntries {
		b.busyFor = busyBatches
	}

	for _, p := range b.proposals {
		p.result <- err
	}

	b.proposals, b.entries = nil, nil
	b.bytes = 0
	b.timer = nil
}
