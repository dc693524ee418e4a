package raft

import (
	"errors"

	"insideetcd/ch03-etcdraft/quorum"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch03-etcdraft/tracker"
)

// CampaignType distinguishes a pre-vote, an ordinary election, and an election that is part of a
// leadership transfer. During a transfer, the vote requests carry the campaign type in their Context
// field, which tells the voters that the current leader has asked to be replaced.
type CampaignType string

const (
	campaignPreElection CampaignType = "CampaignPreElection"
	campaignElection    CampaignType = "CampaignElection"
	campaignTransfer    CampaignType = "CampaignTransfer"
)

// handleHup handles a MsgHup by starting an election, or a pre-vote if Config.PreVote is set.
func (r *raft) handleHup(pb.Message) error {
	if r.preVote {
		r.hup(campaignPreElection)
	} else {
		r.hup(campaignElection)
	}
	return nil
}

// handleTimeoutNow starts an election at the leader's request. It skips the pre-vote, because the
// leader wants this node to take over.
func (r *raft) handleTimeoutNow(m pb.Message) error {
	r.logger.Infof("%x was asked to take over from %x at term %d", r.id, m.From, r.Term)
	r.hup(campaignTransfer)
	return nil
}

// hup starts a campaign of type t, unless the node is already the leader or is not allowed to
// campaign at the moment.
func (r *raft) hup(t CampaignType) {
	if r.state == StateLeader {
		return
	}
	if !r.promotable() {
		r.logger.Warningf("%x is not a voter or holds an unapplied snapshot: no campaign at term %d", r.id, r.Term)
		return
	}
	if i := r.unappliedConfChange(); i != 0 {
		// Other nodes may already have applied the change. If this node campaigned now, it would
		// count its majority among the wrong set of members.
		r.logger.Infof("%x does not campaign at term %d: the configuration change at index %d is not applied yet",
			r.id, r.Term, i)
		return
	}
	r.campaign(t)
}

// unappliedConfChange returns the index of the first configuration change that is committed but not
// yet applied, or 0 if there is none. An entry counts as applied only once the application has called
// Advance for it or has compacted it.
func (r *raft) unappliedConfChange() (index uint64) {
	l := r.raftLog
	note := func(e pb.Entry) bool {
		if isConfChange(e) {
			index = e.Index
		}
		return index == 0
	}

	from := max(l.applied+1, l.firstIndex())
	err := l.scan(from, l.committed+1, note)
	for errors.Is(err, ErrCompacted) && l.firstIndex() > from {
		// The application compacted the log during the scan. Start again at the new first index.
		from = l.firstIndex()
		err = l.scan(from, l.committed+1, note)
	}

	if err != nil {
		r.logger.Panicf("%x: look for unapplied configuration changes: %v", r.id, err)
	}
	return index
}

// campaign makes the node a candidate or a pre-candidate, and asks every voter for its vote (Raft
// §5.2).
func (r *raft) campaign(t CampaignType) {
	request := pb.Message{Type: pb.MsgVote}
	if t == campaignPreElection {
		r.becomePreCandidate()
		request.Type, request.Term = pb.MsgPreVote, r.Term+1
	} else {
		r.becomeCandidate()
		request.Term = r.Term
	}
	if t == campaignTransfer {
		request.Context = []byte(t)
	}
	request.Index, request.LogTerm = r.raftLog.lastIndex(), r.raftLog.lastTerm()

	// The node counts its own vote before the vote is on disk. That is safe because any resulting
	// messages are sent only after the HardState in the same Ready has been saved.
	if r.countVote(r.id, true) != quorum.VotePending {
		return
	}

	for _, id := range r.prs.VoterNodes() {
		if id != r.id {
			request.To = id
			r.send(request)
		}
	}
}

// handleVote responds to a vote or pre-vote request. A node votes for at most one candidate per term,
// and only if the candidate's log is at least as up to date as its own (Raft §5.2, §5.4.1).
//
// Learners vote too, because a learner may have been promoted to voter without knowing it yet. If that
// learner refused to vote when its vote was needed for a majority, no leader could be elected, and so
// the learner would never find out about its promotion.
func (r *raft) handleVote(m pb.Message) error {
	// The node is free to vote if it is repeating its earlier vote, if it has neither voted nor seen
	// a leader in this term, or if this is a pre-vote for a future term.
	free := r.Vote == m.From || (r.Vote == None && r.lead == None) ||
		(m.Type == pb.MsgPreVote && m.Term > r.Term)
	response := pb.Message{To: m.From, Type: pb.MsgVoteResp}
	if m.Type == pb.MsgPreVote {
		response.Type = pb.MsgPreVoteResp
	}

	if !free || !r.raftLog.isUpToDate(m.Index, m.LogTerm) {
		r.logger.Infof("%x [last index: %d, last term: %d, vote: %x, leader: %x] refuses %s of term %d from %x [last index: %d, last term: %d] at term %d",
			r.id, r.raftLog.lastIndex(), r.raftLog.lastTerm(), r.Vote, r.lead,
			m.Type, m.Term, m.From, m.Index, m.LogTerm, r.Term)
		response.Reject = true
		r.send(response)
		return nil
	}

	r.logger.Infof("%x grants %s of term %d from %x [last index: %d, last term: %d] at term %d",
		r.id, m.Type, m.Term, m.From, m.Index, m.LogTerm, r.Term)

	// A granted pre-vote carries the term of the request. If it carried this node's own term, the
	// pre-candidate would discard it as stale and could never win. A rejection does carry this
	// node's term, which the candidate may not know yet.
	response.Term = m.Term
	r.send(response)
	if m.Type == pb.MsgVote {
		r.electionElapsed = 0
		r.Vote = m.From
	}
	return nil
}

// handleVoteResp counts a vote or a pre-vote. A granted pre-vote counts only if it is for the next
// term, because one for any other term is left over from an earlier campaign.
func (r *raft) handleVoteResp(m pb.Message) error {
	if m.Type == pb.MsgPreVoteResp && !m.Reject && m.Term != r.Term+1 {
		return nil
	}
	r.countVote(m.From, !m.Reject)
	return nil
}

// countVote records a vote and returns the state of the election. If the vote decides the election,
// the node changes its role: a winning pre-candidate becomes a candidate, a winning candidate becomes
// the leader, and a node that has lost becomes a follower.
func (r *raft) countVote(from uint64, granted bool) quorum.VoteResult {
	r.prs.RecordVote(from, granted)
	yes, no, result := r.prs.TallyVotes()
	r.logger.Infof("%x has %d votes and %d refusals at term %d: %s", r.id, yes, no, r.Term, result)

	switch {
	case result == quorum.VoteWon && r.state == StatePreCandidate:
		r.campaign(campaignElection)
	case result == quorum.VoteWon:
		r.becomeLeader()
		r.maybeCommit()
		r.bcastAppend()
	case result == quorum.VoteLost:
		r.becomeFollower(r.Term, None)
	}
	return result
}

// handleCheckQuorum makes the leader step down if it has not heard from a majority since the last
// check. Another leader may have been elected by now, and clients should turn to that leader instead
// (Raft thesis §6.2). If the leader still has a quorum but its own disk is stuck, it transfers its
// leadership to another voter.
func (r *raft) handleCheckQuorum(pb.Message) error {
	if pr := r.prs.Progress[r.id]; pr != nil {
		pr.RecentActive = true
	}
	if !r.prs.QuorumActive() {
		r.logger.Warningf("%x steps down at term %d: no quorum has answered for an election timeout", r.id, r.Term)
		r.becomeFollower(r.Term, None)
		return nil
	}

	if r.diskLags() {
		r.logger.Warningf("%x should not lead at term %d: its disk is more than an election timeout behind the majority",
			r.id, r.Term)
		_ = r.handleTransferLeader(pb.Message{From: r.mostAdvanced()}) // never fails
	}

	r.prs.Visit(func(id uint64, pr *tracker.Progress) { pr.RecentActive = id == r.id })
	return nil
}
