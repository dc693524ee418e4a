package mvcc

import (
	"testing"

	"github.com/stretchr/testify/require"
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
