package raft

import (
	"slices"
	"time"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// batch collects the proposals of a Node, and passes them to raft as one message. A cluster pays
// for each message and each sync, and hardly for each entry in them: a follower forwards a batch at
// once, and a leader sends it in one append. (etcd sends each proposal alone.)
//
// While the cluster is busy, a batch waits for the next commit. So batches grow with the load. A
// few clients never make it busy: their proposals are passed on at once, and are pipelined.
//
//	come          a … h    i  j  k
//	passed on    [a … h]            [i j k]
//	committed                    a … h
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
	awaited   uint64      // one above the commit index when the last batch was passed on
}

// busyEntries is the number of uncommitted entries at which a cluster is busy.
const busyEntries = 8

// add takes a proposal. It is passed on alone if raft has to check it (its term, its kind), or if a
// trace has to say which member forwarded it.
func (b *batch) add(p *proposal) {
	isChecked := p.m.Term != 0 || len(p.m.Entries) == 0 || slices.ContainsFunc(p.m.Entries, isConfChange)
	if isChecked || p.m.From != None && b.raft.hop != nil {
		b.propose()
		p.result <- b.raft.Step(p.m)
		return
	}
	b.proposals, b.entries = append(b.proposals, p), append(b.entries, p.m.Entries...)
	if b.bytes += payload(p.m.Entries); b.bytes >= b.raft.maxMsgSize {
		b.propose()
	}
}

// proposeIfDue passes the batch on, unless it has to wait. Then the caller MUST call propose when
// the returned channel is ready; otherwise that is nil.
func (b *batch) proposeIfDue() <-chan time.Time {
	l := b.raft.raftLog
	isBusy := l.lastIndex()-l.committed >= busyEntries && l.committed < b.awaited
	if len(b.proposals) == 0 || b.maxDelay == 0 || !isBusy {
		b.propose()
		return nil
	}
	if b.timer == nil {
		b.timer = time.NewTimer(b.maxDelay)
	}
	return b.timer.C
}

// propose passes the batch on, if there is one.
func (b *batch) propose() {
	if len(b.proposals) == 0 {
		return
	}
	b.awaited = b.raft.raftLog.committed + 1
	err := b.raft.Step(pb.Message{Type: pb.MsgProp, Entries: b.entries})
	for _, p := range b.proposals {
		p.result <- err
	}
	clear(b.proposals)
	clear(b.entries) // raft has copied them
	b.proposals, b.entries, b.bytes, b.timer = b.proposals[:0], b.entries[:0], 0, nil
}
