package appendlog

import (
	"errors"
	"os"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/sim/simdisk"
)

// small is a segment size, in bytes, that the tests can easily fill.
const small = 512

// filling returns an entry that fills a small segment.
func filling(term, index uint64) pb.Entry {
	return pb.Entry{Term: term, Index: index, Data: make([]byte, small)}
}

// afterOneCut returns a log whose segments are so small that every Save ends with a cut. Its last segment is 1-4.wal,
// and the spare file 1.tmp is ready.
func afterOneCut(t *testing.T) *member {
	m := begin(t, 8)
	m.save(state(1, 1, 0), entries(1, 1, 3)...)
	m.must(m.w.Prepare())
	return m
}

// A cut finishes the full segment, 0-0.wal, and turns the spare file 0.tmp into the next segment, 1-2.wal. With
// unsafeNoFsync, the full segment is not synced, but the other steps are the same.
//
// The entry filling(term, index) is large enough to fill a small segment, and m.save returns the disk operations
// that Save made.
func TestTheStepsOfACut(t *testing.T) {
	m := begin(t, small)

	calls := m.save(state(1, 1, 0), filling(1, 1))
	want := "[write 0-0.wal, datasync 0-0.wal, truncate 0-0.wal, sync 0-0.wal, " +
		"write 0.tmp, sync 0.tmp, rename 0.tmp, syncDir wal, open 1-2.wal]"
	expect(m, ruleSteps, labelCalls, want, calls)
	_, err := m.disk.TryLockFile(walDir+"/0000000000000001-0000000000000002.wal", os.O_RDWR, 0)
	expect(m, ruleSteps, lang.Text{EN: "openSegment has locked the new segment", ZH: "新的日誌檔案是否已由openSegment加鎖"},
		true, errors.Is(err, fileutil.ErrLocked))

	// In the second cut, a new commit index is still in the buffer, so finishTail has something to flush.
	const third = "write 1.tmp, sync 1.tmp, rename 1.tmp, syncDir wal, open 2-4.wal]"
	m = afterOneCut(t)
	expect(m, ruleSteps, labelCalls, "[write 1-4.wal, truncate 1-4.wal, sync 1-4.wal, "+third, m.save(state(1, 1, 2)))

	m = afterOneCut(t)
	m.Tell(lang.Text{EN: "unsafeNoFsync is set", ZH: "unsafeNoFsync為true"})
	m.w.SetUnsafeNoFsync()
	expect(m, ruleSteps, labelCalls, "[write 1-4.wal, truncate 1-4.wal, "+third, m.save(state(1, 1, 2)))
}

// Entries 2 and 3 of term 2 replace the entries 2 to 5 and fill the segment. The next segment must therefore be named
// after index 4, not 6, and must begin with the last HardState, although an earlier one had a higher commit index.
//
// The helpers are state(term, vote, commit), entries(term, first, last) and filling(term, index).
func TestTheNextSegmentContinuesTheLog(t *testing.T) {
	m := begin(t, small)
	m.save(state(2, 3, 4), entries(1, 1, 5)...)
	m.save(state(2, 3, 1))
	m.save(unchanged, pb.Entry{Term: 2, Index: 2}, filling(2, 3))
	expect(m, ruleName, lang.Text{EN: "segments", ZH: "日誌檔案"}, "[0-0.wal 1-4.wal]", m.segments())
	m.save(unchanged, entries(2, 4, 4)...)
	m.expectRecords(ruleHead, "1-4.wal", "[term 2 vote 3 commit 1, entry 4/t2]")

	// A Save that makes a snapshot valid can fill a segment too.
	m = afterOneCut(t)
	m.must(m.saveRecord(at(1, 5)))
	m.save(state(1, 1, 5))
	expect(m, ruleFull, lang.Text{EN: "segments", ZH: "日誌檔案"}, "[0-0.wal 1-4.wal 2-6.wal]", m.segments())
	m.expectRecords(ruleHead, "2-6.wal", "[term 1 vote 1 commit 5]")
}

// Save starts a new segment once the current one has no bytes left. The test measures some records, and then saves
// them to a segment of exactly that size, which is cut, and to one that is a byte larger, which is not.
func TestWhenASegmentIsFull(t *testing.T) {
	write := func(segmentBytes int64) *member {
		m := begin(t, segmentBytes)
		m.save(state(1, 1, 0), entries(1, 1, 1)...)
		m.save(state(1, 1, 1))
		m.must(m.w.Close())
		return m
	}

	all, size := write(neverFull).records("0-0.wal")
	for free, segments := range []int{2, 1} {
		m := write(size + int64(free))
		m.Tell(lang.Text{EN: "the records have %d bytes", ZH: "記錄共有%d位元組"}, size)
		expect(m, ruleFull, lang.Text{EN: "segments", ZH: "日誌檔案的個數"}, segments, len(m.segments()))
		m.expectRecords(ruleFull, "0-0.wal", all)
	}

	// The cut leaves nothing after the records.
	m := write(size)
	content, err := fileutil.ReadFile(m.disk, walDir+"/0000000000000000-0000000000000000.wal")
	m.must(err)
	label := lang.Text{EN: "size of 0-0.wal after its truncation", ZH: "0-0.wal截斷之後的大小"}
	expect(m, ruleSteps, label, size, len(content))

	// An empty Save does nothing, even if the segment is already full.
	m = begin(t, 8)
	expect(m, ruleNoSync, labelCalls, noCalls, m.save(unchanged, []pb.Entry{}...))
}

// Whichever step of a cut fails, that Save and all later ones must return the error without touching the disk again.
func TestAFailedCutIsFinal(t *testing.T) {
	// These are the disk operations of the second cut in TestTheStepsOfACut.
	steps := []string{"flush", "truncate", "sync", "write the head", "sync the head", "rename", "syncDir", "open"}
	for i, step := range steps {
		t.Run(step, func(t *testing.T) {
			m := afterOneCut(t)
			m.expectFailureAt(i+1, state(1, 1, 2))
			m.expectClosed("1.tmp")
		})
	}

	// If the metadata is too large for the encoder's buffer, the fifth disk operation is a write by writeHead.
	t.Run("writeHead", func(t *testing.T) {
		m := begin(t, small)
		m.Tell(lang.Text{
			EN: "the log's metadata has 512 KB, so writeHead writes to the disk",
			ZH: "日誌的metadata有512 KB，所以writeHead會寫磁碟",
		})
		m.must(errors.Join(m.w.Close(), m.disk.RemoveAll(walDir)))
		var err error
		m.w, err = m.cfg.Create(walDir, make([]byte, 1<<19))
		m.must(err)
		m.must(m.w.Prepare())
		m.expectFailureAt(5, state(1, 1, 0))
		m.expectClosed("0.tmp")
	})

	closing := lang.Text{EN: "closing the spare file is going to fail", ZH: "關閉備用檔案時將會出錯"}
	t.Run("closing the spare file", func(t *testing.T) {
		m := afterOneCut(t)
		m.Tell(closing)
		m.closeErr = errDisk
		expect(m, ruleFinal, labelDiskError, true, errors.Is(m.trySave(state(1, 1, 2)), errDisk))
	})

	t.Run("an error from closing does not replace an earlier one", func(t *testing.T) {
		m := afterOneCut(t)
		m.Tell(closing)
		m.closeErr = os.ErrInvalid
		m.expectFailureAt(5, state(1, 1, 2))
	})

	t.Run("the mutex is held until the cut ends", func(t *testing.T) {
		afterOneCut(t).expectMutexAt(simdisk.SyncDir)
	})
}

// expectClosed closes the log, and checks that a spare file is no longer locked, which shows that it was closed.
func (m *member) expectClosed(spare string) {
	m.T.Helper()
	m.must(m.w.Close())
	_, err := m.disk.TryLockFile(walDir+"/"+spare, os.O_RDWR, 0)
	expect(m, ruleFinal, lang.Text{EN: "the spare file is still open", ZH: "備用檔案是否還沒關閉"},
		false, errors.Is(err, fileutil.ErrLocked))
}
