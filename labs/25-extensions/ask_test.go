package extensions

import (
	"testing"

	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/servers"
)

// Task 2.5.2: asking for pre-votes.

var granted = &paper.PreVoteReply{VoteGranted: true}

func TestAServerThatIsCutOffKeepsItsTerm(t *testing.T) {
	s := start(t, 3, withPreVote)
	s.Receive(2, 3, &paper.RequestVote{LastLogIndex: 2, LastLogTerm: 2})
	s.Receive(2, 3, &paper.AppendEntries{PrevLogIndex: 2, PrevLogTerm: 2, Entries: []paper.Entry{{Index: 3, Term: 2}}})
	s.read(7)
	for range 2 {
		s.Ticks(servers.Timeout - 1)
		expect(s, ruleAsk, "PreVote before the timeout to", "[]", s.sentTo(paper.KindPreVote))
		s.Ticks(1)
		expect(s, ruleAsk, "term", 3, s.Status().Term)
		expect(s, ruleAsk, "vote", 2, s.Status().VotedFor)
		expect(s, ruleAsk, "role", paper.PreCandidate, s.Status().Role)
		expect(s, ruleAsk, "leader", 0, s.Status().Leader)
		asked, _ := servers.Sent(s.Output(), paper.KindPreVote)
		expect(s, ruleAsk, "PreVote to", "[2 3]", servers.Receivers(asked))
		expect(s, ruleAsk, "request", "last 3/t2", asked[0].Body)
		expect(s, ruleAsk, "term of the request", 3, asked[0].Term)
	}
	s.Receive(2, 3, &paper.ReadIndexReply{ID: 7, Index: 3})
	expect(s, ruleForwarded, "answered", "[]", s.answered())
}

func TestAMajorityStartsTheElection(t *testing.T) {
	s := start(t, 4, withPreVote)
	s.Ticks(servers.Timeout)
	s.Receive(2, 2, granted)
	s.Receive(2, 2, granted)
	s.Receive(3, 2, &paper.PreVoteReply{})
	expect(s, ruleCount, "role", paper.PreCandidate, s.Status().Role)
	s.Receive(4, 2, granted)
	expect(s, ruleCount, "role", paper.Candidate, s.Status().Role)

	s = start(t, 1, withPreVote)
	s.Ticks(servers.Timeout)
	expect(s, ruleCount, "role", paper.Leader, s.Status().Role)
}

func TestEachAttemptCountsFromOne(t *testing.T) {
	s := start(t, 5, withPreVote)
	for from := uint64(2); from <= 3; from++ {
		s.Ticks(servers.Timeout)
		s.ExpectFired(paper.RulePreVote1)
		s.Receive(from, 2, granted)
		expect(s, ruleCount, "role", paper.PreCandidate, s.Status().Role)
	}
}
