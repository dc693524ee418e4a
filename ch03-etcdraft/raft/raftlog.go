package raft

import (
	"errors"
	"fmt"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// scanBytes limits how many bytes of entries raftLog.scan reads at a time.
const scanBytes = 1 << 20

// raftLog combines the saved entries in Storage and the unsaved entries in unstable into a single log,
// and tracks how much of that log is committed and applied (book §3.1.4; Raft paper, Figure 2).
//
//	first      applied    committed       last
//	  ├───────────┼───────────┼─────────────┤
//	  │  applied  │ to apply  │ may be lost │
//	  ├──────── Storage ────────┬─ unstable ┤
//	                            offset
//
// An entry can be both committed and unstable. For example, a single voter commits each entry right
// after appending it, and relies on the application to save the entry before applying it.
//
// Invariants:
//
//  1. applied ≤ committed ≤ last index.
//  2. applied and committed never decrease.
//  3. Committed entries are delivered without gaps, regardless of any size limits.
type raftLog struct {
	storage  Storage
	unstable unstable

	committed uint64 // highest index known to be committed
	applied   uint64 // highest index that the application has applied
	applying  uint64 // highest index that the application has been asked to apply

	maxNextEntsSize uint64 // Config.MaxCommittedSizePerReady
	logger          Logger
}

// newLog returns a raftLog backed by storage. The entries before the first stored entry are covered by
// a snapshot, so they count as committed and applied from the start.
func newLog(storage Storage, maxNextEntsSize uint64, logger Logger) *raftLog {
	first, err := storage.FirstIndex()
	if err != nil {
		logger.Panicf("read the first index of the storage: %v", err)
	}
	last, err := storage.LastIndex()
	if err != nil {
		logger.Panicf("read the last index of the storage: %v", err)
	}

	return &raftLog{
		storage:         storage,
		unstable:        newUnstable(last+1, logger),
		committed:       first - 1,
		applied:         first - 1,
		applying:        first - 1,
		maxNextEntsSize: maxNextEntsSize,
		logger:          logger,
	}
}

// String returns a summary of the log's indexes, for use in log messages.
func (l *raftLog) String() string {
	return fmt.Sprintf("committed=%d applied=%d unstable.offset=%d len(unstable.entries)=%d",
		l.committed, l.applied, l.unstable.offset, len(l.unstable.entries))
}

// append adds ents to the log, replacing any existing entries from ents[0].Index on. It panics if
// that would replace a committed entry.
func (l *raftLog) append(ents []pb.Entry) {
	if len(ents) == 0 {
		return
	}
	if before := ents[0].Index - 1; before < l.committed {
		l.logger.Panicf("invariant 2: append after index %d would replace committed entries [committed %d]",
			before, l.committed)
	}
	l.unstable.truncateAndAppend(ents)
}

// commitTo advances the commit index to i. It ignores a lower value, which may come from a delayed
// message.
func (l *raftLog) commitTo(i uint64) {
	if i <= l.committed {
		return
	}
	if last := l.lastIndex(); i > last {
		l.logger.Panicf("tocommit(%d) is out of range [lastIndex(%d)]. Was the raft log corrupted, truncated, or lost?",
			i, last)
	}
	l.committed = i
}

// appliedTo raises the applied index to i.
func (l *raftLog) appliedTo(i uint64) {
	if i == 0 {
		return
	}
	if i < l.applied || i > l.committed {
		l.logger.Panicf("invariants 1 and 2: applied index %d must be between %d and commit index %d",
			i, l.applied, l.committed)
	}
	l.applied = i
	l.applying = max(l.applying, i)
}

// acceptApplying records that the committed entries in ents have been handed to the application.
func (l *raftLog) acceptApplying(ents []pb.Entry) {
	if len(ents) == 0 {
		return
	}
	l.applying = ents[len(ents)-1].Index
}

// nextEnts returns the next committed entries to apply. It returns at most maxNextEntsSize bytes,
// except that the first entry is included regardless of its size.
func (l *raftLog) nextEnts() []pb.Entry {
	lo, last := l.nextIndex(), l.committed
	if lo > last {
		return nil
	}
	ents, err := l.slice(lo, last+1, l.maxNextEntsSize)
	if err != nil {
		l.logger.Panicf("invariant 3: read the committed entries [%d, %d]: %v", lo, last, err)
	}
	return ents
}

// hasNextEnts reports whether nextEnts would return any entries.
func (l *raftLog) hasNextEnts() bool {
	return l.nextIndex() <= l.committed
}

// nextIndex returns the index of the next entry to hand to the application. It skips the entries that
// are already being applied and those that a pending snapshot covers.
func (l *raftLog) nextIndex() uint64 {
	next := max(l.applied, l.applying) + 1
	if s := l.unstable.snapshot; s != nil {
		next = max(next, s.Metadata.Index+1)
	}
	return next
}

// checkStored panics if there is a gap between the end of Storage and the first unstable entry
// (invariant U2 of the unstable type). This catches an application that calls Advance without having
// stored the Ready's entries.
func (l *raftLog) checkStored() {
	last, err := l.storage.LastIndex()
	if err != nil {
		l.logger.Panicf("read the last index of the storage: %v", err)
	}
	if l.unstable.snapshot == nil && last+1 < l.unstable.offset {
		l.logger.Panicf("invariant U2: Advance before the entries of the Ready, up to index %d, are in Storage, whose last index is %d",
			l.unstable.offset-1, last)
	}
}

// firstIndex returns the index of the first entry that has not been compacted.
func (l *raftLog) firstIndex() uint64 {
	if i, ok := l.unstable.maybeFirstIndex(); ok {
		return i
	}
	i, err := l.storage.FirstIndex()
	if err != nil {
		l.logger.Panicf("read the first index of the storage: %v", err)
	}
	return i
}

// lastIndex returns the index of the last entry, or the snapshot's index if the log has no entries.
func (l *raftLog) lastIndex() uint64 {
	if i, ok := l.unstable.maybeLastIndex(); ok {
		return i
	}
	i, err := l.storage.LastIndex()
	if err != nil {
		l.logger.Panicf("read the last index of the storage: %v", err)
	}
	return i
}

// lastTerm returns the term of the last entry.
func (l *raftLog) lastTerm() uint64 {
	last := l.lastIndex()
	t, err := l.term(last)
	if err != nil {
		l.logger.Panicf("read the term of the last entry, %d: %v", last, err)
	}
	return t
}

// term returns the term of entry i, or 0 if i is outside the log. The term of the last compacted entry,
// at index firstIndex-1, is also available. The only possible errors are ErrCompacted and ErrUnavailable.
func (l *raftLog) term(i uint64) (uint64, error) {
	if i+1 < l.firstIndex() || i > l.lastIndex() {
		return 0, nil
	}
	if t, ok := l.unstable.maybeTerm(i); ok {
		return t, nil
	}

	t, err := l.storage.Term(i)
	if err != nil && !errors.Is(err, ErrCompacted) && !errors.Is(err, ErrUnavailable) {
		l.logger.Panicf("read the term of entry %d: %v", i, err)
	}
	return t, err
}

// matchTerm reports whether the log has an entry with index i and term t (Raft §5.3).
func (l *raftLog) matchTerm(i, t uint64) bool {
	got, err := l.term(i)
	return err == nil && got == t
}

// isUpToDate reports whether another log, whose last entry has the given index and term, is at least
// as up to date as l. If so, the other log contains every committed entry that l does (Raft §5.4.1).
func (l *raftLog) isUpToDate(index, term uint64) bool {
	lastTerm := l.lastTerm()
	return term > lastTerm || term == lastTerm && index >= l.lastIndex()
}

// findConflict returns the index of the first entry in ents that is missing from the log or has a
// different term there. It returns 0 if the log already contains all of ents.
func (l *raftLog) findConflict(ents []pb.Entry) uint64 {
	for i := range ents {
		if !l.matchTerm(ents[i].Index, ents[i].Term) {
			return ents[i].Index
		}
	}
	return 0
}

// findConflictByTerm returns the highest index, up to the given index, whose entry has at most the
// given term. It returns firstIndex-1 if there is none. If another log has the given term at the given
// index, the result is the last index at which the two logs might still match. For example:
//
//	index   1 2 3 4 5 6 7 8 9
//	term    1 3 3 3 5 5 5 5 5
//	findConflictByTerm(8, 4) = 4
func (l *raftLog) findConflictByTerm(index, term uint64) uint64 {
	index = min(index, l.lastIndex())
	for before := l.firstIndex() - 1; index > before; index-- {
		if t, err := l.term(index); err != nil || t <= term {
			break
		}
	}
	return index
}

// entries returns the entries from index lo to the end of the log, or nil if lo is beyond the end. Like
// l.slice, it limits the result to maxSize bytes, and returns ErrCompacted if lo has been compacted.
func (l *raftLog) entries(lo, maxSize uint64) ([]pb.Entry, error) {
	if lo > l.lastIndex() {
		return nil, nil
	}
	return l.slice(lo, l.lastIndex()+1, maxSize)
}

// stableIndex returns the last index up to which the log is known to be on disk. If a snapshot is
// waiting to be saved, it returns the applied index.
func (l *raftLog) stableIndex() uint64 {
	if l.unstable.snapshot != nil {
		return l.applied
	}
	return l.unstable.offset - 1
}

// slice returns the entries in [lo, hi), limited to maxSize bytes except that the first entry is
// always included. It returns ErrCompacted if lo has been compacted, and panics on any other failure.
// It copies the entries only if the range includes both stored and unstable entries.
func (l *raftLog) slice(lo, hi, maxSize uint64) ([]pb.Entry, error) {
	if first, last := l.firstIndex(), l.lastIndex(); lo > hi || hi > last+1 {
		l.logger.Panicf("entries [%d, %d) requested from a log that holds [%d, %d]", lo, hi, first, last)
	} else if lo < first {
		return nil, ErrCompacted
	}
	if lo == hi {
		return nil, nil
	}

	offset := l.unstable.offset
	if lo >= offset {
		return limitSize(l.unstable.slice(lo, hi), maxSize), nil
	}
	stored, err := l.storage.Entries(lo, min(hi, offset), maxSize)
	switch {
	case errors.Is(err, ErrCompacted):
		return nil, err
	case err != nil:
		l.logger.Panicf("read entries [%d, %d) from the storage: %v", lo, min(hi, offset), err)
	}
	if hi <= offset || uint64(len(stored)) < offset-lo {
		return stored, nil // the range ends within Storage, or maxSize has been reached
	}

	fresh := limitSize(l.unstable.slice(offset, hi), maxSize)
	joined := make([]pb.Entry, 0, len(stored)+len(fresh))
	return limitSize(append(append(joined, stored...), fresh...), maxSize), nil
}

// scan calls visit for each entry in [lo, hi), in order, until visit returns false. It reads the log
// in chunks, because a long range might not fit in memory.
func (l *raftLog) scan(lo, hi uint64, visit func(pb.Entry) bool) error {
	for lo < hi {
		ents, err := l.slice(lo, hi, scanBytes)
		if err != nil {
			return fmt.Errorf("scan entries [%d, %d): %w", lo, hi, err)
		}
		for _, e := range ents {
			if !visit(e) {
				return nil
			}
		}
		lo += uint64(len(ents))
	}
	return nil
}

// snapshot returns the newest snapshot, whether or not it has been saved to Storage yet.
func (l *raftLog) snapshot() (pb.Snapshot, error) {
	if l.unstable.snapshot != nil {
		return *l.unstable.snapshot, nil
	}
	return l.storage.Snapshot()
}

// restore replaces the whole log with a snapshot. Everything in a snapshot is committed.
func (l *raftLog) restore(s pb.Snapshot) {
	l.logger.Infof("log [%s] is replaced by the snapshot [index: %d, term: %d]",
		l, s.Metadata.Index, s.Metadata.Term)
	l.committed = s.Metadata.Index
	l.unstable.restore(s)
}
