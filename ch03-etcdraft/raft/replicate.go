package raft

import (
	"errors"

	"insideetcd/ch01-intro/hop"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch03-etcdraft/tracker"
)

// This file is the leader's half of replication (Raft §5.3): it sends entries, handles the responses,
// and commits the entries that a quorum has.

// handleProposal appends the entries of a proposal and sends them to all members.
func (r *raft) handleProposal(m pb.Message) error {
	switch {
	case r.prs.Progress[r.id] == nil:
		return ErrProposalDropped // this leader was removed: it accepts nothing new
	case r.leadTransferee != None:
		r.logger.Debugf("%x is transferring leadership to %x: a proposal is dropped", r.id, r.leadTransferee)
		return ErrProposalDropped
	case !r.fitsUncommitted(payload(m.Entries)):
		r.logger.Debugf("%x holds %d bytes uncommitted: a proposal is dropped", r.id, r.uncommittedSize)
		return ErrProposalDropped
	}
	for i := range m.Entries {
		r.checkConfChange(&m.Entries[i], r.raftLog.lastIndex()+1+uint64(i))
	}
	r.appendEntry(m.Entries)
	hop.AtEntries(r.hop, hop.Appended, m.Entries, m.From)
	r.maybeCommit()
	r.bcastAppend()
	return nil
}

// appendEntry appends ents to the log, after setting their term and index. It copies the entries
// into unstable, so the caller keeps the slice; the data is not copied.
func (r *raft) appendEntry(ents []pb.Entry) {
	r.uncommittedSize += payload(ents)
	last := r.raftLog.lastIndex()
	for i := range ents {
		last++
		ents[i].Term, ents[i].Index = r.Term, last
	}
	r.raftLog.append(ents)
}

// acknowledgeOwnEntries counts the entries that are on this leader's own disk, as it does for any
// other member.
func (r *raft) acknowledgeOwnEntries() {
	if pr := r.prs.Progress[r.id]; pr != nil && pr.MaybeUpdate(r.raftLog.stableIndex()) {
		r.maybeCommit()
	}
	r.announceCommit()
}

// maybeCommit commits the entries that a quorum has, if the last of them is of this term. Entries
// of earlier terms are committed with it, never by counting (Raft §5.4.2). A leader that is the
// only voter commits an entry before its disk has it, so one Ready both writes and applies it. That
// is safe because the application persists Entries BEFORE it applies CommittedEntries, and because
// no other member is sent a commit index that this node's disk does not reach.
func (r *raft) maybeCommit() {
	i := r.prs.Committed()
	if r.isOnlyVoter() {
		i = r.raftLog.lastIndex()
	}
	if i <= r.raftLog.committed || !r.raftLog.matchTerm(i, r.Term) {
		return
	}
	r.raftLog.commitTo(i)
	r.releasePendingReadIndexMessages()
}

// announceCommit sends a new commit index to the followers. Entries that a single voter has
// committed and not yet written are left out: after a crash a learner would still have them, and
// this node would not.
func (r *raft) announceCommit() {
	if r.durableCommit() > r.announced {
		r.bcastAppend()
	}
}

// durableCommit is the commit index that other members may know: a quorum has the entries up to it
// on disk, with or without this node.
func (r *raft) durableCommit() uint64 {
	stored, committed := r.raftLog.stableIndex(), r.raftLog.committed
	if committed <= stored {
		return committed
	}
	return min(committed, max(stored, r.prs.Committed()))
}

// bcastAppend sends each member the entries that it lacks, or just the commit index.
func (r *raft) bcastAppend() {
	r.announced = max(r.announced, r.durableCommit())
	r.prs.Visit(func(id uint64, pr *tracker.Progress) {
		if id != r.id && !pr.IsPaused() && r.needsAppend(pr) {
			r.sendAppend(id, pr)
		}
	})
}

// needsAppend reports whether a message has something new for the member: entries, a commit index,
// or a probe.
func (r *raft) needsAppend(pr *tracker.Progress) bool {
	return pr.State == tracker.StateProbe || pr.Next <= r.raftLog.lastIndex() || pr.CanBumpCommit(r.durableCommit())
}

// sendAppend sends the entries from pr.Next on, as many as fit into one message, and none if the
// window is full: then the message only probes the follower. If the log no longer has pr.Next, it
// sends a snapshot. It reports whether it sent anything. See book §3.1.5.
func (r *raft) sendAppend(to uint64, pr *tracker.Progress) bool {
	l := r.raftLog
	prev := pr.Next - 1
	if pr.Next < l.firstIndex() {
		return r.maybeSendSnapshot(to, pr)
	}
	prevTerm, err := l.term(prev)
	var ents []pb.Entry
	if err == nil && !pr.IsPaused() {
		ents, err = l.entries(pr.Next, r.maxMsgSize)
	}
	if errors.Is(err, ErrCompacted) { // the application has just compacted its Storage
		return r.maybeSendSnapshot(to, pr)
	} else if err != nil {
		r.logger.Panicf("%x: read the log from %d for %x: %v", r.id, prev, to, err)
	}
	commit := r.durableCommit()
	r.send(pb.Message{To: to, Type: pb.MsgApp, Index: prev, LogTerm: prevTerm, Entries: ents, Commit: commit})
	r.noteSent(pr, ents)
	pr.SentCommit(min(commit, prev+uint64(len(ents))))
	return true
}

// noteSent updates the progress of a member after a message to it.
func (r *raft) noteSent(pr *tracker.Progress, ents []pb.Entry) {
	switch {
	case pr.State == tracker.StateProbe:
		pr.ProbeSent = true // one probe at a time
	case len(ents) > 0:
		last := ents[len(ents)-1].Index
		pr.OptimisticUpdate(last)
		pr.Inflights.Add(last, payload(ents))
	}
	r.checkProgress(pr)
}

// maybeSendSnapshot sends the state instead of entries that were compacted (Raft §7). A member that does
// not answer gets none: a snapshot is large, and would be lost. It reports whether one was sent; if
// not, it is tried again when the member answers a heartbeat.
func (r *raft) maybeSendSnapshot(to uint64, pr *tracker.Progress) bool {
	if !pr.RecentActive {
		return false
	}
	s, err := r.raftLog.snapshot()
	if errors.Is(err, ErrSnapshotTemporarilyUnavailable) {
		r.logger.Debugf("%x has no snapshot for %x yet", r.id, to)
		return false
	} else if err != nil {
		r.logger.Panicf("%x: read the snapshot for %x: %v", r.id, to, err)
	}
	if IsEmptySnap(s) {
		r.logger.Panicf("%x: the log starts at %d and there is no snapshot of the entries before it", r.id, r.raftLog.firstIndex())
	}
	r.logger.Infof("%x sends %x [%s] the snapshot [index: %d, term: %d]", r.id, to, pr, s.Metadata.Index, s.Metadata.Term)
	pr.BecomeSnapshot(s.Metadata.Index)
	r.send(pb.Message{To: to, Type: pb.MsgSnap, Snapshot: s})
	return true
}

// handleAppendResp learns how far a follower's log agrees.
func (r *raft) handleAppendResp(m pb.Message) error {
	pr := r.prs.Progress[m.From]
	if pr == nil || m.From == r.id {
		return nil
	}
	pr.RecentActive = true
	switch {
	case m.Reject:
		r.handleRefusal(m, pr)
	case m.Index > r.raftLog.lastIndex():
		r.logger.Warningf("%x ignores an acknowledgment from %x for index %d: its own last index is %d",
			r.id, m.From, m.Index, r.raftLog.lastIndex())
	default:
		r.handleAgreement(m, pr)
	}
	r.checkProgress(pr)
	return nil
}

// handleRefusal goes back to where the logs may agree. The refusal has the follower's last entry
// whose term is not above the one in the message, so one refusal skips a whole term (Raft §5.3,
// last but one paragraph).
func (r *raft) handleRefusal(m pb.Message, pr *tracker.Progress) {
	hint := m.RejectHint
	if m.LogTerm > 0 { // peers before 3.5 send an index only
		hint = r.raftLog.findConflictByTerm(hint, m.LogTerm)
	}
	if !pr.MaybeDecrTo(m.Index, hint) {
		return
	}
	if pr.State == tracker.StateReplicate {
		pr.BecomeProbe()
	}
	if !pr.IsPaused() {
		r.sendAppend(m.From, pr)
	}
}

// handleAgreement records that the follower has all entries up to m.Index, and sends the next ones.
func (r *raft) handleAgreement(m pb.Message, pr *tracker.Progress) {
	advanced := pr.MaybeUpdate(m.Index)
	if advanced {
		r.hop.At(hop.Counted, hop.IDs{Term: m.Term, Index: m.Index, Peer: m.From})
	}
	switch {
	case pr.State == tracker.StateProbe && m.Index+1 == pr.Next:
		// The response to the probe. Match need not have changed: otherwise a member that has all
		// entries would stay in StateProbe, and get each new entry only after a heartbeat. A
		// response with a lower index is older than the probe: it does not show that the member is
		// reachable now, or that it has the snapshot.
		pr.BecomeReplicate()
	case pr.State == tracker.StateSnapshot && r.canReplicateAfterSnapshot(pr):
		pr.BecomeReplicate()
	case pr.State == tracker.StateReplicate:
		pr.Inflights.FreeLE(m.Index)
	}
	if advanced {
		r.maybeCommit()
		r.announceCommit()
	}
	if pr.State == tracker.StateReplicate {
		r.fillWindow(m.From, pr)
	}
	if m.From == r.leadTransferee {
		r.maybeSendTimeoutNow(m.From, pr)
	}
}

// canReplicateAfterSnapshot reports whether a member that was sent a snapshot can receive entries
// again: it has this snapshot, or another one that reaches the first entry of the log. A transport
// may deliver an older snapshot than the one in the message, and its report may be lost.
func (r *raft) canReplicateAfterSnapshot(pr *tracker.Progress) bool {
	return pr.Match >= pr.PendingSnapshot || pr.Match+1 >= r.raftLog.firstIndex()
}

// fillWindow sends messages as long as the member needs any and the window is not full. A member
// whose window was full when an entry was committed gets the commit index here.
func (r *raft) fillWindow(to uint64, pr *tracker.Progress) {
	for !pr.IsPaused() && r.needsAppend(pr) && r.sendAppend(to, pr) {
	}
}

// handleBeat sends heartbeats. They have no entries, and a commit index up to which the member is
// known to have the log.
func (r *raft) handleBeat(pb.Message) error {
	r.bcastHeartbeat(r.readOnly.nextRound())
	return nil
}

func (r *raft) bcastHeartbeat(context []byte) {
	r.prs.Visit(func(id uint64, pr *tracker.Progress) {
		if id != r.id {
			commit := min(pr.Match, r.durableCommit())
			r.send(pb.Message{To: id, Type: pb.MsgHeartbeat, Commit: commit, Context: context})
		}
	})
}

// handleHeartbeatResp records that the member is active. If it lacks entries, the next message is
// sent: an earlier one may have been lost.
func (r *raft) handleHeartbeatResp(m pb.Message) error {
	pr := r.prs.Progress[m.From]
	if pr == nil || m.From == r.id {
		return nil
	}
	pr.RecentActive = true
	pr.ProbeAcked()
	if pr.State != tracker.StateSnapshot && (pr.Match < r.raftLog.lastIndex() || pr.State == tracker.StateProbe) {
		r.sendAppend(m.From, pr)
	}
	r.confirmReads(m.From, m.Context)
	return nil
}

// handleUnreachable goes back to probing: the messages in flight are probably lost.
func (r *raft) handleUnreachable(m pb.Message) error {
	if pr := r.prs.Progress[m.From]; pr != nil && pr.State == tracker.StateReplicate && m.From != r.id {
		pr.BecomeProbe()
	}
	return nil
}

// handleSnapStatus records that sending a snapshot has ended. The member's next response shows
// whether it has the snapshot, so nothing is sent until it answers this message or a heartbeat.
func (r *raft) handleSnapStatus(m pb.Message) error {
	pr := r.prs.Progress[m.From]
	if pr == nil || pr.State != tracker.StateSnapshot {
		return nil
	}
	if m.Reject {
		pr.PendingSnapshot = 0
	}
	pr.BecomeProbe()
	pr.ProbeSent = true
	r.logger.Debugf("%x: the snapshot for %x was sent [failed: %t, %s]", r.id, m.From, m.Reject, pr)
	return nil
}

// payload returns the bytes of data in ents. Only these count towards the limits, so that an empty
// entry is never refused.
func payload(ents []pb.Entry) (n uint64) {
	for i := range ents {
		n += uint64(len(ents[i].Data))
	}
	return n
}

// fitsUncommitted reports whether size more bytes may be appended. Without a quorum nothing is
// committed, and without this limit clients that retry would fill the leader's memory.
func (r *raft) fitsUncommitted(size uint64) bool {
	return size == 0 || r.uncommittedSize == 0 || r.uncommittedSize+size <= r.maxUncommittedSize
}

// reduceUncommittedSize subtracts entries that are handed out as committed. Entries of former leaders
// were never counted, so the result is at least 0.
func (r *raft) reduceUncommittedSize(ents []pb.Entry) {
	if r.uncommittedSize > 0 {
		r.uncommittedSize -= min(r.uncommittedSize, payload(ents))
	}
}
