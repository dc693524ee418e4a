package statemachine

import (
	"bytes"
	"errors"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/ch06-storage/v2store"
	"insideetcd/ch07-server/alarm"
	"insideetcd/ch07-server/auth"
	"insideetcd/ch07-server/membership"
)

// stores lists the parts of the state. All of them are kept in the database, except for the v2
// tree, which is saved in Raft snapshots. The stores are opened and replaced in this order, and closed
// in reverse. A store can therefore depend on those listed before it, and the keys of a newly
// installed snapshot are never read with the old permissions.
var stores = [...]store{
	{"v2 tree", openTree, replaceTree, nil},
	{"members", openMembers, replaceMembers, nil},
	{"users and roles", openAuthStore, replaceAuthStore, nil},
	{"alarms", openAlarms, replaceAlarms, nil},
	{"leases", openLeases, replaceLeases, closeLeases},
	{"keys", openKeys, replaceKeys, closeKeys},
}

// A store describes how to open, replace and close one part of the state.
type store struct {
	name string

	// open loads the store from the machine's database or from the encoded v2 tree. The tree argument
	// is nil if there is no snapshot.
	open func(m *Machine, tree []byte) error

	// replace reloads the store after the machine has switched to the database of a snapshot.
	replace func(m *Machine, tree []byte) error

	close func(m *Machine) error // nil if there is nothing to close
}

func openTree(m *Machine, tree []byte) error {
	m.tree = v2store.NewWithClock(m.cfg.Now, membership.StoreClusterPrefix, membership.StoreKeysPrefix)
	if tree == nil {
		return nil
	}
	return m.tree.Recovery(tree)
}

func replaceTree(m *Machine, tree []byte) error { return m.tree.Recovery(tree) }

func openMembers(m *Machine, tree []byte) error {
	m.cluster = membership.NewCluster(m.lg, "")
	m.cluster.SetID(m.cfg.Member, m.cfg.Cluster)
	m.cluster.SetStore(m.tree)
	m.cluster.SetBackend(m.db)
	if tree == nil {
		return nil
	}
	return m.cluster.Recover(nil)
}

func replaceMembers(m *Machine, _ []byte) error {
	m.cluster.SetBackend(m.db)
	return m.cluster.Recover(m.enableVersion)
}

func openAuthStore(m *Machine, _ []byte) (err error) {
	m.authStore, err = auth.NewStore(m.lg, m, m.cfg.Tokens, m.cfg.BcryptCost)
	return err
}

func replaceAuthStore(m *Machine, _ []byte) error { return m.authStore.Restore() }

func openAlarms(m *Machine, _ []byte) (err error) {
	m.alarms, err = alarm.NewAlarmStore(m.lg, m)
	return err
}

func replaceAlarms(m *Machine, _ []byte) error { return m.alarms.Restore() }

func openLeases(m *Machine, _ []byte) (err error) {
	cfg := m.cfg.Leases
	cfg.Manual = m.cfg.Manual
	cfg.Now = m.cfg.Now
	cfg.OnWrite = m.setConsistentIndex

	m.lessor, err = lease.NewLessor(m.lg, m.db, cfg)
	if err != nil {
		return err
	}
	m.lessor.SetRangeDeleter(m.beginLeaseDelete)
	return nil
}

// setConsistentIndex writes the index of the current entry to tx, so that the index is committed
// together with the entry's changes (invariant 1 of [Machine]).
func (m *Machine) setConsistentIndex(tx backend.BatchTx) { tx.UnsafeSetConsistentIndex(m.applying) }

func replaceLeases(m *Machine, _ []byte) error { return m.lessor.Recover(m.db, m.beginLeaseDelete) }

func closeLeases(m *Machine) error {
	m.lessor.Stop()
	return nil
}

// beginLeaseDelete begins the transaction that deletes the keys of a lease.
func (m *Machine) beginLeaseDelete() lease.TxnDelete {
	txn := m.kv.Write()
	txn.SetConsistentIndex(m.applying)
	return txn
}

func openKeys(m *Machine, _ []byte) (err error) {
	cfg := m.cfg.Keys
	cfg.Manual = m.cfg.Manual
	cfg.OnCommit = m.attachToLeases
	cfg.OnCompact = m.setConsistentIndex

	m.kv, err = mvcc.NewWatchableStore(m.lg, m.db, cfg)
	if err != nil {
		return err
	}
	if err := m.reattachToLeases(); err != nil {
		return errors.Join(err, m.kv.Close())
	}
	return nil
}

func replaceKeys(m *Machine, _ []byte) error {
	if err := m.kv.Restore(m.db); err != nil {
		return err
	}
	return m.reattachToLeases()
}

func closeKeys(m *Machine) error { return m.kv.Close() }

// attachToLeases attaches each changed key to its lease.
func (m *Machine) attachToLeases(_ int64, changes []mvcc.Change) {
	for i := range changes {
		record := changes[i].Record
		// Assign fails only if the lease no longer exists, in which case the key is left without a lease.
		_ = m.lessor.Assign(record.Key(), lease.ID(record.Lease()))
	}
}

// reattachToLeases rebuilds the links between keys and leases after the stores have been loaded. It
// replays the history in order, so that each key ends up with the lease of its latest revision.
func (m *Machine) reattachToLeases() error {
	if len(m.lessor.Leases()) == 0 {
		return nil
	}

	tx := m.db.ConcurrentReadTx()
	defer tx.Unlock()
	return tx.UnsafeForEach(backend.BucketKey, func(_, v []byte) error {
		record := mvccpb.RawKeyValue(v)
		err := m.lessor.Assign(bytes.Clone(record.Key()), lease.ID(record.Lease()))
		if errors.Is(err, lease.ErrLeaseNotFound) { // an old revision whose lease has been revoked
			return nil
		}
		return err
	})
}
