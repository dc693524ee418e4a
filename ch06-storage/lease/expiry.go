package lease

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

const (
	// revokeRate is the number of leases that are offered in a second. Each becomes a raft entry,
	// and clients have to write too.
	revokeRate = 1000
	// promotedRate is how many leases may expire in one second after a promotion. It is less than
	// revokeRate, so that leases granted later do not have to wait for them.
	promotedRate = revokeRate * 3 / 4
	// retryInterval is the time after which a lease that was offered is offered again.
	retryInterval = 3 * time.Second
)

// This file has the functions of the primary that depend on time. They keep invariant 3 of core.

// start sets the expiry of a lease, but never to an earlier time. Otherwise a renewal right after a
// promotion would remove extend, while the old primary may still renew the lease.
func (c *core) start(l *lease, expiry, now time.Time) {
	if expiry.After(l.expiry) {
		l.expiry = expiry
	}
	c.offers.set(l, l.expiry)
	c.scheduleCheckpoint(l, now)
}

// life returns how long a lease lives after a promotion. If checkpoints are off, the checkpoint
// of an earlier primary is not used, because a renewal could not clear it.
func (c *core) life(l *lease) time.Duration {
	if c.checkpointInterval > 0 && l.remaining > 0 {
		return seconds(l.remaining)
	}
	return seconds(l.ttl)
}

// promote sets the expiry of all leases. Only the old primary knew when each was last renewed, so
// each gets its whole TTL again, plus extend: the time for which the old primary may have
// continued to renew leases.
//
// Then many leases would expire at the same moment. To prevent this, the i-th one expires at
// least one second after the (i-promotedRate)-th. So at most promotedRate leases expire in any
// second, and none earlier than before. (3.4 delays them by another formula, for the same
// reason.)
func (c *core) promote(now time.Time, extend time.Duration) {
	c.demote()
	c.primary = true
	list := c.sortedByLife()
	for i, next := range list {
		expiry := now.Add(next.life).Add(extend)
		if i >= promotedRate {
			if earliest := list[i-promotedRate].l.expiry.Add(time.Second); expiry.Before(earliest) {
				expiry = earliest
			}
		}
		c.start(next.l, expiry, now)
	}
}

// leaseLife is a lease with the values by which it is sorted: they are computed once, because
// clients wait during a promotion.
type leaseLife struct {
	life time.Duration
	id   ID
	l    *lease
}

// sortedByLife returns all leases, the shortest life first.
func (c *core) sortedByLife() []leaseLife {
	list := make([]leaseLife, 0, len(c.leases))
	for id, l := range c.leases {
		list = append(list, leaseLife{c.life(l), id, l})
	}
	slices.SortFunc(list, func(a, b leaseLife) int {
		if a.life != b.life {
			return cmp.Compare(a.life, b.life)
		}
		return cmp.Compare(a.id, b.id)
	})
	return list
}

// demote removes the expiry of all leases.
func (c *core) demote() {
	if !c.primary {
		return
	}
	c.primary = false
	c.offers.clear()
	c.checkpoints.clear()
	for _, l := range c.leases {
		l.expiry, l.checkpointSent = time.Time{}, false
	}
}

// renew sets a new expiry and returns the TTL in seconds. After errExpired or errCheckpointed the
// caller tries again later; cleared says that the checkpoint has been cleared.
func (c *core) renew(id ID, now time.Time, cleared bool) (ttl int64, err error) {
	l := c.leases[id]
	switch {
	case !c.primary:
		return 0, ErrNotPrimary
	case l == nil:
		return 0, ErrLeaseNotFound
	case l.expired(now):
		return 0, errExpired
	case c.checkpointInterval > 0 && (l.remaining > 0 || l.checkpointSent) && !cleared:
		return 0, errCheckpointed
	}
	l.checkpointSent = false
	c.start(l, now.Add(seconds(l.ttl)), now)
	return l.ttl, nil
}

// expired offers at most limit expired leases, in the order of their expiry.
func (c *core) expired(now time.Time, limit int) (list []*Lease) {
	for len(list) < limit {
		l := c.offers.first()
		if l == nil || l.offer.at.After(now) {
			break
		}
		if !c.primary || !l.expired(now) {
			panic(fmt.Sprintf("lease: invariant 3: lease %x would be offered at %v, expires at %v (primary %t)", uint64(l.id), now, l.expiry, c.primary))
		}
		c.offers.set(l, now.Add(retryInterval)) // invariant 5
		list = append(list, l.snapshot(now))
	}
	return list
}

// isExpired reports whether the lease has expired and is not revoked yet.
func (c *core) isExpired(id ID, now time.Time) bool {
	l := c.leases[id]
	return l != nil && l.expired(now)
}

// checkpoint is the number of whole seconds that a lease has left; 0 clears an earlier one.
type checkpoint struct {
	id        ID
	remaining int64
}

// dueCheckpoints returns at most limit checkpoints that are due.
func (c *core) dueCheckpoints(now time.Time, limit int) (list []checkpoint) {
	for len(list) < limit {
		l := c.checkpoints.first()
		if l == nil || l.checkpoint.at.After(now) {
			break
		}
		c.scheduleCheckpoint(l, now)
		if remaining := l.checkpointValue(now); remaining != l.remaining {
			l.checkpointSent = true
			list = append(list, checkpoint{l.id, remaining})
		}
	}
	return list
}

// checkpointValue returns the checkpoint that members should have. It is 0 for a lease that has
// its whole TTL left, or more after a promotion.
func (l *lease) checkpointValue(now time.Time) (remaining int64) {
	left := l.expiry.Sub(now)
	if left <= 0 {
		return l.remaining // it is about to be revoked
	}
	remaining = ceilSeconds(left)
	if remaining >= l.ttl {
		return 0
	}
	return remaining
}

// scheduleCheckpoint schedules the next checkpoint of a lease in one interval, if it lives that
// long: for a shorter life a raft entry would cost too much.
func (c *core) scheduleCheckpoint(l *lease, now time.Time) {
	if c.checkpointInterval > 0 && l.expiry.Sub(now) > c.checkpointInterval {
		c.checkpoints.set(l, now.Add(c.checkpointInterval))
		return
	}
	c.checkpoints.remove(l)
}

// setCheckpointInterval turns checkpoints on, or off with 0.
func (c *core) setCheckpointInterval(interval time.Duration, now time.Time) {
	c.checkpointInterval = interval
	if c.primary {
		for _, l := range c.leases {
			c.scheduleCheckpoint(l, now)
		}
	}
}
