//go:build ignore

// This is an alternative solution to lab 6C, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package lease

func (c *core) life(l *lease) time.Duration {
	n := l.remaining
	if n <= 0 || c.checkpointInterval == 0 {
		n = l.ttl
	}
	return seconds(n)
}

// expired returns up to limit expired leases for the caller to revoke, and schedules each of them to be
// returned again after retryInterval. This version first removes the leases from the queue, and
// reschedules them in a second loop.
func (c *core) expired(now time.Time, limit int) (list []*Lease) {
	for l := c.offers.first(); l != nil && len(list) < limit && !now.Before(l.offer.at); l = c.offers.first() {
		if !l.expired(now) {
			panic(fmt.Sprintf("lease: invariant 3: lease %d has not expired", l.id))
		}
		c.offers.remove(l)
		list = append(list, l.snapshot(now))
	}
	for _, offered := range list {
		c.offers.set(c.leases[offered.ID], now.Add(retryInterval))
	}
	return list
}

func (c *core) renew(id ID, now time.Time, cleared bool) (ttl int64, err error) {
	if !c.primary {
		return 0, ErrNotPrimary
	}
	if c.isExpired(id, now) {
		return 0, errExpired
	}
	l, found := c.leases[id]
	if !found {
		return 0, ErrLeaseNotFound
	}
	if cleared || c.checkpointInterval == 0 || l.remaining <= 0 && !l.checkpointSent {
		c.start(l, now.Add(seconds(l.ttl)), now)
		l.checkpointSent = false
		return l.ttl, nil
	}
	return 0, errCheckpointed
}
