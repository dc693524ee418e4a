package mvcc

import (
	"slices"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/interval"
)

// storeTxnWrite implements TxnWrite.
//
// Invariants:
//  1. Until End, none of the changes are in the backend. They are in the key index, but at a
//     revision that readers cannot see yet. Aborting therefore only has to undo them in the index.
//  2. changes[i] has main revision beginRev+1 and sub revision i, so the transaction can find its
//     own records by sub revision.
type storeTxnWrite struct {
	s               *Store
	batch           backend.BatchTx
	firstRev        int64
	beginRev        int64
	changes         []Change
	consistentIndex uint64 // index of the Raft entry being applied, or 0 if it has not been set
	scratch         []byte
	done            bool

	// These fields are only for metrics.
	ranges, puts, deletes int
	putBytes              int
	keys                  int // net change in the number of keys
}

// Write waits for any other write transaction to end, and then begins a new one. The caller must End
// or Abort the new transaction.
func (s *Store) Write() TxnWrite {
	s.writeMu.Lock()
	batch := s.b.BatchTx()
	s.writers.Add(1)
	batch.Lock()
	s.writers.Add(-1)

	s.mu.Lock()
	defer s.mu.Unlock()
	return &storeTxnWrite{s: s, batch: batch, firstRev: s.compactRev, beginRev: s.currentRev}
}

func (t *storeTxnWrite) FirstRev() int64 { return t.firstRev }

func (t *storeTxnWrite) Rev() int64 {
	if len(t.changes) > 0 {
		return t.beginRev + 1
	}
	return t.beginRev
}

func (t *storeTxnWrite) SetConsistentIndex(index uint64) { t.consistentIndex = index }

func (t *storeTxnWrite) Range(iv interval.Interval, ro RangeOptions) (RangeResult, error) {
	t.ranges++
	return rangeKeys(t.s.kvindex, t.record, t.firstRev, t.Rev(), iv, ro)
}

// record returns the record at rev, taking it from the transaction's own changes if rev is new, and
// from the backend otherwise.
func (t *storeTxnWrite) record(rev Revision) []byte {
	if rev.Main > t.beginRev {
		return t.changes[rev.Sub].Record
	}
	t.scratch = rev.AppendTo(t.scratch[:0])
	return t.batch.UnsafeGet(backend.BucketKey, t.scratch)
}

func (t *storeTxnWrite) nextRevision() Revision {
	return Revision{Main: t.beginRev + 1, Sub: int32(len(t.changes))}
}

func (t *storeTxnWrite) Put(key, value []byte, lease int64) (rev int64) {
	t.puts++
	t.putBytes += len(key) + len(value)

	next := t.nextRevision()
	created, ver := t.s.kvindex.put(key, next, lease != 0)
	if ver == 1 {
		t.keys++
	}
	t.changes = append(t.changes, Change{next, encodePut(next, created, ver, key, value, lease)})
	return next.Main
}

func (t *storeTxnWrite) DeleteRange(iv interval.Interval) (n, rev int64) {
	t.deletes++
	keys := t.s.kvindex.keys(iv, t.Rev())
	for _, key := range keys {
		next := t.nextRevision()
		next.Tombstone = true
		t.s.kvindex.tombstone(key, next)
		t.changes = append(t.changes, Change{next, encodeTombstone(key)})
	}
	t.keys -= len(keys)
	return int64(len(keys)), t.Rev()
}

// End writes the changes to the backend's batch and releases the locks. The order matters in two ways.
// First, all changes and the consistent index must be in the batch before the batch is unlocked,
// because it can be committed at any moment after that. Second, the batch must be unlocked before the
// revision advances, so that a reader at the new revision can find the records.
func (t *storeTxnWrite) End() {
	if t.done {
		return
	}

	// From here on, Abort does nothing. If a put to the batch panics, the locks therefore stay held,
	// and the incomplete transaction can never be committed.
	t.done = true

	for _, change := range t.changes {
		key := change.Rev.AppendTo(make([]byte, 0, tombstoneBytes))
		t.batch.UnsafeSeqPut(backend.BucketKey, key, change.Record)
	}
	if t.consistentIndex != 0 {
		t.batch.UnsafeSetConsistentIndex(t.consistentIndex)
	}
	t.batch.Unlock()

	if len(t.changes) > 0 {
		t.publish()
	}
	t.s.writeMu.Unlock()

	countOps(t.ranges, t.puts, t.deletes)
	putBytesTotal.Add(float64(t.putBytes))
	keysTotal.Add(float64(t.keys))
}

// publish advances the store's revision, which makes the changes visible. It then calls Config.OnCommit,
// through which the watchers learn of the changes.
func (t *storeTxnWrite) publish() {
	s := t.s
	s.mu.Lock()
	s.currentRev = t.beginRev + 1
	observeRevisions(s.currentRev, s.compactRev)
	s.mu.Unlock()

	s.cfg.Hop.At(hop.Stored, hop.IDs{Index: t.consistentIndex, Revision: t.beginRev + 1})
	if s.cfg.OnCommit != nil {
		s.cfg.OnCommit(t.beginRev+1, t.changes)
	}
}

func (t *storeTxnWrite) Abort() {
	if t.done {
		return
	}
	t.done = true
	for _, change := range slices.Backward(t.changes) {
		t.s.kvindex.undo(change.Record.Key())
	}
	t.batch.Unlock()
	t.s.writeMu.Unlock()
}
