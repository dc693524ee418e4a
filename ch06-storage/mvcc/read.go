package mvcc

import (
	"bytes"
	"fmt"
	"slices"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/interval"
)

// The readers type counts the open read transactions that began between two calls to Compact, so that
// the second compaction can wait for those transactions to end. The value is guarded by Store.mu.
type readers struct {
	open   int
	sealed bool          // whether the second call has happened, so that no more transactions are added
	gone   chan struct{} // closed once sealed is set and open is zero
}

func newReaders() *readers { return &readers{gone: make(chan struct{})} }

func (r *readers) end() {
	r.open--
	if r.open == 0 && r.sealed {
		close(r.gone)
	}
}

func (r *readers) seal() {
	r.sealed = true
	if r.open == 0 {
		close(r.gone)
	}
}

// storeTxnRead implements TxnRead.
//
// Its revision is fixed before its backend transaction begins, so the backend transaction contains
// at least all changes up to that revision. It may contain later changes too, but a lookup in the key
// index never leads to them. The backend transaction begins only when the first record is read. Until
// then, the read cannot hold up a commit, which matters for [Store.BeginHash].
type storeTxnRead struct {
	s        *Store
	tx       backend.ReadTx
	pinned   bool // whether tx has been locked
	firstRev int64
	rev      int64
	readers  *readers // where this transaction is counted; nil once it has ended
	scratch  []byte   // buffer for encoding revisions
	ranges   int      // number of calls to Range, for metrics
}

// Read begins a read transaction at the current revision. The caller must End it.
func (s *Store) Read() TxnRead { return s.beginRead() }

// Range reads the keys in iv, in a transaction of its own. It returns [ErrCompacted] or
// [ErrFutureRev] if ro.Rev is not available.
func (s *Store) Range(iv interval.Interval, ro RangeOptions) (RangeResult, error) {
	t := s.beginRead()
	defer t.End()
	return t.Range(iv, ro)
}

func (s *Store) beginRead() *storeTxnRead {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.readers.open++
	return &storeTxnRead{s: s, tx: s.b.ReadTx(), firstRev: s.compactRev, rev: s.currentRev, readers: s.readers}
}

func (t *storeTxnRead) FirstRev() int64 { return t.firstRev }
func (t *storeTxnRead) Rev() int64      { return t.rev }

// End ends the transaction. Calling it again has no effect.
func (t *storeTxnRead) End() {
	if t.readers == nil {
		return
	}

	if t.pinned {
		t.tx.Unlock()
	}
	t.s.mu.Lock()
	t.readers.end()
	t.s.mu.Unlock()

	countOps(t.ranges, 0, 0)
	t.readers = nil
}

func (t *storeTxnRead) Range(iv interval.Interval, ro RangeOptions) (RangeResult, error) {
	t.ranges++
	return rangeKeys(t.s.kvindex, t.record, t.firstRev, t.rev, iv, ro)
}

// pin returns the backend transaction, after beginning it if necessary.
func (t *storeTxnRead) pin() backend.ReadTx {
	if !t.pinned {
		t.tx.Lock()
		t.pinned = true
	}
	return t.tx
}

func (t *storeTxnRead) record(rev Revision) []byte {
	t.scratch = rev.AppendTo(t.scratch[:0])
	return t.pin().UnsafeGet(backend.BucketKey, t.scratch)
}

// rangeKeys implements Range for both read and write transactions, where rev is the transaction's
// revision. It calls record to fetch each record. Those bytes are valid only until the transaction
// ends, so they are either lent to ro.Borrow or copied.
func rangeKeys(
	x *treeIndex, record func(Revision) []byte, firstRev, rev int64, iv interval.Interval, ro RangeOptions,
) (RangeResult, error) {
	at := ro.Rev
	switch {
	case at > rev:
		return RangeResult{Count: -1, Rev: rev}, ErrFutureRev
	case at <= 0:
		at = rev
	case at < firstRev:
		return RangeResult{Count: -1}, ErrCompacted
	}

	if ro.Count {
		return RangeResult{Count: x.count(iv, at), Rev: rev}, nil
	}
	var kvs []mvccpb.RawKeyValue
	var total int64
	if ro.KeysOnly && !iv.IsPoint() {
		kvs, total = listFromIndex(x, record, iv, at, ro) // This only saves time when there are many keys.
	} else {
		kvs, total = readRecords(x, record, iv, at, ro)
	}

	if ro.Borrow != nil {
		ro.Borrow(kvs)
		return RangeResult{Count: total, Rev: rev}, nil
	}
	return RangeResult{KVs: copyRecords(kvs), Count: total, Rev: rev}, nil
}

// readRecords performs the two steps of a read. It asks the key index for the revisions that are current
// at the given revision, and then fetches their records. The total does not depend on ro.Limit.
func readRecords(
	x *treeIndex, record func(Revision) []byte, iv interval.Interval, at int64, ro RangeOptions,
) (kvs []mvccpb.RawKeyValue, total int64) {
	revs, total := x.Revisions(iv, at, ro.Limit)
	kvs = lookUp(revs, record)
	if ro.KeysOnly {
		for i, kv := range kvs {
			kvs[i] = kv.WithoutValue()
		}
	}
	return kvs, total
}

// copyRecords returns copies of records, which remain valid after the transaction has ended.
func copyRecords(records []mvccpb.RawKeyValue) (copies []mvccpb.RawKeyValue) {
	for _, record := range records {
		copies = append(copies, bytes.Clone(record))
	}
	return copies
}

// lookUp calls the record function once for each of revs, and returns the results in the order of
// revs. The calls are made in revision order, because that is how the backend stores the records.
func lookUp(revs []Revision, record func(Revision) []byte) []mvccpb.RawKeyValue {
	order := make([]int, len(revs))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(a, b int) int { return revs[a].Compare(revs[b]) })

	kvs := make([]mvccpb.RawKeyValue, len(revs))
	for _, i := range order {
		kvs[i] = record(revs[i])
		if kvs[i] == nil {
			panic(fmt.Sprintf("mvcc: revision %v is in the index but not in the backend", revs[i]))
		}
	}
	return kvs
}
