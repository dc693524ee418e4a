package election

import (
	"testing"

	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/explain"
	"insideetcd/labs/servers"
)

// Task 2.1.2: granting a vote. Server 1 is asked by others.

// newer is a request whose log is newer by term and by index, so that a mistake in upToDate does not fail
// the tests of other rules.
var newer = &paper.RequestVote{LastLogIndex: 1, LastLogTerm: 1}

func TestOneVoteATerm(t *testing.T) {
	s := start(t, 5, servers.InTerm(7))
	granted, _ := s.answer(3, 7, newer)
	expect(s, ruleOneVote, "the vote for 3 is granted", true, granted)
	expect(s, ruleOneVote, "vote", 3, s.Status().VotedFor)
	granted, _ = s.answer(2, 7, newer)
	expect(s, ruleOneVote, "the vote for 2 is granted", false, granted)
	expect(s, ruleOneVote, "vote", 3, s.Status().VotedFor)
	granted, _ = s.answer(3, 7, newer)
	expect(s, ruleOneVote, "the vote for 3, who asks again because the answer was lost, is granted", true, granted)
}

func TestEachTermHasItsOwnVote(t *testing.T) {
	s := start(t, 5, servers.InTerm(7))
	s.answer(3, 7, newer)
	granted, _ := s.answer(2, 8, newer)
	expect(s, ruleNewTerm, "the vote for 2 is granted", true, granted)
	expect(s, ruleNewTerm, "term", 8, s.Status().Term)
	expect(s, ruleNewTerm, "vote", 2, s.Status().VotedFor)
}

func TestAVoteIsSavedBeforeItIsSent(t *testing.T) {
	s := start(t, 3, servers.InTerm(1))
	s.Output()
	s.Receive(3, 2, newer)
	out := s.Output()
	_, afterSave := servers.Sent(out, paper.KindRequestVoteReply)
	expect(s, ruleSaved, "the reply waits for the save", true, afterSave)
	saved := paper.HardState{}
	if out.Save.State != nil {
		saved = *out.Save.State
	}
	expect(s, ruleSaved, "saved", paper.HardState{CurrentTerm: 2, VotedFor: 3}, saved)
}

func TestOnlyAnUpToDateLogGetsTheVote(t *testing.T) {
	for _, c := range []struct {
		reason      string
		mine        []uint64
		index, term uint64 // of the candidate's last entry
		want        bool
	}{
		{"both logs are empty", nil, 0, 0, true},
		{"the same last entry", []uint64{1, 2}, 2, 2, true},
		{"the same last term and longer", []uint64{1, 2}, 3, 2, true},
		{"the same last term and shorter", []uint64{1, 2, 2}, 2, 2, false},
		{"a later last term and shorter", []uint64{1, 1, 1, 1}, 2, 2, true},
		{"an earlier last term and longer", []uint64{1, 3}, 9, 2, false},
		{"an empty log", []uint64{1}, 0, 0, false},
	} {
		t.Run(c.reason, func(t *testing.T) {
			s := start(t, 3, servers.WithLog(c.mine...))
			granted, _ := s.answer(2, 9, &paper.RequestVote{LastLogIndex: c.index, LastLogTerm: c.term})
			expect(s, ruleUpTo, explain.Sprintf("granted (%s)", explain.Phrase(c.reason)), c.want, granted)
			if !c.want {
				expect(s, ruleUpTo, "vote", 0, s.Status().VotedFor)
			}
		})
	}
}

func TestGrantingAVoteResetsTheTimer(t *testing.T) {
	s := start(t, 3)
	s.Ticks(timeout - 1)
	granted, _ := s.answer(3, 2, newer)
	expect(s, ruleOneVote, "granted", true, granted)
	s.Ticks(timeout - 1)
	expect(s, ruleTimer, "role", paper.Follower, s.Status().Role)
}

func TestNoVoteWhileALeaderIsHeard(t *testing.T) {
	s := start(t, 3, servers.InTerm(2), withCheckQuorum)
	s.Receive(2, 2, &paper.AppendEntries{})
	granted, _ := s.answer(3, 2, newer)
	expect(s, ruleDisrupt, "granted", false, granted)
	s.Ticks(shortest)
	granted, _ = s.answer(3, 2, newer)
	expect(s, ruleDisrupt, "granted", true, granted)
	s.Receive(2, 2, &paper.AppendEntries{})
	granted, _ = s.answer(3, 2, newer)
	expect(s, ruleDisrupt, "granted again", true, granted)
}

func TestAVoteNamesItsRule(t *testing.T) {
	s := start(t, 3)
	s.Receive(3, 2, newer)
	s.ExpectFired(paper.RuleRequestVote2)
}
