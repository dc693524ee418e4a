package raftlog

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/labs/internal/explain"
)

// Task 3A.1: comparing logs. In these tests, a candidate asks node 1 for its vote.

// voteCases lists pairs of a voter's log and a candidate's last entry, and whether the vote should be granted.
var voteCases = []struct {
	reason      lang.Text
	mine        []uint64
	index, term uint64 // the candidate's last entry
	want        bool
}{
	{lang.Text{EN: "empty, like the voter's", ZH: "和本節點的都是空的"}, nil, 0, 0, true},
	{lang.Text{EN: "equal to the voter's", ZH: "和本節點的相同"}, []uint64{1, 2}, 2, 2, true},
	{lang.Text{EN: "longer, with the same last term", ZH: "更長，最後一個條目的任期相同"}, []uint64{1, 2}, 3, 2, true},
	{lang.Text{EN: "shorter, with the same last term", ZH: "更短，最後一個條目的任期相同"}, []uint64{1, 2, 2}, 2, 2, false},
	{lang.Text{EN: "shorter, with a later last term", ZH: "更短，但最後一個條目的任期更大"}, []uint64{1, 1, 1, 1}, 2, 2, true},
	{lang.Text{EN: "longer, with an earlier last term", ZH: "更長，但最後一個條目的任期更小"}, []uint64{1, 3}, 9, 2, false},
	{lang.Text{EN: "empty, unlike the voter's", ZH: "是空的，而本節點有條目"}, []uint64{1}, 0, 0, false},
}

// checkVotes runs all the cases with the given types of request and response.
func checkVotes(t *testing.T, request, response pb.MessageType) {
	for _, c := range voteCases {
		t.Run(c.reason.EN, func(t *testing.T) {
			n := start(t, 1, c.mine...)
			n.receive(pb.Message{Type: request, From: 2, Term: 9, Index: c.index, LogTerm: c.term})
			granted := !n.answer(response).Reject

			what := lang.Text{EN: "%v is granted (the candidate's log is %s)", ZH: "是否同意%v（Candidate的日誌%s）"}
			expect(n, ruleUpTo, explain.Sprintf(what, request, explain.Phrase(c.reason)), c.want, granted)
		})
	}
}

// A node grants a vote only if the candidate's log is at least as up to date as its own. See voteCases for the logs.
func TestAVoteGoesToAnUpToDateLog(t *testing.T) { checkVotes(t, pb.MsgVote, pb.MsgVoteResp) }

// A node grants a pre-vote only if the candidate's log is at least as up to date as its own. See voteCases for the
// logs.
func TestAPreVoteHasTheSameRule(t *testing.T) { checkVotes(t, pb.MsgPreVote, pb.MsgPreVoteResp) }
