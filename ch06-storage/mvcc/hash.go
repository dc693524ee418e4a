package mvcc

import (
	"bytes"
	"errors"
	"hash"
	"hash/crc32"
	"time"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch06-storage/backend"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Hash implements KV. It commits first, and hashes every bucket.
func (s *Store) Hash() (sum uint32, rev int64, err error) {
	start := time.Now()
	defer func() { hashSeconds.Observe(time.Since(start).Seconds()) }()
	sum, err = s.b.Hash(func(bucket, key []byte) bool {
		return bytes.Equal(bucket, backend.BucketMeta.Name()) && bytes.Equal(key, backend.MetaConsistentIndex)
	})
	return sum, s.Rev(), err
}

// HashByRev implements KV. Two members may have compacted at the same revision, but not have
// removed the same records yet. So the hash covers what a finished compaction leaves, as in 3.4:
// of the records up to the compact revision only those that are live. 3.4 removes a tombstone of
// the compact revision itself, this store keeps it (regression S7); it is not live, so it is not
// included.
func (s *Store) HashByRev(rev int64) (sum uint32, currentRev, compactRev int64, err error) {
	return s.BeginHash(rev)()
}

// BeginHash is HashByRev of the current state, which is hashed later: when the caller calls the
// returned function, which it MUST do once. Until then a new compaction removes nothing.
func (s *Store) BeginHash(rev int64) (finish func() (sum uint32, currentRev, compactRev int64, err error)) {
	txn := s.newReadTxn()
	txn.begin()
	return func() (uint32, int64, int64, error) { return s.hashIn(txn, rev) }
}

func (s *Store) hashIn(txn *storeTxnRead, rev int64) (sum uint32, currentRev, compactRev int64, err error) {
	start := time.Now()
	defer func() { hashRevSeconds.Observe(time.Since(start).Seconds()) }()
	defer txn.End()
	switch {
	case rev > 0 && rev < txn.firstRev:
		return 0, 0, txn.firstRev, ErrCompacted
	case rev > txn.rev:
		return 0, txn.rev, 0, ErrFutureRev
	case rev == 0:
		rev = txn.rev
	}
	h := historyHash{
		kvindex:    s.kvindex,
		upTo:       rev,
		compactRev: txn.firstRev,
		liveAt:     rev,
		crc:        crc32.New(castagnoli),
	}
	if !s.kvindex.anyLive(rev) {
		// 3.4 does not filter then: everything that a compaction left on disk is included.
		h.liveAt = h.compactRev
	}
	h.crc.Write(backend.BucketKey.Name())
	err = txn.pin().UnsafeForEach(backend.BucketKey, h.add)
	if err != nil && !errors.Is(err, errLaterRevision) {
		return 0, txn.rev, 0, err
	}
	return h.crc.Sum32(), txn.rev, txn.firstRev, nil
}

// historyHash hashes the records of the bucket "key" in the order of revisions.
type historyHash struct {
	kvindex    *treeIndex
	upTo       int64 // later records are not included
	compactRev int64 // records up to here are included only if they are live
	liveAt     int64 // at this revision
	crc        hash.Hash32
}

var errLaterRevision = errors.New("mvcc: beyond the hashed revision")

func (h *historyHash) add(k, v []byte) error {
	rev, err := ParseRevision(k)
	if err != nil {
		return err
	}
	if rev.Main > h.upTo {
		return errLaterRevision
	}
	if rev.Main <= h.compactRev && !h.kvindex.isLive(mvccpb.RawKeyValue(v).Key(), rev, h.liveAt) {
		return nil
	}
	h.crc.Write(k)
	h.crc.Write(v)
	return nil
}
