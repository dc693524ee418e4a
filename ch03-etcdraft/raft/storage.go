package raft

import (
	"errors"
	"fmt"
	"sync"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// Storage is how raft reads what the application has persisted: the end of the log, the newest
// snapshot and the HardState. The application writes it only when it handles a Ready. On an error
// other than those named here the node panics: it must not vote with a log that it cannot read. See
// book §3.1.2.
//
//	       snapshot           │  log
//	1 ……………………………………… F-1  │  F   F+1  …  L
//	only their effect is kept │  entries are kept
//	                  ▲          ▲            ▲
//	   Term still known          FirstIndex   LastIndex
type Storage interface {
	// InitialState returns the HardState and the configuration of the newest snapshot. It is called
	// once, when the node is created.
	InitialState() (pb.HardState, pb.ConfState, error)
	// Entries returns the entries in [lo, hi), as many as have an encoded size of at most maxSize
	// bytes together, but at least one. The error is ErrCompacted if lo is below FirstIndex,
	// ErrUnavailable if entries are missing.
	Entries(lo, hi, maxSize uint64) ([]pb.Entry, error)
	// Term reports in which term entry i was created. It must also work for FirstIndex-1, although
	// that entry is gone, because an append message names the term that precedes it (Raft §5.3).
	Term(i uint64) (uint64, error)
	// LastIndex reports where the log ends. If no entry follows the snapshot, that is the
	// snapshot's index.
	LastIndex() (uint64, error)
	// FirstIndex reports where the log begins after compaction. That is at most one above the
	// snapshot's index, and it is LastIndex+1 if the log is empty.
	FirstIndex() (uint64, error)
	// Snapshot returns the newest snapshot, or ErrSnapshotTemporarilyUnavailable.
	Snapshot() (pb.Snapshot, error)
}

// Errors that a Storage returns. It must return these very values.
var (
	// ErrCompacted means that the index is below the first index of the log.
	ErrCompacted = errors.New("raft: the entry has been compacted away")
	// ErrSnapOutOfDate means that a newer snapshot is there already.
	ErrSnapOutOfDate = errors.New("raft: the storage already has a snapshot at least this new")
	// ErrUnavailable means that the index is above the last index.
	ErrUnavailable = errors.New("raft: the log does not reach that index")
	// ErrSnapshotTemporarilyUnavailable means that raft should try again later.
	ErrSnapshotTemporarilyUnavailable = errors.New("raft: no snapshot is ready yet")
)

// limitSize returns the longest prefix of ents whose encoded size is at most maxSize bytes, and at
// least the first entry, so that an entry larger than the limit does not block those after it.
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

// MemoryStorage is a Storage in memory. An application has one beside its write-ahead log: it
// appends to the log on disk first and then to the MemoryStorage, so raft never reads entries that
// could still be lost.
//
// ents[0] is a dummy: it has the index and term of the last compacted entry, and no data. After
// entries 1 to 5 were appended and Compact(3) was called:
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
//  3. snapshot.Metadata.Index ≤ LastIndex, and it is ≥ ents[0].Index unless the application has
//     compacted entries after it.
//
// All methods may be called from any goroutine. A later Append or Compact never writes into the
// slices that were returned.
type MemoryStorage struct {
	sync.Mutex

	hardState pb.HardState
	snapshot  pb.Snapshot
	ents      []pb.Entry
}

var _ Storage = (*MemoryStorage)(nil)

// NewMemoryStorage returns an empty storage: the dummy has index 0 and term 0.
func NewMemoryStorage() *MemoryStorage {
	return &MemoryStorage{ents: make([]pb.Entry, 1)}
}

// InitialState returns the last HardState set and the snapshot's configuration.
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

// Entries returns [lo, hi) up to maxSize bytes; see Storage. It panics if hi is more than one above
// the last index.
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

// EntriesAfter returns all entries after index i, none if there are none. The error is ErrCompacted
// if the entry after i is compacted. A caller that does not write the log cannot use Entries for
// this, because the last index may change at any moment.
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

// Snapshot returns the newest snapshot, empty if there was none.
func (ms *MemoryStorage) Snapshot() (pb.Snapshot, error) {
	ms.Lock()
	defer ms.Unlock()
	return ms.snapshot, nil
}

// ApplySnapshot replaces all contents by snap, from a leader or from disk. The error is
// ErrSnapOutOfDate if it is not newer than the current snapshot.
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

// Save takes over the Snapshot, Entries and HardState of rd, AFTER they are on disk.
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

// CreateSnapshot records that data is the state of the application after entry i, with
// configuration cs (nil keeps the last one). The error is ErrSnapOutOfDate if there is such a
// snapshot already; it panics if i is after the last entry. The log does not change: call Compact
// to remove entries that are no longer needed.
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

// Compact removes the entries up to and including i; entry i becomes the dummy. The error is
// ErrCompacted if they were removed before; it panics if i is after the last entry. The caller must
// have a snapshot at i or later.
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

// Append adds entries, which must be consecutive, and replaces those from the first given index on:
// a new leader may overwrite entries that were never committed (Raft §5.3). Entries that are
// already compacted are ignored. It panics on a gap.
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
	case first <= last: // into a new array: the old one may be in use by a reader
		kept := ms.ents[: first-dummy : first-dummy]
		ms.ents = append(kept, entries...)
	default:
		panic(fmt.Sprintf("raft: append from index %d to a storage whose last index is %d", first, last))
	}
	return nil
}
