package statemachine

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"insideetcd/ch01-intro/chanlock"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/ch06-storage/v2store"
	"insideetcd/ch07-server/alarm"
	"insideetcd/ch07-server/apply"
	"insideetcd/ch07-server/apply/quota"
	"insideetcd/ch07-server/auth"
	"insideetcd/ch07-server/membership"
)

// A Machine is one member's copy of the replicated state.
//
// Invariants:
//  1. The consistent index, which is the index of the last entry applied to the database, is
//     committed in the same transaction as that entry's changes. After a crash, the database
//     therefore reflects exactly the entries up to that index.
//  2. Entries are applied in order, once each and without gaps. While the log is being replayed after
//     a restart, the database can be ahead of the v2 tree. Entries up to the database's consistent
//     index then change only the tree and the membership.
//  3. The changes that Apply makes depend only on the current state and the entry.
//  4. A snapshot contains the ConfState that was in effect at its index.
//  5. The database on disk is never older than the latest snapshot of the tree.
//
// Apply, SetConfState, Snapshot, SnapshotWithDatabase and Install must all be called from a
// single goroutine, the apply loop. Any goroutine may read the stores, but only Apply and Install
// change them.
type Machine struct {
	lg  *slog.Logger
	cfg Config

	// Install holds both locks while it changes db, so other goroutines may read db with either of them.
	replacing chanlock.Mutex // held from before the new file is in place until db refers to it
	mu        sync.RWMutex
	db        backend.Backend

	tree      v2store.Store
	cluster   *membership.RaftCluster
	authStore *auth.Store
	alarms    *alarm.AlarmStore
	lessor    lease.Lessor
	kv        *mvcc.WatchableStore

	quota   *quota.Quota
	applyV2 apply.ApplierV2
	applyV3 apply.ApplierV3

	applied        raftpb.SnapshotMetadata // the last applied entry, and the resulting ConfState
	needsConfState bool                    // whether SetConfState must be called next
	applying       uint64                  // index of the entry that is being applied
	effects        Effects                 // effects collected so far for that entry
}

// Config configures a Machine.
type Config struct {
	Logger *slog.Logger // if nil, slog.Default() is used

	Member, Cluster ids.ID

	// Manual keeps the stores from starting background goroutines. The owner of the machine then
	// has to drive them by calling Backend.ForceCommit, KV.CompactStep, KV.SyncWatchers and
	// Lessor.Expired.
	Manual bool

	// Now is the clock that the stores use. If nil, time.Now is used.
	Now func() time.Time

	Database backend.Config
	Leases   lease.Config // the machine sets OnWrite
	Keys     mvcc.Config  // the machine sets OnCommit and OnCompact

	QuotaBytes int64              // see quota.New
	Tokens     auth.TokenProvider // if nil, no tokens are issued
	BcryptCost int                // 0 means auth.DefaultBcryptCost

	// HashCompactions enables hashing the history before each compaction. See [Effects.Hash].
	HashCompactions bool
}

// OpenDatabase opens the database file, creating it if necessary. It must be called before the log is
// opened, because the database's file lock keeps other servers out, and the index of the last entry
// applied to the database is needed to check that the log is complete.
func (c Config) OpenDatabase() (backend.Backend, error) {
	cfg := c.Database
	cfg.Manual = c.Manual
	return backend.Open(cfg)
}

// Open returns a state machine built from db and the given snapshot, which is nil if the log has no
// snapshot yet. The caller must then apply all entries after the snapshot, including those that db
// already reflects (invariant 2 of [Machine]). Open takes ownership of db, and closes it if there is
// an error.
func Open(cfg Config, db backend.Backend, from *raftpb.Snapshot) (*Machine, error) {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}

	prepareUnused(db)
	m := &Machine{lg: cmp.Or(cfg.Logger, slog.Default()), cfg: cfg, replacing: chanlock.NewMutex(), db: db}
	var tree []byte
	if from != nil {
		m.applied, tree = from.Metadata, from.Data
	}
	for i, s := range stores {
		if err := s.open(m, tree); err != nil {
			return nil, errors.Join(fmt.Errorf("%s: %w", s.name, err), m.closeStores(i), db.Close())
		}
	}

	m.quota = quota.New(m.lg, cfg.QuotaBytes, func() int64 { return m.Backend().Size() }, quota.StoredIn(m.kv))
	m.newApplierV3()
	return m, nil
}

// prepareUnused creates the buckets of the MVCC store if no member has used db yet. Otherwise that store
// would report damage in the database of etcd 3.4's v2 backup, which has only the bucket meta.
func prepareUnused(db backend.Backend) {
	tx := db.BatchTx()
	tx.Lock()
	defer tx.Unlock()

	signsOfUse := []backend.Bucket{backend.BucketKey, backend.BucketMembers, backend.BucketAuth}
	if !slices.ContainsFunc(signsOfUse, tx.UnsafeHasBucket) {
		tx.UnsafeCreateBucket(backend.BucketKey)
		tx.UnsafeCreateBucket(backend.BucketMeta)
	}
}

// Close commits the database and closes all stores, which must not be used afterward.
func (m *Machine) Close() error { return errors.Join(m.closeStores(len(stores)), m.db.Close()) }

// closeStores closes the first n stores, in reverse order.
func (m *Machine) closeStores(n int) error {
	var failed []error
	for i := n - 1; i >= 0; i-- {
		if s := stores[i]; s.close != nil {
			failed = append(failed, s.close(m))
		}
	}
	return errors.Join(failed...)
}

// Applied returns the index and term of the last applied entry, and the resulting ConfState.
func (m *Machine) Applied() raftpb.SnapshotMetadata { return m.applied }

// KV returns the MVCC store, which holds the keys, their history and their watchers.
func (m *Machine) KV() *mvcc.WatchableStore { return m.kv }

// Lessor returns the store of leases.
func (m *Machine) Lessor() lease.Lessor { return m.lessor }

// Accounts returns the store of users and roles.
func (m *Machine) Accounts() *auth.Store { return m.authStore }

// Alarms returns the store of active alarms.
func (m *Machine) Alarms() *alarm.AlarmStore { return m.alarms }

// Cluster returns the membership, which includes the cluster version.
func (m *Machine) Cluster() *membership.RaftCluster { return m.cluster }

// Tree returns the v2 store.
func (m *Machine) Tree() v2store.Store { return m.tree }

// Quota returns the quota, which decides whether the database has room for a request.
func (m *Machine) Quota() *quota.Quota { return m.quota }

// Backend returns the database that the stores currently use. Install replaces it.
func (m *Machine) Backend() backend.Backend {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.db
}

// CopyDatabase returns a snapshot of the database that can be streamed. The caller must close it.
func (m *Machine) CopyDatabase() backend.Snapshot {
	m.replacing.Lock() // keep the database open until the snapshot has been taken
	defer m.replacing.Unlock()
	return m.db.Snapshot()
}
