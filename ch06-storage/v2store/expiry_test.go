package v2store

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/model/v2"
)

var morning = time.Date(2026, 1, 1, 8, 0, 0, 0, time.UTC)

// at returns the time that is the given number of seconds after morning.
func at(seconds int) time.Time { return morning.Add(time.Duration(seconds) * time.Second) }

func until(seconds int) TTLOptionSet { return TTLOptionSet{ExpireTime: at(seconds)} }

// requireHeap checks invariant 4 of store and those of the heap.
func requireHeap(t *testing.T, s *store) {
	t.Helper()
	var expiring []*node
	s.Root.walk(func(n *node) {
		if !n.isPermanent() {
			expiring = append(expiring, n)
		}
	})
	require.ElementsMatch(t, expiring, s.ttlKeyHeap.array, "invariant 4: the heap has exactly the nodes with an expiry")
	for i, n := range s.ttlKeyHeap.array {
		require.Equal(t, i, n.heapIndex, "invariant 1 of the heap: %s", n.Path)
		require.False(t, i > 0 && s.ttlKeyHeap.Less(i, (i-1)/2), "invariant 2 of the heap: %s", n.Path)
	}
}

// expiredPaths returns the paths of the expired nodes, in the order in which they expired.
func expiredPaths(s *store) (paths []string) {
	q := &s.WatcherHub.EventHistory.Queue
	for i := range q.Size {
		if e := q.at(i); e.Action == Expire {
			paths = append(paths, e.Node.Key)
		}
	}
	return paths
}

// Nodes expire in order of their expiry times, and in order of their paths if the times are equal. A directory
// and everything in it expire in a single event. Times are in seconds since the start of the test's clock, and
// expiredPaths lists every expiry so far.
func TestNodesExpireInTheOrderOfTheirTimes(t *testing.T) {
	s := newStore(func() time.Time { return morning }, "/1")
	for _, n := range []struct {
		path string
		end  int
	}{{"/1/late", 9}, {"/1/b", 5}, {"/1/dir/x", 5}, {"/1/dir/y", 7}, {"/1/a", 5}, {"/1/soon", 1}, {"/1/more", 20}} {
		_, err := s.Set(n.path, false, "v", until(n.end))
		require.NoError(t, err)
	}

	// The directory expires at second 5, and takes x and y with it.
	_, err := s.Update("/1/dir", "", until(5))
	require.NoError(t, err)
	require.True(t, s.HasTTLKeys())

	s.DeleteExpiredKeys(morning)
	require.Empty(t, expiredPaths(s))
	s.DeleteExpiredKeys(at(1)) // it has expired at exactly this time
	require.Equal(t, []string{"/1/soon"}, expiredPaths(s))
	before := s.Index()
	s.DeleteExpiredKeys(at(9))
	require.Equal(t, []string{"/1/soon", "/1/a", "/1/b", "/1/dir", "/1/late"}, expiredPaths(s))
	require.Equal(t, before+4, s.Index(), "each expired node increases the index, those in a directory do not")
	requireHeap(t, s)
	require.Contains(t, string(s.JsonStats()), `"expireCount":5`)

	s.DeleteExpiredKeys(at(100))
	require.False(t, s.HasTTLKeys())
	s.DeleteExpiredKeys(at(1000))
	require.Equal(t, before+5, s.Index(), "no node has an expiry")
}

// A request without a TTL carries an expiry time before the year 2000, which means that it never
// expires.
func TestAnExpiryBeforeTheYear2000MeansNever(t *testing.T) {
	s := newStore(func() time.Time { return morning }, "/1")
	end := time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)
	for name, expire := range map[string]time.Time{
		"/1/never": end.Add(-1), "/1/zero": {}, "/1/epoch": time.Unix(0, 0),
	} {
		e, err := s.Set(name, false, "v", TTLOptionSet{ExpireTime: expire})
		require.NoError(t, err)
		require.Nil(t, e.Node.Expiration, "an expiry before the year 2000 means never: %s", name)
	}
	require.False(t, s.HasTTLKeys())
	_, err := s.Set("/1/over", false, "v", TTLOptionSet{ExpireTime: end})
	require.NoError(t, err)
	s.DeleteExpiredKeys(morning)
	require.Equal(t, []string{"/1/over"}, expiredPaths(s))
}

// Nodes with equal expiry times expire in order of their paths, regardless of earlier updates or a
// recovery.
func TestEqualExpiriesAreOrderedByPath(t *testing.T) {
	s := New("/1").(*store)
	var want []string

	// Multiplying by 7 or 11 visits all 30 paths in a scrambled order.
	for i := range 30 {
		want = append(want, fmt.Sprintf("/1/%02d", i))
		_, err := s.Set(fmt.Sprintf("/1/%02d", i*7%30), false, "", until(i%4))
		require.NoError(t, err)
	}
	for i := range 30 {
		_, err := s.Update(fmt.Sprintf("/1/%02d", i*11%30), "", until(9))
		require.NoError(t, err)
	}
	recovered := New("/1").(*store)
	recoverFrom(t, recovered, s)
	for _, member := range []*store{s, recovered} {
		member.DeleteExpiredKeys(at(9))
		require.Equal(t, want, expiredPaths(member))
	}
}

// The heap must hold the right expiry times after every kind of change to a node.
func TestTheExpiryHeapTracksEveryChange(t *testing.T) {
	s := newStore(func() time.Time { return morning }, "/1")
	do := func(e *Event, err error) {
		t.Helper()
		require.NoError(t, err)
		requireHeap(t, s)
	}
	do(s.Set("/1/a", false, "v", until(5)))
	do(s.Set("/1/a", false, "v", until(3)))             // another node in its place
	do(s.Set("/1/a", false, "v", TTLOptionSet{}))       // a permanent one
	do(s.Update("/1/a", "v", until(4)))                 // now it has an expiry
	do(s.Update("/1/a", "v", until(9)))                 // later
	do(s.CompareAndSwap("/1/a", "v", 0, "w", until(2))) // sooner
	do(s.Set("/1/a", false, "", TTLOptionSet{ExpireTime: at(8), Refresh: true}))

	// Create a directory, two files with generated names in it, and the file e.
	do(s.Create("/1/d", true, "", false, until(6)))
	do(s.Create("/1/d", false, "v", true, until(7)))
	do(s.Create("/1/d", false, "v", true, until(1)))
	do(s.Create("/1/d/e", false, "v", false, until(1)))
	do(s.CompareAndDelete("/1/d/e", "v", 0))
	do(s.Update("/1/d", "", TTLOptionSet{}))
	require.Len(t, s.ttlKeyHeap.array, 3) // /1/a and the two files with generated names
	do(s.Delete("/1/d", true, true))
	require.Len(t, s.ttlKeyHeap.array, 1) // /1/a
	do(s.CompareAndSwap("/1/a", "w", 0, "x", TTLOptionSet{}))
	require.False(t, s.HasTTLKeys())
	s.DeleteExpiredKeys(at(100))
	require.Empty(t, expiredPaths(s))
}

// A recovered or cloned store rebuilds its heap of expiry times from the nodes.
func TestARecoveredStoreKnowsTheExpiries(t *testing.T) {
	s := New("/1").(*store)
	for i := range 20 {
		_, err := s.Set(fmt.Sprintf("/1/%d/%d", i%3, i), false, "v", until(i%7))
		require.NoError(t, err)
	}
	recovered := New("/1").(*store)
	recoverFrom(t, recovered, s)
	requireHeap(t, recovered)
	clone := s.Clone().(*store)
	requireHeap(t, clone)
	for _, other := range []*store{recovered, clone} {
		other.DeleteExpiredKeys(at(3))

		// Twelve of the twenty nodes expire within the first three seconds.
		require.Len(t, expiredPaths(other), 12, "i%%7 <= 3")
		requireHeap(t, other)
	}
	require.Empty(t, expiredPaths(s), "the original has not changed")
	requireHeap(t, s)
	s.DeleteExpiredKeys(at(3))
	require.Equal(t, expiredPaths(s), expiredPaths(recovered))
	require.Equal(t, expiredPaths(s), expiredPaths(clone))
}

// Three members apply the same log. Their clocks differ, and now and then one is recovered from
// another's state. They must still have the same tree and history, apart from the remaining TTLs in
// events.
func TestMembersAgree(t *testing.T) {
	for seed := range uint64(6) {
		random := rand.New(rand.NewPCG(seed, 3))
		now := morning
		var members []*store
		model := v2.New(0, now) // used to choose requests
		for i := range 3 {
			skew := time.Duration(i-1) * time.Hour
			members = append(members, newStore(func() time.Time { return now.Add(skew) }, "/0", "/1"))
		}
		for entry := range 300 {
			now = now.Add(time.Duration(random.IntN(500)) * time.Millisecond)
			switch random.IntN(12) {
			case 0:
				model.Advance(now)
				for _, m := range members {
					m.DeleteExpiredKeys(now)
				}
			case 1:
				i := random.IntN(3)
				recoverFrom(t, members[i], members[(i+1)%3])
			default:
				r := drawRequest(random, model, now)
				_, _ = model.Do(r) // refused or not
				for _, m := range members {
					_, _ = execute(m, r)
				}
			}
			if entry%20 != 19 {
				continue
			}
			for _, m := range members[1:] {
				require.Equal(t, clockless(t, members[0]), clockless(t, m), "seed %d, entry %d", seed, entry)
				requireHeap(t, m)
			}
		}
	}
}

var secondsLeft = regexp.MustCompile(`"ttl":-?\d+,`)

// clockless returns a saved store without the remaining seconds in events, which depend on a
// clock.
func clockless(t *testing.T, s *store) string {
	saved, err := s.Save()
	require.NoError(t, err)
	return secondsLeft.ReplaceAllString(withoutFreeSlots(beforeStats(saved)), "")
}

// Two calls to DeleteExpiredKeys remove twenty thousand nodes, far more than the history can hold.
func TestManyNodesExpireAtOnce(t *testing.T) {
	s := New("/1").(*store)
	const n = 20_000
	random := rand.New(rand.NewPCG(1, 1))
	for i := range n {
		_, err := s.Set(fmt.Sprintf("/1/%d/%d", i%100, i), false, "", TTLOptionSet{ExpireTime: at(random.IntN(1000))})
		require.NoError(t, err)
	}
	s.DeleteExpiredKeys(at(499))
	require.Less(t, s.ttlKeyHeap.Len(), n*6/10) // About half of the nodes have expired.
	s.DeleteExpiredKeys(at(1000))
	require.False(t, s.HasTTLKeys())

	// Each node takes one index when it is set, and another when it expires.
	require.EqualValues(t, 2*n, s.Index())
	require.Len(t, expiredPaths(s), historyCapacity) // The history holds only the latest expiries.
	require.Contains(t, string(s.JsonStats()), fmt.Sprintf(`"expireCount":%d,`, n))
}
