package mvcc

import (
	"errors"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch06-storage/interval"
)

var (
	// ErrCompacted: the requested revision is before the compact revision.
	ErrCompacted = errors.New("mvcc: required revision has been compacted")
	// ErrFutureRev: the requested revision is after the current one.
	ErrFutureRev = errors.New("mvcc: required revision is a future revision")
)

// RangeOptions say how to read an interval. The zero value reads all of it, at the current
// revision.
type RangeOptions struct {
	Limit    int64 // maximum number of keys to return; there is no limit unless it is positive
	Rev      int64 // revision to read at; the view's own revision is used unless it is positive
	Count    bool  // return only the number of keys
	KeysOnly bool  // omit the values

	FrameTag byte
}

// RangeResult is the result of a range.
type RangeResult struct {
	// KVs are the stored records in key order. They are copies in one block of memory: keeping
	// one of them keeps all.
	KVs []mvccpb.RawKeyValue
	// Framed is this memory: each record after its tag and its length, so that it can be sent as
	// it is. A caller that has finished with the result may pass it to Recycle.
	Framed []byte
	// Count is the number of keys that match, whatever the limit.
	Count int64
	// Rev is the revision of the view, even if the result is of an older one.
	Rev int64
}

// ReadView reads one state of the store.
type ReadView interface {
	// FirstRev is the compact revision: the oldest that can be read, -1 if there was no
	// compaction.
	FirstRev() int64
	// Rev is the revision of the view. In a write transaction it is the revision at its beginning
	// until the first change, and one more from then on.
	Rev() int64
	// Range returns ErrCompacted or ErrFutureRev if ro.Rev cannot be read.
	Range(iv interval.Interval, ro RangeOptions) (RangeResult, error)
}

// TxnRead is a view that does not change until End. A goroutine must not begin a write
// transaction while it has one: a compaction, a defragmentation or a commit may be waiting for
// the reader, and the writer for them.
type TxnRead interface {
	ReadView
	End()
}

// TxnWrite changes the store. There is one at a time; it holds the batch lock of the backend from
// Write to End. It reads its own writes. Before End other readers see nothing of it, and nothing
// of it is committed.
type TxnWrite interface {
	TxnRead // End makes all changes visible at once
	// Put writes key with a lease ID, 0 for none, and returns the revision of the change.
	Put(key, value []byte, lease int64) (rev int64)
	// DeleteRange deletes the keys of iv and returns their number, and the transaction's
	// revision.
	DeleteRange(iv interval.Interval) (n, rev int64)
	// Changes is the number of puts and deletions so far.
	Changes() int
	// SetConsistentIndex sets the index of the raft entry that this transaction applies; End writes
	// it together with the changes, even if there are none.
	SetConsistentIndex(index uint64)
	// Abort undoes all changes and releases the locks; after End it does nothing. It should be
	// deferred right after Write, so that a panic leaves no incomplete transaction.
	Abort()
}

// Change is one put or deletion of a transaction that has ended.
type Change struct {
	Rev    Revision
	Record mvccpb.RawKeyValue // of a deletion: the key alone
	Event  Event              // what watchers get; it contains the record
}

// KV is the store for the layers above.
type KV interface {
	ReadView
	// Read begins a read transaction at the current revision.
	Read() TxnRead
	// Write begins a write transaction, after the previous one has ended.
	Write() TxnWrite
	// Compact makes all revisions before rev unreadable. It returns when this is on disk; the
	// channel is closed when the records that are no longer needed are removed. If the store is
	// closed before that, the channel stays open. ErrCompacted says that rev is not above the
	// compact revision; then the channel waits for the compactions already begun.
	//
	// The consistent index of the entry MUST be set by Config.OnCompact, or AFTER Compact:
	// compacting twice is harmless, skipping a compaction after a crash is not.
	Compact(rev int64) (<-chan struct{}, error)
	// SetConsistentIndex records a raft entry that was applied without a transaction. The caller
	// must not have one open.
	SetConsistentIndex(index uint64)
	ConsistentIndex() uint64
	// Hash is the hash over the whole file except the consistent index.
	Hash() (hash uint32, rev int64, err error)
	// HashByRev is the hash over the history up to rev, 0 for now; before the first revision
	// there is none. It is equal on all members with the same compact revision.
	HashByRev(rev int64) (hash uint32, currentRev, compactRev int64, err error)
	// Commit writes everything pending to disk.
	Commit()
	// Close ends the background work. The backend stays open.
	Close() error
}
