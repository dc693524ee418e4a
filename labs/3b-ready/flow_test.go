package ready

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch03-etcdraft/tracker"
	"insideetcd/labs/internal/explain"

	"github.com/stretchr/testify/require"
)

// Task 3B.3: flow control.

// The leader pauses sending entries to a member while a probe is unanswered, the window is full, or a snapshot is in
// flight. The same holds for a learner. The window here holds 2 messages or 100 bytes, and row.bytes lists the sizes
// of the messages in it.
func TestWhenAMemberIsPaused(t *testing.T) {
	for _, row := range []struct {
		state     tracker.StateType
		probeSent bool
		bytes     []uint64
		paused    bool
	}{
		{state: tracker.StateProbe},
		{state: tracker.StateProbe, probeSent: true, paused: true},
		{state: tracker.StateReplicate, bytes: []uint64{99}},
		{state: tracker.StateReplicate, bytes: []uint64{10, 10}, paused: true},
		{state: tracker.StateReplicate, bytes: []uint64{100}, paused: true},
		{state: tracker.StateReplicate, bytes: []uint64{150}, paused: true},
		{state: tracker.StateSnapshot, paused: true},
	} {
		s := explain.Begin(t)
		s.Tell(lang.Text{
			EN: "%v, ProbeSent %t; a window of 2 messages or 100 bytes holds messages of %v bytes",
			ZH: "狀態是%v，ProbeSent為%t；視窗的上限是2個訊息或100位元組，各個在途訊息的位元組數是%v",
		}, row.state, row.probeSent, row.bytes)
		window := tracker.NewInflights(2, 100)
		pr := tracker.Progress{State: row.state, ProbeSent: row.probeSent, Next: 1, Inflights: window}
		for _, size := range row.bytes {
			pr.Inflights.Add(pr.Next, size)
			pr.Next++
		}
		expect(s, rulePaused, "IsPaused", row.paused, pr.IsPaused())

		s.Tell(lang.Text{EN: "the same member is a learner", ZH: "把這個節點改成Learner，其他不變"})
		pr.IsLearner = true
		expect(s, rulePaused, "IsPaused", row.paused, pr.IsPaused())
	}
}

// Sending a probe sets ProbeSent, but neither advances Next nor uses the window. The leader's log ends at 3, and its
// first probe carries the entries 2 and 3. Node 2 acknowledges those and then becomes unreachable, so the second
// probe is a MsgApp without entries, written as "[[]]".
func TestOneProbeAtATime(t *testing.T) {
	n := probing(t, 3, 3)
	expectProbe := func(next int) {
		t.Helper()
		pr := n.Status().Progress[2]
		expect(n, ruleProbe, "ProbeSent", true, pr.ProbeSent)
		expect(n, ruleProbe, "Next", next, pr.Next)
		expect(n, ruleProbe, lang.Text{EN: "messages in the window", ZH: "在途訊息的數量"}, 0, pr.Inflights.Count())
	}
	expectProbe(2)

	n.acknowledge(2, 3)
	n.Tell(lang.Text{EN: "node 2 is reported as unreachable", ZH: "上層程式報告節點2連不上"})
	n.ReportUnreachable(2)
	n.expectSent(ruleProbe, "[[]]", n.answerHeartbeat())
	expectProbe(4)
}

// The window holds three messages of two entries each. A message leaves the window only when its last entry is
// acknowledged, and the leader then sends another one. While the window is full, only an empty MsgApp is sent.
//
// The leader's log ends at 15, and each entry has 10 bytes, except that the last one is empty. The call
// acknowledge(node, index) returns what the leader then sends. In expectSent, each inner list holds the entries of
// one MsgApp to node 2.
func TestTheWindowSlides(t *testing.T) {
	n := probing(t, 15, 3)
	n.expectSent(ruleWindow, "[[4 5] [6 7] [8 9]]", n.acknowledge(2, 3))
	n.expectSent(ruleWindow, "[]", n.acknowledge(2, 4))
	n.expectSent(ruleWindow, "[[]]", n.answerHeartbeat())
	n.expectSent(ruleWindow, "[[10 11] [12 13]]", n.acknowledge(2, 7))
	n.expectSent(ruleWindow, "[[14 15]]", n.acknowledge(2, 11))
	what := lang.Text{EN: "bytes in the window (entry 15 has no data)", ZH: "在途訊息的總位元組數（條目15沒有資料）"}
	expect(n, ruleWindow, what, 30, n.Status().Progress[2].Inflights.Bytes())

	// A learner has a window too, and a window can reach its limit of bytes before its limit of messages.
	n = probing(t, 15, 3, func(c *raft.Config) { c.MaxInflightBytes = 40 })
	n.ApplyConfChange(pb.ConfChange{Type: pb.ConfChangeAddLearnerNode, NodeID: 2})
	n.Tell(lang.Text{
		EN: "node 2 becomes a learner; its window is also limited to 40 bytes",
		ZH: "節點2變成Learner；它的視窗還有40位元組的上限",
	})
	n.expectSent(ruleWindow, "[[4 5] [6 7]]", n.acknowledge(2, 3))
}

// The leader's log ends at 8. After node 2 has acknowledged entry 3, the entries 4 to 8 fill its window, even though
// entry 8 has no data. When node 3 makes entry 8 committed, node 2 is sent nothing ("[]") for as long as its window
// is full. Once there is room, it gets the commit index in a MsgApp without entries ("[[]]").
func TestAPausedMemberGetsTheCommitIndexLater(t *testing.T) {
	n := probing(t, 8, 3)
	n.Tell(lang.Text{EN: "entry 8 has no data", ZH: "條目8沒有資料"})
	n.expectSent(ruleWindow, "[[4 5] [6 7] [8]]", n.acknowledge(2, 3))

	n.expectSent(ruleWindow, "[]", n.acknowledge(3, 8))
	n.Tell(lang.Text{EN: "8 is committed while the window of node 2 is full", ZH: "條目8提交時，節點2的視窗是滿的"})
	n.expectSent(ruleStop, "[]", n.acknowledge(2, 4))
	n.expectSent(ruleCommit, "[[]]", n.acknowledge(2, 8))
	n.expectSent(ruleStop, "[]", n.acknowledge(2, 8)) // Nothing is left to send.
	expect(n, ruleWindow, lang.Text{EN: "messages in the window", ZH: "在途訊息的數量"},
		0, n.Status().Progress[2].Inflights.Count())
}

// Node 2 acknowledges entry 3, but entry 4 has been compacted and there is no snapshot to send instead. The leader
// must send nothing, and must not keep trying. Once there is a snapshot, it sends that snapshot only once.
func TestSendingStopsIfNothingCanBeSent(t *testing.T) {
	n := probing(t, 9, 3)
	n.acknowledge(3, 9)
	for n.HasReady() {
		n.handleReady()
	}

	require.NoError(t, n.disk.Compact(8))
	n.Tell(lang.Text{
		EN: "the log is compacted up to 8, and the snapshot is not available yet",
		ZH: "日誌已經壓縮到條目8，快照還沒有準備好",
	})
	n.expectSent(ruleStop, "[]", n.acknowledge(2, 3))
	labelAttempts := lang.Text{EN: "attempts to send a snapshot so far", ZH: "嘗試發送快照的總次數"}
	expect(n, ruleStop, labelAttempts, 1, n.disk.snapshotRequests)

	n.disk.snapshot = snapshot(8, 1, 2, 3)
	n.Tell(lang.Text{EN: "the snapshot becomes available", ZH: "快照準備好了"})
	n.acknowledge(2, 3)
	expect(n, ruleStop, labelAttempts, 2, n.disk.snapshotRequests)
}
