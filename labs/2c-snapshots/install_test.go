package snapshots

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/internal/servers"
)

// Task 2C.3: receiving a snapshot on a follower.

// A follower whose log lacks the snapshot's last entry discards its log, and must save and apply the snapshot. That
// entry has index 10, and a term that is later or earlier than that of the follower's own entries.
//
// The follower has applied 3 entries. Its log has 5 entries of term 1, and then c.twos of term 2. The numbers in
// expectLog are the snapshot's index and the log's last index.
func TestASnapshotReplacesAShortOrConflictingLog(t *testing.T) {
	for _, c := range []struct {
		twos int
		term uint64
	}{{2, 3}, {4, 2}, {5, 3}, {10, 3}, {10, 1}} {
		s := start(t, 5, c.twos, 3)
		s.receiveSnapshot(10, c.term)
		s.expectLog(ruleInstall, 10, 10)
		expect(s, ruleInstall, "commitIndex", 10, s.Status().CommitIndex)
		expect(s, ruleState, "lastApplied", 3, s.Status().LastApplied)

		out := s.Output()
		want := show(&paper.Snapshot{Index: 10, Term: c.term, State: stateAt(10)})
		expect(s, ruleInstall, labelSnapshotToSave, want, show(out.Save.Snapshot))
		expect(s, ruleState, labelSnapshotToApply, want, show(out.Snapshot))

		// Newer snapshots replace this one, even if they arrive before the application has collected the last.
		s.receiveSnapshot(11, 3)
		s.receiveSnapshot(20, 4)
		out = s.Output()
		expect(s, ruleState, labelSnapshotToApply, `20/t4 "state 20"`, show(out.Snapshot))
		expect(s, ruleReply, lang.Text{EN: "replies to the last two snapshots", ZH: "最後兩個快照得到的回應數"},
			2, len(out.SendAfterSave))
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

		out, _ := s.Take()
		expect(s, ruleTaken, labelEntriesToSave, "[11 12]", indexes(out.Save.Entries))
		expect(s, ruleTaken, labelEntriesToApply, "[11]", indexes(out.Committed))

		// Another snapshot and entry must not disturb the work that the application is still doing.
		s.Tell(lang.Text{
			EN: "the application has called Take, and is still saving and applying the result",
			ZH: "上層程式呼叫了Take，但還沒有完成落盤和套用",
		})
		s.receiveSnapshot(20, 4)
		entries = []paper.Entry{{Index: 21, Term: 4}}
		s.Receive(2, leaderTerm, &paper.AppendEntries{PrevLogIndex: 20, PrevLogTerm: 4, Entries: entries})
		expect(s, ruleTaken, labelHandedOut, "[11]", indexes(out.Committed))
		expect(s, ruleTaken, lang.Text{EN: "snapshot that Take handed out earlier", ZH: "Take之前交出的快照"},
			`10/t3 "state 10"`, show(out.Snapshot))
		expect(s, ruleTaken, lang.Text{EN: "snapshot to be saved while the disk is busy", ZH: "上次落盤還沒完成就交出的快照"},
			"none", show(s.Output().Save.Snapshot))
	}
}

// The follower has 15 entries, and has applied the first 3. Wherever in this log the snapshot ends, the follower keeps
// the log, and applies its own entries instead of the snapshot.
func TestALogThatHoldsTheSnapshotIsKept(t *testing.T) {
	for _, c := range []struct{ index, term uint64 }{{4, 1}, {6, 2}, {15, 2}} {
		s := start(t, 5, 10, 3)
		s.receiveSnapshot(c.index, c.term)
		s.expectLog(ruleHeld, 0, 15)
		expect(s, ruleState, "lastApplied", 3, s.Status().LastApplied)

		out := s.Output()
		expect(s, ruleHeld, labelSnapshotToApply, "none", show(out.Snapshot))
		expect(s, ruleHeld, lang.Text{EN: "number of entries to be applied", ZH: "等待套用的條目數"},
			c.index-3, len(out.Committed))
	}

	// The log also holds an entry that has just arrived, and has not been saved yet.
	s := start(t, 5, 10, 3)
	entries := []paper.Entry{{Index: 16, Term: 3}}
	s.Receive(2, leaderTerm, &paper.AppendEntries{PrevLogIndex: 15, PrevLogTerm: 2, Entries: entries})
	s.receiveSnapshot(16, 3)
	s.expectLog(ruleHeld, 0, 16)
	expect(s, ruleMatch, "MatchIndex", 16, s.answer().MatchIndex)
}

// The follower installs a snapshot up to index 10, and then receives older ones and the same one again. The
// numbers in expectLog are the snapshot's index and the log's last index.
func TestALateSnapshotChangesNothing(t *testing.T) {
	// If the server violates invariant P1 of paper.Server, the failure message cites ruleLate.
	s := &server{servers.Start(t, map[string]string{"P1": ruleLate}, 3)}
	s.receiveSnapshot(10, 3)
	s.receiveSnapshot(8, 3)
	expect(s, ruleLate, labelSnapshotToApply, `10/t3 "state 10"`, show(s.Output().Snapshot))
	for _, index := range []uint64{10, 9} {
		s.receiveSnapshot(index, 3)
		s.expectLog(ruleLate, 10, 10)
		expect(s, ruleLate, labelSnapshotToApply, "none", show(s.Output().Snapshot))
	}

	// A late snapshot does not compact the log either, although the log has its last entry.
	s = start(t, 5, 10, 8)
	s.receiveSnapshot(6, 2)
	s.expectLog(ruleLate, 0, 15)
}

// The follower has 15 entries, of which 8 are committed. Whether a snapshot ends among the committed entries,
// later in the log or past its end, the server replies, and treats the message as a heartbeat. The first snapshot
// finds it campaigning in the leader's term.
func TestEverySnapshotIsAnswered(t *testing.T) {
	for _, index := range []uint64{7, 10, 20} {
		s := start(t, 5, 10, 8, servers.InTerm(leaderTerm-1))
		s.Ticks(servers.Timeout)
		s.Output()

		// The same snapshot arrives twice, and is followed by an older one.
		for _, arriving := range []uint64{index, index, index - 1} {
			s.Ticks(servers.Timeout - 1)
			s.receiveSnapshot(arriving, 2)
			reply := s.answer()
			expect(s, ruleMatch, "MatchIndex", max(index, 8), reply.MatchIndex)
			expect(s, ruleReply, "Stamp", leaderStamp, reply.Stamp)

			expect(s, ruleAlive, lang.Text{EN: "leader", ZH: "它認定的Leader"}, 2, s.Status().Leader)
			expect(s, ruleAlive, lang.Text{EN: "role", ZH: "角色"}, paper.Follower, s.Status().Role)
			expect(s, ruleAlive, lang.Text{EN: "ticks until the election timeout", ZH: "距離選舉逾時的tick數"},
				servers.Timeout, s.TicksLeft())
			now, heardAt, _ := s.Lease()
			expect(s, ruleAlive, "sinceLeader", 0, now-heardAt)
		}
	}
}
