package raft

import (
	"errors"

	"insideetcd/ch01-intro/hop"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch03-etcdraft/tracker"
)

// This file contains the leader's side of log replication (Raft §5.3). The leader sends entries,
// handles the responses, and commits an entry once a quorum has stored it.

// handleProposal appends the entries of a proposal and sends them to all members.
func (r *raft) handleProposal(m pb.Message) error {
	switch {
	case r.prs.Progress[r.id] == nil:
		// This leader has been removed from the cluster.
		return ErrProposalDropped
	case r.leadTransferee != None:
		// If the log kept growing, the target might never catch up (Raft thesis §3.10).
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

// appendEntry assigns a term and an index to each of ents and appends them to the log. The log copies
// the entries but not their data, so the caller may reuse the slice.
func (r *raft) appendEntry(ents []pb.Entry) {
	r.uncommittedSize += payload(ents)
	last := r.raftLog.lastIndex()
	for i := range ents {
		last++
		ents[i].Term, ents[i].Index = r.Term, last
	}
	r.raftLog.append(ents)
}

// acknowledgeOwnEntries records how much of the log has reached the leader's own disk. Like any other
// member, the leader counts toward an entry's quorum only once it has saved that entry.
func (r *raft) acknowledgeOwnEntries() {
	if pr := r.prs.Progress[r.id]; pr != nil && pr.MaybeUpdate(r.raftLog.stableIndex()) {
		r.maybeCommit()
	}
	r.announceCommit()
}

// maybeCommit advances the commit index to the last entry that a quorum has stored, provided that
// this entry belongs to the current term. An entry from an earlier term can still be overwritten
// even if a quorum has it, so it is only ever committed along with a newer entry (Raft §5.4.2).
//
// A leader that is the only voter commits an entry before the entry is on disk, so that a single Ready
// can both write and apply it. That is safe because the application saves Entries before it applies
// CommittedEntries, and because other members are not told of the commit yet (see durableCommit).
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

// announceCommit tells the followers about the commit index if it has advanced since the last
// broadcast.
func (r *raft) announceCommit() {
	if r.durableCommit() > r.announced {
		r.bcastAppend()
	}
}

// durableCommit returns the highest commit index that is safe to reveal to other members. It leaves
// out the entries that a sole voter has committed but not yet written to disk. If that voter crashed,
// it would lose those entries, while a learner might already have applied them.
func (r *raft) durableCommit() uint64 {
	stored, committed := r.raftLog.stableIndex(), r.raftLog.committed
	if committed <= stored {
		return committed
	}
	return min(committed, max(stored, r.prs.Committed()))
}

// bcastAppend sends each member the entries that it lacks, or just the new commit index if it lacks
// none. It skips the members for which sending is paused (see tracker.Progress.IsPaused).
func (r *raft) bcastAppend() {
	r.announced = max(r.announced, r.durableCommit())
	r.prs.Visit(func(id uint64, pr *tracker.Progress) {
		if id != r.id && !pr.IsPaused() && r.needsAppend(pr) {
			r.sendAppend(id, pr)
		}
	})
}

// needsAppend reports whether the leader should send a member an append message. A message is needed if
// the member is in StateProbe, lacks entries, or has not been sent the current commit index.
func (r *raft) needsAppend(pr *tracker.Progress) bool {
	return pr.State == tracker.StateProbe ||
		pr.Next <= r.raftLog.lastIndex() ||
		pr.CanBumpCommit(r.durableCommit())
}

// sendAppend sends a member as many entries as fit in one message, starting at pr.Next, and reports
// whether it sent anything (book §3.1.5). If pr.IsPaused is true, the message has no entries and serves
// only to find out whether earlier messages arrived. If the entry at pr.Next has been compacted,
// sendAppend tries to send a snapshot instead.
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

// noteSent updates a member's progress after an append message containing ents has been sent to it.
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

// maybeSendSnapshot sends a snapshot in place of entries that have been compacted (Raft §7), and
// reports whether it did so. Snapshots are large, so none is sent to a member that has not been heard
// from recently. The leader tries again when the member next responds to a heartbeat.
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
		r.logger.Panicf("%x: the log starts at %d and there is no snapshot of the entries before it",
			r.id, r.raftLog.firstIndex())
	}

	r.logger.Infof("%x sends %x [%s] the snapshot [index: %d, term: %d]",
		r.id, to, pr, s.Metadata.Index, s.Metadata.Term)
	pr.BecomeSnapshot(s.Metadata.Index)
	r.send(pb.Message{To: to, Type: pb.MsgSnap, Snapshot: s})
	return true
}

// handleAppendResp handles a follower's response to an append message or a snapshot.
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

// handleRefusal handles a rejected append by moving pr.Next back to where the two logs might agree.
// The rejection carries the index and term of one of the follower's entries (see refuseAppend). The
// leader skips all of its own entries that have a higher term, so each round trip goes back by a whole
// term rather than by one entry (see the end of Raft §5.3).
func (r *raft) handleRefusal(m pb.Message, pr *tracker.Progress) {
	hint := m.RejectHint
	if m.LogTerm > 0 { // versions of etcd before 3.5 send no term with the hint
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

// handleAgreement records that a follower's log matches the leader's up to m.Index. The leader then
// commits any entries that have thereby reached a quorum, and sends the follower more entries.
func (r *raft) handleAgreement(m pb.Message, pr *tracker.Progress) {
	advanced := pr.MaybeUpdate(m.Index)
	if advanced {
		r.hop.At(hop.Counted, hop.IDs{Term: m.Term, Index: m.Index, Peer: m.From})
	}

	switch {
	case pr.State == tracker.StateProbe && m.Index+1 == pr.Next:
		// This is the response to the probe. It counts even if Match did not change. Otherwise a
		// member that is fully up to date would stay in StateProbe, and would get each new entry
		// only after a heartbeat. A response with a lower index predates the probe, so it shows
		// neither that the member is reachable now nor that it has received its snapshot.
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

// canReplicateAfterSnapshot reports whether a member that was sent a snapshot is ready for entries
// again. The member is ready if it has that snapshot, or any other snapshot from which the leader's log
// can continue. The second case matters because a transport may deliver an older snapshot than raft
// asked for, and may never call ReportSnapshot.
func (r *raft) canReplicateAfterSnapshot(pr *tracker.Progress) bool {
	return pr.Match >= pr.PendingSnapshot || pr.Match+1 >= r.raftLog.firstIndex()
}

// fillWindow sends append messages to a member until the member is up to date or too many messages are
// in flight. These messages also tell the member of any commit that happened while sending was paused.
func (r *raft) fillWindow(to uint64, pr *tracker.Progress) {
	for !pr.IsPaused() && r.needsAppend(pr) && r.sendAppend(to, pr) {
	}
}

// handleBeat sends a heartbeat to every other member.
func (r *raft) handleBeat(pb.Message) error {
	r.bcastHeartbeat(r.readOnly.nextRound())
	return nil
}

// bcastHeartbeat sends heartbeats with the given context. A follower accepts the commit index in a
// heartbeat without comparing logs, so the index is capped at what the follower is known to have.
func (r *raft) bcastHeartbeat(context []byte) {
	r.prs.Visit(func(id uint64, pr *tracker.Progress) {
		if id != r.id {
			commit := min(pr.Match, r.durableCommit())
			r.send(pb.Message{To: id, Type: pb.MsgHeartbeat, Commit: commit, Context: context})
		}
	})
}

// handleHeartbeatResp records that the sender of m is alive, and counts m toward pending reads. If the
// sender is behind, the leader sends it another append message, in case an earlier one was lost.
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

// handleUnreachable handles the transport's report that a member is unreachable. The leader puts the
// member back in StateProbe, because the messages in flight to that member have probably been lost.
func (r *raft) handleUnreachable(m pb.Message) error {
	if pr := r.prs.Progress[m.From]; pr != nil && pr.State == tracker.StateReplicate && m.From != r.id {
		pr.BecomeProbe()
	}
	return nil
}

// handleSnapStatus handles the transport's report that a snapshot was sent or could not be sent.
// Only the receiving member can confirm that it has the snapshot, so the leader sends no entries to
// that member until the member responds to the snapshot or to a heartbeat.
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

// payload returns the total size of the Data fields in ents. The limits on uncommitted and in-flight
// bytes are measured in this way, so that an empty entry never counts against them.
func payload(ents []pb.Entry) (n uint64) {
	for i := range ents {
		n += uint64(len(ents[i].Data))
	}
	return n
}

// fitsUncommitted reports whether the leader may accept another size bytes of data. A leader that has
// lost its quorum commits nothing, so without this limit, retrying clients would exhaust its memory.
func (r *raft) fitsUncommitted(size uint64) bool {
	return size == 0 || r.uncommittedSize == 0 || r.uncommittedSize+size <= r.maxUncommittedSize
}

// reduceUncommittedSize subtracts the size of newly committed entries from r.uncommittedSize. The
// result is clamped at zero, because entries appended by earlier leaders were never added to the total.
func (r *raft) reduceUncommittedSize(ents []pb.Entry) {
	if r.uncommittedSize > 0 {
		r.uncommittedSize -= min(r.uncommittedSize, payload(ents))
	}
}
