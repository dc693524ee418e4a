package raftlog

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/labs/internal/explain"

	"github.com/stretchr/testify/require"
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
	{lang.Text{EN: "shorter, with a later last term", ZH: "更短，但最後一個條目的任期更大"}, []uint64{1, 1, 1, 1}, 2, 5, true},
	{lang.Text{EN: "longer, with an earlier last term", ZH: "更長，但最後一個條目的任期更小"}, []uint64{1, 3}, 5000, 2, false},
	{lang.Text{EN: "as long, with a later last term", ZH: "一樣長，但最後一個條目的任期更大"}, []uint64{1, 2}, 2, 3, true},
	{lang.Text{EN: "as long, with an earlier last term", ZH: "一樣長，但最後一個條目的任期更小"}, []uint64{1, 3}, 2, 2, false},
	{lang.Text{EN: "shorter, with an earlier last term", ZH: "更短，最後一個條目的任期也更小"}, []uint64{1, 1, 3}, 2, 2, false},
	{lang.Text{EN: "empty, unlike the voter's", ZH: "是空的，而本節點有條目"}, []uint64{1}, 0, 0, false},
}

// A starter returns node 1 with a log whose entries have the given terms. Starters differ in where the log is kept.
type starter func(t *testing.T, terms []uint64) *node

// inStorage is a starter whose node has saved all of its entries.
func inStorage(t *testing.T, terms []uint64) *node { return start(t, 1, terms...) }

// inUnstable is a starter whose node has just received its entries, and has not saved them yet.
func inUnstable(t *testing.T, terms []uint64) *node {
	n := start(t, 1)
	n.receiveAppend(2, 50, 0, 0, terms...)
	return n
}

// compacted is a starter whose node has compacted all of its entries.
func compacted(t *testing.T, terms []uint64) *node {
	n := start(t, 1, terms...)
	if len(terms) > 0 {
		require.NoError(t, n.disk.Compact(uint64(len(terms))))
		n.Tell(lang.Text{EN: "its whole log is compacted", ZH: "日誌中的條目全部被壓縮了"})
	}
	return n
}

// checkVotes runs all the cases with the given types of request and response.
func checkVotes(t *testing.T, request, response pb.MessageType, startVoter starter) {
	for _, c := range voteCases {
		t.Run(c.reason.EN, func(t *testing.T) {
			n := startVoter(t, c.mine)
			n.receive(pb.Message{Type: request, From: 2, Term: 99, Index: c.index, LogTerm: c.term})
			granted := !n.answer(response).Reject

			what := lang.Text{EN: "%v is granted (the candidate's log is %s)", ZH: "是否同意%v（Candidate的日誌%s）"}
			expect(n, ruleUpTo, explain.Sprintf(what, request, explain.Phrase(c.reason)), c.want, granted)
		})
	}
}

// A node grants a vote only if the candidate's log is at least as up to date as its own, even if its own has been
// compacted. See voteCases for the logs.
func TestAVoteGoesToAnUpToDateLog(t *testing.T) {
	checkVotes(t, pb.MsgVote, pb.MsgVoteResp, inStorage)
	checkVotes(t, pb.MsgVote, pb.MsgVoteResp, compacted)
}

// A node grants a pre-vote only if the candidate's log is at least as up to date as its own. See voteCases for the
// logs.
func TestAPreVoteHasTheSameRule(t *testing.T) {
	checkVotes(t, pb.MsgPreVote, pb.MsgPreVoteResp, inStorage)
}
