package raft

import (
	"fmt"
	"slices"

	"insideetcd/ch03-etcdraft/confchange"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch03-etcdraft/tracker"
)

// This file is the follower's half of replication (Raft §5.3, §7).

// heardFromLeader records that m.From leads this term, and resets the election timer.
func (r *raft) heardFromLeader(m pb.Message) {
	r.electionElapsed = 0
	r.lead = m.From
}

// handleAppendEntries appends the entries of m if the log agrees with the leader's before them.
func (r *raft) handleAppendEntries(m pb.Message) error {
	r.heardFromLeader(m)
	l := r.raftLog
	r.checkCommitted(m)
	if m.Index < l.committed { // an old message: committed entries agree in any case
		r.send(pb.Message{To: m.From, Type: pb.MsgAppResp, Index: l.committed})
		return nil
	}
	if !l.matchTerm(m.Index, m.LogTerm) {
		if r.waitingSnap == nil { // the response to the snapshot will say how far the logs agree
			r.refuseAppend(m)
		}
		return nil
	}
	if at := l.findConflict(m.Entries); at != 0 {
		l.append(m.Entries[at-m.Index-1:])
	}
	last := m.Index + uint64(len(m.Entries))
	l.commitTo(min(m.Commit, last))
	r.send(pb.Message{To: m.From, Type: pb.MsgAppResp, Index: last})
	return nil
}

// checkCommitted panics if m contradicts a committed entry of this log. Compacted entries cannot be
// compared.
func (r *raft) checkCommitted(m pb.Message) {
	l := r.raftLog
	agrees := func(index, term uint64) bool {
		return index > l.committed || index+1 < l.firstIndex() || l.matchTerm(index, term)
	}
	if !agrees(m.Index, m.LogTerm) {
		r.panicContradiction(m, "its entry %d differs from our committed one (commit index %d)", m.Index, l.committed)
	}
	for i := range m.Entries {
		e := &m.Entries[i]
		if e.Index > l.committed {
			return
		}
		if !agrees(e.Index, e.Term) {
			r.panicContradiction(m, "its entry %d differs from our committed one (commit index %d)", e.Index, l.committed)
		}
	}
}

// refuseAppend answers with the last entry that may agree: the last one whose term is not above
// m.LogTerm, since terms never decrease along a log.
func (r *raft) refuseAppend(m pb.Message) {
	hint := r.raftLog.findConflictByTerm(min(m.Index, r.raftLog.lastIndex()), m.LogTerm)
	hintTerm, err := r.raftLog.term(hint)
	if err != nil {
		r.logger.Panicf("%x: read the term of entry %d: %v", r.id, hint, err)
	}
	r.logger.Debugf("%x refuses entries after [term: %d, index: %d] from %x; the logs may agree up to [term: %d, index: %d]",
		r.id, m.LogTerm, m.Index, m.From, hintTerm, hint)
	r.send(pb.Message{
		To: m.From, Type: pb.MsgAppResp, Index: m.Index, Reject: true, RejectHint: hint, LogTerm: hintTerm,
	})
}

// handleHeartbeat answers with the context of the heartbeat: reads may wait for it.
func (r *raft) handleHeartbeat(m pb.Message) error {
	r.heardFromLeader(m)
	if last := r.raftLog.lastIndex(); m.Commit > last {
		r.panicContradiction(m, "tocommit(%d) is out of range [lastIndex(%d)]. Was the raft log corrupted, truncated, or lost?", m.Commit, last)
	}
	r.raftLog.commitTo(m.Commit)
	r.send(pb.Message{To: m.From, Type: pb.MsgHeartbeatResp, Context: m.Context})
	return nil
}

// handleSnapshot replaces this node's log by the leader's snapshot, unless the log already has all
// of it.
//
// The members in a snapshot are in force at once. Entries that the application is still applying
// may change members, too, and come before the snapshot. So the snapshot waits for them. (etcd
// applies such a change to the members of the snapshot.)
func (r *raft) handleSnapshot(m pb.Message) error {
	r.heardFromLeader(m)
	if r.raftLog.applying > r.raftLog.applied {
		r.waitingSnap = &m
		return nil
	}
	index := r.raftLog.committed
	if r.restore(m.Snapshot) {
		index = r.raftLog.lastIndex()
	}
	r.send(pb.Message{To: m.From, Type: pb.MsgAppResp, Index: index})
	return nil
}

// handleWaitingSnapshot handles the snapshot that waited, once no entries are being applied. If the
// term has changed, it is dropped.
func (r *raft) handleWaitingSnapshot() {
	if m := r.waitingSnap; m != nil && r.raftLog.applying <= r.raftLog.applied {
		r.waitingSnap = nil
		if r.state == StateFollower && r.Term == m.Term {
			_ = r.handleSnapshot(*m) // never fails
		}
	}
}

// restore replaces the log and the configuration by a snapshot, and reports whether it did. The
// members of the snapshot need not include this node: it may have been added later, by an entry
// that follows. (etcd ignores such a snapshot. There, a new member that needs one waits until the
// next snapshot is made.)
func (r *raft) restore(s pb.Snapshot) bool {
	at := s.Metadata
	switch {
	case at.Index <= r.raftLog.committed:
		return false
	case r.raftLog.matchTerm(at.Index, at.Term):
		// The log has these entries already; now it is known that they are committed.
		r.raftLog.commitTo(at.Index)
		return false
	}
	config, progress, err := confchange.Restore(r.changer(), at.ConfState)
	if err != nil {
		r.logger.Warningf("%x ignores the snapshot [index: %d, term: %d]: its members are not valid: %v", r.id, at.Index, at.Term, err)
		return false
	}
	r.raftLog.restore(s)
	r.prs.SetMembers(config, progress)
	r.logger.Infof("%x restored the snapshot [index: %d, term: %d, %s]", r.id, at.Index, at.Term, config)
	return true
}

// changer returns a Changer for the configuration in force.
func (r *raft) changer() confchange.Changer {
	return confchange.Changer{Tracker: r.prs, LastIndex: r.raftLog.lastIndex()}
}

// forwardProposal sends a proposal to the leader.
func (r *raft) forwardProposal(m pb.Message) error {
	if r.lead == None || r.disableProposalForwarding {
		return r.dropProposal(m)
	}
	m.From, m.To = r.id, r.lead
	m.Entries = slices.Clone(m.Entries) // the caller keeps the slice
	r.send(m)
	return nil
}

// dropProposal refuses a proposal: there is no leader.
func (r *raft) dropProposal(pb.Message) error {
	r.logger.Infof("%x has no leader at term %d: a proposal is dropped", r.id, r.Term)
	return ErrProposalDropped
}

// Contradiction is the panic of a node whose log contradicts the leader of its term: the leader's
// commit index is beyond the end of this log, or the leader has another entry at the index of a
// committed one. One of the two has lost part of its log, or was restored from a copy. If both
// continued, the loss would be permanent; the operator has to find out which log is right.
type Contradiction struct {
	Node, Leader uint64 // the IDs of the two nodes
	Term         uint64 // the leader's term
	Text         string // a description of the conflict
}

// Error returns Text, which has the wording of etcd's panic.
func (c *Contradiction) Error() string { return c.Text }

func (r *raft) panicContradiction(m pb.Message, format string, args ...any) {
	c := &Contradiction{Node: r.id, Leader: m.From, Term: m.Term, Text: fmt.Sprintf(format, args...)}
	r.logger.Errorf("%x stops: its leader %x of term %d contradicts its log: %s", r.id, m.From, m.Term, c.Text)
	panic(c)
}

// checkProgress panics unless invariant P1 of tracker.Progress holds.
func (r *raft) checkProgress(pr *tracker.Progress) {
	if last := r.raftLog.lastIndex(); pr.Match >= pr.Next || pr.Next > last+1 {
		r.panicInvariant("P1: match %d < next %d ≤ last index %d + 1", pr.Match, pr.Next, last)
	}
}
