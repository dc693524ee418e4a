package mvcc

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch06-storage/interval"
)

// A watcher that is only a little behind must be served even while new watchers that are far behind
// keep arriving.
func TestNewWatchersDoNotStarveOthers(t *testing.T) {
	s := newWatched(t)

	// Each round of the sync loop serves only one watcher and reads only one revision.
	s.limits = syncLimits{watchers: 1, chunk: chunkLimit{bytes: 1}}
	for range 20 {
		s.put("k", "v") // 2 to 21
	}
	a := s.stream()
	id := a.watch("k", "", WatchOptions{StartRev: 15})
	for rounds := 0; a.state(id) != synced; rounds++ {
		require.Less(t, rounds, 100, "the watcher from 15 is never served")
		a.watch("k", "", WatchOptions{StartRev: 2})
		s.SyncWatchers()
	}
	a.settle()
	a.requireGuarantees(true) // With true, every event must also have arrived.
}

// A watcher that needs revisions that the current pass has already read must be served in the next pass, even
// while new watchers with recent start revisions keep arriving. A pass is one sweep of the sync loop over the
// unsynced watchers, from older revisions to newer ones.
func TestNewWatchersDoNotProlongAPass(t *testing.T) {
	s := newWatched(t)
	s.limits = syncLimits{watchers: 1, chunk: chunkLimit{bytes: 1}}
	for range 10 {
		s.put("k", "v") // 2 to 11
	}
	a := s.stream()
	a.watch("k", "", WatchOptions{StartRev: 5})
	s.SyncWatchers()
	last := a.watch("k", "", WatchOptions{StartRev: 2})
	for rounds := 0; len(a.revisions(last)) == 0; rounds++ {
		require.Less(t, rounds, 100, "new watchers prolong the pass: the watcher from 2 is never served")
		a.watch("k", "", WatchOptions{StartRev: s.put("k", "v")})
		s.SyncWatchers()
		a.take()
	}
	a.settle()
	a.requireGuarantees(true)
}

// Thirty watchers of one stream get a deletion that is larger than the stream's outbox. The history must be read
// at most once for the watchers with previous values, and once for the others. The responses must share their
// events, so that a stalled stream holds only one copy.
func TestALargeTransactionIsReadOnceForAllWatchers(t *testing.T) {
	for name, tc := range map[string]struct {
		isBusy, alternates, catchesUp bool
		rounds                        int
	}{
		"live":                        {rounds: 0},
		"the outbox is not empty":     {isBusy: true, rounds: 1},
		"previous values alternate":   {alternates: true, rounds: 1},
		"catching up":                 {catchesUp: true, rounds: 1},
		"alternating and catching up": {alternates: true, catchesUp: true, rounds: 2},
	} {
		t.Run(name, func(t *testing.T) {
			s := newWatched(t)
			for i := range 100 {
				s.put(fmt.Sprint("k", i), "v")
			}
			a := s.stream().roomFor(500)
			if tc.isBusy {
				a.watch("other", "", WatchOptions{})
				s.put("other", "v")
			}

			deletedAt := s.Rev() + 1
			watchAll := func() {
				for i := range 30 {
					a.watch("k", "l", WatchOptions{StartRev: deletedAt, PrevKV: tc.alternates && i%2 == 1})
				}
			}
			if !tc.catchesUp {
				watchAll()
			}
			txn := s.Write()
			txn.DeleteRange(interval.New([]byte("k"), []byte("l")))
			txn.End()
			if tc.catchesUp {
				watchAll()
			}

			rounds := 0
			for a.take(); s.SyncWatchers(); a.take() {
				rounds++
				waiting := s.Describe(a.WatchStream).Waiting
				require.Same(t, &waiting[0].Events[0], &waiting[len(waiting)-1].Events[0])
			}
			require.Equal(t, tc.rounds, rounds)
			a.requireGuarantees(true)
		})
	}
}
