package traffic

import (
	"fmt"
	"testing"
	"testing/synctest"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// Task 4A.2: reporting lost messages. In these tests, member b accepts nothing, so member a's queues fill up
// and further messages are dropped.

// If a message is dropped because its queue is full, raft must be told that the peer is unreachable. The same goes
// for a POST that fails, whatever the type of the message.
func TestADroppedMessageIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := startPair(t)
		defer stopPair(a, b)
		stream := b.dial("message") // The test never reads from this stream.
		defer stream.Close()

		large := make([]byte, 1<<20)
		sent := 0
		// The queue holds 256 MiB. These messages share one buffer, so the test needs little memory.
		for range 3 * 256 {
			proposal := []pb.Entry{{Data: large}}
			a.Tr.Send([]pb.Message{{Type: pb.MsgProp, From: uint64(me), To: uint64(other), Entries: proposal}})
			sent++
		}
		a.Tell(lang.Text{
			EN: "b has opened the message stream and reads nothing; a sends it %d proposals of 1 MiB",
			ZH: "b建立了message stream，卻一直不讀；a給它發了%d個1 MiB的提案，佇列放不下",
		}, sent)

		unreachable, _ := a.Reports()
		expect(a, ruleReported, lang.Text{
			EN: "b was reported unreachable more than 256 times, but not for every message",
			ZH: "報告不可達的次數是否多於256，又少於發出的條數",
		}, true, unreachable > 256 && unreachable < sent)
	})

	synctest.Test(t, func(t *testing.T) {
		a := start(t, network(t), me)
		defer a.Stop()
		a.Tr.AddPeer(other, nil)
		a.Tell(lang.Text{EN: "a knows no URL for b, so every POST fails", ZH: "a不知道b的URL，所以每個POST都會失敗"})

		for i, typ := range []pb.MessageType{
			pb.MsgApp, pb.MsgApp, pb.MsgAppResp, pb.MsgHeartbeat, pb.MsgHeartbeatResp, pb.MsgVote, pb.MsgProp,
		} {
			a.Tr.Send([]pb.Message{{Type: typ, From: uint64(me), To: uint64(other), Entries: newEntries(1, 1, i)}})
			a.Tell(lang.Text{EN: "a sends a %v with %d entries", ZH: "a發出一條%v，帶著%d個條目"}, typ, i)
			unreachable, snapshots := a.Reports()
			expect(a, ruleReported, lang.Text{EN: "reports that b is unreachable", ZH: "報告b不可達的次數"}, i+1, unreachable)
			expect(a, ruleSnap, lang.Text{EN: "snapshot outcomes reported to raft", ZH: "報告的快照結果"}, "[]", snapshots)
		}
	})
}

var labelOutcomes = lang.Text{EN: "outcomes reported for snapshots to b", ZH: "為發給b的快照報告的結果"}

func TestADroppedSnapshotIsReportedAsFailed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := startPair(t)
		defer stopPair(a, b)

		for range pipelineHolds {
			a.Tr.Send([]pb.Message{{Type: pb.MsgSnap, From: uint64(me), To: uint64(other), Term: 1}})
			synctest.Wait()
		}
		a.Tell(lang.Text{
			EN: "b answers no request; a sends %d snapshots without a database, which is what the pipeline holds",
			ZH: "b不回應任何POST；a發出%d條不帶資料庫的MsgSnap，恰好塞滿pipeline",
		}, pipelineHolds)
		unreachable, snapshots := a.Reports()
		expect(a, ruleReported, lang.Text{EN: "raft was told", ZH: "raft收到的報告（不可達的次數、快照的結果）"},
			"0 unreachable, []", fmt.Sprintf("%d unreachable, %v", unreachable, snapshots))

		a.Tr.Send([]pb.Message{{Type: pb.MsgSnap, From: uint64(me), To: uint64(other), Term: 1}})
		a.Tell(lang.Text{EN: "and one more", ZH: "a又發出一條MsgSnap"})
		unreachable, snapshots = a.Reports()
		expect(a, ruleReported, lang.Text{EN: "reports that b is unreachable", ZH: "報告b不可達的次數"}, 1, unreachable)
		expect(a, ruleSnap, labelOutcomes, []raft.SnapshotStatus{raft.SnapshotFailure}, snapshots)

		close(b.hold)
		synctest.Wait()
	})

	// A snapshot is also dropped if its recipient is not a peer.
	synctest.Test(t, func(t *testing.T) {
		a := start(t, network(t), me)
		defer a.Stop()
		a.Tr.Send([]pb.Message{{Type: pb.MsgSnap, To: uint64(other)}})
		a.Tell(lang.Text{EN: "a sends a snapshot to b, which is not among its peers", ZH: "a給b發出一條MsgSnap，但b不在a的peer列表中"})
		_, snapshots := a.Reports()
		expect(a, ruleSnap, labelOutcomes, []raft.SnapshotStatus{raft.SnapshotFailure}, snapshots)
	})
}
