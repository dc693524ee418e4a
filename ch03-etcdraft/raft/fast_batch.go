package raft

import (
	"cmp"
	"slices"
	"time"

	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch03-etcdraft/tracker"
)

// batch collects the proposals of a Node, and passes them to raft as one message. A cluster pays
// for each message and each sync, and hardly for each entry in them: a follower forwards a batch in
// one message, and a leader sends it in one append. (etcd sends each proposal alone.)
//
// A busy leader lets the next batch wait until the members have the last one. So batches grow with
// the load. Without load nothing waits.
//
//	come           a … h    i  j  k
//	passed on     [a … h]            [i j k]
//	acknowledged                  a … h
//
// Invariants
//  1. Proposals reach raft in the order in which they came, and each gets its batch's outcome.
//  2. None waits longer than maxDelay: a distant or missing quorum does not stop the pipeline.
type batch struct {
	raft     *raft
	maxDelay time.Duration

	proposals []*proposal
	entries   []pb.Entry  // of the proposals
	bytes     uint64      // of their data
	timer     *time.Timer // nil until the batch has to wait

	prev, last uint64 // the last batch is the entries after prev, up to last
	busyFor    int    // batches
}

// A leader is busy if one of its last busyBatches batches had at least busyEntries entries. With
// fewer proposals, waiting would collect too little to be worth its time.
const (
	busyBatches = 8
	busyEntries = 8
)

// add takes a proposal. It is passed on alone if it might exceed the limit on uncommitted bytes, if
// raft has to check it (its term, its kind), or if a trace has to say which member forwarded it.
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

// proposeEach passes the entries of m to raft one by one, and returns the first error. Raft accepts
// or drops a message as a whole, but m may be a follower's batch of unrelated proposals.
func (b *batch) proposeEach(m pb.Message) (err error) {
	for entry := range slices.Chunk(m.Entries, 1) {
		m.Entries = entry
		stepErr := b.raft.Step(m)
		err = cmp.Or(err, stepErr)
	}
	return err
}

// proposeIfDue passes the batch on, unless it has to wait. Then the caller MUST call propose when
// the returned channel is ready; otherwise that is nil.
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

// mustWait reports whether a member is still working on the last batch. One that lacks earlier
// entries too is slow or down, and is not waited for. A single voter's batches grow anyway,
// while its disk writes.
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

// propose passes the batch on, if there is one.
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
	clear(b.proposals)
	clear(b.entries) // raft has copied them
	b.proposals, b.entries = b.proposals[:0], b.entries[:0]
	b.bytes = 0
	b.timer = nil
}
