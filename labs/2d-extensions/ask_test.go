package extensions

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/internal/servers"
)

// Task 2D.2: asking for pre-votes.

var granted = &paper.PreVoteReply{VoteGranted: true}

// A follower that stops hearing from its leader asks for pre-votes after each timeout, without changing its term
// or its vote. It also abandons read 7, which it had forwarded to that leader, so a late reply is ignored.
func TestAServerThatIsCutOffKeepsItsTerm(t *testing.T) {
	s := start(t, 3, withPreVote)
	// The server votes for server 2 in term 5, and then receives entry 3/t4 from it.
	s.Receive(2, 5, &paper.RequestVote{LastLogIndex: 2, LastLogTerm: 2})
	entries := []paper.Entry{{Index: 3, Term: 4}}
	s.Receive(2, 5, &paper.AppendEntries{PrevLogIndex: 2, PrevLogTerm: 2, Entries: entries})
	s.read(7)

	for range 2 {
		s.Ticks(servers.Timeout - 1)
		expect(s, ruleAsk, lang.Text{EN: "recipients of a PreVote before the timeout", ZH: "還沒逾時就發出的PreVote的接收方"},
			"[]", s.sentTo(paper.KindPreVote))
		s.Ticks(1)
		expect(s, ruleAsk, lang.Text{EN: "term", ZH: "任期"}, 5, s.Status().Term)
		expect(s, ruleAsk, lang.Text{EN: "vote", ZH: "投給了誰（0表示沒有投）"}, 2, s.Status().VotedFor)
		expect(s, ruleAsk, labelRole, paper.PreCandidate, s.Status().Role)
		expect(s, ruleAsk, lang.Text{EN: "leader", ZH: "它認定的Leader"}, 0, s.Status().Leader)
		asked, waits := servers.Sent(s.Output(), paper.KindPreVote)
		expect(s, ruleAsk, lang.Text{EN: "PreVote to", ZH: "PreVote的接收方"}, "[2 3]", servers.Receivers(asked))
		expect(s, ruleAsk, lang.Text{EN: "request", ZH: "請求"}, "last 3/t4", asked[0].Body)
		expect(s, ruleAsk, lang.Text{EN: "term of the request", ZH: "請求的任期"}, 5, asked[0].Term)
		expect(s, ruleAsk, lang.Text{EN: "the requests wait for a save", ZH: "請求是否等到落盤才發出"}, false, waits)
	}

	s.Receive(2, 5, &paper.ReadIndexReply{ID: 7, Index: 3})
	expect(s, ruleForwarded, labelAnswered, "[]", s.answered())
}

// In clusters of each size, the other servers grant their pre-votes one by one, until there is a majority. Refusals
// and repeated grants change nothing. In a cluster of one, the server's own pre-vote and vote make it the leader.
func TestAMajorityStartsTheElection(t *testing.T) {
	for n := 2; n <= 5; n++ {
		s := start(t, n, withPreVote)
		s.Ticks(servers.Timeout)
		for _, from := range s.Servers[1:] {
			s.Receive(from, 2, &paper.PreVoteReply{})
		}
		for _, from := range s.Servers[1 : n/2] {
			s.Receive(from, 2, granted)
			s.Receive(from, 2, granted)
			s.Receive(from, 2, &paper.PreVoteReply{})
		}
		expect(s, ruleCount, labelRole, paper.PreCandidate, s.Status().Role)

		s.Receive(uint64(n), 2, granted)
		s.expectElection(ruleCount, "last 2/t2")
	}

	s := start(t, 1, withPreVote)
	s.Ticks(servers.Timeout)
	expect(s, ruleCount, labelRole, paper.Leader, s.Status().Role)
	expect(s, ruleCount, lang.Text{EN: "term", ZH: "任期"}, 3, s.Status().Term)
}

// Servers 2 and 3 would make a majority with server 1, but they grant their pre-votes in different attempts. If
// the real election times out, the server starts over with a pre-vote too, and does not count its votes either.
func TestEarlierPreVotesDoNotCount(t *testing.T) {
	s := start(t, 5, withPreVote)
	for from := uint64(2); from <= 3; from++ {
		s.Ticks(servers.Timeout)
		expect(s, ruleAsk, lang.Text{EN: "PreVote to", ZH: "PreVote的接收方"}, "[2 3 4 5]", s.sentTo(paper.KindPreVote))
		s.Receive(from, 2, granted)
		expect(s, ruleCount, labelRole, paper.PreCandidate, s.Status().Role)
	}

	s.Receive(4, 2, granted)
	expect(s, ruleCount, labelRole, paper.Candidate, s.Status().Role)
	s.Receive(4, 3, &paper.RequestVoteReply{VoteGranted: true})
	s.Ticks(servers.Timeout)
	expect(s, ruleAsk, labelRole, paper.PreCandidate, s.Status().Role)
	s.Receive(5, 3, granted)
	expect(s, ruleCount, labelRole, paper.PreCandidate, s.Status().Role)
}
