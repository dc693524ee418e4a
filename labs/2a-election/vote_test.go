package election

import (
	"fmt"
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

// transfer is like newer, but the leader has asked the candidate to take over, so s.disrupts is false for it.
var transfer = &paper.RequestVote{LastLogIndex: 1, LastLogTerm: 1, Transfer: true}

// expectVote delivers a request from a candidate in the given term, and checks whether the server grants its vote.
func (s *server) expectVote(rule string, from, term uint64, request *paper.RequestVote, want bool) {
	s.T.Helper()
	granted, _ := s.answer(from, term, request)
	expect(s, rule, labelGranted, want, granted)
}

// After a server has voted for server 3, it refuses servers 2 and 4 in the same term, but still grants a repeated
// request from server 3. The numbers in s.expectVote are the candidate and its term. The request named "newer"
// describes a log that is ahead of the voter's.
func TestOneVotePerTerm(t *testing.T) {
	s := start(t, 5, servers.InTerm(7))
	s.expectVote(ruleOneVote, 3, 7, newer, true)
	expect(s, ruleOneVote, labelVote, 3, s.Status().VotedFor)

	s.expectVote(ruleOneVote, 2, 7, newer, false)
	s.expectVote(ruleOneVote, 4, 7, transfer, false)

	s.Tell(lang.Text{EN: "the reply to server 3 was lost, so it asks again", ZH: "節點3沒收到回應，所以再問一次"})
	s.expectVote(ruleOneVote, 3, 7, newer, true)

	// A candidate has given its vote to itself.
	s.campaigns(7)
	s.expectVote(ruleOneVote, 3, 8, newer, false)
}

// A vote for server 3 in term 7 does not prevent a vote for server 2 in term 8. The numbers in each call are the
// candidate and its term. The request named "newer" describes a log that is ahead of the voter's.
func TestEachTermHasItsOwnVote(t *testing.T) {
	s := start(t, 5, servers.InTerm(7))
	s.answer(3, 7, newer)
	s.expectVote(ruleNewTerm, 2, 8, newer, true)
	expect(s, ruleNewTerm, labelVote, 2, s.Status().VotedFor)
}

// Server 3 asks for a vote in term 2, and its log is up to date. The reply must wait until that term and vote are on
// disk. So must the replies to a duplicate of the request and to server 2, which both arrive before the save.
func TestAVoteIsSavedBeforeItIsSent(t *testing.T) {
	s := start(t, 3, servers.InTerm(1))
	s.Output()
	s.Receive(3, 2, newer)
	s.Receive(3, 2, newer)
	s.Receive(2, 2, newer)
	out := s.Output()
	replies, afterSave := servers.Sent(out, paper.KindRequestVoteReply)
	expect(s, ruleAnswer, lang.Text{EN: "replies to", ZH: "回應的接收方"}, "[2 3 3]", servers.Receivers(replies))
	expect(s, ruleSaved, lang.Text{EN: "all replies wait for the save", ZH: "回應是否都等到落盤才發出"}, true, afterSave)
	saved := paper.HardState{}
	if out.Save.State != nil {
		saved = *out.Save.State
	}
	expect(s, ruleSaved, lang.Text{EN: "saved", ZH: "落盤的任期和投票"}, paper.HardState{CurrentTerm: 2, VotedFor: 3}, saved)
}

// A server votes only for a candidate whose log is at least as up to date as its own. The column "mine" lists the
// terms of the voter's entries, and "want" says whether the vote is granted. The result is the same if a snapshot has
// replaced the voter's entries, and in a leadership transfer.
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
			for _, variant := range []struct {
				snapshot int
				transfer bool
			}{{0, false}, {len(c.mine), false}, {0, true}} {
				s := start(t, 3, servers.WithLog(c.mine...), withSnapshot(variant.snapshot))
				request := &paper.RequestVote{LastLogIndex: c.index, LastLogTerm: c.term, Transfer: variant.transfer}
				granted, _ := s.answer(2, 9, request)
				what := explain.Sprintf(lang.Text{EN: "granted (%s)", ZH: "是否同意投票（%s）"}, explain.Phrase(c.reason))
				expect(s, ruleUpTo, what, c.want, granted)
			}
		})
	}
}

// A follower or a pre-candidate resets its timer each time it grants its vote, also for a repeated request. The
// candidate has not won yet, so it does not count as the leader.
//
// This test sets the server's private role, because starting a pre-vote would need task 2A.1.
func TestGrantingAVoteResetsTheTimer(t *testing.T) {
	for _, role := range []paper.Role{paper.Follower, paper.PreCandidate} {
		s := start(t, 3, servers.InTerm(2))
		*(*paper.Role)(reflect.ValueOf(s.Server.Server).Elem().FieldByName("role").Addr().UnsafePointer()) = role
		for range 2 {
			s.Ticks(timeout - 1)
			s.expectVote(ruleOneVote, 3, 2, newer, true)
			expect(s, ruleTimer, labelTicksLeft, timeout, s.TicksLeft())
			expect(s, ruleTimer, labelLeader, 0, s.Status().Leader)
		}
	}
}

// refuses lets three ticks pass, and delivers a request from server 3 that must be refused because of the given rule.
// The refusal must leave the timer and the rest of the server's state as they were.
func (s *server) refuses(rule string, request *paper.RequestVote) {
	s.T.Helper()
	s.Ticks(3)
	before, left := s.Status(), s.TicksLeft()
	s.expectVote(rule, 3, before.Term, request, false)
	expect(s, ruleRefused, labelTicksLeft, left, s.TicksLeft())
	expect(s, ruleRefused, "Status", fmt.Sprintf("%+v", before), fmt.Sprintf("%+v", s.Status()))
}

// The server refuses server 3 for each possible reason: the log of server 3 is empty, server 2 already has the vote,
// the server is a candidate itself, or it has just heard from a leader.
func TestRefusingAVoteDoesNotResetTheTimer(t *testing.T) {
	s := start(t, 3, servers.WithLog(1), servers.InTerm(2))
	s.refuses(ruleUpTo, &paper.RequestVote{})
	s.answer(2, 2, newer)
	s.refuses(ruleOneVote, newer)
	s.campaigns(2)
	s.refuses(ruleOneVote, newer)

	s = start(t, 3, withCheckQuorum)
	s.Receive(2, 2, &paper.AppendEntries{})
	s.refuses(ruleDisrupt, newer)
}

// With CheckQuorum, a server refuses its vote for a minimum election timeout after it has heard from a leader. A
// vote that it has already granted is still granted again if the same candidate repeats the request. Here server 2
// is the leader, and server 3 is the candidate.
func TestNoVoteWhileALeaderIsActive(t *testing.T) {
	s := start(t, 3, servers.InTerm(2), withCheckQuorum)
	s.Receive(2, 2, &paper.AppendEntries{})
	s.expectVote(ruleDisrupt, 3, 2, newer, false)

	s.Ticks(shortest)
	s.expectVote(ruleDisrupt, 3, 2, newer, true)

	s.Receive(2, 2, &paper.AppendEntries{})
	s.expectVote(ruleDisrupt, 3, 2, newer, true)

	// Only s.disrupts decides. It is also true with LeaseRead, and right after a start, when no leader is known yet.
	// It is false for a leadership transfer, and if neither option is set.
	s = start(t, 3, servers.InTerm(2), func(c *paper.Config, _ *paper.Stored) { c.LeaseRead = true })
	s.expectVote(ruleDisrupt, 3, 2, newer, false)
	s.expectVote(ruleDisrupt, 3, 2, transfer, true)

	s = start(t, 3)
	s.Receive(2, 2, &paper.AppendEntries{})
	s.expectVote(ruleDisrupt, 3, 2, newer, true)
}
