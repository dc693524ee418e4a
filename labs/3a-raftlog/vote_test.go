package raftlog

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/labs/internal/explain"
)

// Task 3A.1: comparing logs. Node 1 is asked for its vote.

// asked are the logs that a candidate may come with.
var asked = []struct {
	reason      lang.Text
	mine        []uint64
	index, term uint64 // of the candidate's last entry
	want        bool
}{
	{lang.Text{EN: "empty, as mine", ZH: "和本節點一樣是空的"}, nil, 0, 0, true},
	{lang.Text{EN: "equal to mine", ZH: "和本節點相同"}, []uint64{1, 2}, 2, 2, true},
	{lang.Text{EN: "of the same last term and longer", ZH: "最後的任期相同，比較長"}, []uint64{1, 2}, 3, 2, true},
	{lang.Text{EN: "of the same last term and shorter", ZH: "最後的任期相同，比較短"}, []uint64{1, 2, 2}, 2, 2, false},
	{lang.Text{EN: "of a later last term and shorter", ZH: "最後的任期較大，比較短"}, []uint64{1, 1, 1, 1}, 2, 2, true},
	{lang.Text{EN: "of an earlier last term and longer", ZH: "最後的任期較小，比較長"}, []uint64{1, 3}, 9, 2, false},
	{lang.Text{EN: "empty, and mine is not", ZH: "是空的，而本節點有條目"}, []uint64{1}, 0, 0, false},
}

func votes(t *testing.T, request, response pb.MessageType) {
	for _, c := range asked {
		t.Run(c.reason.EN, func(t *testing.T) {
			n := start(t, 1, c.mine...)
			n.receive(pb.Message{Type: request, From: 2, Term: 9, Index: c.index, LogTerm: c.term})
			expect(n, ruleUpTo, explain.Sprintf(lang.Text{EN: "%v for a log %s is granted", ZH: "是否同意%v（Candidate的日誌：%s）"}, request, explain.Phrase(c.reason)), c.want, !n.answer(response).Reject)
		})
	}
}

func TestAVoteGoesToAnUpToDateLog(t *testing.T) { votes(t, pb.MsgVote, pb.MsgVoteResp) }

func TestAPreVoteHasTheSameRule(t *testing.T) { votes(t, pb.MsgPreVote, pb.MsgPreVoteResp) }
