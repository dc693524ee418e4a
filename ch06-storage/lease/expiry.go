package lease

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"
)

const (
	// revokeRate is the maximum number of expired leases per second that the server is asked to
	// revoke. Each revocation is a Raft entry, so without a limit a mass expiry would crowd out the
	// writes of clients.
	revokeRate = 1000

	// promotedRate is the maximum number of leases that expire per second after this member becomes
	// the leader. It is lower than revokeRate, to leave room for leases that are granted later.
	promotedRate = revokeRate * 3 / 4

	// retryInterval is how long to wait before asking the server again to revoke an expired lease.
	retryInterval = 3 * time.Second
)

// This file contains the primary's time-dependent logic, which maintains invariant 3 of core.

// start sets the expiry time of a lease, and schedules the lease's revocation and next checkpoint. The
// expiry time never moves backward. Otherwise a renewal right after a change of leader would cancel
// the extra time that [core.promote] added, even though the old leader may still be renewing the
// lease.
func (c *core) start(l *lease, expiry, now time.Time) {
	if expiry.After(l.expiry) {
		l.expiry = expiry
	}
	c.offers.set(l, l.expiry)
	c.scheduleCheckpoint(l, now)
}

// life returns how long a lease should live after this member becomes the leader. That is the time
// left at the lease's last checkpoint, or its full TTL if it has none. If checkpoints are disabled,
// a checkpoint from an earlier leader is ignored, because later renewals would not have cleared that
// checkpoint.
func (c *core) life(l *lease) time.Duration {
	if c.checkpointInterval > 0 && l.remaining > 0 {
		return seconds(l.remaining)
	}
	return seconds(l.ttl)
}

// promote makes this lessor the primary, the one that expires leases, and gives every lease an expiry
// time. Only the old primary knew when each lease was last renewed, so each lease gets its full TTL
// again, or the time left at its last checkpoint. The extend argument is added to that, to cover the
// period during which the old primary may still be renewing leases.
//
// If that were all, leases with the same TTL would all expire at the same moment. They are therefore
// spread out, so that at most promotedRate of them expire per second. This only ever delays an
// expiry. (etcd 3.4 spreads them too, but with a different formula.)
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

// A leaseLife is a lease together with the values by which [core.sortedByLife] sorts it. The values
// are computed in advance to keep the sort fast, because clients are blocked while a new leader sorts
// its leases.
type leaseLife struct {
	life time.Duration
	id   ID
	l    *lease
}

// sortedByLife returns all leases in ascending order of their lifetime, as computed by [core.life].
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

// demote gives up the role of primary, after which no lease expires on this member.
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

// renew extends a lease and returns the lease's TTL in seconds. If the error is errExpired or
// errCheckpointed, the caller should try again later. After errCheckpointed, the caller must first
// clear the lease's checkpoint through the Raft log, and then call renew with cleared set to true.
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

// expired returns up to limit expired leases that the server should now be asked to revoke, earliest
// first. Each one will be returned again after retryInterval, unless it has been revoked by then.
func (c *core) expired(now time.Time, limit int) (list []*Lease) {
	for len(list) < limit {
		l := c.offers.first()
		if l == nil || l.offer.at.After(now) {
			break
		}
		if !c.primary || !l.expired(now) {
			panic(fmt.Sprintf("lease: invariant 3: lease %x would be offered at %v, expires at %v (primary %t)",
				uint64(l.id), now, l.expiry, c.primary))
		}

		c.offers.set(l, now.Add(retryInterval)) // in case the revocation is lost (invariant 5)
		list = append(list, l.snapshot(now))
	}
	return list
}

// isExpired reports whether the lease has expired but has not been revoked yet.
func (c *core) isExpired(id ID, now time.Time) bool {
	l := c.leases[id]
	return l != nil && l.expired(now)
}

// A checkpoint records how many whole seconds a lease has left. A value of 0 clears the lease's
// previous checkpoint.
type checkpoint struct {
	id        ID
	remaining int64
}

// hasPlaceholder reports whether the lease's checkpoint is one that [initAndRecover] has made up.
func (c *core) hasPlaceholder(id ID) bool {
	l := c.leases[id]
	return l != nil && l.remaining == l.ttl
}

// toClear returns the leases whose checkpoints should be cleared before the given lease is renewed.
//
// The first renewal that finds a placeholder clears all placeholders. Otherwise a client with thousands of
// leases would wait for one commit after another, and its short leases would expire in the meantime.
func (c *core) toClear(id ID) []ID {
	if c.hasPlaceholder(id) {
		all := slices.Sorted(maps.Keys(c.leases))
		return slices.DeleteFunc(all, func(other ID) bool { return !c.hasPlaceholder(other) })
	}
	if l := c.leases[id]; l != nil && l.remaining == 0 && !l.checkpointSent {
		return nil // another renewal has cleared it
	}
	return []ID{id}
}

// dueCheckpoints returns up to limit checkpoints that should now be sent through the Raft log.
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

// checkpointValue returns the number of seconds that a checkpoint of l should record as remaining. A
// lease that has at least its full TTL left needs no checkpoint, so the result is then 0.
func (l *lease) checkpointValue(now time.Time) (remaining int64) {
	left := l.expiry.Sub(now)
	if left <= 0 {
		return l.remaining // the lease is about to be revoked, so leave its checkpoint unchanged
	}
	remaining = ceilSeconds(left)
	if remaining >= l.ttl {
		return 0
	}
	return remaining
}

// scheduleCheckpoint schedules the lease's next checkpoint for one interval from now. If the lease
// will expire before then, no checkpoint is scheduled, because it would not be worth a Raft entry.
// A lease whose TTL does not exceed the interval never gets one, even if [core.promote] has extended it.
// [initAndRecover] relies on that.
func (c *core) scheduleCheckpoint(l *lease, now time.Time) {
	left := min(l.expiry.Sub(now), seconds(l.ttl))
	if c.checkpointInterval > 0 && left > c.checkpointInterval {
		c.checkpoints.set(l, now.Add(c.checkpointInterval))
		return
	}
	c.checkpoints.remove(l)
}

// setCheckpointInterval enables checkpoints, or disables them if interval is 0.
func (c *core) setCheckpointInterval(interval time.Duration, now time.Time) {
	c.checkpointInterval = interval
	if c.primary {
		for _, l := range c.leases {
			c.scheduleCheckpoint(l, now)
		}
	}
}
