package mvcc

import (
	"bytes"
	"errors"
	"hash"
	"hash/crc32"
	"time"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/interval"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Hash implements [KV]. It commits any pending changes first.
func (s *Store) Hash() (sum uint32, rev int64, err error) {
	start := time.Now()
	defer func() { hashSeconds.Observe(time.Since(start).Seconds()) }()
	sum, err = s.b.Hash(func(bucket, key []byte) bool {
		return bytes.Equal(bucket, backend.BucketMeta.Name()) && bytes.Equal(key, backend.MetaConsistentIndex)
	})
	return sum, s.Rev(), err
}

// HashByRev implements [KV].
//
// Two members that have compacted at the same revision may not have removed the same records yet. To
// give them the same hash anyway, records up to the compact revision are skipped unless they hold a
// key's value as of rev, as in etcd 3.4. In particular, a tombstone at the compact revision itself
// is skipped, since etcd 3.4 removes such a tombstone but this store keeps it (regression S7).
func (s *Store) HashByRev(rev int64) (sum uint32, currentRev, compactRev int64, err error) {
	return s.BeginHash(rev)()
}

// BeginHash splits HashByRev into two steps. It captures the store's state now, and returns a
// function that does the slow work of hashing that state. The caller must call the function exactly
// once. Until that call, compactions that start after BeginHash cannot remove any records.
func (s *Store) BeginHash(rev int64) (finish func() (sum uint32, currentRev, compactRev int64, err error)) {
	txn := s.beginRead()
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
	if s.kvindex.count(interval.All(), rev) == 0 {
		// If no key exists at rev, etcd 3.4 does not filter at all, and hashes whatever the
		// compaction left on disk, namely the records that were current at the compact revision.
		h.liveAt = h.compactRev
	}

	h.crc.Write(backend.BucketKey.Name())
	err = txn.pin().UnsafeForEach(backend.BucketKey, h.add)
	if err != nil && !errors.Is(err, errLaterRevision) {
		return 0, txn.rev, 0, err
	}
	return h.crc.Sum32(), txn.rev, txn.firstRev, nil
}

// A historyHash accumulates a checksum of the records in the "key" bucket, in revision order.
type historyHash struct {
	kvindex    *treeIndex
	upTo       int64 // last revision to include
	compactRev int64 // records up to this revision are included only if a read at liveAt returns them
	liveAt     int64 // see compactRev
	crc        hash.Hash32
}

// errLaterRevision stops the scan at the first record after historyHash.upTo.
var errLaterRevision = errors.New("mvcc: beyond the hashed revision")

func (h *historyHash) add(k, v []byte) error {
	rev, err := ParseRevision(k)
	if err != nil {
		return err
	}
	if rev.Main > h.upTo {
		return errLaterRevision
	}
	if rev.Main <= h.compactRev {
		current, exists := h.kvindex.get(mvccpb.RawKeyValue(v).Key(), h.liveAt)
		if !exists || current != rev {
			return nil
		}
	}
	h.crc.Write(k)
	h.crc.Write(v)
	return nil
}
