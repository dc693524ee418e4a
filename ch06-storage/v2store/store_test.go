package v2store

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// The test makes random writes in a small tree. A refused write must change neither the tree, the index nor the
// history. A successful write must increase the index by one, and become the newest event in the history. Between
// 10% and 90% of the writes must be refused, so that both cases are covered.
func TestARefusedWriteChangesNothing(t *testing.T) {
	const seed = 4
	rnd := rand.New(rand.NewPCG(seed, 0))
	s := newStore(time.Now, "/0", "/1")
	refused := 0
	for i := range 400 {
		before, index := snapshot(t, s), s.Index()
		what, e, err := randomWrite(s, rnd)
		place := fmt.Sprintf("seed %d, write %d: %s", seed, i, what)
		if err != nil {
			refused++
			require.Equal(t, before, snapshot(t, s), place)
			continue
		}
		require.Equal(t, index+1, s.Index(), place)
		require.Equal(t, index+1, e.Index(), place)
		require.Equal(t, index+1, e.EtcdIndex, place)
		require.Equal(t, index+1, s.WatcherHub.EventHistory.LastIndex, place)
		require.NoError(t, s.check(s.readonlySet), place)
	}
	require.Greater(t, refused, 40)
	require.Less(t, refused, 360)
}

func randomWrite(s *store, rnd *rand.Rand) (what string, e *Event, err error) {
	paths := []string{"/", "/1", "/1/a", "/1/a/b", "/1/a/b/c", "/1/d", "/1/d/e/f", "/0/x"}
	p := paths[rnd.IntN(len(paths))]
	flag, other := rnd.IntN(2) == 0, rnd.IntN(4) == 0
	value := []string{"", "v"}[rnd.IntN(2)]
	switch rnd.IntN(6) {
	case 4:
		e, err = s.CompareAndSwap(p, value, uint64(rnd.IntN(3)), "v", TTLOptionSet{Refresh: other})
		return fmt.Sprintf("compare %s with %q and swap", p, value), e, err
	case 5:
		e, err = s.CompareAndDelete(p, value, uint64(rnd.IntN(3)))
		return fmt.Sprintf("compare %s with %q and delete", p, value), e, err
	case 0:
		e, err = s.Set(p, flag, value, TTLOptionSet{Refresh: other})
		return fmt.Sprintf("set %s dir=%v %q refresh=%v", p, flag, value, other), e, err
	case 1:
		e, err = s.Create(p, flag, value, other, TTLOptionSet{})
		return fmt.Sprintf("create %s dir=%v %q unique=%v", p, flag, value, other), e, err
	case 2:
		e, err = s.Update(p, value, TTLOptionSet{Refresh: other})
		return fmt.Sprintf("update %s %q refresh=%v", p, value, other), e, err
	default:
		e, err = s.Delete(p, flag, other)
		return fmt.Sprintf("delete %s dir=%v recursive=%v", p, flag, other), e, err
	}
}

// snapshot returns the saved store without its statistics, because those count refused writes too.
func snapshot(t *testing.T, s *store) string {
	saved, err := s.Save()
	require.NoError(t, err)
	return withoutFreeSlots(beforeStats(saved))
}

// Each operation is counted exactly once, as either a success or a failure.
func TestOperationsAreCounted(t *testing.T) {
	s := New("/0", "/1")
	do := func(_ *Event, _ error) {}
	do(s.Create("/1/a", false, "v", false, TTLOptionSet{}))
	do(s.Create("/1/a", false, "v", false, TTLOptionSet{})) // exists
	do(s.Set("/1/a", false, "w", TTLOptionSet{}))
	do(s.Set("/1", false, "w", TTLOptionSet{})) // read only
	do(s.Update("/1/a", "x", TTLOptionSet{}))
	do(s.Update("/1/b", "x", TTLOptionSet{})) // not found
	do(s.Get("/1", false))
	do(s.Get("/1/a", true))
	do(s.Get("/1/b", false)) // not found
	do(s.Delete("/1/a", false, false))
	do(s.Delete("/1/a", false, false)) // not found
	do(s.Set("/1/c", false, "v", TTLOptionSet{ExpireTime: minExpireTime}))
	do(s.CompareAndSwap("/1/c", "v", 0, "w", TTLOptionSet{ExpireTime: minExpireTime}))
	do(s.CompareAndSwap("/1/c", "v", 0, "w", TTLOptionSet{})) // the value is no longer v
	do(s.CompareAndSwap("/1", "v", 0, "w", TTLOptionSet{}))   // read only
	do(s.CompareAndDelete("/1/c", "v", 0))                    // the value is no longer v
	do(s.CompareAndDelete("/1", "v", 0))                      // a directory
	s.DeleteExpiredKeys(minExpireTime)                        // /1/c expires
	do(s.Create("/1/d", false, "v", false, TTLOptionSet{}))
	do(s.CompareAndDelete("/1/d", "v", 0))
	_, err := s.Watch("/1", true, true, 0)
	require.NoError(t, err)
	require.JSONEq(t, `{"getsSuccess":2,"getsFail":1,"setsSuccess":2,"setsFail":1,
		"deleteSuccess":1,"deleteFail":1,"updateSuccess":1,"updateFail":1,"createSuccess":2,"createFail":1,
		"compareAndSwapSuccess":1,"compareAndSwapFail":2,"compareAndDeleteSuccess":1,"compareAndDeleteFail":2,
		"expireCount":1,"watchers":1}`, string(s.JsonStats()))
}

// Two goroutines read, clone and save the store while a third makes 60 writes. No call may fail, and the race
// detector must find nothing.
func TestConcurrentReadersAndWriter(t *testing.T) {
	s := New("/0", "/1")
	done := make(chan error)
	go func() {
		for range 60 {
			if _, err := s.Set("/1/a/b", false, "v", TTLOptionSet{}); err != nil {
				done <- err
				return
			}
		}
		done <- nil
	}()
	for range 2 {
		go func() {
			for range 10 {
				if _, err := s.Get("/1", true); err != nil {
					done <- err
					return
				}
				if _, err := s.Clone().SaveNoCopy(); err != nil {
					done <- err
					return
				}
				s.JsonStats()
			}
			done <- nil
		}()
	}
	for range 3 {
		require.NoError(t, <-done)
	}
	require.EqualValues(t, 60, s.Index())
}

// Different spellings of a path must refer to the same node.
func TestPathsAreCleaned(t *testing.T) {
	s := New("/1")
	e, err := s.Set("1//a/./x/../b/", false, "v", TTLOptionSet{})
	require.NoError(t, err)
	require.Equal(t, "/1/a/b", e.Node.Key)
	for _, spelling := range []string{"1/a/b", "/1/a/b/", "//1//a//b", "/../1/a/b/."} {
		e, err := s.Get(spelling, false)
		require.NoError(t, err, spelling)
		require.Equal(t, "/1/a/b", e.Node.Key)
	}
	for _, root := range []string{"", "/", ".", "/..", "//"} {
		_, err := s.Set(root, false, "v", TTLOptionSet{})
		require.True(t, IsCode(err, EcodeRootROnly), root)
	}
}
