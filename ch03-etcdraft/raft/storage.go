package raft

import (
	"errors"
	"fmt"
	"sync"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// Storage gives raft read access to what the application has persisted: the most recent part of the
// log, the latest snapshot, and the HardState (book §3.1.2). Most applications use [MemoryStorage].
//
// If a method returns an error other than those declared in this package, the node panics, because
// it must not take part in elections with a log that it cannot read.
//
//	       snapshot           │  log
//	1 ……………………………………… F-1  │  F   F+1  …  L
//	only their effect is kept │  entries are kept
//	                  ▲          ▲            ▲
//	   Term still known          FirstIndex   LastIndex
type Storage interface {
	// InitialState returns the saved HardState and the membership recorded in the latest snapshot.
	// Raft calls InitialState once, when the node is created.
	InitialState() (pb.HardState, pb.ConfState, error)

	// Entries returns the entries in [lo, hi). It limits their total encoded size to maxSize bytes,
	// except that the first entry is always included. It returns ErrCompacted if lo is less than
	// FirstIndex, and ErrUnavailable if the entries are missing.
	Entries(lo, hi, maxSize uint64) ([]pb.Entry, error)

	// Term returns the term of entry i. It must also work for FirstIndex-1, even though that entry
	// is gone, because an append message includes the term of the preceding entry (Raft §5.3).
	Term(i uint64) (uint64, error)

	// LastIndex returns the index of the last entry, or the snapshot's index if there are no entries.
	LastIndex() (uint64, error)

	// FirstIndex returns the index of the first entry that has not been compacted, or LastIndex+1 if
	// there are no entries. There must be no gap between the snapshot and this index.
	FirstIndex() (uint64, error)

	// Snapshot returns the latest snapshot. It may return ErrSnapshotTemporarilyUnavailable if it
	// needs time to prepare one.
	Snapshot() (pb.Snapshot, error)
}

// Errors returned by a Storage.
var (
	// ErrCompacted means that the requested index precedes the first entry of the log.
	ErrCompacted = errors.New("raft: the entry has been compacted away")

	// ErrSnapOutOfDate means that the given snapshot is no newer than the one already stored.
	ErrSnapOutOfDate = errors.New("raft: the storage already has a snapshot at least this new")

	// ErrUnavailable means that the requested index is beyond the last entry of the log.
	ErrUnavailable = errors.New("raft: the log does not reach that index")

	// ErrSnapshotTemporarilyUnavailable means that raft should ask for the snapshot again later.
	ErrSnapshotTemporarilyUnavailable = errors.New("raft: no snapshot is ready yet")
)

// limitSize returns the longest prefix of ents whose encoded size is at most maxSize bytes. It always
// keeps the first entry, because otherwise an oversized entry would block the log forever.
func limitSize(ents []pb.Entry, maxSize uint64) []pb.Entry {
	if len(ents) <= 1 || maxSize == noLimit {
		return ents
	}

	size := uint64(ents[0].Size())
	for n := 1; n < len(ents); n++ {
		size += uint64(ents[n].Size())
		if size > maxSize {
			return ents[:n:n]
		}
	}
	return ents
}

// MemoryStorage is a Storage that keeps everything in memory. An application uses it alongside a
// write-ahead log, and writes each entry to the log on disk first and to the MemoryStorage second.
// That way raft never treats an entry as stable while it could still be lost.
//
// The first element of ents is a dummy entry, which has no data and only records the index and term
// of the last compacted entry. After entries 1 to 5 have been appended and Compact(3) has been called,
// ents looks like this:
//
//	ents      [ 3 ] [ 4 ] [ 5 ]
//	           dummy  ▲     ▲
//	                  │     LastIndex = ents[0].Index + len(ents) - 1 = 5
//	                  FirstIndex = ents[0].Index + 1 = 4
//
// Invariants:
//
//  1. ents is never empty.
//  2. ents[i].Index == ents[0].Index + i.
//  3. The snapshot's index is at most LastIndex. It is at least ents[0].Index, unless the application
//     has compacted entries that its snapshot does not cover.
//
// A MemoryStorage is safe for concurrent use. The slices that it returns are never modified by later
// calls.
type MemoryStorage struct {
	sync.Mutex

	hardState pb.HardState
	snapshot  pb.Snapshot
	ents      []pb.Entry
}

var _ Storage = (*MemoryStorage)(nil)

// NewMemoryStorage returns an empty MemoryStorage.
func NewMemoryStorage() *MemoryStorage {
	return &MemoryStorage{ents: make([]pb.Entry, 1)}
}

// InitialState implements Storage.
func (ms *MemoryStorage) InitialState() (pb.HardState, pb.ConfState, error) {
	ms.Lock()
	defer ms.Unlock()
	return ms.hardState, ms.snapshot.Metadata.ConfState, nil
}

// SetHardState stores st. The error is always nil.
func (ms *MemoryStorage) SetHardState(st pb.HardState) error {
	ms.Lock()
	defer ms.Unlock()
	ms.hardState = st
	return nil
}

// Entries implements Storage. It panics if hi is greater than LastIndex+1.
func (ms *MemoryStorage) Entries(lo, hi, maxSize uint64) ([]pb.Entry, error) {
	ms.Lock()
	defer ms.Unlock()

	dummy, last := ms.ents[0].Index, ms.lastIndex()
	if lo <= dummy {
		return nil, ErrCompacted
	}
	if hi > last+1 {
		panic(fmt.Sprintf("raft: entries up to %d requested from a storage whose last index is %d", hi-1, last))
	}
	if len(ms.ents) == 1 {
		return nil, ErrUnavailable
	}
	return limitSize(ms.ents[lo-dummy:hi-dummy:hi-dummy], maxSize), nil
}

// EntriesAfter returns all entries after index i, or ErrCompacted if entry i+1 has been compacted.
// The method is meant for goroutines other than the one that writes the log. Those goroutines cannot
// safely call LastIndex and then Entries, because the log may be truncated between the two calls.
func (ms *MemoryStorage) EntriesAfter(i uint64) ([]pb.Entry, error) {
	ms.Lock()
	defer ms.Unlock()

	switch dummy, n := ms.ents[0].Index, len(ms.ents); {
	case i < dummy:
		return nil, ErrCompacted
	case i >= ms.lastIndex():
		return nil, nil
	default:
		return ms.ents[i-dummy+1 : n : n], nil
	}
}

// Term implements Storage.
func (ms *MemoryStorage) Term(i uint64) (uint64, error) {
	ms.Lock()
	defer ms.Unlock()

	switch dummy := ms.ents[0].Index; {
	case i < dummy:
		return 0, ErrCompacted
	case i > ms.lastIndex():
		return 0, ErrUnavailable
	default:
		return ms.ents[i-dummy].Term, nil
	}
}

// LastIndex implements Storage.
func (ms *MemoryStorage) LastIndex() (uint64, error) {
	ms.Lock()
	defer ms.Unlock()
	return ms.lastIndex(), nil
}

func (ms *MemoryStorage) lastIndex() uint64 {
	return ms.ents[0].Index + uint64(len(ms.ents)) - 1
}

// FirstIndex implements Storage.
func (ms *MemoryStorage) FirstIndex() (uint64, error) {
	ms.Lock()
	defer ms.Unlock()
	return ms.ents[0].Index + 1, nil
}

// Snapshot returns the latest snapshot, or an empty one if there is none. The error is always nil.
func (ms *MemoryStorage) Snapshot() (pb.Snapshot, error) {
	ms.Lock()
	defer ms.Unlock()
	return ms.snapshot, nil
}

// ApplySnapshot replaces the stored snapshot with snap and discards all entries. It returns
// ErrSnapOutOfDate if snap is not newer than the stored snapshot.
func (ms *MemoryStorage) ApplySnapshot(snap pb.Snapshot) error {
	ms.Lock()
	defer ms.Unlock()

	if snap.Metadata.Index <= ms.snapshot.Metadata.Index {
		return ErrSnapOutOfDate
	}
	ms.snapshot = snap
	ms.ents = []pb.Entry{{Index: snap.Metadata.Index, Term: snap.Metadata.Term}}
	return nil
}

// Save stores the Snapshot, Entries and HardState of rd. The caller must have written them to disk
// first. [SaveReady] performs both steps.
func (ms *MemoryStorage) Save(rd Ready) error {
	if !IsEmptySnap(rd.Snapshot) {
		if err := ms.ApplySnapshot(rd.Snapshot); err != nil {
			return err
		}
	}
	if err := ms.Append(rd.Entries); err != nil {
		return err
	}
	if IsEmptyHardState(rd.HardState) {
		return nil
	}
	return ms.SetHardState(rd.HardState)
}

// CreateSnapshot stores and returns a new snapshot. The data argument is the application's state after
// it has applied entry i, and cs is the membership at that point, or nil if the membership has not
// changed since the previous snapshot. The log is left as it is; call Compact to discard entries.
//
// CreateSnapshot returns ErrSnapOutOfDate if the stored snapshot already covers i, and ErrCompacted if
// the term of entry i is no longer known. It panics if i is beyond the last entry.
func (ms *MemoryStorage) CreateSnapshot(i uint64, cs *pb.ConfState, data []byte) (pb.Snapshot, error) {
	ms.Lock()
	defer ms.Unlock()

	if i <= ms.snapshot.Metadata.Index {
		return pb.Snapshot{}, ErrSnapOutOfDate
	}
	if last := ms.lastIndex(); i > last {
		panic(fmt.Sprintf("raft: snapshot of index %d requested from a storage whose last index is %d", i, last))
	}
	dummy := ms.ents[0].Index
	if i < dummy {
		return pb.Snapshot{}, ErrCompacted // its term is no longer known
	}

	ms.snapshot.Metadata.Index = i
	ms.snapshot.Metadata.Term = ms.ents[i-dummy].Term
	if cs != nil {
		ms.snapshot.Metadata.ConfState = *cs
	}
	ms.snapshot.Data = data
	return ms.snapshot, nil
}

// Compact discards the entries up to and including index i. The caller must have a snapshot that
// covers them. Compact returns ErrCompacted if they have already been discarded, and panics if i is
// beyond the last entry.
func (ms *MemoryStorage) Compact(i uint64) error {
	ms.Lock()
	defer ms.Unlock()

	dummy := ms.ents[0].Index
	if i <= dummy {
		return ErrCompacted
	}
	if last := ms.lastIndex(); i > last {
		panic(fmt.Sprintf("raft: compaction at index %d of a storage whose last index is %d", i, last))
	}

	kept := ms.ents[i-dummy:]
	ents := make([]pb.Entry, len(kept)) // a new array, so that the old one can be freed
	copy(ents, kept)
	ents[0] = pb.Entry{Index: kept[0].Index, Term: kept[0].Term}
	ms.ents = ents
	return nil
}

// Append adds entries, which must have consecutive indexes. It replaces any stored entries from the
// first of those indexes on, because a new leader may overwrite uncommitted entries (Raft §5.3). Append
// skips entries that have already been compacted, and panics if the log would have a gap.
func (ms *MemoryStorage) Append(entries []pb.Entry) error {
	ms.Lock()
	defer ms.Unlock()

	if len(entries) == 0 {
		return nil
	}
	first := entries[0].Index
	dummy := ms.ents[0].Index
	if first+uint64(len(entries))-1 <= dummy {
		return nil
	}
	if first <= dummy {
		entries = entries[dummy+1-first:]
		first = dummy + 1
	}

	switch last := ms.lastIndex(); {
	case first == last+1:
		ms.ents = append(ms.ents, entries...)
	case first <= last:
		// Force append to allocate a new array, because a reader may still be using the old one.
		kept := ms.ents[: first-dummy : first-dummy]
		ms.ents = append(kept, entries...)
	default:
		panic(fmt.Sprintf("raft: append from index %d to a storage whose last index is %d", first, last))
	}
	return nil
}
