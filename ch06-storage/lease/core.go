package lease

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/google/btree"
)

// These errors never reach a client. When a renewal fails with one of them, the lessor deals with the
// cause and then retries.
var (
	errExpired      = errors.New("lease has expired and is waiting to be revoked")
	errCheckpointed = errors.New("lease has a checkpoint that must be cleared first")
)

// lease is the mutable state of one lease. Callers outside the package see copies of type [Lease].
type lease struct {
	// These fields are the same on all members.
	id        ID
	ttl       int64                    // in seconds
	remaining int64                    // seconds left at the last checkpoint, or 0 if there is none
	items     *btree.BTreeG[LeaseItem] // attached keys, in order

	// These fields are used only on the primary, which is the Raft leader's lessor.
	expiry         time.Time // the zero time means that the lease does not expire
	offer          timer     // when to offer the lease to the server for revocation
	checkpoint     timer     // when the next checkpoint is due
	checkpointSent bool      // whether a checkpoint has been proposed since the last renewal
}

// spareNodes is the free list of B-tree nodes that all leases share for their sets of keys. Otherwise
// each lease would allocate a free list of its own, and a free list is larger than a typical lease.
var spareNodes = btree.NewFreeListG[LeaseItem](btree.DefaultFreeListSize)

func (l *lease) expired(now time.Time) bool {
	return !l.expiry.IsZero() && !now.Before(l.expiry)
}

// core keeps track of all leases. It has no locks, no goroutines and no clock. The caller passes in
// the current time, which must never go backward.
//
// Only the primary, which is the Raft leader's lessor, expires leases. It does so by offering each
// expired lease to the server, which then proposes to revoke the lease.
//
// Invariants:
//  1. A key belongs to at most one lease: c.items[k] is l if and only if l is in c.leases and l.items
//     contains k.
//  2. A lease's id, ttl, remaining and items fields change only in the methods restore, grant, revoke,
//     setRemaining and assign, and never in a way that depends on the time or on being
//     primary. They are therefore the same on all members that have applied the same entries. The
//     exception is a checkpoint that a member has lost in a restart (see [initAndRecover]).
//  3. On the primary, every lease has an expiry time and is in the offers queue for that time or a
//     later one, so it is never offered early. On other members, no lease has an expiry time and
//     both queues are empty.
//  4. An expired lease stays expired until it is revoked or the primary is demoted. It cannot be
//     renewed, because the server may be about to delete its keys.
//  5. An expired lease is offered again and again until it is revoked, in case a proposal is lost.
//  6. A checkpoint, which records a lease's remaining time in the Raft log, never understates that
//     time. If a delayed checkpoint from an earlier primary does, the current one sends a correction.
type core struct {
	minTTL             int64         // in seconds
	checkpointInterval time.Duration // 0 disables checkpoints

	primary     bool
	leases      map[ID]*lease
	items       map[LeaseItem]*lease
	offers      queue
	checkpoints queue
}

func newCore(minTTL int64) *core {
	return &core{
		minTTL:      minTTL,
		leases:      map[ID]*lease{},
		items:       map[LeaseItem]*lease{},
		offers:      queue{of: func(l *lease) *timer { return &l.offer }},
		checkpoints: queue{of: func(l *lease) *timer { return &l.checkpoint }},
	}
}

// grant creates a lease. A TTL below the minimum is raised to the minimum, even if it is zero or
// negative. The arguments are checked in the same order as in etcd 3.4.
func (c *core) grant(id ID, ttl int64, now time.Time) (*lease, error) {
	switch {
	case id == NoLease:
		return nil, ErrLeaseNotFound
	case ttl > MaxTTL:
		return nil, ErrLeaseTTLTooLarge
	case c.leases[id] != nil:
		return nil, ErrLeaseExists
	}

	l := c.add(id, ttl, 0)
	if c.primary {
		c.start(l, now.Add(seconds(l.ttl)), now)
	}
	return l, nil
}

// restore adds a lease that was read from disk. It must be called before the lessor is in use.
func (c *core) restore(id ID, ttl, remaining int64) {
	if c.primary || c.leases[id] != nil {
		panic(fmt.Sprintf("lease: restoring lease %x (primary %t, already there %t)", uint64(id), c.primary, c.leases[id] != nil))
	}
	c.add(id, ttl, remaining)
}

func (c *core) add(id ID, ttl, remaining int64) *lease {
	l := &lease{id: id, ttl: max(ttl, c.minTTL), remaining: remaining}
	l.items = btree.NewWithFreeListG(16, func(a, b LeaseItem) bool { return a.Key < b.Key }, spareNodes)
	c.leases[id] = l
	return l
}

// revoke removes the lease and forgets which keys were attached to it.
func (c *core) revoke(id ID) error {
	l := c.leases[id]
	if l == nil {
		return ErrLeaseNotFound
	}

	l.items.Ascend(func(item LeaseItem) bool {
		c.mustOwn(l, item)
		delete(c.items, item)
		return true
	})

	c.offers.remove(l)
	c.checkpoints.remove(l)
	delete(c.leases, id)
	return nil
}

// keys returns the keys of a lease in ascending order. Revoking the lease deletes the keys in this
// order, which determines their sub revisions, so the order must be the same on all members.
func (c *core) keys(id ID) (keys []string, err error) {
	l := c.leases[id]
	if l == nil {
		return nil, ErrLeaseNotFound
	}

	keys = make([]string, 0, l.items.Len())
	l.items.Ascend(func(item LeaseItem) bool {
		keys = append(keys, item.Key)
		return true
	})
	return keys, nil
}

// seek returns the smallest key k that is attached to the lease and satisfies k >= from.
func (c *core) seek(id ID, from []byte) (key []byte, found bool) {
	l := c.leases[id]
	if l == nil {
		return nil, false
	}

	l.items.AscendGreaterOrEqual(LeaseItem{string(from)}, func(item LeaseItem) bool {
		key, found = []byte(item.Key), true
		return false
	})
	return key, found
}

// assign moves a single key to the given lease. If id is NoLease, or if that lease does not exist,
// the key ends up without a lease.
func (c *core) assign(key []byte, id ID) error {
	if l := c.items[LeaseItem{string(key)}]; l != nil && l.id == id {
		return nil
	} else if l != nil {
		c.release(LeaseItem{string(key)})
	}

	if id == NoLease {
		return nil
	}
	l := c.leases[id]
	if l == nil {
		return ErrLeaseNotFound
	}

	item := LeaseItem{string(key)}
	l.items.ReplaceOrInsert(item)
	c.items[item] = l
	return nil
}

// release removes an item from its lease, if it has one.
func (c *core) release(item LeaseItem) {
	l := c.items[item]
	if l == nil {
		return
	}

	c.mustOwn(l, item)
	l.items.Delete(item)
	delete(c.items, item)
}

// mustOwn panics unless item and l refer to each other (invariant 1 of [core]). It is called just
// before the item is removed from l.
func (c *core) mustOwn(l *lease, item LeaseItem) {
	owns := l.items.Has(item)
	if !owns || c.items[item] != l || c.leases[l.id] != l {
		panic(fmt.Sprintf("lease: invariant 1: key %q and lease %x are linked inconsistently (lease lists it: %t)",
			item.Key, uint64(l.id), owns))
	}
}

// setRemaining applies a checkpoint, which records how many seconds a lease has left. A value of 0
// clears the checkpoint. The lease's expiry time is left alone, because the leader knows that time
// more precisely than any checkpoint does.
func (c *core) setRemaining(id ID, remaining int64, now time.Time) (*lease, error) {
	l := c.leases[id]
	if l == nil {
		return nil, ErrLeaseNotFound
	}

	l.remaining = remaining
	if c.primary && c.checkpointInterval > 0 && remaining > 0 && seconds(remaining) < l.expiry.Sub(now) {
		c.checkpoints.set(l, now) // the checkpoint is too short, so send a correction (invariant 6)
	}
	return l, nil
}

// snapshot returns a copy of the lease's state as of now.
func (l *lease) snapshot(now time.Time) *Lease {
	left := Forever
	if !l.expiry.IsZero() {
		left = l.expiry.Sub(now)
	}
	return &Lease{ID: l.id, TTL: l.ttl, RemainingTTL: l.remaining, Remaining: left}
}

// all returns all leases, in the order of their expiry.
func (c *core) all(now time.Time) []*Lease {
	list := make([]*Lease, 0, len(c.leases))
	for l := range maps.Values(c.leases) {
		list = append(list, l.snapshot(now))
	}
	slices.SortFunc(list, func(a, b *Lease) int {
		return cmp.Or(cmp.Compare(a.Remaining, b.Remaining), cmp.Compare(a.ID, b.ID))
	})
	return list
}
