package extensions

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/internal/servers"
)

// Task 2D.1: answering a pre-vote.

// A server refuses a pre-vote if it has started or heard from a leader recently, if the candidate's log is out of
// date, or if it is the leader itself. Having voted in the same term, even for itself, is no reason to refuse.
//
// The server's log is 1/t1, 2/t2. The arguments of preVote are the candidate's term, and the index and term of its
// last entry.
func TestAPreVoteNeedsNoLeaderAndAnUpToDateLog(t *testing.T) {
	s := start(t, 3, servers.InTerm(3))
	// after lets time pass, and expects the reply want if the candidate's log is up-to-date, and otherwise a refusal.
	after := func(ticks int, want string) {
		s.Ticks(ticks)
		for _, term := range []uint64{s.Status().Term, 7} {
			expect(s, ruleGrant, labelReply, want, s.preVote(term, 2, 2).Body)
			expect(s, ruleGrant, labelReply, want, s.preVote(term, 1, 3).Body)
			expect(s, ruleGrant, labelReply, "refused", s.preVote(term, 1, 2).Body)
			expect(s, ruleGrant, labelReply, "refused", s.preVote(term, 5, 1).Body)
		}
	}

	after(servers.Shortest-1, "refused")
	s.Receive(3, 3, &paper.RequestVote{LastLogIndex: 2, LastLogTerm: 2})
	after(1, "granted")
	s.Receive(2, 3, &paper.AppendEntries{})
	after(servers.Shortest-1, "refused")
	after(1, "granted")
	after(servers.Timeout, "granted")

	s = leader(t, 3)
	expect(s, ruleGrant, labelReply, "refused", s.preVote(7, 3, 3).Body)
}

// The server gets a pre-vote from term 7 too early to grant it, then one tick before its own timeout, and then as a
// candidate. Its term, its vote, its role and its election timer must all be unaffected.
func TestAPreVoteChangesNothing(t *testing.T) {
	s := start(t, 3)
	for _, ticks := range []int{1, servers.Timeout - 2, 2} {
		s.Ticks(ticks)
		before, left := s.Status(), s.TicksLeft()
		s.preVote(7, 2, 2)
		expect(s, ruleNoChange, lang.Text{EN: "term", ZH: "任期"}, before.Term, s.Status().Term)
		expect(s, ruleNoChange, lang.Text{EN: "vote", ZH: "投給了誰（0表示沒有投）"}, before.VotedFor, s.Status().VotedFor)
		expect(s, ruleNoChange, labelRole, before.Role, s.Status().Role)
		expect(s, ruleNoChange, labelTicksLeft, left, s.TicksLeft())
	}
}

// A server in term 2 gets three pre-vote requests in term 7. It refuses the first, which comes too early, and the
// second, whose last entry is 1/t1, and replies in its own term. It grants the third, and replies in term 7.
func TestAGrantedPreVoteEchoesTheTerm(t *testing.T) {
	s := start(t, 3)
	refusal := lang.Text{EN: "term of the refusal", ZH: "拒絕時，回應中的任期"}
	expect(s, ruleReply, refusal, 2, s.preVote(7, 2, 2).Term)
	s.Ticks(servers.Shortest)
	expect(s, ruleReply, refusal, 2, s.preVote(7, 1, 1).Term)
	expect(s, ruleReply, lang.Text{EN: "term of the grant", ZH: "同意時，回應中的任期"}, 7, s.preVote(7, 2, 2).Term)

	// A reply does not replace one that is still waiting for the disk.
	s.Receive(2, 2, &paper.PreVote{})
	s.Receive(3, 2, &paper.PreVote{})
	expect(s, ruleReply, lang.Text{EN: "PreVoteReply to", ZH: "PreVoteReply的接收方"},
		"[2 3]", s.sentTo(paper.KindPreVoteReply))
}
