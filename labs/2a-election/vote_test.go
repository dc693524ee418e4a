package election

import (
	"reflect"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/servers"
)

// Task 2A.2: granting a vote. In these tests, other servers ask server 1 for its vote.

// newer is a request from a candidate whose log is ahead in both term and index, so that a mistake in upToDate
// does not fail the tests of other rules.
var newer = &paper.RequestVote{LastLogIndex: 1, LastLogTerm: 1}

// After a server has voted for server 3, it refuses server 2 in the same term, but still grants a repeated request
// from server 3. The arguments of s.answer are the candidate, its term and its request. The request named "newer"
// describes a log that is ahead of the voter's.
func TestOneVotePerTerm(t *testing.T) {
	s := start(t, 5, servers.InTerm(7))
	granted, _ := s.answer(3, 7, newer)
	expect(s, ruleOneVote, lang.Text{EN: "the vote for 3 is granted", ZH: "是否投票給節點3"}, true, granted)
	expect(s, ruleOneVote, labelVote, 3, s.Status().VotedFor)

	granted, _ = s.answer(2, 7, newer)
	expect(s, ruleOneVote, lang.Text{EN: "the vote for 2 is granted", ZH: "是否投票給節點2"}, false, granted)
	expect(s, ruleOneVote, labelVote, 3, s.Status().VotedFor)

	granted, _ = s.answer(3, 7, newer)
	what := lang.Text{
		EN: "the vote is granted again when 3 repeats its request because the reply was lost",
		ZH: "節點3沒收到回應，又問了一次，是否仍然同意",
	}
	expect(s, ruleOneVote, what, true, granted)
}

// A vote for server 3 in term 7 does not prevent a vote for server 2 in term 8. The arguments of s.answer are the
// candidate, its term and its request. The request named "newer" describes a log that is ahead of the voter's.
func TestEachTermHasItsOwnVote(t *testing.T) {
	s := start(t, 5, servers.InTerm(7))
	s.answer(3, 7, newer)
	granted, _ := s.answer(2, 8, newer)
	expect(s, ruleNewTerm, lang.Text{EN: "the vote for 2 is granted", ZH: "是否投票給節點2"}, true, granted)
	expect(s, ruleNewTerm, labelTerm, 8, s.Status().Term)
	expect(s, ruleNewTerm, labelVote, 2, s.Status().VotedFor)
}

// Server 3 asks for a vote in term 2, and its log is up to date. The reply must wait until that term and vote are on
// disk.
func TestAVoteIsSavedBeforeItIsSent(t *testing.T) {
	s := start(t, 3, servers.InTerm(1))
	s.Output()
	s.Receive(3, 2, newer)
	out := s.Output()
	_, afterSave := servers.Sent(out, paper.KindRequestVoteReply)
	expect(s, ruleSaved, lang.Text{EN: "the reply waits for the save", ZH: "回應是否等到落盤才發出"}, true, afterSave)
	saved := paper.HardState{}
	if out.Save.State != nil {
		saved = *out.Save.State
	}
	expect(s, ruleSaved, lang.Text{EN: "saved", ZH: "落盤的任期和投票"}, paper.HardState{CurrentTerm: 2, VotedFor: 3}, saved)
}

// A server votes only for a candidate whose log is at least as up to date as its own. The column "mine" lists the
// terms of the voter's entries, and "want" says whether the vote is granted.
func TestOnlyAnUpToDateLogGetsTheVote(t *testing.T) {
	for _, c := range []struct {
		reason      lang.Text
		mine        []uint64
		index, term uint64 // the candidate's last entry
		want        bool
	}{
		{lang.Text{EN: "both logs are empty", ZH: "兩份日誌都是空的"}, nil, 0, 0, true},
		{lang.Text{EN: "the same last entry", ZH: "最後一個條目相同"}, []uint64{1, 2}, 2, 2, true},
		{
			lang.Text{EN: "a longer log with the same last term", ZH: "最後一個條目的任期相同，Candidate的日誌更長"},
			[]uint64{1, 2}, 3, 2, true,
		},
		{
			lang.Text{EN: "a shorter log with the same last term", ZH: "最後一個條目的任期相同，Candidate的日誌更短"},
			[]uint64{1, 2, 2}, 2, 2, false,
		},
		{
			lang.Text{EN: "a shorter log with a later last term", ZH: "Candidate的日誌更短，但最後一個條目的任期更大"},
			[]uint64{1, 1, 1, 1}, 2, 2, true,
		},
		{
			lang.Text{EN: "a longer log with an earlier last term", ZH: "Candidate的日誌更長，但最後一個條目的任期更小"},
			[]uint64{1, 3}, 9, 2, false,
		},
		{lang.Text{EN: "an empty log", ZH: "Candidate的日誌是空的"}, []uint64{1}, 0, 0, false},
	} {
		t.Run(c.reason.EN, func(t *testing.T) {
			s := start(t, 3, servers.WithLog(c.mine...))
			granted, _ := s.answer(2, 9, &paper.RequestVote{LastLogIndex: c.index, LastLogTerm: c.term})
			what := explain.Sprintf(lang.Text{EN: "granted (%s)", ZH: "是否同意投票（%s）"}, explain.Phrase(c.reason))
			expect(s, ruleUpTo, what, c.want, granted)
			if !c.want {
				expect(s, ruleUpTo, labelVote, 0, s.Status().VotedFor)
			}
		})
	}
}

func TestGrantingAVoteResetsTheTimer(t *testing.T) {
	s := start(t, 3)
	s.Ticks(timeout - 1)
	granted, _ := s.answer(3, 2, newer)
	expect(s, ruleOneVote, labelGranted, true, granted)
	s.Ticks(timeout - 1)
	expect(s, ruleTimer, labelRole, paper.Follower, s.Status().Role)
}

// The server refuses server 3 twice: first because the log of server 3 is empty, and then because server 2 already
// has the vote. Three ticks pass before each request, and must still be on the timer afterward. The vote for server
// 2 resets the timer in between.
//
// This test reads the timer's private field, because letting the timer expire would need task 2A.1.
func TestRefusingAVoteDoesNotResetTheTimer(t *testing.T) {
	s := start(t, 3, servers.WithLog(1))
	refuses := func(rule string, request *paper.RequestVote) {
		s.Ticks(3)
		granted, _ := s.answer(3, 2, request)
		expect(s, rule, labelGranted, false, granted)

		elapsed := reflect.ValueOf(s.Server.Server).Elem().FieldByName("election").FieldByName("elapsed")
		expect(s, ruleRefused, lang.Text{EN: "ticks on the election timer", ZH: "選舉計時器已經走過的tick數"},
			3, int(elapsed.Int()))
	}
	upToDate := &paper.RequestVote{LastLogIndex: 1, LastLogTerm: 1}

	refuses(ruleUpTo, &paper.RequestVote{})
	s.answer(2, 2, upToDate)
	refuses(ruleOneVote, upToDate)
}

// With CheckQuorum, a server refuses its vote for a minimum election timeout after it has heard from a leader. A
// vote that it has already granted is still granted again if the same candidate repeats the request. Here server 2
// is the leader, and server 3 is the candidate.
func TestNoVoteWhileALeaderIsActive(t *testing.T) {
	s := start(t, 3, servers.InTerm(2), withCheckQuorum)
	s.Receive(2, 2, &paper.AppendEntries{})
	granted, _ := s.answer(3, 2, newer)
	expect(s, ruleDisrupt, labelGranted, false, granted)

	s.Ticks(shortest)
	granted, _ = s.answer(3, 2, newer)
	expect(s, ruleDisrupt, labelGranted, true, granted)

	s.Receive(2, 2, &paper.AppendEntries{})
	granted, _ = s.answer(3, 2, newer)
	expect(s, ruleDisrupt, lang.Text{EN: "granted again", ZH: "同一個Candidate再來問，是否仍然同意"}, true, granted)
}
