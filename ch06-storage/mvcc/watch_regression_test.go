package mvcc

import (
	"math"
	"slices"
	"strings"
	"testing"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch06-storage/interval"

	"github.com/stretchr/testify/require"
)

// These tests are named after the regressions in final/test/REGRESSIONS.md. They run the rounds of the sync
// loop themselves.

// A progress response promises that all events up to its revision have been sent. While a watcher is behind, a
// request for its progress is therefore ignored, and a request for the whole stream waits. Once the watcher is
// synced, progress responses follow the events that are already on the stream.
//
// A victim is a watcher that has been set aside because its stream is full. The method roomFor sets the size
// of the stream in bytes. A progress response for the whole stream has the ID InvalidWatchID.
func TestRegression_W1_ProgressFollowsTheEventsItCovers(t *testing.T) {
	s := newWatched(t)
	a := s.stream().roomFor(60)
	slow, other := a.watch("k", "", WatchOptions{}), a.watch("x", "", WatchOptions{})
	s.put("k", strings.Repeat("1", 100)) // revision 2 fills the stream,
	s.put("k", "2")                      // revision 3 does not fit
	require.Equal(t, victim, a.state(slow))

	a.RequestProgress(slow)
	a.RequestProgressAll()
	require.Len(t, a.take(), 1, "no progress while an event is missing")
	require.Equal(t, unsynced, a.state(slow))
	a.RequestProgress(slow)
	require.Empty(t, a.take())
	a.roomFor(outboxBytes)
	s.syncAll()
	got := a.take()
	require.Len(t, got, 2)
	require.EqualValues(t, 3, got[0].Events[0].Kv.ModRevision)
	require.EqualValues(t, InvalidWatchID, got[1].WatchID, "the request for all is answered as soon as all are synced")
	require.EqualValues(t, 3, got[1].Revision)

	s.put("k", "3")
	a.RequestProgress(slow)
	a.RequestProgress(other)
	a.RequestProgressAll()
	got = a.take()
	require.Len(t, got, 4)
	require.NotEmpty(t, got[0].Events)
	for _, progress := range got[1:] {
		require.Empty(t, progress.Events)
		require.EqualValues(t, 4, progress.Revision)
	}
	a.requireGuarantees(true)
}

// A progress response for all watchers is still waiting when a new watcher is added. It must be held
// back, because it would tell the client that the new watcher has received everything.
func TestRegression_W1_ProgressDoesNotCoverALaterWatcher(t *testing.T) {
	s := newWatched(t)
	s.put("k", "1")
	a := s.stream()
	a.watch("x", "", WatchOptions{})
	a.RequestProgressAll()
	late := a.watch("k", "", WatchOptions{StartRev: 2})
	require.Empty(t, a.take())
	s.syncAll()
	got := a.take()
	require.Len(t, got, 2)
	require.EqualValues(t, late, got[0].WatchID)
	require.EqualValues(t, InvalidWatchID, got[1].WatchID) // This ID marks the progress response for all watchers.
	a.requireGuarantees(true)
}

// After the store is restored from a snapshot, a synced watcher continues where it left off. The snapshot adds
// a put of k at revision 4 and a put of x at revision 5.
func TestRegression_W2_RestoreSendsNothingAgain(t *testing.T) {
	s := newWatched(t)
	a := s.stream()
	busy, idle := a.watch("k", "", WatchOptions{}), a.watch("x", "", WatchOptions{})
	s.put("k", "1")
	s.put("k", "2")
	a.take()
	s.restoreFrom(func(leader KV) {
		putTo(leader, "k", "3")
		putTo(leader, "x", "3")
	})

	// Both watchers are unsynced now, because the restored store has revisions that they have not seen.
	s.requireCounts(0, 2, 0) // synced, unsynced, victims
	a.settle()
	s.put("k", "4")
	a.take()
	require.Equal(t, []int64{2, 3, 4, 6}, a.revisions(busy))
	require.Equal(t, []int64{5}, a.revisions(idle))
	a.requireGuarantees(true)
}

// A watch that starts at the future revision 7 must never receive earlier events or progress, even
// after restores and a full stream have changed the state of the watchers.
func TestRegression_W3_AFutureStartIsNeverLowered(t *testing.T) {
	s := newWatched(t)
	a := s.stream()
	future := a.watch("k", "\x00", WatchOptions{StartRev: 7})
	all := a.watch("k", "\x00", WatchOptions{})
	s.put("k", "2")
	a.RequestProgress(future)
	a.RequestProgressAll()

	// The only response is the event for the watcher named all.
	require.Len(t, a.take(), 1, "progress below the start revision would make the client resume too early")
	s.restoreFrom(func(leader KV) { putTo(leader, "k", "3") })
	a.settle()
	s.restoreFrom(func(KV) {})
	a.settle()
	a.roomFor(0) // The stream now holds only one response at a time.
	for range 4 {
		s.put("k", strings.Repeat("x", 100)) // 4 to 7
	}
	a.settle()
	a.roomFor(outboxBytes)
	s.put("k", "8")
	a.settle()
	require.Equal(t, []int64{7, 8}, a.revisions(future))
	require.Equal(t, []int64{2, 3, 4, 5, 6, 7, 8}, a.revisions(all))
	a.RequestProgressAll()
	require.Len(t, a.take(), 1, "progress should be sent once the start revision has been reached")
	a.requireGuarantees(true)
}

// A compacted watcher must get the response that ends it, even if the stream is full for a long time while
// writes continue. The stream here holds only one response at a time, so both watchers become victims, which
// means that they are set aside until there is room.
func TestRegression_W4_ACompactedWatcherGetsAResponse(t *testing.T) {
	s := newWatched(t)
	a := s.stream().roomFor(0)
	slow := a.watch("k", "", WatchOptions{})
	s.put("k", "2")
	s.put("k", "3")
	late := a.watch("k", "", WatchOptions{StartRev: 2})
	s.compact(s.put("k", "4"))
	for range 3 {
		s.syncAll()
		s.put("k", "more")
	}
	require.Equal(t, []watchState{victim, victim}, []watchState{a.state(slow), a.state(late)})
	for range 3 {
		a.take()
		s.syncAll()
	}

	// The number -4 stands for the response that reports a compaction at revision 4.
	require.Equal(t, []int64{2, -4}, a.revisions(slow))
	require.Equal(t, []int64{-4}, a.revisions(late))
	s.requireCounts(0, 0, 0) // No watcher is left: none is synced, unsynced or a victim.
	a.requireGuarantees(true)
	require.ErrorIs(t, a.Cancel(slow), ErrWatcherNotExist,
		"the watcher should be gone once its last response has been taken")
}

// The ID of a compacted watcher stays in use until the receiver has taken its last response. Otherwise
// the client could mistake that response for the end of a new watcher with the same ID.
func TestRegression_W4_TheIDOfAnEndedWatcherStaysInUse(t *testing.T) {
	s := newWatched(t)
	s.put("k", "2")
	s.compact(s.put("k", "3"))
	a := s.stream()
	id := a.watch("k", "", WatchOptions{ID: 7, StartRev: 1})
	s.syncAll()
	s.requireCounts(0, 0, 0) // The ended watcher is not counted as synced, unsynced or a victim.
	_, err := a.Watch(interval.All(), WatchOptions{ID: id})
	require.ErrorIs(t, err, ErrWatcherDuplicateID)
	a.take()

	// The number -3 stands for the response that reports a compaction at revision 3.
	require.Equal(t, []int64{-3}, a.revisions(id))
	a.watch("k", "", WatchOptions{ID: id, StartRev: 1})
	s.syncAll()
	a.cancel(id)
	require.Empty(t, a.take(), "a canceled watcher should not get a compaction response")
	a.requireGuarantees(true)
}

// After a restore, every watcher must continue without a gap or a repeated event, unless the snapshot has
// compacted a revision that it needs. The test has one such watcher, a synced one, an unsynced one, two that
// start in the future, and a victim. A victim is a watcher that has been set aside because its stream is full.
// The stream named narrow holds only one response at a time.
func TestRegression_W5_RestoreWithWatchersInEveryState(t *testing.T) {
	s := newWatched(t)
	for range 4 {
		s.put("k", strings.Repeat("x", 100)) // 2 to 5
	}
	a, narrow := s.stream(), s.stream().roomFor(0)
	inSync := a.watch("k", "", WatchOptions{})
	near := a.watch("k", "", WatchOptions{StartRev: 8})
	far := a.watch("k", "", WatchOptions{StartRev: 1000})
	slow := narrow.watch("k", "", WatchOptions{})
	s.put("k", "6")
	s.put("k", "7")
	a.take()
	lagging, compacted := a.watch("k", "", WatchOptions{StartRev: 7}), a.watch("k", "", WatchOptions{StartRev: 3})
	states := []watchState{
		a.state(inSync), a.state(near), a.state(far), narrow.state(slow), a.state(lagging), a.state(compacted),
	}
	require.Equal(t, []watchState{synced, synced, synced, victim, unsynced, unsynced}, states)

	s.restoreFrom(func(leader KV) {
		putTo(leader, "k", "8")
		putTo(leader, "k", "9")
		done, err := leader.Compact(7)
		require.NoError(t, err)
		<-done
		s.history.Compacted(7)
	})
	s.requireHubInvariants(a, narrow)
	a.settle()
	narrow.settle()
	s.put("k", "10")
	a.settle()
	narrow.settle()
	require.Equal(t, []int64{6, 7, 8, 9, 10}, a.revisions(inSync))
	require.Equal(t, []int64{8, 9, 10}, a.revisions(near))
	require.Empty(t, a.revisions(far))
	require.Equal(t, []int64{6, 7, 8, 9, 10}, narrow.revisions(slow))
	require.Equal(t, []int64{7, 8, 9, 10}, a.revisions(lagging))

	// The number -7 stands for the response that reports a compaction at revision 7.
	require.Equal(t, []int64{-7}, a.revisions(compacted))
	a.requireGuarantees(true)
	narrow.requireGuarantees(true)
}

// A snapshot is normally newer than the store that it replaces. If an older one is restored anyway, nothing
// may panic, and watchers that are now ahead of the store must become synced.
func TestRegression_W5_RestoreOfAnOlderStore(t *testing.T) {
	s := newWatched(t)
	s.put("k", "2")
	s.Commit()
	older := openBackend(t, copyFile(t, s.path))
	s.put("k", "3")
	a := s.stream()
	id := a.watch("k", "", WatchOptions{})
	lagging := a.watch("k", "", WatchOptions{StartRev: 3})
	old := s.b
	require.NoError(t, s.Restore(older))
	require.NoError(t, old.Close())
	s.b = older
	a.settle()
	require.EqualValues(t, 2, a.Rev())
	require.Equal(t, []watchState{synced, synced}, []watchState{a.state(id), a.state(lagging)})
}

// No event may be delivered twice. The test mixes puts with reads and empty transactions, and has both
// synced and unsynced watchers that share intervals and streams.
func TestRegression_W6_NoEventComesTwice(t *testing.T) {
	s := newWatched(t)
	streams := []*receivers{s.stream(), s.stream().roomFor(0)}
	for _, a := range streams {
		a.watch("k", "", WatchOptions{})
		a.watch("k", "", WatchOptions{PrevKV: true})
		a.watch("a", "\x00", WatchOptions{})
		a.watch("a", "z", WatchOptions{StartRev: 1})
	}
	for range 5 {
		s.put("k", "v")
		s.Write().End()
		txn := s.Write()
		txn.DeleteRange(interval.Point([]byte("nothing")))
		txn.End()
		_, err := s.Range(interval.All(), RangeOptions{})
		require.NoError(t, err)
		streams[1].take()
		s.SyncWatchers()
	}
	for _, a := range streams {
		a.settle()
		a.requireGuarantees(true)
		for _, w := range a.watches {
			require.Equal(t, []int64{2, 3, 4, 5, 6}, a.revisions(WatchID(w.ID)))
		}
	}
}

// A watch gets every event from its start revision on, unless that revision is below the compact revision. A
// negative start revision is refused immediately. The store is at revision 5 and compacted at 3 when the watches
// start, and then writes revision 6. Each case lists the revisions of the expected events, and -3 stands for the
// response that reports the compaction.
func TestRegression_W7_ExtremeRevisions(t *testing.T) {
	before := watchGauges()
	s := newWatched(t)
	for range 4 {
		s.put("k", "v") // 2 to 5
	}
	s.compact(3)
	a := s.stream()
	for _, start := range []int64{-1, math.MinInt64} {
		id, err := a.Watch(interval.All(), WatchOptions{StartRev: start})
		require.ErrorIs(t, err, ErrCompacted, "start at %d", start)
		require.Equal(t, InvalidWatchID, id)
	}
	for _, c := range []struct {
		name  string
		start int64
		want  []int64
	}{
		{"now", 0, []int64{6}},
		{"before all history", 1, []int64{-3}},
		{"just compacted", 2, []int64{-3}},
		{"the compact revision", 3, []int64{3, 4, 5, 6}},
		{"the current revision", 5, []int64{5, 6}},
		{"the next", 6, []int64{6}},
		{"after the next", 7, []int64{}},
		{"the largest revision", math.MaxInt64, []int64{}},
	} {
		id := a.watch("k", "", WatchOptions{StartRev: c.start})

		// The check is deferred until the events have been delivered.
		defer func() { require.Equal(t, c.want, a.revisions(id), c.name) }()
	}
	s.syncAll()
	s.put("k", "v")
	a.settle()
	a.requireGuarantees(true)
	a.Close()
	a.Close()
	require.Equal(t, before, watchGauges())
}

// The store assigns watch IDs from 0 upward, and skips those in use. A client may choose any free ID except -1.
// A watch on an empty range is refused. Calls for an unknown watcher, or on a closed stream, fail or do nothing.
func TestRegression_W7_IDs(t *testing.T) {
	s := newWatched(t)
	a := s.stream()
	require.EqualValues(t, 0, a.watch("k", "", WatchOptions{}))
	require.EqualValues(t, 2, a.watch("k", "", WatchOptions{ID: 2}))
	require.EqualValues(t, int64(math.MinInt64), a.watch("k", "", WatchOptions{ID: math.MinInt64}))
	_, err := a.Watch(interval.All(), WatchOptions{ID: 2})
	require.EqualError(t, err, "mvcc: duplicate watch ID provided on the WatchStream")
	_, err = a.Watch(interval.All(), WatchOptions{ID: InvalidWatchID})
	require.ErrorIs(t, err, ErrWatcherDuplicateID, "-1 stands for all watchers of a stream")
	_, err = a.Watch(interval.New([]byte("b"), []byte("a")), WatchOptions{})
	require.EqualError(t, err, "mvcc: watcher range is empty")
	require.EqualValues(t, 1, a.watch("k", "", WatchOptions{}))
	require.EqualValues(t, 3, a.watch("k", "", WatchOptions{}), "2 is in use")
	a.cancel(0)
	require.ErrorIs(t, a.Cancel(0), ErrWatcherNotExist)
	require.ErrorIs(t, a.Cancel(99), ErrWatcherNotExist)
	require.EqualValues(t, 4, a.watch("k", "", WatchOptions{}), "0 is not chosen again")
	s.put("k", "v")
	require.Len(t, a.take(), 5)
	a.RequestProgress(0) // canceled: nothing
	a.RequestProgress(99)
	require.Empty(t, a.take())
	a.Close()
	_, err = a.Watch(interval.All(), WatchOptions{})
	require.ErrorIs(t, err, ErrWatchStreamClosed)
	require.ErrorIs(t, a.Cancel(1), ErrWatcherNotExist)
	a.RequestProgress(1)
	a.RequestProgressAll()
	require.Nil(t, a.Take())
}

// A watch that has never had an event still gets progress, whether it began now or in the past.
func TestRegression_W7_AnIdleWatchGetsProgress(t *testing.T) {
	s := newWatched(t)
	s.put("k", "1")
	a := s.stream()
	now, past := a.watch("idle", "", WatchOptions{}), a.watch("idle", "", WatchOptions{StartRev: 1})
	s.syncAll()
	for _, rev := range []int64{2, 3} {
		for _, id := range []WatchID{now, past} {
			a.RequestProgress(id)
			got := a.take()
			require.Len(t, got, 1)
			require.Equal(t, rev, got[0].Revision)
		}
		s.put("k", "2")
	}
	a.requireGuarantees(true)
}

// A canceled watcher gets nothing more, not even the responses that were already waiting on the stream.
func TestRegression_W7_ACanceledWatcherGetsNothing(t *testing.T) {
	s := newWatched(t)
	a := s.stream()
	id, other := a.watch("k", "", WatchOptions{}), a.watch("k", "", WatchOptions{})
	s.put("k", "2")
	a.cancel(id)
	again := a.watch("k", "", WatchOptions{ID: WatchID(9)})
	s.put("k", "3")
	a.take()
	require.Empty(t, a.revisions(id))
	require.Equal(t, []int64{2, 3}, a.revisions(other))
	require.Equal(t, []int64{3}, a.revisions(again))
	a.requireGuarantees(true)
}

// A transaction that is many times larger than the limits must still arrive in one response, both for
// synced watchers and for those that are catching up. A receiver that joins fragments therefore gets
// whole revisions.
func TestRegression_W8_ATransactionIsNeverSplit(t *testing.T) {
	s := newWatched(t)
	s.limits.chunk = chunkLimit{bytes: 100, deliveries: 3}
	a, narrow := s.stream(), s.stream().roomFor(100)
	for _, each := range []*receivers{a, narrow} {
		each.watch("k", "\x00", WatchOptions{PrevKV: true})
		each.watch("k3", "", WatchOptions{})
		each.watch("k", "\x00", WatchOptions{StartRev: 1, NoDelete: true})
	}
	for range 6 {
		txn := s.Write()
		txn.DeleteRange(interval.New([]byte("k5"), []byte{0}))
		for i := range 10 {
			txn.Put([]byte{'k', '0' + byte(i)}, make([]byte, 50), 0)
		}
		txn.End()
		s.SyncWatchers()
	}
	late := a.watch("k", "\x00", WatchOptions{StartRev: 1})
	a.settle()
	narrow.settle()
	a.requireGuarantees(true)
	narrow.requireGuarantees(true)
	perResponse := map[int]int{}
	for _, r := range a.taken {
		if r.WatchID == int64(late) {
			perResponse[len(r.Events)]++
		}
	}

	// The first transaction has 10 puts. Each of the other five also deletes 5 keys, and so has 15 events.
	require.Equal(t, map[int]int{10: 1, 15: 5}, perResponse,
		"each of the six transactions should be a chunk of its own")
}

// Watchers that are served together share one copy of an event's bytes, whether they are synced or
// catching up. Watchers with prev_kv share a second copy.
func TestWatchersShareTheBytesOfAnEvent(t *testing.T) {
	s := newWatched(t)
	s.put("k", "1")
	live, late := s.stream(), s.stream()
	for i := range 4 {
		live.watch("k", "", WatchOptions{PrevKV: i%2 == 1})
	}
	s.put("k", "2")
	for i := range 4 {
		late.watch("a", "z", WatchOptions{StartRev: 3, PrevKV: i%2 == 1})
	}
	s.syncAll()
	for _, a := range []*receivers{live, late} {
		got := a.Take()
		require.Len(t, got, 4)
		// The order of responses for different watchers is unspecified.
		slices.SortFunc(got, func(a, b WatchResponse) int { return int(a.WatchID - b.WatchID) })
		require.Same(t, &got[0].Events[0][0], &got[2].Events[0][0])
		require.Same(t, &got[1].Events[0][0], &got[3].Events[0][0])
		plain, err := got[0].Events[0].Decode()
		require.NoError(t, err)
		require.Nil(t, plain.PrevKv)
		event, err := got[1].Events[0].Decode()
		require.NoError(t, err)
		require.Equal(t, "1", string(event.PrevKv.GetValue()))
	}
	res, err := s.Range(interval.Point([]byte("k")), RangeOptions{})
	require.NoError(t, err)
	require.Equal(t, mvccpb.RawKeyValue(res.KVs[0]), late.s.lastRecord(), "the event should contain the stored record")
}

// lastRecord returns the stored record of the newest event.
func (s *watched) lastRecord() mvccpb.RawKeyValue {
	a := s.stream()
	a.watch("k", "", WatchOptions{StartRev: s.Rev()})
	s.syncAll()
	return a.Take()[0].Events[0].KV()
}
