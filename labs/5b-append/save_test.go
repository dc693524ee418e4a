package appendlog

import (
	"errors"
	"runtime"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/sim/simdisk"
	"insideetcd/ch05-wal-snap/wal"
)

// These are the disk operations of a Save that syncs and of one that does not, as save returns them.
const oneSync, noCalls = "[write 0-0.wal, datasync 0-0.wal]", "[]"

// Within one Save, the entries are written before the HardState. Both are written even if they repeat what the log
// already has. The helpers are state(term, vote, commit) and entries(term, first, last).
func TestEntriesComeBeforeTheState(t *testing.T) {
	m := begin(t, neverFull)
	m.save(state(1, 1, 2), entries(1, 1, 2)...)
	m.save(unchanged, entries(1, 2, 2)...)
	m.save(state(2, 0, 2))
	m.save(state(2, 0, 2))
	m.must(m.w.Close())
	m.expectRecords(ruleOrder, "0-0.wal",
		"[entry 1/t1, entry 2/t1, term 1 vote 1 commit 2, entry 2/t1, term 2 vote 0 commit 2, term 2 vote 0 commit 2]")
}

// A Save syncs if it has entries, a new term or a new vote. An empty Save, or one that changes only the commit
// index, does not touch the disk. The helpers are state(term, vote, commit) and entries(term, first, last). The
// method save returns the disk operations that Save made.
func TestWhatMustBeSynced(t *testing.T) {
	m := begin(t, neverFull)
	expect(m, ruleSync, labelCalls, oneSync, m.save(state(1, 0, 0), entries(1, 1, 3)...))
	for _, st := range []pb.HardState{
		state(2, 0, 0), state(2, 3, 0), state(4, 3, 0), state(5, 0, 1), state(5, 2, 2),
		state(5, 0, 2), state(3, 0, 2), // Raft never makes these changes, but Save need not know that.
	} {
		expect(m, ruleSync, labelCalls, oneSync, m.save(st))
		expect(m, ruleNoSync, labelCalls, noCalls, m.save(st, []pb.Entry{}...))
	}
	expect(m, ruleSync, labelCalls, oneSync, m.save(unchanged, entries(2, 4, 5)...))
	expect(m, ruleSync, labelCalls, oneSync, m.save(state(3, 0, 3), entries(3, 4, 4)...))
	expect(m, ruleNoSync, labelCalls, noCalls, m.save(unchanged))
	expect(m, ruleNoSync, labelCalls, noCalls, m.save(state(3, 0, 4)))
}

// A new commit index is normally not synced. The exception is the one that first reaches a recorded snapshot,
// because it makes that snapshot valid.
//
// The helpers are state(term, vote, commit), entries(term, first, last) and, for a snapshot, at(term, index).
func TestCommittingASnapshotIsSynced(t *testing.T) {
	m := begin(t, neverFull)
	m.save(state(1, 1, 0), entries(1, 1, 9)...)
	m.must(m.saveRecord(at(1, 3)))
	expect(m, ruleNoSync, labelCalls, noCalls, m.save(state(1, 1, 2)))
	expect(m, ruleCommit, labelCalls, oneSync, m.save(state(1, 1, 3)))
	expect(m, ruleNoSync, labelCalls, noCalls, m.save(state(1, 1, 4)))

	// The commit index may also pass a snapshot without stopping at it.
	m.must(m.saveRecord(at(1, 6)))
	expect(m, ruleCommit, labelCalls, oneSync, m.save(state(1, 1, 7)))

	// If the Save that makes the snapshot valid has entries, a state that commits the snapshot is written before
	// them. The Saves before and after it write no such state.
	m = begin(t, neverFull)
	m.must(m.saveRecord(at(1, 5)))
	m.save(state(1, 1, 2), entries(1, 6, 6)...)
	expect(m, ruleCommit, labelCalls, oneSync, m.save(state(2, 3, 7), entries(2, 7, 7)...))
	m.save(state(2, 3, 8), entries(2, 8, 8)...)
	m.expectRecords(ruleCommit, "0-0.wal", "[entry 6/t1, term 1 vote 1 commit 2, "+
		"term 2 vote 3 commit 5, entry 7/t2, term 2 vote 3 commit 7, entry 8/t2, term 2 vote 3 commit 8]")
}

// Whichever disk operation of a Save fails, that Save and all later ones must return the error without touching the
// disk again. A Save on a closed log fails too. Invalid arguments are refused, but leave the log usable.
func TestAFailureIsFinal(t *testing.T) {
	t.Run("a disk operation fails", func(t *testing.T) {
		// The encoder writes most of a large entry before the flush, so this Save makes four disk operations.
		data := make([]byte, 1<<19)
		large := []pb.Entry{{Term: 1, Index: 1, Data: data}, {Term: 1, Index: 2, Data: data}}
		for call := 1; call <= 4; call++ {
			begin(t, 1<<21).expectFailureAt(call, state(1, 1, 0), large...)
		}
	})

	// A HardState causes a write too, if it fills the encoder's buffer.
	t.Run("saveSnapshotCommit fails", func(t *testing.T) {
		m := begin(t, 1<<21)
		m.save(state(1, 1, 0))
		m.must(m.saveRecord(at(1, 5)))
		m.Tell(lang.Text{EN: "many Saves almost fill the encoder's buffer", ZH: "多次Save之後，編碼器的緩衝區快滿了"})
		for range (1 << 19) / 24 { // Each record has 24 bytes.
			m.must(m.w.Save(state(1, 1, 1), nil))
		}
		m.expectFailureAt(1, state(1, 1, 5), entries(1, 6, 6)...)
	})

	t.Run("the arguments are invalid", func(t *testing.T) {
		m := begin(t, neverFull)
		refused := lang.Text{EN: "Save returns an error", ZH: "Save是否傳回了錯誤"}
		expect(m, ruleInvalid, refused, true, m.trySave(state(0, 0, 1)) != nil)
		expect(m, ruleInvalid, refused, true, m.trySave(unchanged, entries(1, 2, 2)...) != nil)
		expect(m, ruleInvalid, labelError, nil, m.trySave(state(1, 1, 0)))
		m.expectRecords(ruleInvalid, "0-0.wal", "[term 1 vote 1 commit 0]")
	})

	t.Run("the log is closed or not read yet", func(t *testing.T) {
		m := begin(t, neverFull)
		m.Tell(lang.Text{EN: "the log is closed", ZH: "日誌已關閉"})
		m.must(m.w.Close())
		expect(m, ruleFinal, labelError, wal.ErrClosed, m.trySave(unchanged))

		m.Tell(lang.Text{EN: "the log is opened, but not read yet", ZH: "重新打開日誌，但還沒有讀取"})
		var err error
		m.w, err = m.cfg.Open(walDir, at(0, 0))
		m.must(err)
		expect(m, ruleFinal, labelError, wal.ErrNotWritable, m.trySave(unchanged))
	})
}

// expectFailureAt saves st and list, and makes the given disk operation fail, counting from 1. It expects that Save
// and the next ones to return the error without touching the disk again.
func (m *member) expectFailureAt(call int, st pb.HardState, list ...pb.Entry) {
	m.T.Helper()
	m.failIn = call
	err := m.trySave(st, list...)
	expect(m, ruleFinal, labelDiskError, true, errors.Is(err, errDisk))
	expect(m, ruleFinal, lang.Text{EN: "calls after the failure", ZH: "失敗之後的磁碟操作"}, noCalls, show(m.calls[call:]...))

	for _, next := range []pb.HardState{unchanged, state(2, 0, 0)} {
		expect(m, ruleFinal, lang.Text{EN: "error of the next Save", ZH: "下一次Save傳回的錯誤"}, err, m.trySave(next))
		expect(m, ruleFinal, labelCalls, noCalls, show(m.calls...))
	}
}

// While a Save writes or syncs, a second Save must wait before it even checks whether the log is writable.
func TestSaveHoldsTheMutex(t *testing.T) {
	begin(t, neverFull).expectMutexAt(simdisk.Write)
	begin(t, neverFull).expectMutexAt(simdisk.Datasync)
}

// expectMutexAt starts an empty Save while another Save is about to make the disk operation op, which then fails.
// If the empty Save has waited for the mutex, it finds a log that has failed.
func (m *member) expectMutexAt(op simdisk.Op) {
	m.T.Helper()
	second := make(chan error, 1)
	m.disk.SetBefore(func(c simdisk.Call) error {
		if c.Op != op {
			return nil
		}
		m.disk.SetBefore(nil)
		m.Tell(lang.Text{
			EN: "during the %s, another goroutine calls Save with nothing to save; then the %[1]s fails",
			ZH: "執行%s期間，另一個goroutine呼叫了Save，沒有東西要存；隨後%[1]s失敗了",
		}, op)
		go func() { second <- m.w.Save(unchanged, nil) }()
		// Give the goroutine a chance to run. Package synctest cannot wait for one that is blocked on a mutex.
		for range 1000 {
			runtime.Gosched()
		}
		return errDisk
	})

	err := m.trySave(state(1, 1, 0))
	expect(m, ruleFinal, labelDiskError, true, errors.Is(err, errDisk))
	expect(m, ruleMutex, lang.Text{EN: "error of the second Save", ZH: "第二個Save傳回的錯誤"}, err, <-second)
}
