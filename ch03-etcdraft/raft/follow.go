package raft

import (
	"fmt"
	"slices"

	"insideetcd/ch03-etcdraft/confchange"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch03-etcdraft/tracker"
)

// This file contains the follower's side of log replication (Raft §5.3, §7).

// heardFromLeader records that m.From is the leader of this term, and resets the election timer.
func (r *raft) heardFromLeader(m pb.Message) {
	r.electionElapsed = 0
	r.lead = m.From
}

// handleAppendEntries appends the entries in m to the log, provided that the log already contains the
// preceding entry, identified by m.Index and m.LogTerm. Otherwise the node rejects the message.
func (r *raft) handleAppendEntries(m pb.Message) error {
	r.heardFromLeader(m)
	l := r.raftLog
	r.checkCommitted(m)

	if m.Index < l.committed {
		// The message is stale. Committed entries are known to match, so acknowledge all of them.
		r.send(pb.Message{To: m.From, Type: pb.MsgAppResp, Index: l.committed})
		return nil
	}
	if !l.matchTerm(m.Index, m.LogTerm) {
		// If a snapshot has been set aside, its acknowledgment will tell the leader where to continue.
		if r.waitingSnap == nil {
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

// checkCommitted panics with a Contradiction if m conflicts with an entry that this node knows to be
// committed. Compacted entries are not checked, because their terms are no longer known.
func (r *raft) checkCommitted(m pb.Message) {
	l := r.raftLog
	agrees := func(index, term uint64) bool {
		return index > l.committed || index+1 < l.firstIndex() || l.matchTerm(index, term)
	}

	if !agrees(m.Index, m.LogTerm) {
		r.panicContradiction(m, "its entry %d differs from our committed one (commit index %d)",
			m.Index, l.committed)
	}
	for i := range m.Entries {
		e := &m.Entries[i]
		if e.Index > l.committed {
			return
		}
		if !agrees(e.Index, e.Term) {
			r.panicContradiction(m, "its entry %d differs from our committed one (commit index %d)",
				e.Index, l.committed)
		}
	}
}

// refuseAppend rejects an append message. As a hint to the leader, the rejection names the last entry on
// which the two logs might agree. Terms never decrease along a log, so none of the leader's entries up
// to m.Index has a term above m.LogTerm. The search for that entry can therefore skip all local entries
// with a higher term.
func (r *raft) refuseAppend(m pb.Message) {
	hint := r.raftLog.findConflictByTerm(min(m.Index, r.raftLog.lastIndex()), m.LogTerm)
	hintTerm, err := r.raftLog.term(hint)
	if err != nil {
		r.logger.Panicf("%x: read the term of entry %d: %v", r.id, hint, err)
	}

	r.logger.Debugf("%x refuses entries after [term: %d, index: %d] from %x; the logs may agree up to [term: %d, index: %d]",
		r.id, m.LogTerm, m.Index, m.From, hintTerm, hint)
	r.send(pb.Message{
		To:         m.From,
		Type:       pb.MsgAppResp,
		Index:      m.Index,
		Reject:     true,
		RejectHint: hint,
		LogTerm:    hintTerm,
	})
}

// handleHeartbeat advances the commit index and responds to the leader. The response echoes the
// heartbeat's context, which the leader uses to confirm reads.
func (r *raft) handleHeartbeat(m pb.Message) error {
	r.heardFromLeader(m)
	if last := r.raftLog.lastIndex(); m.Commit > last {
		r.panicContradiction(m,
			"tocommit(%d) is out of range [lastIndex(%d)]. Was the raft log corrupted, truncated, or lost?",
			m.Commit, last)
	}

	r.raftLog.commitTo(m.Commit)
	r.send(pb.Message{To: m.From, Type: pb.MsgHeartbeatResp, Context: m.Context})
	return nil
}

// handleSnapshot replaces this node's log with the leader's snapshot, unless the log already contains
// everything that the snapshot covers.
//
// If the application is still applying older entries, handleSnapshot sets the snapshot aside until
// Advance is called. The membership in a snapshot takes effect immediately, so a configuration change
// among those entries would otherwise be applied on top of the newer membership, as it is in etcd.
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

// handleWaitingSnapshot handles the snapshot that handleSnapshot has set aside, if there is one and
// the application has finished applying entries. The snapshot is discarded if the node's term or role
// has changed in the meantime.
func (r *raft) handleWaitingSnapshot() {
	if m := r.waitingSnap; m != nil && r.raftLog.applying <= r.raftLog.applied {
		r.waitingSnap = nil
		if r.state == StateFollower && r.Term == m.Term {
			_ = r.handleSnapshot(*m) // never fails
		}
	}
}

// restore replaces the log and the configuration with those of a snapshot, and reports whether it
// did so.
//
// A snapshot is accepted even if it does not list this node as a member, because a later entry may have
// added the node. (etcd ignores such a snapshot, so a new etcd member has to wait for the next one.)
func (r *raft) restore(s pb.Snapshot) bool {
	at := s.Metadata
	switch {
	case at.Index <= r.raftLog.committed:
		return false
	case r.raftLog.matchTerm(at.Index, at.Term):
		// The log already contains these entries. The only news is that they are committed.
		r.raftLog.commitTo(at.Index)
		return false
	}

	config, progress, err := confchange.Restore(r.changer(), at.ConfState)
	if err != nil {
		r.logger.Warningf("%x ignores the snapshot [index: %d, term: %d]: its members are not valid: %v",
			r.id, at.Index, at.Term, err)
		return false
	}

	r.raftLog.restore(s)
	r.prs.SetMembers(config, progress)
	r.logger.Infof("%x restored the snapshot [index: %d, term: %d, %s]", r.id, at.Index, at.Term, config)
	return true
}

// changer returns a Changer that starts from the active configuration.
func (r *raft) changer() confchange.Changer {
	return confchange.Changer{Tracker: r.prs, LastIndex: r.raftLog.lastIndex()}
}

// forwardProposal sends a proposal to the leader.
func (r *raft) forwardProposal(m pb.Message) error {
	if r.lead == None || r.disableProposalForwarding {
		return r.dropProposal(m)
	}

	m.From, m.To = r.id, r.lead
	m.Entries = slices.Clone(m.Entries) // the caller may reuse its slice
	r.send(m)
	return nil
}

// dropProposal drops a proposal that cannot be forwarded to a leader.
func (r *raft) dropProposal(pb.Message) error {
	r.logger.Infof("%x has no leader at term %d: a proposal is dropped", r.id, r.Term)
	return ErrProposalDropped
}

// A Contradiction is the value that a node panics with when its log contradicts its leader's. Either
// the leader's commit index is beyond the end of the node's log, or the leader has a different entry
// at an index that the node knows to be committed.
//
// This means that one of the two nodes has lost part of its log, or was restored from a backup. If
// both kept running, the loss would become permanent, so an operator has to decide which log is right.
type Contradiction struct {
	Node, Leader uint64 // the IDs of the two nodes
	Term         uint64 // the leader's term
	Text         string // a description of the conflict
}

// Error returns c.Text.
func (c *Contradiction) Error() string { return c.Text }

func (r *raft) panicContradiction(m pb.Message, format string, args ...any) {
	c := &Contradiction{Node: r.id, Leader: m.From, Term: m.Term, Text: fmt.Sprintf(format, args...)}
	r.logger.Errorf("%x stops: its leader %x of term %d contradicts its log: %s", r.id, m.From, m.Term, c.Text)
	panic(c)
}

// checkProgress panics unless pr.Match < pr.Next ≤ last index + 1 (invariant P1 of tracker.Progress).
func (r *raft) checkProgress(pr *tracker.Progress) {
	if last := r.raftLog.lastIndex(); pr.Match >= pr.Next || pr.Next > last+1 {
		r.panicInvariant("P1: match %d < next %d ≤ last index %d + 1", pr.Match, pr.Next, last)
	}
}
