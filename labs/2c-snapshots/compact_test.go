package snapshots

import (
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/internal/servers"

	"github.com/stretchr/testify/require"
)

// Task 2C.2: taking a snapshot and sending it.

// A compaction replaces the entries up to an index with a snapshot. The snapshot must be saved, but not applied,
// because the state machine itself produced it.
//
// The follower has 20 entries of term 1 and then 30 of term 2, and has applied the first 40. The numbers in
// expectLog are the snapshot's index and the log's last index.
func TestASnapshotReplacesTheBeginningOfTheLog(t *testing.T) {
	s := start(t, 20, 30, 40)
	s.compact(ruleCompact, 20)
	s.expectLog(ruleCompact, 20, 50)
	expect(s, ruleCompact, labelSnapshotToSave, `20/t1 "state 20"`, show(s.Output().Save.Snapshot))

	s.compact(ruleCompact, 40)
	s.expectLog(ruleCompact, 40, 50)
	out := s.Output()
	expect(s, ruleCompact, labelSnapshotToSave, `40/t2 "state 40"`, show(out.Save.Snapshot))
	expect(s, ruleCompact, labelSnapshotToApply, "none", show(out.Snapshot))
}

// The follower has 50 entries, and has applied the first 40. Compact(41) must fail and leave the whole log in place.
func TestOnlyAppliedEntriesAreCompacted(t *testing.T) {
	s := start(t, 20, 30, 40)
	s.Receive(2, leaderTerm, &paper.AppendEntries{PrevLogIndex: 50, PrevLogTerm: 2, LeaderCommit: 50})
	s.Output()
	s.Tell(lang.Text{
		EN: "the entries up to 50 are committed, but the state machine is still at 40",
		ZH: "提交索引是50，但狀態機只套用到條目40",
	})

	err := s.Compact(41, stateAt(41))
	expect(s, ruleApplied, lang.Text{EN: "Compact(41) fails", ZH: "Compact(41)是否傳回錯誤"}, true, err != nil)
	s.expectLog(ruleApplied, 0, 50)
	want := "compact up to 41: entries are applied only up to 40"
	if !strings.Contains(err.Error(), want) {
		expect(s, ruleErrorText, lang.Text{EN: "error", ZH: "錯誤"}, want, err)
	}
}

// The follower has 50 entries, and has applied the first 40. The first call compacts the log up to 30. The later
// calls name that index or an earlier one, and have no effect.
func TestACompactedIndexChangesNothing(t *testing.T) {
	s := start(t, 20, 30, 40)
	for _, index := range []uint64{30, 30, 29, 10} {
		s.compact(ruleAgain, index)
		s.expectLog(ruleAgain, 30, 50)
	}
}

// Server 2's log ends at 5, and the leader has compacted its own up to 40. The leader sends its snapshot, does not
// count it as received yet, and sends it again if it turns out to be lost. The arguments of refuse are the refused
// request's PrevLogIndex and the last index of server 2.
func TestAFollowerFarBehindIsSentTheSnapshot(t *testing.T) {
	s := leader(t)
	s.compact(ruleCompact, 40)
	s.Ticks(s.HeartbeatTicks)

	stamp := s.Output().Send[0].Body.(*paper.AppendEntries).Stamp
	s.refuse(50, 5)
	sent, waits := servers.Sent(s.Output(), paper.KindInstallSnapshot)
	expect(s, ruleSend, lang.Text{EN: "InstallSnapshot to", ZH: "InstallSnapshot的接收方"}, "[2]", servers.Receivers(sent))
	expect(s, ruleSend, lang.Text{EN: "the snapshot waits for a save", ZH: "快照是否等到落盤才發出"}, false, waits)

	request := sent[0].Body.(*paper.InstallSnapshot)
	expect(s, ruleSend, "Snapshot", `40/t2 "state 40"`, show(&request.Snapshot))
	expect(s, ruleSend, "Stamp", stamp, request.Stamp)

	next, match := s.progress()
	expect(s, ruleUnderWay, "nextIndex", 41, next)
	expect(s, ruleUnderWay, "matchIndex", 0, match)

	s.Tell(lang.Text{EN: "the snapshot is lost", ZH: "快照遺失了"})
	s.Ticks(s.HeartbeatTicks)
	s.refuse(40, 5)
	sent, _ = servers.Sent(s.Output(), paper.KindInstallSnapshot)
	expect(s, ruleUnderWay, lang.Text{EN: "recipients of the second InstallSnapshot", ZH: "重發的InstallSnapshot的接收方"},
		"[2]", servers.Receivers(sent))
}

// After the leader has sent a snapshot, it sends that follower no entries until the snapshot is confirmed. That
// holds even for a follower that is merely slow and has never refused a request.
func TestNoEntriesFollowASnapshotInFlight(t *testing.T) {
	s := leader(t)
	for s.Status().LastIndex < 600 {
		require.NoError(t, s.Propose([]byte("x")))
	}
	s.Output()
	s.Tell(lang.Text{
		EN: "clients write up to entry 600; server 2 is slow, and is sent only as many as fit into maxWindow",
		ZH: "客戶端不斷寫入，日誌增長到索引600；節點2遲遲不回應，未確認的條目達到maxWindow個之後，Leader暫停給它發條目",
	})

	s.Acknowledge(3, 600, 1)
	s.Output()
	s.Applied(600)
	s.compact(ruleCompact, 598)

	// The heartbeat makes the leader send its snapshot. Server 2 then acknowledges entry 500, which makes room in
	// the window, but does not confirm the snapshot.
	s.Ticks(s.HeartbeatTicks)
	s.Acknowledge(2, 500, 1)
	expect(s, ruleUnderWay, lang.Text{EN: "entries sent to server 2", ZH: "發給節點2的條目"}, "[]", s.sentEntries())
}
