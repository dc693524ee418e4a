package election

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/internal/servers"
)

// Task 2A.1: starting an election.

// expectElection lets a full timeout pass. It checks that the server, which must be one of three, starts an election
// in the next term at the last tick, and not earlier.
func (s *server) expectElection(rule string) {
	s.T.Helper()
	term := s.Status().Term
	s.Ticks(timeout - 1)
	expect(s, rule, labelTerm, term, s.Status().Term)

	s.Ticks(1)
	expect(s, rule, labelRole, paper.Candidate, s.Status().Role)
	expect(s, rule, labelTerm, term+1, s.Status().Term)

	asked, afterSave := servers.Sent(s.Output(), paper.KindRequestVote)
	expect(s, ruleBegin, labelVoteRequestsTo, []uint64{2, 3}, servers.Receivers(asked))
	expect(s, ruleSaved, lang.Text{EN: "the requests wait for the save", ZH: "拉票請求是否等到落盤才發出"}, true, afterSave)
	expect(s, ruleNoTransfer, "Transfer", false, asked[0].Body.(*paper.RequestVote).Transfer)
}

// Server 1 has a log with the terms 1, 1, 2, so it starts in term 2. At its timeout, it enters term 3, votes for
// itself, and asks the other two servers for their votes.
func TestAFollowerWithoutALeaderCampaigns(t *testing.T) {
	start(t, 3, servers.WithLog(1, 1, 2)).expectElection(ruleTimeout)
}

// The follower has voted for server 2, which leads term 5 and then falls silent. Neither that vote nor CheckQuorum
// changes what happens one timeout after the last heartbeat.
func TestAHeartbeatResetsTheTimer(t *testing.T) {
	voted := func(_ *paper.Config, disk *paper.Stored) { disk.VotedFor = 2 }
	s := start(t, 3, servers.InTerm(5), voted, withCheckQuorum)
	s.Ticks(timeout - 1)
	s.Receive(2, 5, &paper.AppendEntries{})
	s.expectElection(ruleTimeout)
}

func TestACandidateTriesAgain(t *testing.T) {
	s := start(t, 3)
	s.expectElection(ruleTimeout)
	for range 3 {
		s.expectElection(ruleAgain)
	}
}

// With PreVote, a server that times out sends only pre-vote requests, and keeps its term and its vote. That is true
// in every role: this server times out as a new follower, as a pre-candidate, as a candidate, and finally as a
// follower that has lost its leader.
func TestPreVoteComesFirst(t *testing.T) {
	s := start(t, 3, func(c *paper.Config, _ *paper.Stored) { c.PreVote = true })
	timesOut := func() {
		t.Helper()
		s.Output()
		before := s.Status()
		s.Ticks(timeout)
		expect(s, rulePreVote, labelRole, paper.PreCandidate, s.Status().Role)
		expect(s, rulePreVote, labelTerm, before.Term, s.Status().Term)
		expect(s, rulePreVote, labelVote, before.VotedFor, s.Status().VotedFor)

		asked, _ := servers.Sent(s.Output(), paper.KindPreVote)
		expect(s, rulePreVote, lang.Text{EN: "PreVote to", ZH: "PreVote的接收方"},
			[]uint64{2, 3}, servers.Receivers(asked))
	}

	timesOut()
	timesOut()
	s.Receive(2, 0, &paper.PreVoteReply{VoteGranted: true})
	timesOut()
	s.Receive(2, 1, &paper.AppendEntries{})
	timesOut()
}
