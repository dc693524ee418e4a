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

// Within one Save, the entries are written before the HardState. The helpers are state(term, vote, commit) and
// entries(term, first, last).
func TestEntriesComeBeforeTheState(t *testing.T) {
	m := begin(t, neverFull)
	m.save(state(1, 1, 2), entries(1, 1, 2)...)
	m.save(unchanged, entries(1, 3, 3)...)
	m.save(state(2, 0, 2))
	m.must(m.w.Close())
	m.expectRecords(ruleOrder, "0-0.wal",
		"[entry 1/t1, entry 2/t1, term 1 vote 1 commit 2, entry 3/t1, term 2 vote 0 commit 2]")
}

// A Save syncs if it has entries, a new term or a new vote. An empty Save, or one that changes only the commit
// index, does not touch the disk. The helpers are state(term, vote, commit) and entries(term, first, last). The
// method save returns the disk operations that Save made.
func TestWhatMustBeSynced(t *testing.T) {
	m := begin(t, neverFull)
	expect(m, ruleSync, labelCalls, oneSync, m.save(state(1, 0, 0), entries(1, 1, 3)...))
	expect(m, ruleSync, labelCalls, oneSync, m.save(state(2, 0, 0)))
	expect(m, ruleSync, labelCalls, oneSync, m.save(state(2, 3, 0)))
	expect(m, ruleSync, labelCalls, oneSync, m.save(unchanged, entries(2, 4, 4)...))
	expect(m, ruleNoSync, labelCalls, noCalls, m.save(unchanged))
	expect(m, ruleNoSync, labelCalls, noCalls, m.save(state(2, 3, 4)))
}

// A new commit index is normally not synced. The exception is the one that first reaches a recorded snapshot,
// because it makes that snapshot valid.
//
// The helpers are state(term, vote, commit), entries(term, first, last) and, for a snapshot, at(term, index).
func TestCommittingASnapshotIsSynced(t *testing.T) {
	m := begin(t, neverFull)
	m.save(state(1, 1, 0), entries(1, 1, 4)...)
	m.must(m.saveRecord(at(1, 3)))
	expect(m, ruleNoSync, labelCalls, noCalls, m.save(state(1, 1, 2)))
	expect(m, ruleCommit, labelCalls, oneSync, m.save(state(1, 1, 3)))
	expect(m, ruleNoSync, labelCalls, noCalls, m.save(state(1, 1, 4)))

	// If entries follow the snapshot, a state that commits the snapshot is written before them.
	m = begin(t, neverFull)
	m.must(m.saveRecord(at(1, 5)))
	expect(m, ruleCommit, labelCalls, oneSync, m.save(state(1, 1, 6), entries(1, 6, 6)...))
	m.expectRecords(ruleCommit, "0-0.wal", "[term 1 vote 1 commit 5, entry 6/t1, term 1 vote 1 commit 6]")
}

// Whichever disk operation of a Save fails, that Save and the next one must return the error without touching the
// disk again. A Save on a closed log fails too.
func TestAFailureIsFinal(t *testing.T) {
	// The encoder writes most of a large entry before the flush, so this Save makes three disk operations.
	for call := 1; call <= 3; call++ {
		begin(t, 1<<20).expectFailureAt(call, pb.Entry{Term: 1, Index: 1, Data: make([]byte, 1<<19)})
	}

	m := begin(t, neverFull)
	m.Tell(lang.Text{EN: "the log is closed", ZH: "日誌已關閉"})
	m.must(m.w.Close())
	expect(m, ruleFinal, lang.Text{EN: "error", ZH: "Save傳回的錯誤"}, wal.ErrClosed, m.trySave(unchanged))
}

// expectFailureAt saves e and makes the given disk operation fail, counting from 1. It expects that Save and the
// next one to return the error without touching the disk again.
func (m *member) expectFailureAt(call int, e pb.Entry) {
	m.T.Helper()
	m.failIn = call
	err := m.trySave(state(1, 1, 0), e)
	expect(m, ruleFinal, lang.Text{EN: "Save returns the disk's error", ZH: "Save是否傳回了磁碟的錯誤"},
		true, errors.Is(err, errDisk))
	expect(m, ruleFinal, lang.Text{EN: "calls after the failure", ZH: "失敗之後的磁碟操作"}, noCalls, show(m.calls[call:]...))

	expect(m, ruleFinal, lang.Text{EN: "error of the next Save", ZH: "下一次Save傳回的錯誤"}, err, m.trySave(state(2, 0, 0)))
	expect(m, ruleFinal, labelCalls, noCalls, show(m.calls...))
}

func TestSaveHoldsTheMutex(t *testing.T) {
	m := begin(t, neverFull)
	done, overlaps := make(chan error, 1), false
	m.disk.SetBefore(func(simdisk.Call) error {
		m.disk.SetBefore(nil)
		m.Tell(lang.Text{
			EN: "while Save writes, another goroutine calls ReleaseLockTo",
			ZH: "Save正在寫入時，另一個goroutine呼叫ReleaseLockTo",
		})
		go func() { done <- m.w.ReleaseLockTo(0) }()
		// Give the goroutine a chance to run. Package synctest cannot wait for one that is blocked on a mutex.
		for range 1000 {
			runtime.Gosched()
		}
		overlaps = len(done) > 0
		return nil
	})

	m.save(state(1, 1, 0))
	expect(m, ruleMutex, lang.Text{EN: "ReleaseLockTo returns before Save", ZH: "ReleaseLockTo是否比Save先返回"},
		false, overlaps)
}
