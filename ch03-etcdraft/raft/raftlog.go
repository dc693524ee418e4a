package raft

import (
	"errors"
	"fmt"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// scanBytes limits how many bytes of the log scan has in memory at a time.
const scanBytes = 1 << 20

// raftLog joins Storage and unstable into one log, and keeps the committed and applied indexes. See
// book §3.1.4, Raft figure 2.
//
//	first      applied    committed       last
//	  ├───────────┼───────────┼─────────────┤
//	  │  applied  │ to apply  │ may be lost │
//	  ├──────── Storage ────────┬─ unstable ┤
//	                            offset
//
// An entry may be committed and still unstable: a single voter commits an entry at once, and relies
// on the application to persist a Ready before it applies it.
//
// Invariants:
//
//  1. applied ≤ committed ≤ last index.
//  2. applied and committed never decrease.
//  3. committed entries are handed out without a gap, whatever the limits on size.
type raftLog struct {
	storage  Storage
	unstable unstable

	committed uint64 // highest index known to be on a quorum
	applied   uint64 // highest index that the application has applied
	applying  uint64 // highest index that was handed out to be applied

	maxNextEntsSize uint64 // limit of the bytes of CommittedEntries in one Ready
	logger          Logger
}

// newLog returns the log in storage. Entries before the first one are in a snapshot, so they were
// applied.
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

// String shows the indexes, for messages about a broken invariant.
func (l *raftLog) String() string {
	return fmt.Sprintf("committed=%d applied=%d unstable.offset=%d len(unstable.entries)=%d",
		l.committed, l.applied, l.unstable.offset, len(l.unstable.entries))
}

// append appends ents, whose indexes and terms are set, and replaces the entries from the first
// index on. Committed entries cannot be replaced.
func (l *raftLog) append(ents []pb.Entry) {
	if len(ents) == 0 {
		return
	}
	if before := ents[0].Index - 1; before < l.committed {
		l.logger.Panicf("invariant 2: append after index %d would replace committed entries [committed %d]", before, l.committed)
	}
	l.unstable.truncateAndAppend(ents)
}

// commitTo raises the commit index to i. A lower value changes nothing, because messages may arrive
// late.
func (l *raftLog) commitTo(i uint64) {
	if i <= l.committed {
		return
	}
	if last := l.lastIndex(); i > last {
		l.logger.Panicf("tocommit(%d) is out of range [lastIndex(%d)]. Was the raft log corrupted, truncated, or lost?", i, last)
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

// acceptApplying records that the application is applying ents, which nextEnts has returned.
func (l *raftLog) acceptApplying(ents []pb.Entry) {
	if len(ents) == 0 {
		return
	}
	l.applying = ents[len(ents)-1].Index
}

// nextEnts returns the committed entries to apply next: at most maxNextEntsSize bytes, but at least
// one entry. The others follow after appliedTo.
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

// hasNextEnts reports whether nextEnts would return any.
func (l *raftLog) hasNextEnts() bool {
	return l.nextIndex() <= l.committed
}

// nextIndex returns the index of the next entry to apply: the one after applied, or the one after a
// pending snapshot.
func (l *raftLog) nextIndex() uint64 {
	next := max(l.applied, l.applying) + 1
	if s := l.unstable.snapshot; s != nil {
		next = max(next, s.Metadata.Index+1)
	}
	return next
}

// checkStored panics unless Storage has all entries before unstable (U2): otherwise the application
// has called Advance without storing the entries of the Ready.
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

// firstIndex reports where the log begins. Earlier entries can no longer be read.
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

// lastIndex reports where the log ends. If the log is empty, that is the snapshot's index.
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

// term returns the term of entry i, or 0 if i is outside the log. The index just before the first
// entry is inside. The error is ErrCompacted or ErrUnavailable from Storage.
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

// matchTerm reports whether the log has an entry i of term t (Raft §5.3).
func (l *raftLog) matchTerm(i, t uint64) bool {
	got, err := l.term(i)
	return err == nil && got == t
}

// isUpToDate reports whether a log that ends with (index, term) has all entries of this log that
// may be committed (Raft §5.4.1).
func (l *raftLog) isUpToDate(index, term uint64) bool {
	lastTerm := l.lastTerm()
	return term > lastTerm || term == lastTerm && index >= l.lastIndex()
}

// findConflict returns the index of the first of ents that this log does not have: there is another
// entry at that index, or none. It returns 0 if the log has them all.
func (l *raftLog) findConflict(ents []pb.Entry) uint64 {
	for i := range ents {
		if !l.matchTerm(ents[i].Index, ents[i].Term) {
			return ents[i].Index
		}
	}
	return 0
}

// findConflictByTerm returns the highest index, at most index, of an entry whose term is not above
// term. Entries after it cannot agree with a log that has term at index. If there is no such entry,
// the result is the index just before the log.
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

// entries returns the entries from lo on, up to maxSize bytes but at least one; none if lo is after
// the last entry. The error is ErrCompacted.
func (l *raftLog) entries(lo, maxSize uint64) ([]pb.Entry, error) {
	if lo > l.lastIndex() {
		return nil, nil
	}
	return l.slice(lo, l.lastIndex()+1, maxSize)
}

// stableIndex returns the last index that is in Storage.
func (l *raftLog) stableIndex() uint64 {
	if l.unstable.snapshot != nil {
		return l.applied
	}
	return l.unstable.offset - 1
}

// slice returns the entries in [lo, hi), up to maxSize bytes but at least one. The error is
// ErrCompacted; any other failure panics. The entries are copied only if some are in Storage and
// some in unstable.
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
		return stored, nil // no unstable entry is needed, or the limit is reached
	}
	fresh := limitSize(l.unstable.slice(offset, hi), maxSize)
	joined := make([]pb.Entry, 0, len(stored)+len(fresh))
	return limitSize(append(append(joined, stored...), fresh...), maxSize), nil
}

// scan calls visit for the entries in [lo, hi) in order until it returns false. It reads the log in
// parts, because a long unapplied log need not fit into memory.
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

// snapshot returns the newest snapshot, pending or stored.
func (l *raftLog) snapshot() (pb.Snapshot, error) {
	if l.unstable.snapshot != nil {
		return *l.unstable.snapshot, nil
	}
	return l.storage.Snapshot()
}

// restore replaces the whole log by a snapshot. A snapshot has committed entries only.
func (l *raftLog) restore(s pb.Snapshot) {
	l.logger.Infof("log [%s] is replaced by the snapshot [index: %d, term: %d]",
		l, s.Metadata.Index, s.Metadata.Term)
	l.committed = s.Metadata.Index
	l.unstable.restore(s)
}
