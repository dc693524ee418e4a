package extensions

import (
	"testing"

	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/servers"
)

// Task 2.5.1: answering a pre-vote.

func TestAPreVoteNeedsSilenceAndAGoodLog(t *testing.T) {
	s := start(t, 3)
	s.Receive(2, 3, &paper.RequestVote{LastLogIndex: 2, LastLogTerm: 2})
	s.Receive(2, 3, &paper.AppendEntries{})
	s.Ticks(servers.Shortest - 1)
	expect(s, ruleGrant, "reply", "refused", s.preVote(3, 2, 2).Body)
	s.Ticks(1)
	expect(s, ruleGrant, "reply", "granted", s.preVote(3, 2, 2).Body)
	expect(s, ruleGrant, "reply", "refused", s.preVote(3, 5, 1).Body)

	s = leader(t, 3)
	expect(s, ruleGrant, "reply", "refused", s.preVote(3, 3, 3).Body)
}

func TestAPreVoteChangesNothing(t *testing.T) {
	s := start(t, 3)
	s.Ticks(servers.Timeout - 1)
	s.preVote(7, 2, 2)
	expect(s, ruleNoChange, "term", 2, s.Status().Term)
	expect(s, ruleNoChange, "vote", 0, s.Status().VotedFor)
	s.Ticks(1)
	expect(s, ruleNoChange, "role at its own timeout", paper.Candidate, s.Status().Role)
}

func TestTheTermOfTheReply(t *testing.T) {
	s := start(t, 3)
	s.Ticks(servers.Shortest)
	expect(s, ruleReply, "term of the grant", 7, s.preVote(7, 2, 2).Term)
	expect(s, ruleReply, "term of the refusal", 2, s.preVote(7, 1, 1).Term)
	s.Receive(3, 7, &paper.PreVote{LastLogIndex: 2, LastLogTerm: 2})
	s.ExpectFired(paper.RulePreVote2)
}
