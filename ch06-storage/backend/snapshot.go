package backend

import (
	"fmt"
	"hash/crc32"
	"io"
	"time"

	bolt "go.etcd.io/bbolt"
)

// A Snapshot is one committed state of the database file, and can be streamed while writes continue.
// The snapshot's pages are not reused until the snapshot is closed. The snapshot remains valid even if
// Defrag replaces the file, because bbolt reads through an open file descriptor rather than by path.
type Snapshot interface {
	// Size returns the number of bytes that WriteTo will write.
	Size() int64

	// WriteTo writes the snapshot to w, as a complete database file.
	WriteTo(w io.Writer) (int64, error)

	// Close releases the snapshot.
	Close() error
}

type snapshot struct {
	tx    *bolt.Tx
	begun time.Time
	done  func() // tells the backend that the snapshot is closed
}

func (b *backend) Snapshot() Snapshot {
	b.batch.Commit()

	// Holding b.mu keeps Defrag from replacing b.db. The mutex cannot be locked any earlier, because
	// Commit locks it too.
	b.mu.Lock()
	defer b.mu.Unlock()
	tx, err := b.db.Begin(false)
	if err != nil {
		panic(fmt.Sprintf("backend: cannot begin a snapshot of %s: %v", b.cfg.Path, err))
	}
	b.snapshots.Add(1)
	s := &snapshot{tx: tx, begun: time.Now(), done: b.snapshots.Done}
	if b.closeToRename || initialMmap(b.cfg) == 0 {
		return spool(s, b.cfg)
	}
	return s
}

func (s *snapshot) Size() int64 { return s.tx.Size() }

func (s *snapshot) WriteTo(w io.Writer) (int64, error) {
	n, err := s.tx.WriteTo(w)
	if err != nil {
		return n, interrupted(n, s.Size(), err)
	}
	snapshotSeconds.Observe(time.Since(s.begun).Seconds())
	return n, nil
}

func interrupted(written, size int64, err error) error {
	return fmt.Errorf("backend: snapshot was interrupted after %d of %d bytes: %w", written, size, err)
}

func (s *snapshot) Close() error {
	if err := s.tx.Rollback(); err != nil {
		return fmt.Errorf("backend: cannot end a snapshot: %w", err)
	}
	s.done()
	return nil
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func (b *backend) Hash(ignore func(bucket, key []byte) bool) (uint32, error) {
	b.batch.Commit()
	tx := &concurrentReadTx{backend: b}
	tx.Lock()
	defer tx.Unlock()
	// Any change made since the commit is only in the buffer, and so is not included in the hash.
	return hashBolt(tx.view.tx, ignore)
}

// hashBolt hashes every bucket in the file, including those that this package does not know about.
// For each bucket it hashes the name, followed by every key and value.
func hashBolt(tx *bolt.Tx, ignore func(bucket, key []byte) bool) (uint32, error) {
	h := crc32.New(castagnoli)
	err := tx.ForEach(func(name []byte, bucket *bolt.Bucket) error {
		h.Write(name)
		return bucket.ForEach(func(k, v []byte) error {
			if ignore == nil || !ignore(name, k) {
				h.Write(k)
				h.Write(v)
			}
			return nil
		})
	})
	if err != nil {
		return 0, fmt.Errorf("backend: cannot hash the file: %w", err)
	}
	return h.Sum32(), nil
}
