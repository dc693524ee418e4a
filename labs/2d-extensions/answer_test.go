package extensions

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/internal/servers"
)

// Task 2D.1: answering a pre-vote.

// A server refuses a pre-vote if it has heard from a leader recently, if the candidate's log is out of date, or
// if it is the leader itself. Having voted for another server in the same term is no reason to refuse.
//
// The server's log is 1/t1, 2/t2. The arguments of preVote are the candidate's term, and the index and term of its
// last entry.
func TestAPreVoteNeedsNoLeaderAndAnUpToDateLog(t *testing.T) {
	s := start(t, 3)
	s.Receive(2, 3, &paper.RequestVote{LastLogIndex: 2, LastLogTerm: 2})
	s.Receive(2, 3, &paper.AppendEntries{})
	s.Ticks(servers.Shortest - 1)
	expect(s, ruleGrant, labelReply, "refused", s.preVote(3, 2, 2).Body)

	s.Ticks(1)
	expect(s, ruleGrant, labelReply, "granted", s.preVote(3, 2, 2).Body)
	expect(s, ruleGrant, labelReply, "refused", s.preVote(3, 5, 1).Body)

	s = leader(t, 3)
	expect(s, ruleGrant, labelReply, "refused", s.preVote(3, 3, 3).Body)
}

// The server is in term 2, and grants a pre-vote to a candidate in term 7, one tick before its own timeout. Its
// term, its vote and its election timer must all be unaffected.
func TestAPreVoteChangesNothing(t *testing.T) {
	s := start(t, 3)
	s.Ticks(servers.Timeout - 1)
	s.preVote(7, 2, 2)
	expect(s, ruleNoChange, lang.Text{EN: "term", ZH: "任期"}, 2, s.Status().Term)
	expect(s, ruleNoChange, lang.Text{EN: "vote", ZH: "投給了誰（0表示沒有投）"}, 0, s.Status().VotedFor)
	s.Ticks(1)
	expect(s, ruleNoChange, lang.Text{EN: "role at its own timeout", ZH: "原定的選舉逾時到期後的角色"},
		paper.Candidate, s.Status().Role)
}

// A server in term 2 gets two pre-vote requests in term 7. It grants the first, whose last entry is 2/t2 like its
// own, and replies in term 7. It refuses the second, whose last entry is 1/t1, and replies in its own term.
func TestAGrantedPreVoteEchoesTheTerm(t *testing.T) {
	s := start(t, 3)
	s.Ticks(servers.Shortest)
	expect(s, ruleReply, lang.Text{EN: "term of the grant", ZH: "同意時，回應中的任期"}, 7, s.preVote(7, 2, 2).Term)
	expect(s, ruleReply, lang.Text{EN: "term of the refusal", ZH: "拒絕時，回應中的任期"}, 2, s.preVote(7, 1, 1).Term)
}
