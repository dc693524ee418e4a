package mvcc

import (
	"bytes"
	"fmt"
	"slices"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/interval"
)

// requireBuckets creates the store's two buckets if neither exists. They are always created together,
// so a file that has only one of them is damaged.
func (s *Store) requireBuckets() error {
	tx := s.b.BatchTx()
	tx.Lock()
	defer tx.Unlock()

	there, missing := backend.BucketKey, backend.BucketMeta
	if !tx.UnsafeHasBucket(there) {
		there, missing = missing, there
	}
	if tx.UnsafeHasBucket(there) && !tx.UnsafeHasBucket(missing) {
		return fmt.Errorf("%w: it has the bucket %s but not the bucket %s; replace this member, or rebuild the cluster",
			backend.ErrDamaged, there, missing)
	}

	tx.UnsafeCreateBucket(there)
	tx.UnsafeCreateBucket(missing)
	return nil
}

// restore rebuilds the key index and the store's revisions from the backend.
//
// The records alone are not enough to determine the current revision, because a compaction may have
// removed the newest record if that record was a tombstone. The current revision is therefore taken to
// be at least the compact revision. That applies even to a compaction that was scheduled but never
// finished, since the compaction may have removed the record before being interrupted.
func (s *Store) restore() error {
	if err := s.requireBuckets(); err != nil {
		return err
	}

	tx := s.b.ConcurrentReadTx()
	defer tx.Unlock()
	finished, err := readCompactRev(tx, backend.MetaFinishedCompactRev)
	if err != nil {
		return err
	}
	scheduled, err := readCompactRev(tx, backend.MetaScheduledCompactRev)
	if err != nil {
		return err
	}
	s.compactRev = max(finished, scheduled)
	s.currentRev = max(firstRevision, s.compactRev)

	r := restorer{s: s, limit: restoreBatch}
	if err = tx.UnsafeForEach(backend.BucketKey, r.add); err != nil {
		return err
	}
	r.flush()
	keysTotal.Set(float64(s.kvindex.count(interval.All(), s.currentRev)))
	observeRevisions(s.currentRev, s.compactRev)

	if scheduled > finished {
		s.lg.Info("resuming an unfinished compaction", "revision", scheduled)
		s.startCompaction(scheduled)
	}
	return nil
}

const (
	// restoreBatch is the maximum number of records that are added to the key index together.
	restoreBatch = 128 << 10

	// restoreBytes limits the total size of the keys in the records that are added to the key index
	// together, although a single key may be larger.
	restoreBytes = 16 << 20
)

// A restorer loads the history from disk into the key index. The records arrive in revision order,
// but the index is in key order. Adding the records one at a time would touch a different part of the
// index for each, and miss the processor's cache every time. Instead the records are collected in
// batches, and each batch is sorted by key before it is added.
type restorer struct {
	s     *Store
	limit int    // maximum length of batch
	last  []byte // backend key of the previous record
	batch []restoredChange
	names []byte // storage for the keys in batch
}

// A restoredChange is what the key index needs to know about a record that was read from disk.
type restoredChange struct {
	key     []byte
	rev     Revision
	created int64 // the key's create revision, if the change is a put
	ver     int64 // the key's version, if the change is a put
	leased  bool  // whether the record has a lease, or anything else that the index does not store
}

// add validates the next record from the "key" bucket, and adds it to the restorer's current batch.
func (r *restorer) add(k, v []byte) error {
	if r.last != nil && bytes.HasPrefix(k, r.last) {
		return fmt.Errorf("%w: revision %x is both a put and a deletion", backend.ErrDamaged, r.last)
	}
	r.last = k
	record, err := readRecord(k, v)
	if err != nil {
		return err
	}

	r.s.currentRev = max(r.s.currentRev, record.rev.Main)
	if len(r.batch) == r.limit || len(r.names)+len(record.key) > restoreBytes {
		r.flush()
	}
	r.names = append(r.names, record.key...)
	record.key = r.names[len(r.names)-len(record.key):] // a copy, so that the file's pages can be unmapped
	r.batch = append(r.batch, record)
	return nil
}

// flush adds the batch to the key index, and empties the batch. The changes to each key must be added
// in the order in which they happened.
func (r *restorer) flush() {
	slices.SortFunc(r.batch, func(a, b restoredChange) int {
		if order := bytes.Compare(a.key, b.key); order != 0 {
			return order
		}
		return a.rev.Compare(b.rev)
	})
	for _, change := range r.batch {
		r.s.kvindex.restore(change)
	}
	r.batch, r.names = r.batch[:0], r.names[:0]
}

// readRecord decodes and validates the parts of a record that the key index needs.
//
// It accepts one odd kind of record. In etcd 3.4.27 and later, "snapshot restore --bump-revision"
// writes a put with no key and no other contents, just to raise the revision. Clients cannot read
// that record, but it has to be in the key index because HashKV includes it.
func readRecord(k, v []byte) (restoredChange, error) {
	rev, err := ParseRevision(k)
	if err != nil {
		return restoredChange{}, fmt.Errorf("%w: %w", backend.ErrDamaged, err)
	}
	if rev.Main <= 0 {
		return restoredChange{}, fmt.Errorf("%w: record %v: revisions begin at %d",
			backend.ErrDamaged, rev, firstRevision)
	}

	if len(v) == 0 && !rev.Tombstone {
		return restoredChange{rev: rev, created: rev.Main, ver: 1, leased: true}, nil
	}
	record, whole := mvccpb.RawKeyValue(v).Header()
	if len(record.Key) == 0 || !whole {
		return restoredChange{}, fmt.Errorf("%w: record %v is not a key-value: %x",
			backend.ErrDamaged, rev, v[:min(len(v), 64)])
	}

	created, ver := record.CreateRevision, record.Version
	if !rev.Tombstone && (created <= 0 || ver <= 0 || record.ModRevision != rev.Main) {
		return restoredChange{}, fmt.Errorf("%w: record %v: create revision %d, mod revision %d, version %d",
			backend.ErrDamaged, rev, created, record.ModRevision, ver)
	}
	return restoredChange{key: record.Key, rev: rev, created: created, ver: ver, leased: record.HasOtherFields}, nil
}

func readCompactRev(tx backend.ReadTx, key []byte) (int64, error) {
	value := tx.UnsafeGet(backend.BucketMeta, key)
	if value == nil {
		return noRevision, nil
	}
	rev, err := ParseRevision(value)
	if err != nil {
		return 0, fmt.Errorf("%w: meta/%s: %w", backend.ErrDamaged, key, err)
	}
	return rev.Main, nil
}
