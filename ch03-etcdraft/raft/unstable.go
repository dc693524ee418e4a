package raft

import pb "insideetcd/ch03-etcdraft/raftpb"

// entryChunk is the smallest capacity of unstable's array, so that not every proposal allocates
// one.
const entryChunk = 32

// unstable is the part of the log that Storage does not have yet: entries that the application has
// to persist, or a snapshot from a leader. See book §3.1.3.
//
// Example: Storage has the entries up to 5; then 6, 7 and 8 were proposed.
//
//	index          4     5  │  6     7     8
//	Storage        ■     ■  │
//	entries                 │ [0]   [1]   [2]
//	                          ▲ offset = 6
//
// The next Ready hands out 6 to 8. While the application writes them, 9 is
// proposed. Advance calls stableTo(8): offset becomes 9 and entries is [9].
//
// If another leader's entries 7' and 8' have replaced 7 and 8 in the meantime, stableTo(8, term of
// 8) finds another term at index 8 and does nothing: the disk has the old entries. Without the
// term, an entry that is not on disk would count as stored (the ABA problem).
//
// Invariants:
//
//	U1. entries[i].Index == offset + i.
//	U2. offset - 1 ≤ Storage's LastIndex, unless a snapshot is pending.
//	U3. if a snapshot is pending, offset > its index.
//	U4. entries that were handed out in a Ready are never overwritten in their array; others may be
//	    appended after them.
//	U5. offset ≤ offsetInProgress ≤ offset + len(entries).
type unstable struct {
	snapshot *pb.Snapshot // nil unless one is pending
	entries  []pb.Entry
	offset   uint64
	logger   Logger

	// The entries before offsetInProgress were handed out to be written. They are not handed out
	// again, even if their write is not confirmed because entries after them were replaced.
	offsetInProgress uint64
}

// newUnstable returns an empty unstable for a Storage that ends before offset.
func newUnstable(offset uint64, logger Logger) unstable {
	return unstable{offset: offset, offsetInProgress: offset, logger: logger}
}

// maybeFirstIndex is known here only if a snapshot is pending: then the log starts after it, whatever
// Storage still has.
func (u *unstable) maybeFirstIndex() (uint64, bool) {
	if u.snapshot == nil {
		return 0, false
	}
	return u.snapshot.Metadata.Index + 1, true
}

// maybeLastIndex is known here only if there is an entry or a snapshot.
func (u *unstable) maybeLastIndex() (uint64, bool) {
	if n := len(u.entries); n > 0 {
		return u.offset + uint64(n) - 1, true
	}
	if u.snapshot != nil {
		return u.snapshot.Metadata.Index, true
	}
	return 0, false
}

// maybeTerm returns the term of entry i if it is here.
func (u *unstable) maybeTerm(i uint64) (uint64, bool) {
	if u.snapshot != nil && i == u.snapshot.Metadata.Index {
		return u.snapshot.Metadata.Term, true
	}
	if i < u.offset || i-u.offset >= uint64(len(u.entries)) {
		return 0, false
	}
	return u.entries[i-u.offset].Term, true
}

// truncateAndAppend appends ents, which are consecutive, and drops the entries from the index of
// the first one on.
func (u *unstable) truncateAndAppend(ents []pb.Entry) {
	first := ents[0].Index
	switch end := u.offset + uint64(len(u.entries)); {
	case first == end:
		u.grow(len(ents))
		u.entries = append(u.entries, ents...)
	case first <= u.offset:
		// Storage has entries from first on. They will be overwritten, because Ready hands out all
		// entries from offset on.
		u.logger.Infof("the unstable log now starts at index %d", first)
		u.offset, u.offsetInProgress = first, first
		u.entries = append(make([]pb.Entry, 0, max(len(ents), entryChunk)), ents...)
	case first < end:
		u.logger.Infof("new entries overwrite the unstable log from index %d on", first)
		u.offsetInProgress = min(u.offsetInProgress, first)
		kept := u.entries[: first-u.offset : first-u.offset] // U4: no capacity is left, so append copies
		u.entries = append(kept, ents...)
	default:
		u.logger.Panicf("invariant U1: append at index %d leaves a gap after %d", first, end-1)
	}
}

// grow provides capacity for n more entries.
func (u *unstable) grow(n int) {
	live := len(u.entries)
	if live+n <= cap(u.entries) {
		return
	}
	grown := make([]pb.Entry, live, max(2*live, live+n, entryChunk))
	copy(grown, u.entries)
	u.entries = grown
}

// stableTo records that the entries up to i are in Storage, if the entry at i still has term t.
func (u *unstable) stableTo(i, t uint64) {
	if got, ok := u.maybeTerm(i); !ok || got != t || i < u.offset {
		return // replaced by another entry or a snapshot since it was handed out
	}
	u.entries = u.entries[i+1-u.offset:]
	u.offset = i + 1
	u.offsetInProgress = max(u.offsetInProgress, u.offset)
	if len(u.entries) == 0 && cap(u.entries) > entryChunk {
		u.entries = nil // release the large array of a burst
	}
}

// stableSnapTo records that the snapshot at index i is in Storage.
func (u *unstable) stableSnapTo(i uint64) {
	if u.snapshot != nil && u.snapshot.Metadata.Index == i {
		u.snapshot = nil
	}
}

// restore replaces all entries by a snapshot.
func (u *unstable) restore(s pb.Snapshot) {
	u.offset, u.offsetInProgress = s.Metadata.Index+1, s.Metadata.Index+1
	u.entries = nil
	u.snapshot = &s
}

// nextEntries returns the entries that were not handed out yet; nil if there are none.
func (u *unstable) nextEntries() []pb.Entry {
	from := u.offsetInProgress - u.offset
	if from == uint64(len(u.entries)) {
		return nil
	}
	return u.entries[from:len(u.entries):len(u.entries)]
}

// acceptInProgress records that the application is writing all entries.
func (u *unstable) acceptInProgress() {
	u.offsetInProgress = u.offset + uint64(len(u.entries))
}

// inProgress reports whether the application is writing entries.
func (u *unstable) inProgress() bool { return u.offsetInProgress > u.offset }

// slice returns the entries in [lo, hi), which must all be here. The result has no spare capacity,
// so the caller cannot overwrite later entries.
func (u *unstable) slice(lo, hi uint64) []pb.Entry {
	if end := u.offset + uint64(len(u.entries)); lo > hi || lo < u.offset || hi > end {
		u.logger.Panicf("invariant U1: unstable entries [%d, %d) requested, but it holds [%d, %d)", lo, hi, u.offset, end)
	}
	return u.entries[lo-u.offset : hi-u.offset : hi-u.offset]
}
