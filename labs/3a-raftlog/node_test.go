package raftlog

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/labs/internal/explain"

	"github.com/stretchr/testify/require"
)

// disk is a node's storage. It reports the voters 1, 2 and 3 from the start. No entries or snapshot are needed
// to set up the cluster, so every log can begin at index 1.
type disk struct{ *raft.MemoryStorage }

func (d disk) InitialState() (pb.HardState, pb.ConfState, error) {
	hs, _, err := d.MemoryStorage.InitialState()
	return hs, pb.ConfState{Voters: []uint64{1, 2, 3}}, err
}

// node is the node under test. The test itself plays the other nodes.
type node struct {
	*raft.RawNode
	*explain.Story // the steps of the test so far
	disk           disk
}

// start returns a node whose stored log has one entry for each of the given terms, starting at index 1.
// The node is in the term of its last entry, or in term 1 if its log is empty.
func start(t testing.TB, id uint64, terms ...uint64) *node {
	t.Helper()
	n := &node{Story: explain.Begin(t), disk: disk{raft.NewMemoryStorage()}}
	term := uint64(1)
	if len(terms) > 0 {
		term = slices.Max(terms)
	}

	require.NoError(t, n.disk.SetHardState(pb.HardState{Term: term}))
	require.NoError(t, n.disk.Append(entries(1, terms...)))

	rn, err := raft.NewRawNode(&raft.Config{
		ID: id, ElectionTick: 10, HeartbeatTick: 1, Storage: n.disk, MaxSizePerMsg: 1 << 20, MaxInflightMsgs: 16,
		Logger: raft.DiscardLogger(), RandIntn: func(int) int { return 0 },
	})
	require.NoError(t, err)
	n.RawNode = rn
	n.Tell(lang.Text{
		EN: "node %d starts in term %d with the log %s",
		ZH: "節點%d啟動，任期是%d，日誌是%s",
	}, id, term, show(entries(1, terms...)))
	return n
}

// entries returns one entry for each of the given terms, with consecutive indexes that start at first.
func entries(first uint64, terms ...uint64) (list []pb.Entry) {
	for i, term := range terms {
		index := first + uint64(i)
		list = append(list, pb.Entry{Index: index, Term: term, Data: fmt.Appendf(nil, "%d of term %d", index, term)})
	}
	return list
}

// show formats entries as index and term, such as "[1/t1 2/t3]", which is the raft package's notation.
func show(list []pb.Entry) string {
	var b strings.Builder
	for _, e := range list {
		fmt.Fprintf(&b, "%d/t%d ", e.Index, e.Term)
	}
	return "[" + strings.TrimSpace(b.String()) + "]"
}

// run calls input and adds what to the story. If input violates an invariant, the test fails with an explanation.
func (n *node) run(what explain.Words, input func()) {
	n.T.Helper()
	n.Run(what, func(string) string { return ruleInvariants }, input)
	n.Tell("%s", what)
}

// receive delivers a message from another node.
func (n *node) receive(m pb.Message) {
	n.T.Helper()
	m.To = n.Status().ID
	what := explain.Sprintf(lang.Text{EN: "receives %s", ZH: "收到%s"}, raft.DescribeMessage(m))
	n.run(what, func() { require.NoError(n.T, n.Step(m)) })
}

// receiveAppend delivers a MsgApp from the leader with the given ID and term. The preceding entry has index prev
// and term prevTerm, and the message carries one new entry for each of the terms.
func (n *node) receiveAppend(from, term, prev, prevTerm uint64, terms ...uint64) {
	n.T.Helper()
	n.receive(pb.Message{
		Type: pb.MsgApp, From: from, Term: term,
		Index: prev, LogTerm: prevTerm, Entries: entries(prev+1, terms...),
	})
}

// takeReady returns the next Ready without saving it. Call finishWrite to save it.
func (n *node) takeReady() (rd raft.Ready) {
	n.T.Helper()
	n.run(explain.Phrase(lang.Text{EN: "hands out a Ready", ZH: "交出一個Ready"}), func() { rd = n.Ready() })
	n.Tell(lang.Text{EN: "it asks to save %s", ZH: "這個Ready要求保存%s"}, show(rd.Entries))
	return rd
}

// finishWrite saves the Ready's snapshot, state and entries, and then calls Advance.
func (n *node) finishWrite(rd raft.Ready) {
	n.T.Helper()
	what := lang.Text{EN: "is told that %s are written", ZH: "上層程式保存了%s，並呼叫Advance"}
	n.run(explain.Sprintf(what, show(rd.Entries)), func() {
		require.NoError(n.T, n.disk.Save(rd))
		n.Advance(rd)
	})
}

// writeReady takes the next Ready, saves it immediately, and returns it.
func (n *node) writeReady() raft.Ready {
	n.T.Helper()
	rd := n.takeReady()
	n.finishWrite(rd)
	return rd
}

// stored returns the entries that are on disk.
func (n *node) stored() []pb.Entry {
	last, err := n.disk.LastIndex()
	require.NoError(n.T, err)
	if last == 0 {
		return nil
	}
	list, err := n.disk.Entries(1, last+1, 1<<30)
	require.NoError(n.T, err)
	return list
}

// answer saves the next Ready and returns its last message of the given type. The test fails if there is none.
func (n *node) answer(kind pb.MessageType) (found pb.Message) {
	n.T.Helper()
	rd := n.writeReady()
	for _, m := range slices.Backward(rd.Messages) {
		if m.Type == kind {
			n.Tell(lang.Text{EN: "it answers: %s", ZH: "發出回應%s"}, raft.DescribeMessage(m))
			return m
		}
	}
	expect(n, ruleAnswer, explain.Sprintf(lang.Text{EN: "messages of type %v", ZH: "%v訊息的數量"}, kind), 1, 0)
	return found
}

// expect fails the test with an explanation unless want and got print the same.
var expect = explain.Expect

// These labels say which value a failed call to expect was checking.
var (
	labelEntriesToSave = lang.Text{EN: "entries that the Ready asks to save", ZH: "Ready要求保存的條目"}
	labelHint          = lang.Text{EN: "hint, index/term", ZH: "提示（RejectHint和LogTerm）"}
	labelOnDisk        = lang.Text{EN: "on disk", ZH: "磁碟上的條目"}
	labelRefused       = lang.Text{EN: "refused", ZH: "是否拒絕"}
)

// refuses sends a MsgApp from node 3 whose preceding entry has index prev and term prevTerm. The message also has a
// new entry and a commit index. The node must refuse it and keep its log, and refuses returns the response.
func (n *node) refuses(prev, prevTerm uint64) pb.Message {
	n.T.Helper()
	last := n.LogStatus().Last
	n.receive(pb.Message{
		Type: pb.MsgApp, From: 3, Term: 99,
		Index: prev, LogTerm: prevTerm, Entries: entries(prev+1, 98), Commit: prev + 1,
	})
	m := n.answer(pb.MsgAppResp)
	expect(n, ruleRefuse, labelRefused, true, m.Reject)
	expect(n, ruleRefuse, lang.Text{EN: "last index of the log", ZH: "日誌的最後一個索引"}, last, n.LogStatus().Last)
	return m
}
