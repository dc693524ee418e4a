package demo

import (
	"cmp"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"

	bolt "go.etcd.io/bbolt"

	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch06-storage/mvcc"
)

// A storage is a member's v3 state, wired together as in the server. It consists of a backend, the
// store on top of it, and a lessor that is told about every key's lease and deletes the keys of
// revoked leases.
type storage struct {
	*mvcc.WatchableStore
	backend backend.Backend
	lessor  lease.Lessor

	dir string
	now func() time.Time // the lessor's clock
}

// openStorage returns an empty storage, on which the caller must eventually call remove. The storage
// starts no goroutines, so it is up to the caller to commit, compact, sync watchers and expire leases.
func openStorage(now func() time.Time) *storage {
	dir, err := os.MkdirTemp("", "ch06-storage")
	must(err)

	// Create the file with a fixed page size, so that the demos print the same output everywhere. The
	// backend uses the machine's page size for a new file, but keeps the page size of an existing one.
	db, err := bolt.Open(filepath.Join(dir, "db"), 0o600, &bolt.Options{PageSize: pageSize, NoFreelistSync: true})
	must(err)
	must(db.Close())

	s := &storage{dir: dir, now: now}
	s.start()
	return s
}

func (s *storage) start() {
	var err error
	quiet := slog.New(slog.DiscardHandler)
	s.backend, err = backend.Open(backend.Config{Path: filepath.Join(s.dir, "db"), Logger: quiet, Manual: true})
	must(err)
	s.lessor, err = lease.NewLessor(quiet, s.backend, lease.Config{Manual: true, Now: s.now})
	must(err)
	cfg := mvcc.Config{Manual: true, OnCommit: s.assignLeases}
	s.WatchableStore, err = mvcc.NewWatchableStore(quiet, s.backend, cfg)
	must(err)
	s.lessor.SetRangeDeleter(func() lease.TxnDelete { return s.Write() })
}

func (s *storage) assignLeases(_ int64, changes []mvcc.Change) {
	for _, c := range changes {
		must(s.lessor.Assign(c.Record.Key(), lease.ID(c.Record.Lease())))
	}
}

func (s *storage) stop() {
	s.lessor.Stop()
	must(s.Close())
	must(s.backend.Abandon())
}

// restart simulates a crash and reopens the file, so uncommitted changes are lost. Unlike a server,
// it does not reattach the stored keys to their leases.
func (s *storage) restart() {
	s.stop()
	s.start()
}

// remove closes the storage and deletes its directory.
func (s *storage) remove() {
	s.stop()
	must(os.RemoveAll(s.dir))
}

// apply applies the next log entry, which puts key or, if value is empty, deletes it.
func (s *storage) apply(key, value string, id lease.ID) {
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

// value returns the value of key at revision rev (0 means the current one), or "" if it does not
// exist.
func (s *storage) value(key string, rev int64) string {
	res, err := s.Range(interval.Point([]byte(key)), mvcc.RangeOptions{Rev: rev})
	must(err)
	if len(res.KVs) == 0 {
		return ""
	}
	return string(res.KVs[0].Value())
}

// pairs lists all keys and their values at revision rev, where 0 means the current revision.
func (s *storage) pairs(rev int64) string {
	res, err := s.Range(interval.All(), mvcc.RangeOptions{Rev: rev})
	must(err)
	return pairsOf(res)
}

func pairsOf(res mvcc.RangeResult) string {
	var pairs []string
	for _, kv := range res.KVs {
		pairs = append(pairs, fmt.Sprintf("%s=%s", kv.Key(), kv.Value()))
	}
	return cmp.Or(strings.Join(pairs, " "), "-")
}

// fill puts the same 1024 keys once per round. Each round adds about 1 MiB of records to the file.
func (s *storage) fill(rounds int) {
	for i := range rounds * 1024 {
		s.apply(fmt.Sprintf("k%04d", i%1024), strings.Repeat("x", 800), lease.NoLease)
	}
}

// compact compacts the store at rev, and removes all obsolete records before it returns.
func (s *storage) compact(rev int64) {
	_, err := s.Compact(rev)
	must(err)
	for s.CompactStep() {
	}
}

// records calls visit for each record in the "key" bucket, whether or not it has been committed.
func (s *storage) records(visit func(rev mvcc.Revision, k, v []byte)) {
	tx := s.backend.ConcurrentReadTx()
	defer tx.Unlock()
	must(tx.UnsafeForEach(backend.BucketKey, func(k, v []byte) error {
		rev, err := mvcc.ParseRevision(k)
		if err == nil {
			visit(rev, k, v)
		}
		return err
	}))
}
