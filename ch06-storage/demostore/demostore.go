// Package demostore connects backend, store and lessor as a server does, in a temporary folder. It is
// for the demo and the scenes of this chapter, which cannot continue after an error: its functions panic.
package demostore

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch06-storage/mvcc"
)

// Storage is a member's storage: a file, the store in it, and a lessor that gets the lease of each
// written key and deletes the keys of revoked leases.
type Storage struct {
	*mvcc.WatchableStore
	Backend backend.Backend
	Lessor  lease.Lessor

	dir string
	cfg Config
}

// Config says what drives a Storage. With the zero value it has goroutines and the real clock.
type Config struct {
	Manual bool             // no goroutines: the caller commits, compacts, syncs watchers and expires leases
	Now    func() time.Time // of the lessor
}

// Open returns an empty storage. The caller removes it.
func Open(cfg Config) *Storage {
	dir, err := os.MkdirTemp("", "ch06-storage")
	must(err)
	s := &Storage{dir: dir, cfg: cfg}
	s.start()
	return s
}

func (s *Storage) start() {
	var err error
	quiet, manual := slog.New(slog.DiscardHandler), s.cfg.Manual
	s.Backend, err = backend.Open(backend.Config{Path: filepath.Join(s.dir, "db"), Logger: quiet, Manual: manual})
	must(err)
	s.Lessor, err = lease.New(quiet, s.Backend, lease.Config{Manual: manual, Now: s.cfg.Now})
	must(err)
	s.WatchableStore, err = mvcc.OpenWatchable(quiet, s.Backend, mvcc.Config{Manual: manual, OnCommit: s.assignLeases})
	must(err)
	s.Lessor.SetRangeDeleter(func() lease.TxnDelete { return s.Write() })
}

func (s *Storage) assignLeases(_ int64, changes []mvcc.Change) {
	for _, c := range changes {
		must(s.Lessor.Assign(c.Record.Key(), lease.ID(c.Record.Lease())))
	}
}

func (s *Storage) stop() {
	s.Lessor.Stop()
	must(errors.Join(s.Close(), s.Backend.Abandon()))
}

// Restart opens the file again as after a crash: what was not committed is lost. Unlike a server, it
// does not attach the stored keys to their leases again.
func (s *Storage) Restart() {
	s.stop()
	s.start()
}

// Remove closes the storage and removes its folder.
func (s *Storage) Remove() {
	s.stop()
	must(os.RemoveAll(s.dir))
}

// Apply is the transaction of the next log entry: a put, or with "" a deletion.
func (s *Storage) Apply(key, value string, id lease.ID) {
	txn := s.Write()
	defer txn.Abort() // does nothing after End
	if value == "" {
		txn.DeleteRange(interval.Point([]byte(key)))
	} else {
		txn.Put([]byte(key), []byte(value), int64(id))
	}
	txn.SetConsistentIndex(s.ConsistentIndex() + 1)
	txn.End()
}

// Value returns the value of key at a revision, 0 for now; "" if there is none.
func (s *Storage) Value(key string, rev int64) string {
	res, err := s.Range(interval.Point([]byte(key)), mvcc.RangeOptions{Rev: rev})
	must(err)
	for _, kv := range res.KVs {
		return string(kv.Value())
	}
	return ""
}

// Records visits the pairs of the bucket "key" as a reader sees them, committed or not.
func (s *Storage) Records(visit func(rev mvcc.Revision, k, v []byte)) {
	tx := s.Backend.ConcurrentReadTx()
	defer tx.Unlock()
	must(tx.UnsafeForEach(backend.BucketKey, func(k, v []byte) error {
		rev, err := mvcc.ParseRevision(k)
		if err == nil {
			visit(rev, k, v)
		}
		return err
	}))
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}
