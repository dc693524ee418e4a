package mvcc

import (
	"errors"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch06-storage/interval"
)

var (
	// ErrCompacted means that the requested revision is no longer available, because the store has
	// been compacted past it.
	ErrCompacted = errors.New("mvcc: required revision has been compacted")

	// ErrFutureRev means that the store has not reached the requested revision yet.
	ErrFutureRev = errors.New("mvcc: required revision is a future revision")
)

// RangeOptions control how an interval is read. The zero value reads all of its keys and values at
// the current revision.
type RangeOptions struct {
	Limit    int64 // maximum number of keys to return; zero or negative means no limit
	Rev      int64 // revision to read at; zero or negative means the transaction's current revision
	Count    bool  // return only the number of keys
	KeysOnly bool  // omit the values

	// Borrow, if set, is called with the records in key order, and RangeResult.KVs stays empty. This
	// lets a caller choose the records that it needs and copy them to where it needs them. Borrow may
	// rearrange the slice, but the bytes of the records belong to the store. They must not be modified,
	// and are valid only until Borrow returns. Borrow must not call the store.
	Borrow func(records []mvccpb.RawKeyValue)
}

// A RangeResult holds the keys that were read from an interval.
type RangeResult struct {
	// KVs holds copies of the records, in key order.
	KVs []mvccpb.RawKeyValue

	// Count is the number of keys in the interval, regardless of the limit.
	Count int64

	// Rev is the transaction's current revision, even if the keys were read at an older revision.
	Rev int64
}

// A ReadView provides read access to the store.
type ReadView interface {
	// FirstRev returns the compact revision, which is the oldest revision that can be read. It
	// returns -1 if the store has never been compacted.
	FirstRev() int64

	// Rev returns the revision of the view. In a write transaction, it increases by one with the
	// transaction's first change.
	Rev() int64

	// Range reads the keys in iv. It returns ErrCompacted or ErrFutureRev if ro.Rev is not available.
	Range(iv interval.Interval, ro RangeOptions) (RangeResult, error)
}

// A TxnRead is a read transaction. It sees the same revision from beginning to end, and is not safe
// for concurrent use.
//
// A goroutine must not begin a write transaction while it has a read transaction open. That can
// deadlock, because the writer may have to wait for a commit or a defragmentation, which in turn may
// be waiting for the reader.
type TxnRead interface {
	ReadView

	// End ends the transaction. In a write transaction, it makes all changes visible atomically.
	End()
}

// A TxnWrite is a write transaction. Only one can be open at a time, and it holds the backend's batch
// lock until it ends. The transaction reads its own writes, but those writes are neither visible to
// other readers nor committed to disk before End.
type TxnWrite interface {
	TxnRead

	// Put sets the value of key, and returns the revision of the change. The lease ID is stored with
	// the key, and is 0 for a key without a lease.
	Put(key, value []byte, lease int64) (rev int64)

	// DeleteRange deletes the keys in iv. It returns how many there were, and the transaction's
	// revision.
	DeleteRange(iv interval.Interval) (n, rev int64)

	// SetConsistentIndex sets the index of the Raft entry that the transaction applies. End writes
	// the index atomically with the changes, and does so even if there are no changes.
	SetConsistentIndex(index uint64)

	// Abort undoes all changes and ends the transaction. It does nothing after End. Defer Abort right
	// after calling Write, so that a panic cannot leave a transaction half done.
	Abort()
}

// A Change is a single put or deletion within a transaction.
type Change struct {
	Rev    Revision
	Record mvccpb.RawKeyValue // contains only the key if the change is a deletion
}

// KV is the interface through which the layers above use the store. Its methods are safe for
// concurrent use.
type KV interface {
	ReadView

	// Read begins a read transaction at the current revision.
	Read() TxnRead

	// Write waits for any other write transaction to end, and then begins a new one.
	Write() TxnWrite

	// Compact makes all revisions before rev unreadable, and returns once that change is on disk. The
	// obsolete records are removed in the background, and the returned channel is closed when they
	// are gone. If the store is closed before then, the channel is never closed.
	//
	// If rev is in the future, Compact returns ErrFutureRev. If the store is already compacted at
	// rev or later, Compact returns ErrCompacted, along with a channel that is closed when the
	// earlier compactions have finished.
	//
	// A caller that is applying a Raft entry must set the consistent index in Config.OnCompact or
	// after Compact returns, never before. Repeating a compaction after a crash is harmless, but
	// skipping it is not.
	Compact(rev int64) (<-chan struct{}, error)

	// SetConsistentIndex records that a Raft entry has been applied without a transaction. The
	// caller must not have a transaction open.
	SetConsistentIndex(index uint64)

	// ConsistentIndex returns the index of the last Raft entry that was applied.
	ConsistentIndex() uint64

	// Hash returns a checksum of the whole database, leaving out only the consistent index. It also
	// returns the current revision.
	Hash() (hash uint32, rev int64, err error)

	// HashByRev returns a checksum of the history up to rev, or up to the current revision if rev
	// is 0. A negative rev selects no history at all. The checksum is the same on all members that
	// have the same compact revision.
	HashByRev(rev int64) (hash uint32, currentRev, compactRev int64, err error)

	// Commit writes all pending changes to disk.
	Commit()

	// Close stops the store's background work. It does not close the backend.
	Close() error
}
