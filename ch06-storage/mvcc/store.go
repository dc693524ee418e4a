package mvcc

import (
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch06-storage/backend"
)

const (
	// DefaultCompactionBatchLimit is how many records a compaction examines between pauses.
	DefaultCompactionBatchLimit = 1000

	// DefaultCompactionSleepInterval is how long a compaction pauses between batches of records.
	DefaultCompactionSleepInterval = 10 * time.Millisecond

	// firstRevision is the revision of an empty store.
	firstRevision = 1

	// noRevision is the compact revision of a store that has never been compacted.
	noRevision = -1
)

// Config holds the settings for a store. The zero value is ready to use.
type Config struct {
	// CompactionBatchLimit is how many records a compaction examines between pauses. If zero,
	// DefaultCompactionBatchLimit is used.
	CompactionBatchLimit int

	// CompactionSleepInterval is how long a compaction pauses. If zero,
	// DefaultCompactionSleepInterval is used.
	CompactionSleepInterval time.Duration

	// OutboxBytes limits the responses that wait in one watch stream. If zero, the limit is 4 MiB.
	OutboxBytes int

	// Manual disables the store's goroutines. The owner must then call CompactStep to remove
	// compacted records, and SyncWatchers to let watchers that are behind catch up.
	Manual bool

	// OnCommit, if not nil, is called at the end of every transaction that changed something. The
	// function runs after the changes have become visible to readers, and before the next write
	// transaction can begin. The function may read from the store, but must not write to the store.
	OnCommit func(rev int64, changes []Change)

	// OnCompact, if not nil, is called with the backend's write transaction still locked, just after a
	// compaction has been recorded in it. This lets the caller set the consistent index (the index of
	// the last applied Raft entry) atomically with the compaction.
	OnCompact func(backend.BatchTx)

	// Hop, if not nil, is a tracing hook. It is called when a revision is stored and when a watch
	// response is taken from its stream.
	Hop hop.Hook
}

// A Store implements [KV] on top of a backend. It is safe for concurrent use.
//
// Invariants:
//  1. currentRev is the main revision of the newest change that readers may see. It never
//     decreases, even across a restart (regression S6).
//  2. When no write transaction is open, the key index matches the backend. This holds even during
//     a compaction, because each record is removed from both while the batch is locked.
//  3. compactRev <= currentRev, and no record is removed that a read at compactRev or later needs.
//
// Locks are acquired in this order: writeMu, the backend's batch lock, mu. A goroutine that has a
// backend read transaction open must not wait for either of the first two locks, because a commit may
// be waiting for that goroutine.
type Store struct {
	lg      *slog.Logger
	b       backend.Backend
	cfg     Config
	kvindex *treeIndex

	writeMu sync.Mutex   // held by the open write transaction, and by Compact
	writers atomic.Int32 // number of write transactions waiting for the batch lock

	mu          sync.Mutex // guards the following fields, and is held only briefly
	currentRev  int64
	compactRev  int64
	readers     *readers        // read transactions that began since the last call to Compact
	compactions []*compaction   // unfinished compactions, oldest first
	compacted   <-chan struct{} // closed when all compactions started so far have finished

	stop     chan struct{}
	stopOnce sync.Once
	jobs     sync.WaitGroup
}

// NewStore opens the store in b, which may be empty. It scans the history to build the key index, and
// resumes any unfinished compaction. The caller must keep b open until the store has been closed. If
// lg is nil, the default logger is used.
func NewStore(lg *slog.Logger, b backend.Backend, cfg Config) (*Store, error) {
	if lg == nil {
		lg = slog.Default()
	}
	if cfg.CompactionBatchLimit <= 0 {
		cfg.CompactionBatchLimit = DefaultCompactionBatchLimit
	}
	if cfg.CompactionSleepInterval <= 0 {
		cfg.CompactionSleepInterval = DefaultCompactionSleepInterval
	}

	done := make(chan struct{})
	close(done)
	s := &Store{
		lg:         lg,
		b:          b,
		cfg:        cfg,
		kvindex:    newTreeIndex(),
		currentRev: firstRevision,
		compactRev: noRevision,
		readers:    newReaders(),
		compacted:  done,
		stop:       make(chan struct{}),
	}

	if err := s.restore(); err != nil {
		return nil, fmt.Errorf("mvcc: cannot restore the store: %w", err)
	}
	return s, nil
}

// FirstRev returns the compact revision, or -1 if the store has never been compacted.
func (s *Store) FirstRev() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.compactRev
}

// Rev returns the current revision.
func (s *Store) Rev() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.currentRev
}

// Generations returns the revisions of key that compaction has not yet removed, oldest first. They are
// grouped by generation, meaning one lifetime of the key from creation to deletion. The method is
// meant for demos and tools.
func (s *Store) Generations(key []byte) [][]Revision { return s.kvindex.generations(key) }

// SetConsistentIndex implements [KV]. The index reaches the disk with the next commit.
func (s *Store) SetConsistentIndex(index uint64) {
	tx := s.b.BatchTx()
	tx.Lock()
	tx.UnsafeSetConsistentIndex(index)
	tx.Unlock()
}

// ConsistentIndex implements [KV].
func (s *Store) ConsistentIndex() uint64 { return s.b.ConsistentIndex() }

// Commit writes all pending changes to disk.
func (s *Store) Commit() { s.b.ForceCommit() }

// Close stops any running compaction, but leaves the backend open. Calling it again has no effect.
func (s *Store) Close() error {
	s.stopOnce.Do(func() { close(s.stop) })
	s.jobs.Wait()
	return nil
}

var _ KV = (*Store)(nil)
