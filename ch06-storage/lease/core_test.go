package lease

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// modelLease and model are the simplest possible lessor. It keeps a map, and searches it on every call.
type modelLease struct {
	ttl           int64
	keys          map[string]bool
	expiry, offer time.Time
}

type model struct {
	primary bool
	leases  map[ID]*modelLease
}

func (m *model) grant(id ID, ttl int64, now time.Time) error {
	if id == NoLease {
		return ErrLeaseNotFound
	}
	if ttl > MaxTTL {
		return ErrLeaseTTLTooLarge
	}
	if m.leases[id] != nil {
		return ErrLeaseExists
	}
	l := &modelLease{ttl: max(ttl, 2), keys: map[string]bool{}}
	m.leases[id] = l
	if m.primary {
		l.expiry = now.Add(time.Duration(l.ttl) * time.Second)
		l.offer = l.expiry
	}
	return nil
}

func (m *model) renew(id ID, now time.Time) error {
	l := m.leases[id]
	switch {
	case !m.primary:
		return ErrNotPrimary
	case l == nil:
		return ErrLeaseNotFound
	case !now.Before(l.expiry):
		return errExpired
	}
	l.expiry = now.Add(max(l.expiry.Sub(now), time.Duration(l.ttl)*time.Second))
	l.offer = l.expiry
	return nil
}

func (m *model) take(key string) {
	for _, l := range m.leases {
		delete(l.keys, key)
	}
}

func (m *model) expired(now time.Time, limit int) (list []ID) {
	due := []ID{}
	for id, l := range m.leases {
		if m.primary && !l.offer.After(now) {
			due = append(due, id)
		}
	}
	slices.SortFunc(due, func(a, b ID) int {
		if order := m.leases[a].offer.Compare(m.leases[b].offer); order != 0 {
			return order
		}
		return int(a - b)
	})
	due = due[:min(limit, len(due))]
	for _, id := range due {
		m.leases[id].offer = now.Add(3 * time.Second)
	}
	return due
}

func (m *model) promote(now time.Time, extend time.Duration) {
	m.primary = true
	for _, l := range m.leases {
		l.expiry = now.Add(time.Duration(l.ttl) * time.Second).Add(extend)
		l.offer = l.expiry
	}
}

func (m *model) demote() {
	m.primary = false
	for _, l := range m.leases {
		l.expiry, l.offer = time.Time{}, time.Time{}
	}
}

// For each seed, randomLife runs 300 random operations on a core and on a simple model that keeps its leases
// in a map. After each operation, it compares their results and leases, and checks the core's invariants.
func TestCoreAgreesWithModel(t *testing.T) {
	for seed := range uint64(300) {
		if err := randomLife(seed, 300); err != nil {
			t.Fatalf("%v\nreplay: randomLife(%d, 300)", err, seed)
		}
	}
}

func randomLife(seed uint64, steps int) error {
	rnd := rand.New(rand.NewPCG(seed, 0))
	c, m := newCore(2), &model{leases: map[ID]*modelLease{}}
	c.setCheckpointInterval(3*time.Second, start) // Checkpoints are scheduled, but never taken.
	now := start
	for step := range steps {
		now = now.Add(time.Duration(rnd.Int64N(1000)) * time.Millisecond)
		did, err := randomStep(rnd, c, m, now)
		if err == nil {
			err = c.check(now)
		}
		if err == nil {
			err = agree(c, m)
		}
		if err != nil {
			return fmt.Errorf("step %d, %s: %w", step, did, err)
		}
	}
	return nil
}

func randomStep(rnd *rand.Rand, c *core, m *model, now time.Time) (did string, err error) {
	id, key := ID(rnd.Int64N(8)), fmt.Sprint("k", rnd.IntN(10))
	same := func(got, want error) error {
		if got != want {
			return fmt.Errorf("returned %v, expected %v", got, want)
		}
		return nil
	}
	known := func() error {
		if m.leases[id] == nil {
			return ErrLeaseNotFound
		}
		return nil
	}
	switch rnd.IntN(12) {
	case 0, 1:
		ttl := rnd.Int64N(12) - 1
		_, got := c.grant(id, ttl, now)
		return fmt.Sprintf("grant %d for %d s", id, ttl), same(got, m.grant(id, ttl, now))
	case 2:
		want := known()
		got := c.revoke(id)
		delete(m.leases, id)
		return fmt.Sprintf("revoke %d", id), same(got, want)
	case 3, 4:
		_, got := c.renew(id, now, false)
		return fmt.Sprintf("renew %d", id), same(got, m.renew(id, now))
	case 5, 6, 7, 8:
		m.take(key)
		want := known()
		if id == NoLease {
			want = nil
		} else if want == nil {
			m.leases[id].keys[key] = true
		}
		return fmt.Sprintf("assign %s to %d", key, id), same(c.assign([]byte(key), id), want)
	case 9:
		if rnd.IntN(2) == 0 {
			c.promote(now, time.Second)
			m.promote(now, time.Second)
			return "promote", nil
		}
		c.demote()
		m.demote()
		return "demote", nil
	}
	got, want := ids(c.expired(now, 2)), m.expired(now, 2)
	if !slices.Equal(got, want) {
		err = fmt.Errorf("offered %v, expected %v", got, want)
	}
	return "offer", err
}

// agree returns an error if the core and the model have different leases.
func agree(c *core, m *model) error {
	if len(c.leases) != len(m.leases) {
		return fmt.Errorf("keeps %d leases, expected %d", len(c.leases), len(m.leases))
	}
	for id, want := range m.leases {
		got, err := c.keys(id)
		if err != nil || !slices.Equal(got, slices.Sorted(maps.Keys(want.keys))) {
			return fmt.Errorf("lease %d has keys %v (%v), expected %v", id, got, err, want.keys)
		}
		if l := c.leases[id]; l.ttl != want.ttl || !l.expiry.Equal(want.expiry) {
			return fmt.Errorf("lease %d: TTL %d, expiry %v; expected %d, %v",
				id, l.ttl, l.expiry, want.ttl, want.expiry)
		}
	}
	return nil
}

// The same entries must produce the same leases on the primary and on a follower, although only the primary
// sees renewals (invariant 2 of core). Both members grant two leases, move the key b from lease 1 to lease 2,
// apply a checkpoint that says that lease 2 has 77 s left, and revoke lease 1.
func TestLeasesAreEqualOnAllMembers(t *testing.T) {
	leader, follower := newCore(2), newCore(2)
	leader.promote(start, 0)
	for i, c := range []*core{leader, follower} {
		now := start.Add(time.Duration(i) * time.Hour) // the follower is far behind
		_, err := c.grant(1, 10, now)
		require.NoError(t, err)
		_, err = c.grant(2, 10_000, now)
		require.NoError(t, err)
		require.NoError(t, c.assign([]byte("b"), 1))
		require.NoError(t, c.assign([]byte("a"), 1))
		require.NoError(t, c.assign([]byte("b"), 2))
		require.NoError(t, c.assign([]byte("c"), 2))
		_, err = c.renew(2, now, false)

		// Only the leader accepts the renewal.
		require.Equal(t, i == 0, err == nil)
		_, err = c.setRemaining(2, 77, now)
		require.NoError(t, err)
		require.NoError(t, c.revoke(1))
	}
	for _, c := range []*core{leader, follower} {
		keys, err := c.keys(2)
		require.NoError(t, err)
		require.Equal(t, []string{"b", "c"}, keys)
		require.Len(t, c.leases, 1)
		require.Len(t, c.items, 2)
		require.Equal(t, leader.leases[2].record(), c.leases[2].record())
	}
}

// The expected results are those of etcd 3.4.23 with a minimum TTL of 2 seconds. In each case, lease 1 has
// been granted beforehand, and want is the TTL that the new lease gets.
func TestGrantMatchesEtcd34(t *testing.T) {
	for _, row := range []struct {
		name    string
		id      ID
		ttl     int64
		want    int64
		wantErr error
	}{
		{"no TTL at all", 1, 0, 2, nil},
		{"negative", 2, -5, 2, nil},
		{"the most negative", 3, -1 << 63, 2, nil},
		{"below the minimum", 4, 1, 2, nil},
		{"the minimum", 5, 2, 2, nil},
		{"the maximum", 6, 9_000_000_000, 9_000_000_000, nil},
		{"above the maximum", 7, 9_000_000_001, 0, ErrLeaseTTLTooLarge},
		{"the TTL is checked before the ID", 1, 9_000_000_001, 0, ErrLeaseTTLTooLarge},
		{"ID in use", 1, 100, 0, ErrLeaseExists},
		{"a negative ID", -3, 100, 100, nil},
		{"no ID: the server chooses one before it proposes", 0, 100, 0, ErrLeaseNotFound},
	} {
		t.Run(row.name, func(t *testing.T) {
			c := newCore(2)
			c.promote(start, 0)
			_, err := c.grant(1, 50, start)
			require.NoError(t, err)

			// Free the ID, unless the case is about an ID that is in use.
			if row.id == 1 && row.wantErr == nil {
				require.NoError(t, c.revoke(1))
			}
			l, err := c.grant(row.id, row.ttl, start)
			require.ErrorIs(t, err, row.wantErr)
			if row.wantErr == nil {
				require.Equal(t, row.want, l.ttl)
				require.Equal(t, time.Duration(row.want)*time.Second, l.snapshot(start).Remaining)
			}
			require.NoError(t, c.check(start))
		})
	}
}

// The core must panic if a key and its lease disagree about their link, if an existing lease is restored
// again, or if a lease is offered for revocation before it has expired.
func TestABrokenInvariantPanics(t *testing.T) {
	c := newCore(2)
	l, err := c.grant(7, 10, start)
	require.NoError(t, err)
	require.NoError(t, c.assign([]byte("a"), 7))
	l.items.Delete(LeaseItem{"a"})
	require.PanicsWithValue(t, `lease: invariant 1: key "a" and lease 7 are linked inconsistently (lease lists it: false)`,
		func() { _ = c.assign([]byte("a"), NoLease) })
	require.Panics(t, func() { c.restore(7, 10, 0) })
	c.promote(start, 0)
	c.offers.set(l, start)
	require.Panics(t, func() { c.expired(start, 1) }, "offering a lease before it expires should panic")
}
