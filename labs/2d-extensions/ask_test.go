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
	// The server votes for server 2 in term 3, and then receives entry 3/t2 from it.
	s.Receive(2, 3, &paper.RequestVote{LastLogIndex: 2, LastLogTerm: 2})
	entries := []paper.Entry{{Index: 3, Term: 2}}
	s.Receive(2, 3, &paper.AppendEntries{PrevLogIndex: 2, PrevLogTerm: 2, Entries: entries})
	s.read(7)

	for range 2 {
		s.Ticks(servers.Timeout - 1)
		expect(s, ruleAsk, lang.Text{EN: "recipients of a PreVote before the timeout", ZH: "還沒逾時就發出的PreVote的接收方"},
			"[]", s.sentTo(paper.KindPreVote))
		s.Ticks(1)
		expect(s, ruleAsk, lang.Text{EN: "term", ZH: "任期"}, 3, s.Status().Term)
		expect(s, ruleAsk, lang.Text{EN: "vote", ZH: "投給了誰（0表示沒有投）"}, 2, s.Status().VotedFor)
		expect(s, ruleAsk, labelRole, paper.PreCandidate, s.Status().Role)
		expect(s, ruleAsk, lang.Text{EN: "leader", ZH: "它認定的Leader"}, 0, s.Status().Leader)
		asked, _ := servers.Sent(s.Output(), paper.KindPreVote)
		expect(s, ruleAsk, lang.Text{EN: "PreVote to", ZH: "PreVote的接收方"}, "[2 3]", servers.Receivers(asked))
		expect(s, ruleAsk, lang.Text{EN: "request", ZH: "請求"}, "last 3/t2", asked[0].Body)
		expect(s, ruleAsk, lang.Text{EN: "term of the request", ZH: "請求的任期"}, 3, asked[0].Term)
	}

	s.Receive(2, 3, &paper.ReadIndexReply{ID: 7, Index: 3})
	expect(s, ruleForwarded, labelAnswered, "[]", s.answered())
}

// The server needs three of four pre-votes, including its own. A repeated grant and a refusal do not count. In a
// cluster of one, the server's own pre-vote and vote make it the leader.
func TestAMajorityStartsTheElection(t *testing.T) {
	s := start(t, 4, withPreVote)
	s.Ticks(servers.Timeout)
	s.Receive(2, 2, granted)
	s.Receive(2, 2, granted)
	s.Receive(3, 2, &paper.PreVoteReply{})
	expect(s, ruleCount, labelRole, paper.PreCandidate, s.Status().Role)

	s.Receive(4, 2, granted)
	expect(s, ruleCount, labelRole, paper.Candidate, s.Status().Role)

	s = start(t, 1, withPreVote)
	s.Ticks(servers.Timeout)
	expect(s, ruleCount, labelRole, paper.Leader, s.Status().Role)
}

// Servers 2 and 3 would make a majority with server 1, but they grant their pre-votes in different attempts.
func TestEarlierPreVotesDoNotCount(t *testing.T) {
	s := start(t, 5, withPreVote)
	for from := uint64(2); from <= 3; from++ {
		s.Ticks(servers.Timeout)
		s.Receive(from, 2, granted)
		expect(s, ruleCount, labelRole, paper.PreCandidate, s.Status().Role)
	}
}
