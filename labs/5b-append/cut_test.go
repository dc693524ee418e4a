package appendlog

import (
	"errors"
	"os"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/fileutil"
)

// small is a segment size, in bytes, that the tests can easily fill.
const small = 512

// filling returns an entry that fills a small segment.
func filling(term, index uint64) pb.Entry {
	return pb.Entry{Term: term, Index: index, Data: make([]byte, small)}
}

// A cut finishes the full segment, 0-0.wal, and turns the spare file 0.tmp into the next segment, 1-2.wal. With
// unsafeNoFsync, the full segment is not synced, but the other steps are the same.
//
// The entry filling(term, index) is large enough to fill a small segment, and m.save returns the disk operations
// that Save made.
func TestTheStepsOfACut(t *testing.T) {
	const next = "write 0.tmp, sync 0.tmp, rename 0.tmp, syncDir wal, open 1-2.wal]"
	m := begin(t, small)

	calls := m.save(state(1, 1, 0), filling(1, 1))
	want := "[write 0-0.wal, datasync 0-0.wal, truncate 0-0.wal, sync 0-0.wal, " + next
	expect(m, ruleSteps, labelCalls, want, calls)
	_, err := m.disk.TryLockFile(walDir+"/0000000000000001-0000000000000002.wal", os.O_RDWR, 0)
	expect(m, ruleSteps, lang.Text{EN: "openSegment has locked the new segment", ZH: "新的日誌檔案是否已由openSegment加鎖"},
		true, errors.Is(err, fileutil.ErrLocked))

	m = begin(t, small)
	m.Tell(lang.Text{EN: "unsafeNoFsync is set", ZH: "unsafeNoFsync為true"})
	m.w.SetUnsafeNoFsync()
	calls = m.save(state(1, 1, 0), filling(1, 1))
	expect(m, ruleSteps, labelCalls, "[write 0-0.wal, truncate 0-0.wal, "+next, calls)
}

// Entry 3 of term 2 replaces the entries 3 to 5 and fills the segment. The next segment must therefore be named
// after index 4, not 6, and must begin with the last HardState.
//
// The helpers are state(term, vote, commit), entries(term, first, last) and filling(term, index).
func TestTheNextSegmentContinuesTheLog(t *testing.T) {
	m := begin(t, small)
	m.save(state(2, 3, 1), entries(1, 1, 5)...)
	m.save(unchanged, filling(2, 3))
	expect(m, ruleName, lang.Text{EN: "segments", ZH: "日誌檔案"}, "[0-0.wal 1-4.wal]", m.segments())
	m.save(unchanged, entries(2, 4, 4)...)
	m.expectRecords(ruleHead, "1-4.wal", "[term 2 vote 3 commit 1, entry 4/t2]")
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

	// An empty Save does nothing, even if the segment is already full.
	m := begin(t, 8)
	expect(m, ruleNoSync, labelCalls, noCalls, m.save(unchanged))
}

// Whichever disk operation of a cut fails, that Save and the next one must return the error without touching the
// disk again. After Close, the spare file 0.tmp must no longer be locked, which shows that it was closed.
func TestAFailedCutIsFinal(t *testing.T) {
	// Calls 3 to 9 are the disk operations of the cut, which TestTheStepsOfACut lists.
	for call := 3; call <= 9; call++ {
		m := begin(t, small)
		m.expectFailureAt(call, filling(1, 1))
		m.must(m.w.Close())
		_, err := m.disk.TryLockFile(walDir+"/0.tmp", os.O_RDWR, 0)
		expect(m, ruleFinal, lang.Text{EN: "0.tmp is still open", ZH: "0.tmp是否還沒關閉"},
			false, errors.Is(err, fileutil.ErrLocked))
	}
}
