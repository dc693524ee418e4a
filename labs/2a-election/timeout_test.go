package election

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/internal/servers"
)

// Task 2A.1: starting an election.

// Server 1 has a log with the terms 1, 1, 2, so it starts in term 2. At its timeout, it enters term 3, votes for
// itself, and asks the other two servers for their votes.
func TestAFollowerWithoutALeaderCampaigns(t *testing.T) {
	s := start(t, 3, servers.WithLog(1, 1, 2))
	s.Ticks(timeout - 1)
	expect(s, ruleTimeout, labelRole, paper.Follower, s.Status().Role)

	s.Ticks(1)
	expect(s, ruleTimeout, labelRole, paper.Candidate, s.Status().Role)
	expect(s, ruleBegin, labelTerm, 3, s.Status().Term)
	expect(s, ruleBegin, labelVote, 1, s.Status().VotedFor)

	out := s.Output()
	asked, afterSave := servers.Sent(out, paper.KindRequestVote)
	expect(s, ruleBegin, labelVoteRequestsTo, []uint64{2, 3}, servers.Receivers(asked))
	expect(s, ruleSaved, lang.Text{EN: "the requests wait for the save", ZH: "拉票請求是否等到落盤才發出"}, true, afterSave)
	expect(s, ruleNoTransfer, "Transfer", false, asked[0].Body.(*paper.RequestVote).Transfer)
}

func TestAHeartbeatResetsTheTimer(t *testing.T) {
	s := start(t, 3, servers.InTerm(5))
	s.Ticks(timeout - 1)
	s.Receive(2, 5, &paper.AppendEntries{})
	s.Ticks(timeout - 1)
	expect(s, ruleTimeout, labelRole, paper.Follower, s.Status().Role)
	s.Ticks(1)
	expect(s, ruleTimeout, labelRole, paper.Candidate, s.Status().Role)
}

func TestACandidateTriesAgain(t *testing.T) {
	s := start(t, 5)
	s.Ticks(timeout)
	s.Output()
	s.Ticks(timeout - 1)
	expect(s, ruleAgain, labelTerm, 1, s.Status().Term)

	s.Ticks(1)
	expect(s, ruleAgain, labelTerm, 2, s.Status().Term)
	expect(s, ruleAgain, labelRole, paper.Candidate, s.Status().Role)

	out := s.Output()
	asked, _ := servers.Sent(out, paper.KindRequestVote)
	expect(s, ruleAgain, labelVoteRequestsTo, []uint64{2, 3, 4, 5}, servers.Receivers(asked))
}

// With PreVote, a server that times out sends only pre-vote requests. It stays in term 1, and its vote stays 0,
// which means nobody.
func TestPreVoteComesFirst(t *testing.T) {
	s := start(t, 3, servers.WithLog(1), func(c *paper.Config, _ *paper.Stored) { c.PreVote = true })
	s.Ticks(timeout)
	expect(s, rulePreVote, labelRole, paper.PreCandidate, s.Status().Role)
	expect(s, rulePreVote, labelTerm, 1, s.Status().Term)
	expect(s, rulePreVote, labelVote, 0, s.Status().VotedFor)

	out := s.Output()
	asked, _ := servers.Sent(out, paper.KindPreVote)
	expect(s, rulePreVote, lang.Text{EN: "PreVote to", ZH: "PreVote的接收方"}, []uint64{2, 3}, servers.Receivers(asked))
	campaign, _ := servers.Sent(out, paper.KindRequestVote)
	expect(s, rulePreVote, labelVoteRequestsTo, []uint64(nil), servers.Receivers(campaign))
}
