package traffic

import (
	"fmt"
	"testing"
	"testing/synctest"

	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// Task 4.2.2: reporting lost messages. The peer takes nothing, so queues fill; what does not fit is
// dropped.

func TestADroppedMessageIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := startPair(t)
		defer stopPair(a, b)
		stream := b.dial("message") // and never reads
		defer stream.Close()
		large := make([]byte, 1<<20)
		sent := 0
		for range 3 * 256 { // the queue holds 256 MiB, and these share their bytes
			a.Tr.Send([]pb.Message{{Type: pb.MsgProp, From: uint64(me), To: uint64(other), Entries: []pb.Entry{{Data: large}}}})
			sent++
		}
		a.Tell("b has opened the message stream and reads nothing; a sends it %d proposals of 1 MiB", sent)
		unreachable, _ := a.Reports()
		expect(a, ruleReported, "raft was told of most of them", true, unreachable > 256 && unreachable < sent)
	})
}

func TestADroppedSnapshotIsReportedAsFailed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := startPair(t)
		defer stopPair(a, b)
		for range pipelineHolds {
			a.Tr.Send([]pb.Message{{Type: pb.MsgSnap, From: uint64(me), To: uint64(other), Term: 1}})
			synctest.Wait()
		}
		a.Tell("b answers no request; a sends %d snapshots without a database, which is what the pipeline holds", pipelineHolds)
		unreachable, snapshots := a.Reports()
		expect(a, ruleReported, "raft was told", "0 unreachable, []", fmt.Sprintf("%d unreachable, %v", unreachable, snapshots))
		a.Tr.Send([]pb.Message{{Type: pb.MsgSnap, From: uint64(me), To: uint64(other), Term: 1}})
		a.Tell("and one more")
		unreachable, snapshots = a.Reports()
		expect(a, ruleReported, "raft was told that b is unreachable", 1, unreachable)
		expect(a, ruleSnap, "raft was told of snapshots", []raft.SnapshotStatus{raft.SnapshotFailure}, snapshots)
		close(b.hold)
		synctest.Wait()
	})
}
