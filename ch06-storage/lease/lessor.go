package lease

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/interval"
)

// DefaultCheckpointInterval is the time between two checkpoints of a lease.
const DefaultCheckpointInterval = 5 * time.Minute

// TxnDelete is the write transaction in which the keys of a lease are deleted; mvcc.TxnWrite is
// one. It holds the lock of the lessor's backend from its beginning to its end, so that the
// record of the lease is deleted with the keys.
type TxnDelete interface {
	DeleteRange(iv interval.Interval) (n, rev int64)
	// End makes the deletions visible.
	End()
	// Abort undoes the deletions; after End it does nothing.
	Abort()
}

// RangeDeleter begins a TxnDelete. The server sets the consistent index in it.
type RangeDeleter func() TxnDelete

// Checkpointer proposes checkpoints, and returns when this member has applied them. It must
// return when ctx is done. Each member then calls Checkpoint.
type Checkpointer func(ctx context.Context, r *pb.LeaseCheckpointRequest) error

// Lessor has all leases of a member (book §6.2.3). Its methods are safe for concurrent use. Those
// of the first block are called only when an entry is applied.
type Lessor interface {
	// Grant creates a lease that lasts at least ttlSeconds from now on. A TTL below the minimum
	// is raised to it. Errors: ErrLeaseNotFound for the ID NoLease, ErrLeaseTTLTooLarge,
	// ErrLeaseExists.
	Grant(id ID, ttlSeconds int64) (*Lease, error)
	// Revoke deletes the lease and its keys, in ascending order of keys, in one
	// transaction. Error: ErrLeaseNotFound.
	Revoke(id ID) error
	// Checkpoint records the remaining time of a lease; 0 clears it. Error: ErrLeaseNotFound.
	Checkpoint(id ID, remainingTTLSeconds int64) error
	// Attach assigns keys to a lease, and removes them from other leases. Error:
	// ErrLeaseNotFound.
	Attach(id ID, items []LeaseItem) error
	// Detach removes keys from a lease; keys of other leases are not changed. Error:
	// ErrLeaseNotFound.
	Detach(id ID, items []LeaseItem) error
	// Assign sets the lease of a key. The store calls it for every record that it writes, or
	// reads when it is opened. With NoLease, as for a tombstone, the key belongs to no lease; the
	// same is true after ErrLeaseNotFound.
	Assign(key []byte, id ID) error

	// Lookup returns the lease, nil if there is none.
	Lookup(id ID) *Lease
	// Keys returns the keys of the lease in ascending order, nil if there is no such lease.
	Keys(id ID) []string
	// KeySeeker returns a function that searches the keys of the lease without copying all of them.
	// If there is no such lease, it finds nothing.
	KeySeeker(id ID) interval.Seeker
	// GetLease returns the lease to which the item belongs, or NoLease.
	GetLease(item LeaseItem) ID
	// Leases returns all leases; on the primary in the order of their expiry.
	Leases() []*Lease

	// Promote makes this lessor primary: its member is the raft leader. Every lease lives for its
	// whole TTL again, or for its checkpoint, plus extend: the time for which the old primary may
	// have continued (an election timeout). The expiries are spread so that few leases expire in
	// the same second.
	Promote(extend time.Duration)
	// Demote makes it a normal lessor again, on which no lease expires.
	Demote()
	// Renew lets the lease live for its whole TTL from now on, and returns the TTL in seconds. If
	// the lease has expired, Renew waits until it is revoked or the leader changes. Errors:
	// ErrLeaseNotFound, ErrNotPrimary (also after Stop), those of ctx and of the Checkpointer.
	//
	// A member learns late that it is no longer the leader. If a Leadership was set, Renew
	// confirms it, once for all renewals within extend (see Promote), and returns its error;
	// otherwise the caller must confirm the leadership BEFORE.
	Renew(ctx context.Context, id ID) (ttlSeconds int64, err error)
	// ExpiredLeasesC offers expired leases, at most 1000 a second. A lease is offered again every
	// 3 seconds until it is revoked; it cannot be renewed in the meantime.
	ExpiredLeasesC() <-chan []*Lease
	// IsExpired reports whether the lease has expired and is not revoked yet.
	IsExpired(id ID) bool
	// ConfirmExpired is IsExpired after the Leadership was confirmed. The server calls it right
	// BEFORE it proposes to revoke: if the process was paused after the offer, the lease may have
	// been renewed since, by another leader or by this one after a second promotion (regression
	// L1). Errors: those of ctx and of the Leadership.
	ConfirmExpired(ctx context.Context, id ID) (bool, error)

	// Expired offers leases once, like ExpiredLeasesC in every tick: at most 500.
	Expired() []*Lease
	// DueCheckpoints returns the checkpoints that are due, at most 1000; nil if there are none.
	// The caller proposes them.
	DueCheckpoints() *pb.LeaseCheckpointRequest

	// SetLeadership sets how the leadership is confirmed. Promote's extend must be longer than a
	// confirmation takes. Without a Leadership nothing is confirmed.
	SetLeadership(ls Leadership)

	// SetRangeDeleter MUST be called before the first key is attached.
	SetRangeDeleter(rd RangeDeleter)
	// SetCheckpointer turns checkpoints on.
	SetCheckpointer(cp Checkpointer)
	// Recover replaces all leases by those of another backend, after a snapshot was received. The
	// keys must be attached again. After an error nothing has changed. No entry may be applied in
	// the meantime.
	Recover(b backend.Backend, rd RangeDeleter) error
	// Stop demotes the lessor and ends its goroutine. The methods for applying entries still
	// work.
	Stop()
}

// Config is the configuration of a Lessor. The zero value is valid.
type Config struct {
	MinTTL             int64         // seconds, see MinTTL; 0: 2, as with the default timings
	CheckpointInterval time.Duration // 0: DefaultCheckpointInterval
	// CheckpointPersist writes checkpoints to the backend, so that they survive a restart.
	CheckpointPersist bool
	// OnWrite, if set, is called under the batch lock after Grant or Checkpoint wrote a record.
	// The server sets the consistent index there, so that both are committed together. (To apply
	// such an entry twice would do no harm: regression L6.)
	OnWrite func(tx backend.BatchTx)
	// Now is the clock; nil: time.Now.
	Now func() time.Time
	// Manual starts no goroutine: ExpiredLeasesC offers nothing and due checkpoints are not
	// proposed; the owner calls Expired and DueCheckpoints instead. Renew still calls the
	// Checkpointer to clear a checkpoint.
	Manual bool
}

func (c *Config) fillDefaults() {
	if c.MinTTL <= 0 {
		c.MinTTL = MinTTL(10, 100*time.Millisecond)
	}
	if c.CheckpointInterval <= 0 {
		c.CheckpointInterval = DefaultCheckpointInterval
	}
	if c.Now == nil {
		c.Now = time.Now
	}
}

// lessor adds locks, a clock, the bucket and a goroutine (runLoop) to core.
//
// Lock order: the store's locks, the batch lock, mu. mu is held for a few instructions, never
// while a transaction begins or ends, because the store calls Assign at its end.
type lessor struct {
	lg  *slog.Logger
	cfg Config

	mu           sync.Mutex // guards:
	core         *core
	b            backend.Backend
	rangeDeleter RangeDeleter
	checkpointer Checkpointer
	term         context.Context // done when this lessor is no longer primary
	endTerm      context.CancelFunc
	waiting      map[ID]chan struct{} // for renewals of expired leases; closed when they should try again
	stopped      bool

	leadership     Leadership
	extend         time.Duration // the extension passed to the last Promote
	confirmedUntil time.Time     // renewals before this time will survive a change of leader

	// checkpointing is held while checkpoints are read and proposed. A renewal clears a
	// checkpoint under the read lock, so that no new one comes between that and the renewal.
	confirming chan struct{} // semaphore that allows one confirmation at a time

	// checkpointing is write-locked while checkpoints are collected and proposed. A renewal holds
	// the read lock, so that no new checkpoint can slip in after it has cleared the old one.
	checkpointing sync.RWMutex

	expiredC chan []*Lease
	stop     chan struct{}
	done     chan struct{}
}

// NewLessor reads the leases in b, which it uses until Stop or Recover and does not close. The lessor
// is not primary. A nil lg means slog.Default().
func NewLessor(lg *slog.Logger, b backend.Backend, cfg Config) (Lessor, error) {
	if lg == nil {
		lg = slog.Default()
	}
	cfg.fillDefaults()
	c, err := initAndRecover(b, cfg.MinTTL)
	if err != nil {
		return nil, err
	}
	term, endTerm := context.WithCancel(context.Background())
	endTerm()
	s := &lessor{
		lg: lg, cfg: cfg,
		core: c, b: b, term: term, endTerm: endTerm, waiting: map[ID]chan struct{}{},
		confirming: make(chan struct{}, 1),
		expiredC:   make(chan []*Lease), stop: make(chan struct{}), done: make(chan struct{}),
	}
	if cfg.Manual {
		close(s.done)
	} else {
		go s.runLoop()
	}
	return s, nil
}

func (s *lessor) SetRangeDeleter(rd RangeDeleter) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.rangeDeleter = rd
}

func (s *lessor) SetCheckpointer(cp Checkpointer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.checkpointer = cp
	s.core.setCheckpointInterval(s.checkpointInterval(), s.cfg.Now())
}

// checkpointInterval needs mu.
func (s *lessor) checkpointInterval() time.Duration {
	if s.checkpointer == nil {
		return 0
	}
	return s.cfg.CheckpointInterval
}

// write calls fn under the batch lock and mu, and writes the record of the returned lease if
// isWritten is true.
func (s *lessor) write(fn func(c *core) (l *lease, persist bool, err error)) error {
	tx := s.batchTx()
	tx.Lock()
	defer tx.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	l, persist, err := fn(s.core)
	if err != nil || !persist {
		return err
	}
	l.persistTo(tx)
	if s.cfg.OnWrite != nil {
		s.cfg.OnWrite(tx)
	}
	return nil
}

func (s *lessor) batchTx() backend.BatchTx {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.b.BatchTx()
}

func (s *lessor) Grant(id ID, ttlSeconds int64) (granted *Lease, err error) {
	err = s.write(func(c *core) (*lease, bool, error) {
		now := s.cfg.Now()
		l, err := c.grant(id, ttlSeconds, now)
		if err == nil {
			granted = l.snapshot(now)
		}
		return l, true, err
	})
	if err != nil {
		return nil, err
	}
	grantedTotal.Inc()
	grantedTTL.Observe(float64(granted.TTL))
	return granted, nil
}

func (s *lessor) Checkpoint(id ID, remainingTTLSeconds int64) error {
	return s.write(func(c *core) (*lease, bool, error) {
		l, err := c.setRemaining(id, remainingTTLSeconds, s.cfg.Now())
		return l, s.cfg.CheckpointPersist, err
	})
}

// Revoke changes the lease and its record right BEFORE the end of the transaction, when nothing
// can fail any more. So if the transaction is aborted, the lease does not change.
func (s *lessor) Revoke(id ID) error {
	if s.Lookup(id) == nil { // no transaction is needed
		return ErrLeaseNotFound
	}
	txn := s.beginDelete()
	defer txn.Abort()
	// Keys are attached at the end of transactions. No other transaction is open, so the list
	// does not change until the end of this one.
	keys, err := s.keysOf(id)
	if err != nil {
		return err
	}
	for _, key := range keys {
		txn.DeleteRange(interval.Point([]byte(key)))
	}
	s.batchTx().UnsafeDelete(backend.BucketLease, recordKey(id))
	if err := s.forget(id); err != nil {
		panic(fmt.Sprintf("lease: lease %x with %d keys went away while it was revoked: %v", uint64(id), len(keys), err))
	}
	txn.End()
	revokedTotal.Inc()
	return nil
}

func (s *lessor) beginDelete() TxnDelete {
	s.mu.Lock()
	rd, tx := s.rangeDeleter, s.b.BatchTx()
	s.mu.Unlock()
	if rd == nil {
		tx.Lock()
		return &recordTxn{tx: tx}
	}
	return rd()
}

// recordTxn is the transaction of a lessor without a store: it has no keys.
type recordTxn struct {
	tx   backend.BatchTx
	done bool
}

func (t *recordTxn) DeleteRange(iv interval.Interval) (n, rev int64) {
	panic(fmt.Sprintf("lease: %v is attached to a lease, but no range deleter is set that could delete it", iv))
}

func (t *recordTxn) Abort() { t.End() }

func (t *recordTxn) End() {
	if !t.done {
		t.done = true
		t.tx.Unlock()
	}
}

func (s *lessor) keysOf(id ID) ([]string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.core.keys(id)
}

// forget removes the lease from memory and wakes the renewals that wait for it.
func (s *lessor) forget(id ID) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if waiting := s.waiting[id]; waiting != nil {
		close(waiting)
		delete(s.waiting, id)
	}
	return s.core.revoke(id)
}

func (s *lessor) Attach(id ID, items []LeaseItem) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.core.attach(id, items)
}

func (s *lessor) Detach(id ID, items []LeaseItem) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.core.detach(id, items)
}

func (s *lessor) Assign(key []byte, id ID) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.core.assign(key, id)
}

func (s *lessor) Lookup(id ID) *Lease {
	s.mu.Lock()
	defer s.mu.Unlock()
	l := s.core.leases[id]
	if l == nil {
		return nil
	}
	return l.snapshot(s.cfg.Now())
}

func (s *lessor) Keys(id ID) []string {
	keys, _ := s.keysOf(id)
	return keys
}

func (s *lessor) KeySeeker(id ID) interval.Seeker {
	return func(from []byte) ([]byte, bool) {
		s.mu.Lock()
		defer s.mu.Unlock()
		return s.core.seek(id, from)
	}
}

func (s *lessor) GetLease(item LeaseItem) ID {
	s.mu.Lock()
	defer s.mu.Unlock()
	if l := s.core.items[item]; l != nil {
		return l.id
	}
	return NoLease
}

func (s *lessor) Leases() []*Lease {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.core.all(s.cfg.Now())
}

func (s *lessor) IsExpired(id ID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.core.isExpired(id, s.cfg.Now())
}

func (s *lessor) Recover(b backend.Backend, rd RangeDeleter) error {
	c, err := initAndRecover(b, s.cfg.MinTTL)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.changeTerm()
	s.core, s.b, s.rangeDeleter = c, b, rd
	s.core.setCheckpointInterval(s.checkpointInterval(), s.cfg.Now())
	return nil
}

func (s *lessor) Stop() {
	s.mu.Lock()
	first := !s.stopped
	s.stopped = true
	s.changeTerm()
	s.core.demote()
	s.mu.Unlock()
	if first {
		close(s.stop)
	}
	<-s.done
}
