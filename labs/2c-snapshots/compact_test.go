package snapshots

import (
	"fmt"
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
// The follower has 20 entries of term 1 and then 30 of term 2, and has applied them all. The numbers in
// expectLog are the snapshot's index and the log's last index.
func TestASnapshotReplacesTheBeginningOfTheLog(t *testing.T) {
	s := start(t, 20, 30, 50)
	for _, c := range []struct{ index, term uint64 }{{20, 1}, {21, 2}, {50, 2}} {
		s.compact(ruleCompact, c.index)
		s.expectLog(ruleCompact, c.index, 50)

		out := s.Output()
		want := paper.Snapshot{Index: c.index, Term: c.term, State: stateAt(c.index)}
		expect(s, ruleCompact, labelSnapshotToSave, show(&want), show(out.Save.Snapshot))
		expect(s, ruleCompact, labelSnapshotToApply, "none", show(out.Snapshot))
		expect(s, ruleCompact, labelEntriesToSave, "[]", indexes(out.Save.Entries))
		expect(s, ruleCompact, labelEntriesToApply, "[]", indexes(out.Committed))
	}

	// The later entries also stay the same for an application that has collected them, but has not applied them yet.
	s = start(t, 5, 10, 3)
	s.Receive(2, leaderTerm, &paper.AppendEntries{PrevLogIndex: 15, PrevLogTerm: 2, LeaderCommit: 6})
	out := s.Output()
	s.compact(ruleCompact, 3)
	expect(s, ruleCompact, labelHandedOut, "[4 5 6]", indexes(out.Committed))
}

// The follower has 50 entries, and has applied the first 40. Compacting up to any later index must fail and leave
// the whole log in place.
func TestOnlyAppliedEntriesAreCompacted(t *testing.T) {
	s := start(t, 20, 30, 40)
	s.Receive(2, leaderTerm, &paper.AppendEntries{PrevLogIndex: 50, PrevLogTerm: 2, LeaderCommit: 50})
	s.Output()
	s.Tell(lang.Text{
		EN: "the entries up to 50 are committed, but the state machine is still at 40",
		ZH: "提交索引是50，但狀態機只套用到條目40",
	})

	for _, index := range []uint64{41, 50, 60} {
		s.Tell("Compact(%d)", index)
		err := s.Compact(index, stateAt(index))
		expect(s, ruleApplied, lang.Text{EN: "Compact fails", ZH: "Compact是否傳回錯誤"}, true, err != nil)
		s.expectLog(ruleApplied, 0, 50)
		want := fmt.Sprintf("compact up to %d: entries are applied only up to 40", index)
		if !strings.Contains(err.Error(), want) {
			expect(s, ruleErrorText, lang.Text{EN: "error", ZH: "錯誤"}, want, err)
		}
	}
}

// The follower has 50 entries, and has applied the first 40. The first call compacts the log up to 30. The later
// calls name that index or an earlier one, and have no effect, although they pass another state.
func TestACompactedIndexChangesNothing(t *testing.T) {
	s := start(t, 20, 30, 40)
	s.compact(ruleCompact, 30)
	for _, index := range []uint64{30, 29, 10, 0} {
		s.Tell(`Compact(%d, "other")`, index)
		expect(s, ruleAgain, lang.Text{EN: "error", ZH: "錯誤"}, nil, s.Compact(index, []byte("other")))
		s.expectLog(ruleAgain, 30, 50)
	}
	expect(s, ruleAgain, labelSnapshotToSave, `30/t2 "state 30"`, show(s.Output().Save.Snapshot))
}

// Server 2's log ends at 5, of which it has acknowledged 3 entries, and the leader has compacted its own up to 40.
// The leader sends its snapshot, and does not count it as received yet. Each time the snapshot turns out to be lost,
// the leader sends the one that it has by then. The arguments of refuse are the refused request's PrevLogIndex and
// the last index of server 2.
func TestAFollowerFarBehindIsSentTheSnapshot(t *testing.T) {
	s := leader(t)
	s.Acknowledge(2, 3, 1)
	for _, index := range []uint64{40, 40, 45} {
		s.Ticks(s.HeartbeatTicks)
		heartbeats, _ := servers.Sent(s.Output(), paper.KindAppendEntries)
		heartbeat := heartbeats[0].Body.(*paper.AppendEntries)
		s.compact(ruleCompact, index)
		s.refuse(heartbeat.PrevLogIndex, 5)

		sent, waits := servers.Sent(s.Output(), paper.KindInstallSnapshot)
		expect(s, ruleSend, labelSnapshotTo, "[2]", servers.Receivers(sent))
		expect(s, ruleSend, lang.Text{EN: "the snapshot waits for a save", ZH: "快照是否等到落盤才發出"}, false, waits)

		request := sent[0].Body.(*paper.InstallSnapshot)
		want := paper.Snapshot{Index: index, Term: 2, State: stateAt(index)}
		expect(s, ruleSend, "Snapshot", show(&want), show(&request.Snapshot))
		expect(s, ruleSend, "Stamp", heartbeat.Stamp, request.Stamp)

		next, match := s.progress()
		expect(s, ruleUnderWay, "nextIndex", index+1, next)
		expect(s, ruleUnderWay, "matchIndex", 3, match)
		_, sentAt, _ := s.Lease()
		expect(s, ruleUnderWay, lang.Text{EN: "SentAt recorded for server 2", ZH: "為節點2記下的SentAt"}, 0, sentAt)
		s.Tell(lang.Text{EN: "the snapshot is lost", ZH: "快照遺失了"})
	}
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
	sent, _ := servers.Sent(s.Output(), paper.KindInstallSnapshot)
	expect(s, ruleSend, labelSnapshotTo, "[2]", servers.Receivers(sent))
	s.Acknowledge(2, 500, 1)
	expect(s, ruleUnderWay, lang.Text{EN: "entries sent to server 2", ZH: "發給節點2的條目"}, "[]", s.sentEntries())

	// Server 3 is not affected.
	s.Tell(lang.Text{EN: "a client writes entry 601", ZH: "客戶端寫入條目601"})
	require.NoError(t, s.Propose([]byte("x")))
	sent, _ = servers.Sent(s.Output(), paper.KindAppendEntries)
	expect(s, ruleUnderWay, lang.Text{EN: "AppendEntries to", ZH: "AppendEntries的接收方"}, "[3]", servers.Receivers(sent))
}
