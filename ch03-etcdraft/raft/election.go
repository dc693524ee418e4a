package raft

import (
	"errors"

	"insideetcd/ch03-etcdraft/quorum"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch03-etcdraft/tracker"
)

// CampaignType is the reason of a campaign. Only campaignTransfer is sent, as the Context of a vote
// request: such a request may depose a working leader, because that leader has asked for it.
type CampaignType string

const (
	campaignPreElection CampaignType = "CampaignPreElection"
	campaignElection    CampaignType = "CampaignElection"
	campaignTransfer    CampaignType = "CampaignTransfer"
)

// handleHup starts an election, if this node may campaign.
func (r *raft) handleHup(pb.Message) error {
	if r.preVote {
		r.hup(campaignPreElection)
	} else {
		r.hup(campaignElection)
	}
	return nil
}

// handleTimeoutNow starts an election without a pre-vote: the leader wants this node to take over.
func (r *raft) handleTimeoutNow(m pb.Message) error {
	r.logger.Infof("%x was asked to take over from %x at term %d", r.id, m.From, r.Term)
	r.hup(campaignTransfer)
	return nil
}

// hup starts every campaign, after the checks that all campaigns need.
func (r *raft) hup(t CampaignType) {
	if r.state == StateLeader {
		return
	}
	if !r.promotable() {
		r.logger.Warningf("%x is not a voter or holds an unapplied snapshot: no campaign at term %d", r.id, r.Term)
		return
	}
	if i := r.unappliedConfChange(); i != 0 {
		// The change at i is in force at the nodes that have applied it and not here. So this node
		// would count a majority of the wrong members.
		r.logger.Infof("%x does not campaign at term %d: the configuration change at index %d is not applied yet",
			r.id, r.Term, i)
		return
	}
	r.campaign(t)
}

// unappliedConfChange returns the index of a configuration change, of either version, that is
// committed but not applied, or 0. A change that the application is still applying counts as not
// applied. Entries that it has compacted are applied, even if Advance was not called yet.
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
	for errors.Is(err, ErrCompacted) && l.firstIndex() > from { // the application may compact at the same time
		from = l.firstIndex()
		err = l.scan(from, l.committed+1, note)
	}
	if err != nil {
		r.logger.Panicf("%x: look for unapplied configuration changes: %v", r.id, err)
	}
	return index
}

// campaign asks all voters for their vote, its own first (Raft §5.2).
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
	// The node counts its own vote before it is on disk. That is safe: messages that follow from it
	// are sent AFTER the HardState of the same Ready is on disk.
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

// handleVote answers a candidate or a pre-candidate. The rules are those of Raft §5.2 and §5.4.1:
// one vote in a term, and only for a node whose log is up to date.
//
// A learner votes, too. It may already be a voter, by a change that it has not applied yet. If the
// others need its vote for a majority and it refuses, there is never a leader again, and it never
// receives that change.
func (r *raft) handleVote(m pb.Message) error {
	free := r.Vote == m.From || (r.Vote == None && r.lead == None) ||
		(m.Type == pb.MsgPreVote && m.Term > r.Term)
	response := pb.Message{To: m.From, Type: pb.MsgVoteResp}
	if m.Type == pb.MsgPreVote {
		response.Type = pb.MsgPreVoteResp
	}
	if !free || !r.raftLog.isUpToDate(m.Index, m.LogTerm) {
		r.logger.Infof("%x [last index: %d, last term: %d, vote: %x, leader: %x] refuses %s of term %d from %x [last index: %d, last term: %d] at term %d",
			r.id, r.raftLog.lastIndex(), r.raftLog.lastTerm(), r.Vote, r.lead, m.Type, m.Term, m.From, m.Index, m.LogTerm, r.Term)
		response.Reject = true
		r.send(response)
		return nil
	}
	r.logger.Infof("%x grants %s of term %d from %x [last index: %d, last term: %d] at term %d",
		r.id, m.Type, m.Term, m.From, m.Index, m.LogTerm, r.Term)
	// A granted pre-vote has the term of the request. With this node's own term it would count as
	// outdated, and no pre-candidate would ever win. A refusal has this node's term, which the
	// candidate may not know.
	response.Term = m.Term
	r.send(response)
	if m.Type == pb.MsgVote {
		r.electionElapsed = 0
		r.Vote = m.From
	}
	return nil
}

// handleVoteResp counts a vote. A granted pre-vote of an earlier term is ignored.
func (r *raft) handleVoteResp(m pb.Message) error {
	if m.Type == pb.MsgPreVoteResp && !m.Reject && m.Term != r.Term+1 {
		return nil
	}
	r.countVote(m.From, !m.Reject)
	return nil
}

// countVote records a vote and acts as soon as the election is decided.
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

// handleCheckQuorum makes a leader step down that a majority no longer answers: another node may
// lead already, and its clients should look for that one (Raft thesis §6.2). A leader whose disk is
// stuck hands over to a member whose disk works.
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
