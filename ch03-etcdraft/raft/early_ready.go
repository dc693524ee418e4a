package raft

import (
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch03-etcdraft/tracker"
)

// While the application is writing a Ready to disk, the node keeps handling messages and ticks, and
// so keeps producing output. Some of that output has to wait for the write, but most of it does not.
//
//	Ready ──────────── the disk writes ────────────▶ Advance ── next Ready
//	        │            │             │                          │
//	        EarlyReady   EarlyReady    EarlyReady                 votes, acknowledgments
//	        heartbeats and their responses, reads, a leader's entries, leader changes
//
// Output that does not depend on this node's disk is offered immediately, in an early Ready. As a
// result, a follower with a slow disk still responds to heartbeats, and a leader with a slow disk
// remains the leader while the other members commit entries without it. If the application does not
// ask for early Readies, their contents are included in the next regular Ready.

// isPromise reports whether m asserts something that must still be true after this node crashes. Such
// a message cannot be sent until the state that it describes is on disk.
//
// A vote request counts as a promise, because it describes the candidate's log. If the candidate
// crashed and lost the end of that log, it might still count votes that were granted on the strength
// of the lost entries. etcd's server also saves before it sends a vote request.
func isPromise(m pb.Message) bool {
	return m.Type == pb.MsgAppResp || m.Type == pb.MsgVote ||
		m.Type == pb.MsgVoteResp || m.Type == pb.MsgPreVoteResp
}

// maySendEarly reports whether m may be sent while an earlier Ready is still being written. A leader
// that is the only voter sends nothing early, because its vote for itself may not be on disk yet.
func (r *raft) maySendEarly(m pb.Message) bool {
	ownVoteOnly := r.state == StateLeader && r.isOnlyVoter()
	return !isPromise(m) && !ownVoteOnly
}

// diskLags reports whether the leader's own disk still lacks entries that were already committed at
// the previous quorum check. The method also records the current commit index for the next comparison,
// so it must be called exactly once per quorum check.
func (r *raft) diskLags() bool {
	lacks := r.raftLog.stableIndex() < r.written && !r.isOnlyVoter()
	r.written = r.raftLog.committed
	return lacks
}

// mostAdvanced returns the best target for a leadership transfer, or None if there is no suitable
// target. Of the other voters that have responded since the last quorum check, it picks the one that
// has acknowledged the most entries.
func (r *raft) mostAdvanced() (best uint64) {
	most := uint64(0)
	r.prs.Visit(func(id uint64, pr *tracker.Progress) {
		if id != r.id && !pr.IsLearner && pr.RecentActive && pr.Match >= most {
			best, most = id, pr.Match
		}
	})
	return best
}

// HasEarlyReady reports whether EarlyReady would return anything.
func (rn *RawNode) HasEarlyReady() bool {
	r := rn.raft
	return rn.handedOut && (len(r.msgs) > 0 || len(r.readStates) > 0 || r.softState() != rn.prevSoftSt)
}

// EarlyReady returns the output that the application may handle while it is still saving the last
// Ready. The result contains only SoftState, ReadStates and Messages, and needs no call to Advance.
func (rn *RawNode) EarlyReady() Ready {
	rd := rn.peekEarlyReady()
	rn.acceptEarlyReady(rd)
	return rd
}

func (rn *RawNode) peekEarlyReady() Ready {
	return Ready{SoftState: rn.newSoftState(), ReadStates: rn.raft.readStates, Messages: rn.raft.msgs}
}

func (rn *RawNode) acceptEarlyReady(rd Ready) {
	if rd.SoftState != nil {
		rn.prevSoftSt = *rd.SoftState
	}
	rn.raft.readStates, rn.raft.msgs = nil, nil
}

// releaseMessages moves the messages that were waiting for the disk to the end of the outgoing queue.
func (r *raft) releaseMessages() {
	r.msgs = append(r.msgs, r.msgsAfterAppend...)
	r.msgsAfterAppend = nil
}
