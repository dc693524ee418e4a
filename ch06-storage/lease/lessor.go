package lease

import (
	"context"
	"fmt"
	"log/slog"
	"math"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/interval"
)

// DefaultCheckpointInterval is the time between two checkpoints of a lease.
const DefaultCheckpointInterval = 5 * time.Minute

// TxnDelete is the write transaction that deletes a lease's keys, such as an mvcc.TxnWrite. It must
// hold the lock on the lessor's backend from start to finish, so that the lease's record is deleted
// atomically with its keys.
type TxnDelete interface {
	DeleteRange(iv interval.Interval) (n, rev int64)
	// End makes the deletions visible.
	End()
	// Abort undoes the deletions. It does nothing if End has been called.
	Abort()
}

// A RangeDeleter begins the transaction that deletes a lease's keys. In the server's implementation,
// that transaction also records the index of the Raft entry being applied.
type RangeDeleter func() TxnDelete

// A Checkpointer proposes checkpoints, which record how long leases have left, to the Raft log. The
// function returns once this member has applied the checkpoints or ctx is done. Every member calls
// [Lessor.Checkpoint] when it applies the proposal.
type Checkpointer func(ctx context.Context, r *pb.LeaseCheckpointRequest) error

// A Lessor manages the leases of one member (book §6.2.3). It is safe for concurrent use.
//
// The lessor of the Raft leader is called the primary, and only the primary renews and expires leases.
// The primary offers each expired lease to the server, which then proposes to revoke the lease.
//
// The methods from Grant to Assign change replicated state, so they may be called only while applying
// an entry or loading the store. They return ErrLeaseNotFound if the given lease does not exist.
type Lessor interface {
	// Grant creates a lease that lasts for at least ttlSeconds. A TTL below the minimum is raised
	// to the minimum. Grant returns ErrLeaseNotFound if id is NoLease, ErrLeaseTTLTooLarge if the TTL
	// exceeds MaxTTL, and ErrLeaseExists if the ID is taken.
	Grant(id ID, ttlSeconds int64) (*Lease, error)
	// Revoke deletes a lease and its keys in one transaction, in ascending order of key.
	Revoke(id ID) error
	// Checkpoint records how long a lease has left. A value of 0 clears the checkpoint.
	Checkpoint(id ID, remainingTTLSeconds int64) error
	// Assign sets the lease of a key. The store calls Assign for every record that it writes or loads.
	// If id is NoLease (as it is for a tombstone), or if the lease does not exist, the key ends up
	// without a lease.
	Assign(key []byte, id ID) error

	// Lookup returns the lease with the given ID, or nil if there is none.
	Lookup(id ID) *Lease
	// Keys returns the keys of a lease in ascending order, or nil if there is no such lease.
	Keys(id ID) []string
	// KeySeeker returns a function that searches the keys of a lease without copying all of them.
	// If there is no such lease, the function finds nothing.
	KeySeeker(id ID) interval.Seeker
	// Leases returns all leases. On the primary, they are sorted by expiry time.
	Leases() []*Lease

	// Promote makes this lessor the primary. It is called when its member has become the leader and
	// has applied everything that earlier leaders committed.
	//
	// Every lease gets its full TTL again (or the time left at its last checkpoint), plus extend.
	// The extension covers the time during which the old primary may still be renewing leases, which
	// is one election timeout. Expiry times are spread out, so that not too many coincide.
	Promote(extend time.Duration)
	// Demote undoes Promote. Afterward, no lease expires on this member.
	Demote()
	// Renew restarts a lease's TTL, and returns the TTL in seconds. If the lease has already
	// expired, Renew waits until the lease is revoked or the leader changes. The error is
	// ErrLeaseNotFound, ErrNotPrimary (also after Stop), or one from ctx, the Checkpointer or the
	// Leadership.
	//
	// A member may not know yet that it has lost the leadership. If SetLeadership has been called,
	// Renew confirms the leadership, and one confirmation covers all renewals for the duration that
	// was passed to Promote. Otherwise, the caller must confirm the leadership before calling Renew.
	// The lease is extended before the confirmation too, so a call that fails may still have extended it.
	Renew(ctx context.Context, id ID) (ttlSeconds int64, err error)
	// ExpiredLeasesC returns the channel on which expired leases are offered to the server for
	// revocation, at a rate of up to 1,000 per second. A lease is offered again every 3 seconds until
	// it is revoked, and cannot be renewed in the meantime.
	ExpiredLeasesC() <-chan []*Lease
	// IsExpired reports whether the lease has expired but has not been revoked yet.
	IsExpired(id ID) bool
	// ConfirmExpired is like IsExpired, but confirms the leadership first, and returns an error if
	// that fails. The server calls ConfirmExpired just before proposing a revocation. If the process
	// was paused after the lease was offered for revocation, the lease may have been renewed since,
	// either by another leader or by this member after being reelected (regression L1).
	ConfirmExpired(ctx context.Context, id ID) (bool, error)

	// Expired returns up to 500 expired leases that the caller should now propose to revoke. It
	// replaces ExpiredLeasesC when Config.Manual is set.
	Expired() []*Lease
	// DueCheckpoints returns up to 1,000 checkpoints for the caller to propose, or nil if none
	// are due.
	DueCheckpoints() *pb.LeaseCheckpointRequest

	// SetLeadership tells the lessor how to confirm that its member is still the leader. Until
	// SetLeadership is called, the lessor skips that check. A confirmation must take less time than the
	// extension passed to Promote.
	SetLeadership(ls Leadership)

	// SetRangeDeleter tells Revoke how to delete keys. It must be called before any keys are attached.
	SetRangeDeleter(rd RangeDeleter)
	// SetCheckpointer enables checkpoints.
	SetCheckpointer(cp Checkpointer)
	// Recover replaces all leases with those in another backend, after a snapshot has arrived.
	// Afterward, the lessor is not the primary. The caller must attach the keys again, and must not
	// apply entries concurrently. If Recover fails, the lessor is unchanged.
	Recover(b backend.Backend, rd RangeDeleter) error
	// Stop demotes the lessor and stops its goroutine. Entries can still be applied afterward.
	Stop()
}

// Config is the configuration of a Lessor. The zero value is valid.
type Config struct {
	MinTTL             int64         // in seconds (see the function MinTTL); the default is 2
	CheckpointInterval time.Duration // the default is DefaultCheckpointInterval

	// CheckpointPersist writes checkpoints to the backend, so that they survive a restart. It has to be
	// optional as long as the cluster may contain etcd 3.4. Without the same option, 3.4 loads a checkpoint
	// from a snapshot but never clears it on disk, and so shortens the lease after every restart.
	CheckpointPersist bool

	// OnWrite, if set, is called with tx still locked, after Grant or Checkpoint has written a lease's
	// record. The server uses OnWrite to commit the index of the applied Raft entry together with the
	// record. (Even without that, applying such an entry twice would be harmless. See regression L6.)
	OnWrite func(tx backend.BatchTx)

	// Now returns the current time. The default is time.Now.
	Now func() time.Time

	// Manual disables the background goroutine, for use in tests and demos. The owner must then poll
	// Expired and DueCheckpoints itself. Renew still uses the Checkpointer to clear a checkpoint.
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

// lessor implements [Lessor]. It wraps a [core], adding locks, a clock, storage in the backend, and a
// background goroutine (runLoop).
//
// The locks are acquired in this order: the store's locks, the backend's batch lock, and mu. The
// store calls Assign, which locks mu, at the end of a transaction, so mu must not be held while a
// transaction begins or ends.
type lessor struct {
	lg  *slog.Logger
	cfg Config

	mu           sync.Mutex // guards the fields from here to confirmedUntil
	core         *core
	b            backend.Backend
	rangeDeleter RangeDeleter
	checkpointer Checkpointer
	term         context.Context // done when this lessor is no longer primary
	endTerm      context.CancelFunc
	waiting      map[ID]chan struct{} // closed to wake up the Renew calls that wait on an expired lease
	stopped      bool

	leadership     Leadership
	extend         time.Duration // the extension passed to the last Promote
	confirmedUntil time.Time     // renewals before this time will survive a change of leader

	confirming chan struct{} // semaphore that allows one leadership confirmation at a time

	// checkpointing works like a read-write lock whose callers can give up. All of it is acquired while
	// checkpoints are collected and proposed. A renewal acquires one unit, so that no new checkpoint can
	// slip in after the renewal has cleared the old one.
	checkpointing *semaphore.Weighted

	expiredC chan []*Lease
	stop     chan struct{}
	done     chan struct{}
}

// NewLessor loads the leases in b, and returns a lessor that is not the primary. The lessor uses b
// until Stop or Recover is called, but does not close b. If lg is nil, slog.Default() is used.
func NewLessor(lg *slog.Logger, b backend.Backend, cfg Config) (Lessor, error) {
	if lg == nil {
		lg = slog.Default()
	}
	cfg.fillDefaults()
	c, err := initAndRecover(b, cfg)
	if err != nil {
		return nil, err
	}

	term, endTerm := context.WithCancel(context.Background())
	endTerm()
	s := &lessor{
		lg:            lg,
		cfg:           cfg,
		core:          c,
		b:             b,
		term:          term,
		endTerm:       endTerm,
		waiting:       map[ID]chan struct{}{},
		confirming:    make(chan struct{}, 1),
		checkpointing: semaphore.NewWeighted(math.MaxInt64),
		expiredC:      make(chan []*Lease),
		stop:          make(chan struct{}),
		done:          make(chan struct{}),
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

// checkpointInterval returns the time between two checkpoints of a lease, or 0 if checkpoints are
// disabled. The caller must hold mu.
func (s *lessor) checkpointInterval() time.Duration {
	if s.checkpointer == nil {
		return 0
	}
	return s.cfg.CheckpointInterval
}

// write calls fn with both the backend's batch lock and s.mu held. If fn succeeds and its persist
// result is true, the lease that fn returned is saved to the backend.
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

// Revoke implements [Lessor]. It removes the lease and its record at the very end of the transaction,
// when nothing else can fail, so that an aborted transaction leaves the lease as it was.
func (s *lessor) Revoke(id ID) error {
	if s.Lookup(id) == nil { // no transaction is needed
		return ErrLeaseNotFound
	}
	txn := s.beginDelete()
	defer txn.Abort()

	// The store attaches keys only at the end of a transaction. Ours is the only one that is open,
	// so the list cannot change while we are using it.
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

// recordTxn is the [TxnDelete] for a lessor that has no key-value store. There are no keys to delete,
// so the transaction only holds the backend's lock while the lease's own record is deleted.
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

// forget removes a lease from memory, and wakes any Renew calls that are waiting for the revocation.
func (s *lessor) forget(id ID) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if waiting := s.waiting[id]; waiting != nil {
		close(waiting)
		delete(s.waiting, id)
	}
	return s.core.revoke(id)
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
	c, err := initAndRecover(b, s.cfg)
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
