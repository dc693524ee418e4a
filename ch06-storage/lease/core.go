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

// Reasons why a renewal is not possible now. The lessor does what is needed and tries again.
var (
	errExpired      = errors.New("lease has expired and is waiting to be revoked")
	errCheckpointed = errors.New("lease has a checkpoint that must be cleared first")
)

// lease is the state of a lease in core.
type lease struct {
	// Equal on all members.
	id        ID
	ttl       int64                    // seconds
	remaining int64                    // seconds, the last checkpoint; 0: none
	items     *btree.BTreeG[LeaseItem] // sorted by key

	// Only on the primary.
	expiry         time.Time // zero: never
	offer          timer     // at the expiry; after an offer, at the next one
	checkpoint     timer
	checkpointSent bool // a checkpoint was handed out since the last renewal
}

// spareNodes is shared by the trees of all leases. Otherwise each tree would allocate a free list of
// its own, which is larger than a typical lease.
var spareNodes = btree.NewFreeListG[LeaseItem](btree.DefaultFreeListSize)

func (l *lease) expired(now time.Time) bool {
	return !l.expiry.IsZero() && !now.Before(l.expiry)
}

// core has all leases. It has no locks, no goroutines and no clock: the caller passes the time,
// which must not decrease.
//
// Invariants:
//  1. A key belongs to at most one lease: items[k] = l if and only if l.items has k, and l is one
//     of leases.
//  2. id, ttl, remaining and items change only in restore, grant, revoke, setRemaining, attach,
//     detach and assign, which depend neither on the time nor on primary. So they are equal on
//     all members that applied the same entries.
//  3. Primary: every lease has an expiry and is in offers, at its expiry or later, so it is never
//     offered early. Not primary: no lease has an expiry and both queues are empty, so nothing is
//     offered.
//  4. Primary: an expired lease stays expired until it is revoked or the lessor is demoted. It
//     cannot be renewed, because the server may be about to delete its keys.
//  5. An expired lease is offered repeatedly: only revoke removes it from offers.
//  6. Primary: its checkpoints never say less than the remaining time. If a checkpoint of an
//     earlier primary is applied late and says less, it is corrected.
type core struct {
	minTTL             int64         // seconds
	checkpointInterval time.Duration // 0: no checkpoints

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

// grant creates a lease. A TTL below the minimum, even 0 or a negative one, is raised to it. The
// order of the checks is that of 3.4.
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

// restore creates a lease that was read from disk, before the lessor is used.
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

// revoke removes the lease and its items.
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

// keys returns the keys of a lease in ascending order. They are deleted in this order, which
// determines the sub revisions, so it must be the same on all members.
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

// seek returns the smallest key of a lease that is not less than from.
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

// attach assigns items to a lease, and removes them from other leases.
func (c *core) attach(id ID, items []LeaseItem) error {
	l := c.leases[id]
	if l == nil {
		return ErrLeaseNotFound
	}
	for _, item := range items {
		c.release(item)
		l.items.ReplaceOrInsert(item)
		c.items[item] = l
	}
	return nil
}

// detach removes items from a lease; items of other leases are not changed.
func (c *core) detach(id ID, items []LeaseItem) error {
	l := c.leases[id]
	if l == nil {
		return ErrLeaseNotFound
	}
	for _, item := range items {
		if c.items[item] == l {
			c.release(item)
		}
	}
	return nil
}

// assign is attach for one key. With NoLease, or if the lease does not exist, the key then
// belongs to no lease.
func (c *core) assign(key []byte, id ID) error {
	if l := c.items[LeaseItem{string(key)}]; l != nil && l.id == id {
		return nil
	} else if l != nil {
		c.release(LeaseItem{string(key)})
	}
	if id == NoLease {
		return nil
	}
	return c.attach(id, []LeaseItem{{string(key)}})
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

// mustOwn checks invariant 1 for an item that is about to be removed from l.
func (c *core) mustOwn(l *lease, item LeaseItem) {
	owns := l.items.Has(item)
	if !owns || c.items[item] != l || c.leases[l.id] != l {
		panic(fmt.Sprintf("lease: invariant 1: key %q and lease %x are linked inconsistently (lease lists it: %t)",
			item.Key, uint64(l.id), owns))
	}
}

// setRemaining applies a checkpoint; 0 clears it. It does not change the expiry on the primary,
// which is more exact.
func (c *core) setRemaining(id ID, remaining int64, now time.Time) (*lease, error) {
	l := c.leases[id]
	if l == nil {
		return nil, ErrLeaseNotFound
	}
	l.remaining = remaining
	if c.primary && c.checkpointInterval > 0 && remaining > 0 && seconds(remaining) < l.expiry.Sub(now) {
		c.checkpoints.set(l, now) // invariant 6
	}
	return l, nil
}

// snapshot returns the state of a lease at this time.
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
