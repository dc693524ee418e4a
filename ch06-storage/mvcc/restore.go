package mvcc

import (
	"bytes"
	"fmt"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/interval"
)

// requireBuckets creates the two buckets of the store if neither exists. If only one exists, the
// file is damaged.
func (s *Store) requireBuckets() error {
	tx := s.b.BatchTx()
	tx.Lock()
	defer tx.Unlock()
	there, missing := backend.BucketKey, backend.BucketMeta
	if !tx.UnsafeHasBucket(there) {
		there, missing = missing, there
	}
	if tx.UnsafeHasBucket(there) && !tx.UnsafeHasBucket(missing) {
		return fmt.Errorf("%w: it has a bucket %s and no bucket %s; restore it from a snapshot or from another member", backend.ErrDamaged, there, missing)
	}
	tx.UnsafeCreateBucket(there)
	tx.UnsafeCreateBucket(missing)
	return nil
}

// restore reads the whole backend once.
//
// The current revision is the largest found anywhere. The records alone are not enough: a
// compaction may have removed the newest one, a tombstone, and may have been interrupted before
// it wrote that it is finished. But it wrote before that it was scheduled.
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
	// restoreBatch is the number of records that are added to the key index together.
	restoreBatch = 128 << 10
	// restoreBytes is the largest length of their keys together, unless a single one is longer.
	restoreBytes = 16 << 20
)

// restorer reads the history from disk, where it is in the order of revisions, into the key
// index, which is in key order. If records were added one by one, each would go to another block,
// which is no longer in the processor's cache. So they are collected and sorted by key, and those
// for one block are added together (fast_restore.go).
type restorer struct {
	s      *Store
	limit  int    // largest length of batch
	last   []byte // newest disk key
	batch  []restoredChange
	names  []byte // the keys of batch
	sorted []restoredChange
}

// add adds the next record.
func (r *restorer) add(k, v []byte) error {
	if r.last != nil && bytes.HasPrefix(k, r.last) {
		return fmt.Errorf("%w: revision %x is a put and a deletion", backend.ErrDamaged, r.last)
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
	record.key = r.names[len(r.names)-len(record.key):] // the file's pages need not stay in memory
	r.batch = append(r.batch, record)
	return nil
}

// readRecord decodes a record for the key index; an error says what is wrong with it.
//
// `snapshot restore --bump-revision` of 3.4.27 and later writes a record without content: a put
// without a key, which shows how far the revision was raised. Clients cannot read that key, but
// it has to be in the key index, because HashKV includes it.
func readRecord(k, v []byte) (restoredChange, error) {
	rev, err := ParseRevision(k)
	if err != nil {
		return restoredChange{}, fmt.Errorf("%w: %w", backend.ErrDamaged, err)
	}
	if rev.Main <= 0 {
		return restoredChange{}, fmt.Errorf("%w: record %v: revisions begin at %d", backend.ErrDamaged, rev, firstRevision)
	}
	if len(v) == 0 && !rev.Tombstone {
		return restoredChange{rev: rev, open: generation{created: rev.Main, ver: 1}, leased: true}, nil
	}
	record, whole := mvccpb.RawKeyValue(v).Header()
	if len(record.Key) == 0 || !whole {
		return restoredChange{}, fmt.Errorf("%w: record %v is not a key-value: %x",
			backend.ErrDamaged, rev, v[:min(len(v), 64)])
	}
	var open generation
	if !rev.Tombstone {
		open = generation{created: record.CreateRevision, ver: record.Version}
		if open.created <= 0 || open.ver <= 0 || record.ModRevision != rev.Main {
			return restoredChange{}, fmt.Errorf("%w: record %v: create revision %d, mod revision %d, version %d",
				backend.ErrDamaged, rev, open.created, record.ModRevision, open.ver)
		}
	}
	return restoredChange{key: record.Key, rev: rev, open: open, leased: record.HasOtherFields}, nil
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
