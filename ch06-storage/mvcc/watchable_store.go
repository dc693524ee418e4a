package mvcc

import (
	"log/slog"
	"sync"
	"sync/atomic"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/interval"
)

// A WatchableStore is like a [Store], but can also be watched. It is safe for concurrent use. It
// wraps a [watchHub], which decides what each watcher is sent. The WatchableStore adds a lock, and a
// goroutine (the sync loop) that reads past events for watchers that are behind.
//
// Locks are acquired in this order: the Store's locks, s.reading, s.mu, and an outbox's lock. A read
// transaction may begin while mu is held, but mu must not be acquired while a read transaction is
// open. That could deadlock, because the holder of mu may be waiting for a commit, which in turn may
// be waiting for the open transaction.
type WatchableStore struct {
	lg     *slog.Logger
	cfg    Config
	limits syncLimits
	store  atomic.Pointer[Store] // replaced only by Restore

	// replacing is read-locked while a read transaction begins and during Range, and write-locked by
	// Restore. That way no new transaction can use the old backend once Restore has returned.
	replacing sync.RWMutex

	mu  sync.Mutex // guards hub, and all streams and watchers
	hub *watchHub

	reading sync.Mutex // held by the sync loop while it reads from the store
	wake    chan struct{}
	stop    chan struct{}
	once    sync.Once
	done    sync.WaitGroup
}

// NewWatchableStore is like [NewStore], but returns a store that can be watched.
func NewWatchableStore(lg *slog.Logger, b backend.Backend, cfg Config) (*WatchableStore, error) {
	if lg == nil {
		lg = slog.Default()
	}
	s := &WatchableStore{
		lg:     lg,
		cfg:    cfg,
		limits: defaultSyncLimits,
		wake:   make(chan struct{}, 1),
		stop:   make(chan struct{}),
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

// open opens a Store that notifies the watchers of each commit. The Store calls s.cfg.OnCommit first,
// so that by the time a watcher sees an event, all consequences of the change have taken effect.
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

// notify sends a transaction's changes to the watchers. It runs while the transaction still holds the
// write lock, so no compaction can start and make the keys' previous values unreadable.
func (s *WatchableStore) notify(rev int64, changes []Change) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hub.commit(rev, changes, s.store.Load())
}

// WatcherCounts holds a count for each state that a watcher can be in: synced (up to date), unsynced
// (catching up), or victim (waiting for room in its stream).
type WatcherCounts struct{ Synced, Unsynced, Victims int }

// Watchers returns the number of watchers in each state, across all streams.
func (s *WatchableStore) Watchers() WatcherCounts {
	s.mu.Lock()
	defer s.mu.Unlock()
	return WatcherCounts{Synced: s.hub.synced.size, Unsynced: s.hub.unsynced.Len(), Victims: s.hub.victims}
}

// WatcherMoves returns how many times a watcher has entered each state since the store was opened.
// This reveals transitions that polling Watchers would miss. A watcher that is catching up reenters
// the unsynced state after each chunk of history.
func (s *WatchableStore) WatcherMoves() WatcherCounts {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.hub.moves
}

// Restore replaces the store's contents with those of b, typically a snapshot from the leader.
// Existing watchers are kept. Each watcher receives the events that it has not seen yet, or is canceled
// if those events have been compacted.
//
// The caller must ensure that no write transaction is open during the call. Open read transactions
// continue to use the old backend. The caller may close that backend afterward, in which case closing
// blocks until those transactions have ended.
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

// Close stops the store's background work. It closes neither the streams nor the backend.
func (s *WatchableStore) Close() error {
	s.once.Do(func() { close(s.stop) })
	s.done.Wait()
	return s.store.Load().Close()
}

// The remaining methods delegate to the current Store.

// FirstRev returns the compact revision, or -1 if the store has never been compacted.
func (s *WatchableStore) FirstRev() int64 { return s.store.Load().FirstRev() }

// Rev returns the current revision.
func (s *WatchableStore) Rev() int64 { return s.store.Load().Rev() }

// Write begins a write transaction. When the transaction ends, its events are sent to the watchers
// that are up to date.
func (s *WatchableStore) Write() TxnWrite { return s.store.Load().Write() }

// Commit writes all pending changes to disk.
func (s *WatchableStore) Commit() { s.store.Load().Commit() }

// Read begins a read transaction. The transaction keeps using the same backend even if Restore
// replaces the store's backend.
func (s *WatchableStore) Read() TxnRead {
	s.replacing.RLock()
	defer s.replacing.RUnlock()
	t := s.store.Load().beginRead()
	t.pin() // begin the backend transaction now, so that closing a replaced backend waits for t
	return t
}

// Range is like [Store.Range].
func (s *WatchableStore) Range(iv interval.Interval, ro RangeOptions) (RangeResult, error) {
	s.replacing.RLock()
	defer s.replacing.RUnlock()
	return s.store.Load().Range(iv, ro)
}

// Compact is like [Store.Compact]. Watchers that still need an earlier revision are canceled.
func (s *WatchableStore) Compact(rev int64) (<-chan struct{}, error) {
	return s.store.Load().Compact(rev)
}

// CompactStep is like [Store.CompactStep].
func (s *WatchableStore) CompactStep() bool { return s.store.Load().CompactStep() }

// SetConsistentIndex records that a Raft entry has been applied without a transaction.
func (s *WatchableStore) SetConsistentIndex(index uint64) { s.store.Load().SetConsistentIndex(index) }

// ConsistentIndex returns the index of the last Raft entry that was applied.
func (s *WatchableStore) ConsistentIndex() uint64 { return s.store.Load().ConsistentIndex() }

// Hash is like [Store.Hash]. A concurrent Restore waits for it to finish.
func (s *WatchableStore) Hash() (hash uint32, rev int64, err error) {
	s.replacing.RLock()
	defer s.replacing.RUnlock()
	return s.store.Load().Hash()
}

// HashByRev is like [Store.HashByRev]. A concurrent Restore waits for it to finish.
func (s *WatchableStore) HashByRev(rev int64) (hash uint32, currentRev, compactRev int64, err error) {
	return s.BeginHash(rev)()
}

// BeginHash is like [Store.BeginHash]. Restore blocks until the returned function has been called.
func (s *WatchableStore) BeginHash(rev int64) (finish func() (hash uint32, currentRev, compactRev int64, err error)) {
	s.replacing.RLock()
	hash := s.store.Load().BeginHash(rev)
	return func() (uint32, int64, int64, error) {
		defer s.replacing.RUnlock()
		return hash()
	}
}

// Generations is like [Store.Generations].
func (s *WatchableStore) Generations(key []byte) [][]Revision {
	return s.store.Load().Generations(key)
}

// previousRecord returns a copy of the record that c replaced, or nil. See
// storeTxnRead.previousRecord for details.
func (s *Store) previousRecord(c Change) mvccpb.RawKeyValue {
	t := s.beginRead()
	defer t.End()
	record := t.previousRecord(c.Rev, c.Record)
	return append(mvccpb.RawKeyValue(nil), record...)
}

var _ WatchableKV = (*WatchableStore)(nil)
