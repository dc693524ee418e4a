package appendlog

import (
	"errors"
	"math/rand/v2"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/durable"
	"insideetcd/ch05-wal-snap/sim/simdisk"
	"insideetcd/ch05-wal-snap/wal/walpb"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/seeds"
)

// TestPowerCuts is the lab's checkpoint. A member saves random Readies until the power fails at a random disk
// operation. After a restart, it must still have the entries, snapshot, term and vote that it had saved.
func TestPowerCuts(t *testing.T) {
	seeds.Each(100, 40, func(seed uint64, _ int) {
		rnd := rand.New(rand.NewPCG(seed, 0))
		f := &follower{member: beginOn(t, simdisk.New(seed), 200+rnd.Int64N(400))}
		f.failIn = 1 + rnd.IntN(80)
		var err error
		for i := 0; err == nil && i < 200; i++ {
			err = f.step(rnd)
		}

		f.Tell(lang.Text{EN: "the power fails (%s)", ZH: "斷電了（%s）"}, seeds.Replay(seed))
		expect(f, ruleFinal, lang.Text{EN: "the last call returns the disk's error", ZH: "最後一次呼叫是否傳回了磁碟的錯誤"},
			true, errors.Is(err, errDisk))
		f.disk.PowerCut(simdisk.InOrder)

		found := f.restart()
		f.expectAtLeast(lang.Text{EN: "last index", ZH: "最後一個條目的索引"}, f.last, found.LastIndex())
		f.expectAtLeast(lang.Text{EN: "index of the snapshot", ZH: "快照索引"}, f.snapshot, found.Snapshot.Metadata.Index)
		f.expectAtLeast(lang.Text{EN: "term", ZH: "任期"}, f.state.Term, found.HardState.Term)
		if found.HardState.Term == f.state.Term && f.state.Vote != 0 {
			expect(f, ruleSurvives, lang.Text{EN: "vote", ZH: "重啟後的投票"}, f.state.Vote, found.HardState.Vote)
		}
	})

	// Random runs may miss a bug that loses data or breaks a central rule, so also test for those directly.
	TestTheNewestListedSnapshotIsLoaded(t)
	TestOnlyCommittedSnapshotsAreValid(t)
	TestASnapshotInASkippedSegmentIsNotValid(t)
	TestOnlyATornRecordIsTolerated(t)
	TestEntriesComeBeforeTheState(t)
	TestWhatMustBeSynced(t)
	TestCommittingASnapshotIsSynced(t)
	TestAFailureIsFinal(t)
	TestTheStepsOfACut(t)
	TestTheNextSegmentContinuesTheLog(t)
	TestAFailedCutIsFinal(t)
}

// follower is a member that remembers what it has saved successfully.
type follower struct {
	*member
	state          pb.HardState
	last, snapshot uint64
	syncs          int // the number of calls to Save that have synced
}

// step saves a random Ready.
func (f *follower) step(rnd *rand.Rand) error {
	st, last, snapshot := f.state, f.last, f.snapshot
	var added uint64
	switch choice := rnd.IntN(8); {
	case choice == 0 || st.Term == 0:
		st.Term, st.Vote = st.Term+1, 0
	case choice == 1 && st.Vote == 0:
		st.Vote = 1 + rnd.Uint64N(3)
	case choice == 2: // The leader sends a snapshot, perhaps followed by entries.
		snapshot, added = last+2+rnd.Uint64N(5), rnd.Uint64N(3)
		last, st.Commit = snapshot, snapshot
		if err := f.saveSnapshot(at(st.Term, snapshot)); err != nil {
			return err
		}
	case choice < 6 && st.Commit < last:
		st.Commit++
	default:
		added = 1 + rnd.Uint64N(3)
	}

	change := st
	if st == f.state {
		change = unchanged
	}
	if err := f.trySave(change, entries(st.Term, last+1, last+added)...); err != nil {
		return err
	}

	f.state, f.last, f.snapshot = st, last+added, snapshot
	f.syncs += min(1, len(f.calls))
	return nil
}

// saveSnapshot writes a snapshot's file and then its record.
func (m *member) saveSnapshot(s walpb.Snapshot) error {
	if err := m.saveFile(s); err != nil {
		return err
	}
	return m.saveRecord(s)
}

// restart reads the snapshot and the log as a server does.
func (m *member) restart() durable.Found {
	l, err := durable.New(durable.Config{
		Logger: m.cfg.Logger, FS: m.disk, Dir: "/member", SegmentBytes: m.cfg.SegmentBytes,
	})
	m.must(err)
	defer l.Close()

	snapshot, err := l.LoadSnapshot()
	expect(m, ruleSurvives, lang.Text{EN: "error when the snapshot is chosen", ZH: "選擇快照時的錯誤"}, nil, err)
	found, err := l.Load(snapshot, 0)
	expect(m, ruleSurvives, lang.Text{EN: "error when the log is read", ZH: "讀取日誌時的錯誤"}, nil, err)
	return found
}

// expectAtLeast checks that a value recovered by a restart is at least want.
func (m *member) expectAtLeast(what explain.Words, want, got uint64) {
	m.T.Helper()
	label := explain.Sprintf(lang.Text{EN: "%s after the restart", ZH: "重啟後，%s"}, explain.Phrase(what))
	expect(m, ruleSurvives, label, want, min(want, got))
}
