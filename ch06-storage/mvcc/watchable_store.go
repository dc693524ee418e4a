package mvcc

import (
	"log/slog"
	"sync"
	"sync/atomic"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/interval"
)

// WatchableStore is a Store that can be watched. The hub decides what is sent; this type has the
// lock, and the goroutine that reads the history for unsynced watchers.
//
// Lock order: the locks of Store; reading, then mu, then an outbox. A read transaction may begin while
// mu is held, but mu MUST NOT be taken while one is open: the writer may hold mu and wait for a
// commit, which waits for readers: a deadlock.
type WatchableStore struct {
	lg          *slog.Logger
	cfg         Config
	limits      syncLimits
	streamBytes int
	store       atomic.Pointer[Store] // replaced by Restore only

	// replacing is read-locked while a read transaction begins: after Restore has locked it, no
	// new one uses the old backend.
	replacing sync.RWMutex

	mu  sync.Mutex
	hub *watchHub

	reading sync.Mutex // held by the sync loop while it uses store
	wake    chan struct{}
	stop    chan struct{}
	once    sync.Once
	done    sync.WaitGroup
}

// NewWatchableStore is NewStore for a store that can be watched.
func NewWatchableStore(lg *slog.Logger, b backend.Backend, cfg Config) (*WatchableStore, error) {
	if lg == nil {
		lg = slog.Default()
	}
	s := &WatchableStore{
		lg: lg, cfg: cfg, limits: defaultSyncLimits, streamBytes: outboxBytes,
		wake: make(chan struct{}, 1), stop: make(chan struct{}),
	}
	store, err := s.open(b)
	if err != nil {
		return nil, err
	}
	s.store.Store(store)
	s.hub = newWatchHub(store.Rev())
	if !cfg.Manual {
		s.done.Go(s.syncWatchersLoop)
	}
	return s, nil
}

// open opens a store that calls cfg.OnCommit for each commit, and then notifies the watchers:
// when they get an event, everything that follows from the change has been done.
func (s *WatchableStore) open(b backend.Backend) (*Store, error) {
	cfg := s.cfg
	cfg.OnCommit = func(rev int64, changes []Change) {
		if s.cfg.OnCommit != nil {
			s.cfg.OnCommit(rev, changes)
		}
		s.notify(rev, changes)
	}
	return NewStore(s.lg, b, cfg)
}

// notify is called at the end of a write transaction; the next one waits for it. No compaction
// can begin in the meantime, so the previous records can be read.
func (s *WatchableStore) notify(rev int64, changes []Change) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hub.commit(rev, changes, s.store.Load())
}

// WatcherCounts has the number of watchers in each state.
type WatcherCounts struct{ Synced, Unsynced, Victims int }

// Watchers counts the watchers of all streams.
func (s *WatchableStore) Watchers() WatcherCounts {
	s.mu.Lock()
	defer s.mu.Unlock()
	return WatcherCounts{Synced: s.hub.synced.size, Unsynced: s.hub.unsynced.Len(), Victims: s.hub.victims}
}

// WatcherMoves returns how often watchers entered each state since the store was opened, so that
// changes between two calls of Watchers are not missed. A watcher that catches up enters unsynced
// once for each slice of history.
func (s *WatchableStore) WatcherMoves() WatcherCounts {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.hub.moves
}

// Restore continues with the contents of another backend, which replace everything, after a
// snapshot from the leader. Watchers stay: they get what they have not seen yet of the new
// history, or a response that it was compacted. The caller makes sure that no write transaction
// is open or begins in the meantime. Open read transactions continue with the old backend, which
// may be closed afterwards: closing it waits for them.
func (s *WatchableStore) Restore(b backend.Backend) error {
	store, err := s.open(b)
	if err != nil {
		return err
	}
	s.reading.Lock()
	defer s.reading.Unlock()
	s.replacing.Lock()
	s.mu.Lock()
	old := s.store.Swap(store)
	s.hub.storeReplaced(store.Rev())
	s.wakeSyncLoop()
	s.mu.Unlock()
	s.replacing.Unlock()
	return old.Close()
}

// Close ends the background work. The caller closes the streams.
func (s *WatchableStore) Close() error {
	s.once.Do(func() { close(s.stop) })
	s.done.Wait()
	return s.store.Load().Close()
}

// The methods of KV call the current store.

// FirstRev is the compact revision.
func (s *WatchableStore) FirstRev() int64 { return s.store.Load().FirstRev() }

// Rev is the current revision.
func (s *WatchableStore) Rev() int64 { return s.store.Load().Rev() }

// Write begins a write transaction; its End sends the events to the synced watchers.
func (s *WatchableStore) Write() TxnWrite { return s.store.Load().Write() }

// Commit writes everything pending to disk.
func (s *WatchableStore) Commit() { s.store.Load().Commit() }

// Read begins a read transaction, which keeps its backend even if Restore replaces it.
func (s *WatchableStore) Read() TxnRead {
	s.replacing.RLock()
	defer s.replacing.RUnlock()
	t := s.store.Load().Read().(*storeTxnRead)
	t.pin() // so that closing a backend that Restore has replaced waits for t
	return t
}

// Range reads in a transaction of its own; Restore waits for it.
func (s *WatchableStore) Range(iv interval.Interval, ro RangeOptions) (RangeResult, error) {
	s.replacing.RLock()
	defer s.replacing.RUnlock()
	return s.store.Load().Range(iv, ro)
}

// Compact is Store.Compact. A watcher that still needs earlier revisions ends.
func (s *WatchableStore) Compact(rev int64) (<-chan struct{}, error) {
	return s.store.Load().Compact(rev)
}

// CompactStep is Store.CompactStep.
func (s *WatchableStore) CompactStep() bool { return s.store.Load().CompactStep() }

// SetConsistentIndex records a raft entry that was applied without a transaction.
func (s *WatchableStore) SetConsistentIndex(index uint64) { s.store.Load().SetConsistentIndex(index) }

// ConsistentIndex is the index of the last raft entry that was applied.
func (s *WatchableStore) ConsistentIndex() uint64 { return s.store.Load().ConsistentIndex() }

// Hash is Store.Hash; Restore waits for it.
func (s *WatchableStore) Hash() (hash uint32, rev int64, err error) {
	s.replacing.RLock()
	defer s.replacing.RUnlock()
	return s.store.Load().Hash()
}

// HashByRev is Store.HashByRev; Restore waits for it.
func (s *WatchableStore) HashByRev(rev int64) (hash uint32, currentRev, compactRev int64, err error) {
	return s.BeginHash(rev)()
}

// BeginHash is Store.BeginHash.
func (s *WatchableStore) BeginHash(rev int64) (finish func() (hash uint32, currentRev, compactRev int64, err error)) {
	s.replacing.RLock()
	hash := s.store.Load().BeginHash(rev)
	return func() (uint32, int64, int64, error) {
		defer s.replacing.RUnlock()
		return hash()
	}
}

// Generations is Store.Generations.
func (s *WatchableStore) Generations(key []byte) [][]Revision {
	return s.store.Load().Generations(key)
}

// previousRecord returns a copy of the record that a change has replaced; see
// storeTxnRead.previousRecord.
func (s *Store) previousRecord(c Change) mvccpb.RawKeyValue {
	t := s.idleReads.Get().(*storeTxnRead)
	defer s.idleReads.Put(t)
	t.begin()
	defer t.End()
	record := t.previousRecord(c.Rev, c.Record)
	return append(mvccpb.RawKeyValue(nil), record...)
}

var _ WatchableKV = (*WatchableStore)(nil)
