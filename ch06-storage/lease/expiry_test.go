package lease

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// primaryWith returns a primary that was promoted at start and granted leases 1..n.
func primaryWith(t *testing.T, n int, ttl int64) *core {
	c := newCore(2)
	c.promote(start, 0)
	grantMany(t, c, n, ttl)
	return c
}

func grantMany(t *testing.T, c *core, n int, ttl int64) {
	for id := range n {
		_, err := c.grant(ID(id+1), ttl, start)
		require.NoError(t, err)
	}
}

func after(d time.Duration) time.Time { return start.Add(d) }

// The lessor does not revoke an expired lease itself, but offers it to the server for revocation. The call
// c.expired(now, 10) returns up to 10 offers that are due.
func TestALeaseIsOfferedAtItsExpiryAndNotBefore(t *testing.T) {
	c := primaryWith(t, 1, 10) // Lease 1 has a TTL of 10 s.
	require.Empty(t, c.expired(after(10*time.Second-1), 10))
	require.False(t, c.isExpired(1, after(10*time.Second-1)))
	require.True(t, c.isExpired(1, after(10*time.Second)))
	require.Equal(t, []ID{1}, ids(c.expired(after(10*time.Second), 10)))
}

// A renewal restarts a lease's TTL. Leases 1 and 2 both have a TTL of 10 s, and lease 1 is renewed at 9 s. At 18
// s only lease 2 is offered for revocation, and lease 1 follows at 19 s.
func TestARenewalMovesTheExpiry(t *testing.T) {
	c := primaryWith(t, 2, 10)
	ttl, err := c.renew(1, after(9*time.Second), false)
	require.NoError(t, err)
	require.EqualValues(t, 10, ttl)
	require.Equal(t, []ID{2}, ids(c.expired(after(18*time.Second), 10)))
	require.Equal(t, []ID{1}, ids(c.expired(after(19*time.Second), 10)))
}

// An expired lease is offered to the server for revocation every three seconds, until it has been revoked.
func TestAnOfferIsRepeatedEvery3Seconds(t *testing.T) {
	c := primaryWith(t, 1, 10) // Lease 1 has a TTL of 10 s.
	for at := 10 * time.Second; at < 40*time.Second; at += retryInterval {
		require.Empty(t, c.expired(after(at-1), 10)) // At most 10 offers are returned.
		require.Equal(t, []ID{1}, ids(c.expired(after(at), 10)), "at %v", at)
	}
	require.NoError(t, c.revoke(1))
	require.Empty(t, c.expired(after(time.Hour), 10))
}

// Expired leases are offered for revocation in the order in which they are due, here two at a time. A lease that
// has been offered is due again 3 s later, so it moves behind the leases that have not been offered yet.
func TestLeasesAreOfferedInTheOrderOfTheirExpiry(t *testing.T) {
	c := primaryWith(t, 5, 10) // Leases 1 to 5 all expire at 10 s.
	require.Equal(t, []ID{1, 2}, ids(c.expired(after(10*time.Second), 2)))
	// 1 and 2 are offered again only after 3, 4 and 5, although they still exist.
	require.Equal(t, []ID{3, 4}, ids(c.expired(after(14*time.Second), 2)))
	require.Equal(t, []ID{5, 1}, ids(c.expired(after(14*time.Second), 2)))
}

// No lease expires on a member that is not the primary, not even one granted while it was a follower.
func TestWithoutPromotionNothingExpires(t *testing.T) {
	c := newCore(2)
	grantMany(t, c, 3, 2) // Leases 1 to 3 have a TTL of 2 s.
	century := after(100 * 365 * 24 * time.Hour)
	require.Empty(t, c.expired(century, 10))
	require.False(t, c.isExpired(1, century))
	_, err := c.renew(1, start, false)
	require.ErrorIs(t, err, ErrNotPrimary)
	require.Equal(t, Forever, c.all(start)[0].Remaining)

	// A promotion starts the TTL of 2 s, and adds the given extension of 1 s.
	c.promote(century, time.Second)
	require.Equal(t, 3*time.Second, c.all(century)[0].Remaining)
	c.demote()
	require.Empty(t, c.expired(century.Add(time.Hour), 10))
	require.NoError(t, c.check(century))
}

// A promotion gives every lease its full TTL plus an extension. A lease of 10 s whose member is promoted at 9
// s, with an extension of 2 s, therefore expires at 21 s.
func TestAPromotionRenewsEveryLease(t *testing.T) {
	c := primaryWith(t, 1, 10)
	c.demote()
	c.promote(after(9*time.Second), 2*time.Second)
	require.Empty(t, c.expired(after(21*time.Second-1), 10))
	require.Len(t, c.expired(after(21*time.Second), 10), 1)

	c.promote(after(22*time.Second), 2*time.Second) // This revives the expired lease.
	require.False(t, c.isExpired(1, after(22*time.Second)))

	// The offer to revoke the lease would have been repeated at 24 s, but the promotion has withdrawn it.
	require.Empty(t, c.expired(after(25*time.Second), 10))
	_, err := c.renew(1, after(25*time.Second), false)
	require.NoError(t, err)
}

// A promotion spreads out leases that would otherwise expire together, so that at most 750 expire in
// any second. It delays each lease as little as possible and never shortens one.
func TestAPromotionSpreadsExpiries(t *testing.T) {
	for _, row := range []struct {
		name     string
		n        int
		ttls     func(i int) int64
		wantLast time.Duration // time from the promotion to the last expiry
	}{
		{"750 leases fit in one second", 750, func(int) int64 { return 10 }, 10 * time.Second},
		{"751 leases need another second", 751, func(int) int64 { return 10 }, 11 * time.Second},
		{"100,000 need 133 seconds", 100_000, func(int) int64 { return 60 }, (60 + 133) * time.Second},
		{"leases that are already spread out are not delayed", 2000, func(i int) int64 { return int64(10 + i) }, 2009 * time.Second},
		{"grant order does not matter", 2000, func(i int) int64 { return int64(3000 - i) }, 3000 * time.Second},
		{"one group is delayed into the next", 3000, func(i int) int64 { return int64(10 + i/1500) }, 13 * time.Second},
	} {
		t.Run(row.name, func(t *testing.T) {
			c := newCore(2)
			for i := range row.n {
				_, err := c.grant(ID(i+1), row.ttls(i), start)
				require.NoError(t, err)
			}
			c.promote(start, 0)
			require.NoError(t, c.check(start))
			list := c.all(start)
			require.Equal(t, row.wantLast, list[len(list)-1].Remaining)
			for i, l := range list {
				if l.Remaining < time.Duration(l.TTL)*time.Second {
					t.Fatalf("lease %d of %d s is shortened to %v", l.ID, l.TTL, l.Remaining)
				}
				if i >= 750 && l.Remaining-list[i-750].Remaining < time.Second {
					t.Fatalf("751 leases end within a second, from %v on", list[i-750].Remaining)
				}
			}
		})
	}
}

// Computing an expiry time must not overflow, even with the longest TTL or an extreme checkpoint.
func TestTheLongestTTLDoesNotOverflow(t *testing.T) {
	c := primaryWith(t, 1, MaxTTL)
	now := time.Now() // Unlike start, this has a monotonic clock reading.
	c.promote(now, time.Hour)
	require.Empty(t, c.expired(now.Add(time.Duration(MaxTTL)*time.Second), 10))
	require.Positive(t, c.all(now)[0].Remaining)

	// A checkpoint above MaxTTL is capped, and a negative one is ignored. Either way, the lease gets MaxTTL.
	c.setCheckpointInterval(time.Minute, now)
	for _, remaining := range []int64{math.MaxInt64, math.MinInt64, -1} {
		_, err := c.setRemaining(1, remaining, now)
		require.NoError(t, err)
		c.promote(now, time.Hour)

		// MaxTTL is about 285 years.
		require.Greater(t, c.all(now)[0].Remaining, 284*365*24*time.Hour, "checkpoint %d", remaining)
	}
}

// due returns the checkpoints that are due, and applies them.
func due(t *testing.T, c *core, now time.Time) (list []checkpoint) {
	list = c.dueCheckpoints(now, 1000)
	for _, cp := range list {
		_, err := c.setRemaining(cp.id, cp.remaining, now)
		require.NoError(t, err)
	}
	return list
}

const minutes = time.Minute

// withInterval returns a primary that has one lease and takes a checkpoint every five minutes.
func withInterval(t *testing.T, ttl int64) *core {
	c := primaryWith(t, 1, ttl)
	c.setCheckpointInterval(5*minutes, start)
	return c
}

// The primary regularly records how long each lease has left, so that the next primary does not restart the
// whole TTL. For example, checkpoint{1, 500} says that lease 1 has 500 seconds left. Recording 0 clears the
// checkpoint.
//
// withInterval(t, 800) returns a primary that has one lease of 800 s and takes a checkpoint every five minutes.
// due(t, c, now) applies and returns the checkpoints that are due. The last argument of c.renew says whether the
// caller has just cleared the checkpoint.
func TestCheckpoints(t *testing.T) {
	t.Run("every 5 minutes, until less than that is left", func(t *testing.T) {
		c := withInterval(t, 800)
		require.Empty(t, due(t, c, after(5*minutes-1)))
		require.Equal(t, []checkpoint{{1, 500}}, due(t, c, after(5*minutes)))
		require.Equal(t, []checkpoint{{1, 200}}, due(t, c, after(10*minutes)))
		require.Empty(t, due(t, c, after(800*time.Second)))
	})
	t.Run("a short lease has none", func(t *testing.T) {
		c := withInterval(t, 300)
		require.Zero(t, c.checkpoints.Len())
	})
	t.Run("the remaining time is rounded up", func(t *testing.T) {
		require.Equal(t, []checkpoint{{1, 500}}, due(t, withInterval(t, 800), after(5*minutes+999*time.Millisecond)))
	})
	t.Run("a renewal clears it first and restarts the interval", func(t *testing.T) {
		c := withInterval(t, 800)
		due(t, c, after(5*minutes))
		_, err := c.renew(1, after(6*minutes), false)
		require.ErrorIs(t, err, errCheckpointed)
		_, err = c.setRemaining(1, 0, after(6*minutes))
		require.NoError(t, err)
		_, err = c.renew(1, after(6*minutes), true)
		require.NoError(t, err)
		_, err = c.renew(1, after(7*minutes), false)
		require.NoError(t, err, "there should be no checkpoint left to clear")
		require.Empty(t, due(t, c, after(11*minutes)))
		require.Equal(t, []checkpoint{{1, 500}}, due(t, c, after(12*minutes)))
	})
	t.Run("a renewal also clears one that was sent but not applied", func(t *testing.T) {
		c := withInterval(t, 800)
		c.dueCheckpoints(after(5*minutes), 1000) // The request may still be in flight.
		_, err := c.renew(1, after(6*minutes), false)
		require.ErrorIs(t, err, errCheckpointed)
	})
	t.Run("at most as many as the limit", func(t *testing.T) {
		c := primaryWith(t, 2500, 800)
		c.setCheckpointInterval(5*minutes, start)
		for _, want := range []int{1000, 1000, 500, 0} {
			require.Len(t, due(t, c, after(5*minutes)), want)
		}
		require.NoError(t, c.check(after(5*minutes)))
	})
	t.Run("none for a lease that has expired", func(t *testing.T) {
		require.Empty(t, due(t, withInterval(t, 800), after(801*time.Second)))
	})
	t.Run("none before it is due, or if the whole TTL is left", func(t *testing.T) {
		c := withInterval(t, 800)
		_, err := c.setRemaining(1, 0, after(minutes))
		require.NoError(t, err)
		require.Empty(t, due(t, c, after(minutes)), "a cleared checkpoint is not sent again before it is due")

		// The promotion extends the lease by five minutes, so at the next checkpoint it still has all 800 s.
		c.promote(after(minutes), 5*minutes)
		require.Empty(t, due(t, c, after(6*minutes)), "exactly the whole TTL is left")
	})
	t.Run("none if checkpoints are off", func(t *testing.T) {
		c := primaryWith(t, 1, 800)
		_, err := c.setRemaining(1, 5, after(minutes))
		require.NoError(t, err)
		require.Zero(t, c.checkpoints.Len())
	})
}

// A new primary continues a lease from its last applied checkpoint, and must clear that checkpoint before it
// renews the lease. Until then, a renewal fails with errCheckpointed.
//
// Each case has one lease of 800 s, whose first checkpoint, after five minutes, says that 500 s are left.
// Calling c.promote stands for the election of the next primary, and due(t, c, now) applies and returns the
// checkpoints that are due.
func TestCheckpointsAndTheNextPrimary(t *testing.T) {
	t.Run("the next primary continues from it, and clears it", func(t *testing.T) {
		c := withInterval(t, 800)
		due(t, c, after(5*minutes))
		c.promote(after(8*minutes), 0)
		_, err := c.renew(1, after(8*minutes), false)
		require.ErrorIs(t, err, errCheckpointed)
		require.Len(t, c.expired(after(8*minutes+500*time.Second), 10), 1)
	})
	t.Run("it is ignored if checkpoints are off, because it could not be cleared", func(t *testing.T) {
		c := withInterval(t, 800)
		due(t, c, after(5*minutes))
		c.setCheckpointInterval(0, after(6*minutes))
		c.promote(after(8*minutes), 0)
		require.Empty(t, c.expired(after(8*minutes+799*time.Second), 10))
		_, err := c.renew(1, after(8*minutes+799*time.Second), false)
		require.NoError(t, err)
		require.Empty(t, due(t, c, after(20*minutes)))
	})
	t.Run("checkpoints sent in an earlier term do not matter", func(t *testing.T) {
		c := withInterval(t, 800)
		c.dueCheckpoints(after(5*minutes), 1000) // and it is not applied
		c.demote()
		c.promote(after(6*minutes), 0)
		_, err := c.renew(1, after(6*minutes), false)
		require.NoError(t, err)
	})
	// A former primary's checkpoint of 3 s is committed a minute after the new primary has renewed the
	// lease, which really has 740 s left. Without a correction, a third primary would expire the lease
	// too early (invariant 6 of core).
	t.Run("a late checkpoint that understates the remaining time is corrected", func(t *testing.T) {
		c := withInterval(t, 800)
		_, err := c.renew(1, after(minutes), false)
		require.NoError(t, err)
		_, err = c.setRemaining(1, 3, after(2*minutes))
		require.NoError(t, err)
		require.Equal(t, []checkpoint{{1, 740}}, due(t, c, after(2*minutes)))
		require.Empty(t, due(t, c, after(2*minutes)), "the correction should be sent only once")

		// The lease now has more than its TTL left, so the correction must clear the checkpoint.
		c.promote(after(2*minutes), time.Hour)
		_, err = c.setRemaining(1, 3, after(2*minutes))
		require.NoError(t, err)
		require.Equal(t, []checkpoint{{1, 0}}, due(t, c, after(2*minutes)))
	})
}

// The minimum TTL is one and a half election timeouts, rounded up to whole seconds.
func TestMinTTL(t *testing.T) {
	for _, row := range []struct {
		electionTicks int
		heartbeat     time.Duration
		want          int64
	}{
		{10, 100 * time.Millisecond, 2}, // 1.5 s, rounded up as in etcd 3.4.23
		{100, 100 * time.Millisecond, 15},
		{3, 100 * time.Millisecond, 1}, // 4.5 ticks are truncated to 4, which is 0.4 s.
		{10, time.Second, 15},
	} {
		require.Equal(t, row.want, MinTTL(row.electionTicks, row.heartbeat), "%+v", row)
	}
}

// As leases are added, moved and removed, the first one in the queue is always the one with the earliest time.
// If times are equal, the smaller ID comes first.
func TestQueue(t *testing.T) {
	q := &queue{of: func(l *lease) *timer { return &l.offer }}
	a, b, c := &lease{id: 1}, &lease{id: 2}, &lease{id: 3}
	all := map[ID]*lease{1: a, 2: b, 3: c}
	step := func(what string, want *lease) {
		require.Same(t, want, q.first(), what)
		require.NoError(t, q.check(all), what)
	}
	require.Nil(t, q.first())
	q.set(b, after(20))
	step("b alone", b)
	q.set(a, after(30))
	step("a is later", b)
	q.set(c, after(10))
	step("c is earlier", c)
	q.set(c, after(40))
	step("c moves back", b)
	q.set(a, after(20))
	step("equal times: the smaller ID", a)
	q.remove(a)
	q.remove(a)
	step("a is removed twice", b)
	q.clear()
	require.Nil(t, q.first())
	require.Zero(t, b.offer.position+c.offer.position) // Position 0 means that a lease is not queued.
}
