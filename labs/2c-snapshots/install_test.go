package snapshots

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/internal/servers"
)

// Task 2C.3: receiving a snapshot on a follower.

// A follower whose log lacks the snapshot's last entry, 10/t3, discards its log, and must save and apply the
// snapshot.
//
// The follower has applied 3 entries. Its log has 5 entries of term 1, and then 2, 5 or 10 of term 2. The numbers in
// expectLog are the snapshot's index and the log's last index.
func TestASnapshotReplacesAShortOrConflictingLog(t *testing.T) {
	for _, twos := range []int{2, 5, 10} {
		s := start(t, 5, twos, 3)
		s.receiveSnapshot(10, 3)
		s.expectLog(ruleInstall, 10, 10)
		expect(s, ruleInstall, "commitIndex", 10, s.Status().CommitIndex)
		expect(s, ruleState, "lastApplied", 3, s.Status().LastApplied)

		out := s.Output()
		expect(s, ruleInstall, labelSnapshotToSave, `10/t3 "state 10"`, show(out.Save.Snapshot))
		expect(s, ruleState, labelSnapshotToApply, `10/t3 "state 10"`, show(out.Snapshot))
	}
}

// A follower with 7 or 15 entries installs a snapshot that ends with entry 10 of term 3. It must then accept the
// entries 11 and 12, and apply only 11, which the leader has committed.
func TestTheLogContinuesAfterTheSnapshot(t *testing.T) {
	for _, twos := range []int{2, 10} {
		s := start(t, 5, twos, 3)
		s.receiveSnapshot(10, 3)
		entries := []paper.Entry{{Index: 11, Term: 3}, {Index: 12, Term: 3}}
		s.Receive(2, leaderTerm, &paper.AppendEntries{
			PrevLogIndex: 10, PrevLogTerm: 3, Entries: entries, LeaderCommit: 11,
		})

		out := s.Output()
		expect(s, ruleTaken, lang.Text{EN: "entries to be saved", ZH: "要落盤的條目"}, "[11 12]", indexes(out.Save.Entries))
		expect(s, ruleTaken, lang.Text{EN: "entries to be applied", ZH: "等待套用的條目"}, "[11]", indexes(out.Committed))
	}
}

// The follower has 15 entries, and has applied the first 3. It already has the snapshot's last entry, which is entry
// 6 of term 2. It keeps its log, and applies its own entries up to 6 instead of the snapshot.
func TestALogThatHoldsTheSnapshotIsKept(t *testing.T) {
	s := start(t, 5, 10, 3)
	s.receiveSnapshot(6, 2)
	s.expectLog(ruleHeld, 0, 15)
	out := s.Output()
	expect(s, ruleHeld, labelSnapshotToApply, "none", show(out.Snapshot))
	expect(s, ruleHeld, lang.Text{EN: "entries to be applied", ZH: "等待套用的條目"}, "[4 5 6]", indexes(out.Committed))
}

// The follower installs a snapshot up to index 10, and then receives the same one again and an older one. The
// numbers in expectLog are the snapshot's index and the log's last index.
func TestALateSnapshotChangesNothing(t *testing.T) {
	// If the server violates invariant P1 of paper.Server, the failure message cites ruleLate.
	s := &server{servers.Start(t, map[string]string{"P1": ruleLate}, 3)}
	s.receiveSnapshot(10, 3)
	s.Output()
	for _, index := range []uint64{10, 9} {
		s.receiveSnapshot(index, 3)
		s.expectLog(ruleLate, 10, 10)
		expect(s, ruleLate, labelSnapshotToApply, "none", show(s.Output().Snapshot))
	}
}

// The follower has 15 entries, of which 8 are committed. Whether a snapshot ends among the committed entries,
// later in the log or past its end, the follower replies, and treats the message as a heartbeat.
func TestEverySnapshotIsAnswered(t *testing.T) {
	for _, index := range []uint64{6, 10, 20} {
		s := start(t, 5, 10, 8)
		s.receiveSnapshot(index, 2)
		reply := s.answer()
		expect(s, ruleMatch, "MatchIndex", max(index, 8), reply.MatchIndex)
		expect(s, ruleReply, "Stamp", leaderStamp, reply.Stamp)
		expect(s, ruleAlive, lang.Text{EN: "leader", ZH: "它認定的Leader"}, 2, s.Status().Leader)

		s.Ticks(servers.Timeout - 1)
		s.receiveSnapshot(index, 2)
		s.Ticks(servers.Timeout - 1)
		expect(s, ruleAlive, lang.Text{EN: "role", ZH: "角色"}, paper.Follower, s.Status().Role)
	}
}
