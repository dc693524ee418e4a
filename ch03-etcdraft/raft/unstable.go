package raft

import (
	"slices"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// unstable holds the part of the log that is not in Storage yet: new entries, and possibly a snapshot
// received from the leader (book §3.1.3).
//
// Suppose that Storage ends at index 5, and that entries 6, 7 and 8 have just been proposed:
//
//	index          4     5  │  6     7     8
//	Storage        ■     ■  │
//	entries                 │ [0]   [1]   [2]
//	                          ▲ offset = 6
//
// The next Ready hands out entries 6 to 8. While the application is writing them, entry 9 is
// proposed. Advance then calls stableTo for entry 8, which leaves offset at 9 and only entry 9 here.
//
// Now suppose that a new leader replaces entries 7 and 8 during the write. The old entries are the
// ones that reach the disk, so the new ones must stay here. That is why stableTo takes a term as well as
// an index: it finds a different term at index 8, and does nothing. (This is the ABA problem.)
//
// Invariants:
//
//	U1. entries[i].Index == offset + i.
//	U2. offset - 1 ≤ Storage's LastIndex, unless a snapshot is pending.
//	U3. If a snapshot is pending, offset is greater than its index.
//	U4. Entries that have been handed out in a Ready, or put in a message, are never overwritten in
//	    place, because the application may still read them.
//	U5. offset ≤ offsetInProgress ≤ offset + len(entries).
type unstable struct {
	snapshot *pb.Snapshot // a snapshot waiting to be saved, or nil
	entries  []pb.Entry
	offset   uint64 // the index of entries[0]
	logger   Logger

	// offsetInProgress is the index of the first entry that has not been handed out for writing.
	// Tracking this index keeps earlier entries from being handed out twice, even if they stay in
	// unstable because a later entry was replaced during the write.
	offsetInProgress uint64
}

// newUnstable returns an unstable that holds no entries. The offset is one past the last index in
// Storage.
func newUnstable(offset uint64, logger Logger) unstable {
	return unstable{offset: offset, offsetInProgress: offset, logger: logger}
}

// maybeFirstIndex returns the first index of the log, which is the index just after u's snapshot. It
// returns false if u holds no snapshot, because then only Storage knows where the log starts.
func (u *unstable) maybeFirstIndex() (uint64, bool) {
	if u.snapshot == nil {
		return 0, false
	}
	return u.snapshot.Metadata.Index + 1, true
}

// maybeLastIndex returns the last index of the log, or false if u holds neither entries nor a snapshot.
func (u *unstable) maybeLastIndex() (uint64, bool) {
	if n := len(u.entries); n > 0 {
		return u.offset + uint64(n) - 1, true
	}
	if u.snapshot != nil {
		return u.snapshot.Metadata.Index, true
	}
	return 0, false
}

// maybeTerm returns the term of entry i. It returns false unless u holds either that entry or a
// snapshot that ends with it.
func (u *unstable) maybeTerm(i uint64) (uint64, bool) {
	if u.snapshot != nil && i == u.snapshot.Metadata.Index {
		return u.snapshot.Metadata.Term, true
	}
	if i < u.offset || i-u.offset >= uint64(len(u.entries)) {
		return 0, false
	}
	return u.entries[i-u.offset].Term, true
}

// truncateAndAppend discards any entries from ents[0].Index on, and then appends ents, which must
// have consecutive indexes.
func (u *unstable) truncateAndAppend(ents []pb.Entry) {
	first := ents[0].Index
	switch end := u.offset + uint64(len(u.entries)); {
	case first == end:
		u.entries = append(u.entries, ents...)
	case first <= u.offset:
		// The new entries replace everything in u, and possibly some entries in Storage too. Moving
		// offset back hides those stored entries until the application overwrites them.
		u.logger.Infof("the unstable log now starts at index %d", first)
		u.offset, u.offsetInProgress = first, first
		u.entries = slices.Clone(ents)
	case first < end:
		u.logger.Infof("new entries overwrite the unstable log from index %d on", first)
		u.offsetInProgress = min(u.offsetInProgress, first)
		kept := u.entries[: first-u.offset : first-u.offset] // forces append to copy (invariant U4)
		u.entries = append(kept, ents...)
	default:
		u.logger.Panicf("invariant U1: append at index %d leaves a gap after %d", first, end-1)
	}
}

// stableTo drops the entries up to index i, which the application has saved to Storage. It does
// nothing unless entry i still has term t.
func (u *unstable) stableTo(i, t uint64) {
	if got, ok := u.maybeTerm(i); !ok || got != t || i < u.offset {
		return // the entry was replaced after it had been handed out
	}

	u.entries = u.entries[i+1-u.offset:]
	u.offset = i + 1
	u.offsetInProgress = max(u.offsetInProgress, u.offset)
	if len(u.entries) == 0 {
		u.entries = nil // release the array, which still refers to the saved entries
	}
}

// stableSnapTo records that the snapshot at index i is in Storage.
func (u *unstable) stableSnapTo(i uint64) {
	if u.snapshot != nil && u.snapshot.Metadata.Index == i {
		u.snapshot = nil
	}
}

// restore replaces all entries with a snapshot.
func (u *unstable) restore(s pb.Snapshot) {
	u.offset, u.offsetInProgress = s.Metadata.Index+1, s.Metadata.Index+1
	u.entries = nil
	u.snapshot = &s
}

// nextEntries returns the entries that have not been handed out for writing yet, or nil if there are
// none.
func (u *unstable) nextEntries() []pb.Entry {
	from := u.offsetInProgress - u.offset
	if from == uint64(len(u.entries)) {
		return nil
	}
	return u.entries[from:len(u.entries):len(u.entries)]
}

// acceptInProgress records that all current entries have been handed out for writing.
func (u *unstable) acceptInProgress() {
	u.offsetInProgress = u.offset + uint64(len(u.entries))
}

// inProgress reports whether any entries have been handed to the application for writing and have not
// yet been confirmed as saved.
func (u *unstable) inProgress() bool { return u.offsetInProgress > u.offset }

// slice returns the entries in [lo, hi), and panics unless u holds all of them. The result has no
// spare capacity, so appending to it cannot overwrite later entries.
func (u *unstable) slice(lo, hi uint64) []pb.Entry {
	if end := u.offset + uint64(len(u.entries)); lo > hi || lo < u.offset || hi > end {
		u.logger.Panicf("invariant U1: unstable entries [%d, %d) requested, but it holds [%d, %d)", lo, hi, u.offset, end)
	}
	return u.entries[lo-u.offset : hi-u.offset : hi-u.offset]
}
