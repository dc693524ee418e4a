package statemachine

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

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

// Machine is the replicated state of one member.
//
// Invariants
//  1. The consistent index is committed in the same transaction as the changes of its entry: after
//     any crash the database has exactly the changes of the entries up to its index.
//  2. Entries are applied in the order of their indexes, each once, without gaps. While a log is
//     replayed, the database can be newer than the tree: entries up to its consistent index change
//     only the tree and the members.
//  3. The changes of Apply depend only on the state and the entry.
//  4. A snapshot has the ConfState of its index.
//  5. The database on disk is never older than a snapshot of the tree.
//
// Apply, SetConfState, Snapshot, SnapshotWithDatabase, Install and Hash are for one goroutine,
// the apply loop. The stores may be read by any; nothing but Apply and Install changes them.
type Machine struct {
	lg  *slog.Logger
	cfg Config

	replacing sync.RWMutex // read-locked while db must not be closed or replaced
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

	applied        raftpb.SnapshotMetadata // the last entry that was applied, and the members after it
	needsConfState bool                    // SetConfState must be called next
	applying       uint64                  // index of the entry that is being applied
	effects        Effects                 // of that entry
}

// Config configures a Machine.
type Config struct {
	Logger *slog.Logger // nil: slog.Default()

	Member, Cluster ids.ID

	// Manual starts no goroutine: the owner of the machine calls the steps of its stores
	// (Backend.ForceCommit, KV.CompactStep, KV.SyncWatchers, Lessor.Expired). Now is their clock; nil is
	// time.Now.
	Manual bool

	Now func() time.Time

	Database backend.Config
	Leases   lease.Config // the machine sets OnWrite
	Keys     mvcc.Config  // the machine sets OnCommit and OnCompact

	QuotaBytes int64              // see quota.New
	Tokens     auth.TokenProvider // if nil, no tokens are issued
	BcryptCost int                // 0 means auth.DefaultBcryptCost

	// HashCompactions computes a hash of the history before each compaction (Effects.Hash).
	HashCompactions bool
}

// OpenDatabase opens the database file, or creates it. It MUST be called BEFORE the log is opened
// and before Open: its lock excludes other servers, and its consistent index shows up to where the
// log must be complete.
func (c Config) OpenDatabase() (backend.Backend, error) {
	cfg := c.Database
	cfg.Manual = c.Manual
	return backend.Open(cfg)
}

// Open returns the state machine of a database and a snapshot of the log; nil is the beginning of
// the log. The entries after the snapshot must be applied again, also those whose changes are in
// the database (invariant 2). From now on the machine owns the database, also after an error.
func Open(cfg Config, db backend.Backend, from *raftpb.Snapshot) (*Machine, error) {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	m := &Machine{lg: cmp.Or(cfg.Logger, slog.Default()), cfg: cfg, db: db}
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

// Close commits and closes everything. The stores must not be used after it.
func (m *Machine) Close() error { return errors.Join(m.closeStores(len(stores)), m.db.Close()) }

// Abandon is Close without a commit: the files are as after a crash.
func (m *Machine) Abandon() error { return errors.Join(m.closeStores(len(stores)), m.db.Abandon()) }

// closeStores closes the first n of the stores.
func (m *Machine) closeStores(n int) error {
	var failed []error
	for i := n - 1; i >= 0; i-- {
		if s := stores[i]; s.close != nil {
			failed = append(failed, s.close(m))
		}
	}
	return errors.Join(failed...)
}

// Applied is the last entry that was applied, and the configuration of the members after it.
func (m *Machine) Applied() raftpb.SnapshotMetadata { return m.applied }

// The stores, which the server reads to answer clients.

// KV holds the keys with their history, and their watchers.
func (m *Machine) KV() *mvcc.WatchableStore { return m.kv }

// Lessor holds the leases.
func (m *Machine) Lessor() lease.Lessor { return m.lessor }

// Accounts is the auth store, with the users and roles.
func (m *Machine) Accounts() *auth.Store { return m.authStore }

// Alarms are the active alarms.
func (m *Machine) Alarms() *alarm.AlarmStore { return m.alarms }

// Cluster is the membership, with the cluster version.
func (m *Machine) Cluster() *membership.RaftCluster { return m.cluster }

// Tree holds the keys of v2 clients.
func (m *Machine) Tree() v2store.Store { return m.tree }

// Quota decides for which requests there is space.
func (m *Machine) Quota() *quota.Quota { return m.quota }

// Backend is the database below the stores. Install replaces it.
func (m *Machine) Backend() backend.Backend {
	m.replacing.RLock()
	defer m.replacing.RUnlock()
	return m.db
}

// CopyDatabase returns a copy of the current database, to be streamed.
func (m *Machine) CopyDatabase() backend.Snapshot {
	m.replacing.RLock() // it must not be closed before the copy has begun
	defer m.replacing.RUnlock()
	return m.db.Snapshot()
}
