package mvcc

import (
	"path/filepath"
	"runtime"
	"slices"
	"testing"
	"time"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/mvcc/mvcctest"

	"github.com/stretchr/testify/require"
)

// watched is a watchable store that records all its changes. The test runs the rounds of the sync loop
// itself, unless it has called running.
type watched struct {
	t require.TestingT
	*WatchableStore
	b       backend.Backend
	path    string
	history *mvcctest.History
	opened  []*receivers
}

func openBackend(t require.TestingT, path string) backend.Backend {
	b, err := backend.Open(backend.Config{
		Path: path, BatchInterval: 1000 * time.Hour, UnsafeNoFsync: true, Logger: quiet,
	})
	require.NoError(t, err)
	return b
}

func startWatched(t require.TestingT, dir string) *watched {
	path := filepath.Join(dir, "db")
	s := &watched{t: t, path: path, b: openBackend(t, path), history: mvcctest.NewHistory()}
	var err error
	cfg := Config{OnCommit: s.record, CompactionBatchLimit: 3, Manual: true}
	s.WatchableStore, err = NewWatchableStore(quiet, s.b, cfg)
	require.NoError(t, err)
	return s
}

func newWatched(t *testing.T) *watched {
	s := startWatched(t, t.TempDir())
	t.Cleanup(s.stopAll)
	return s
}

// running starts the sync loop.
func (s *watched) running() *watched {
	s.done.Go(s.syncWatchersLoop)
	return s
}

// stopAll closes the store and all its streams. This is necessary even if rapid ends a history early,
// because all tests in the process share the same gauges.
func (s *watched) stopAll() {
	s.closeAll()
	require.NoError(s.t, s.Close())
	require.NoError(s.t, s.b.Close())
}

func (s *watched) closeAll() {
	for _, a := range s.opened {
		a.Close()
	}
}

func (s *watched) record(_ int64, changes []Change) {
	events := make([]*mvccpb.Event, len(changes))
	for i, c := range changes {
		var err error
		events[i], err = eventOf(c.Rev, c.Record).Decode()
		require.NoError(s.t, err)
	}
	require.NoError(s.t, s.history.Add(events...))
}

func (s *watched) put(key, value string) int64 { return putTo(s, key, value) }

func putTo(kv KV, key, value string) int64 {
	txn := kv.Write()
	defer txn.End()
	return txn.Put([]byte(key), []byte(value), 0)
}

func (s *watched) del(key string) int64 {
	txn := s.Write()
	defer txn.End()
	_, rev := txn.DeleteRange(interval.Point([]byte(key)))
	return rev
}

func (s *watched) compact(rev int64) {
	done, err := s.Compact(rev)
	require.NoError(s.t, err)
	s.history.Compacted(rev)
	s.removeUntil(done)
}

// removeUntil runs compaction steps until done is closed. The steps may have to wait for older readers.
func (s *watched) removeUntil(done <-chan struct{}) {
	for {
		select {
		case <-done:
			return
		default:
		}
		if !s.CompactStep() {
			runtime.Gosched()
		}
	}
}

// syncAll does rounds of the sync loop until all watchers are served.
func (s *watched) syncAll() {
	for s.SyncWatchers() {
	}
}

// restoreFrom imitates a snapshot from the leader. It copies the file, lets change modify the copy, and
// restores the store from it.
func (s *watched) restoreFrom(change func(KV)) {
	s.WatchableStore.Commit()
	path := copyFile(s.t, s.path)
	b := openBackend(s.t, path)
	leader, err := NewStore(quiet, b, Config{OnCommit: s.record, CompactionSleepInterval: time.Nanosecond})
	require.NoError(s.t, err)
	change(leader)
	require.NoError(s.t, leader.Close())
	old := s.b
	s.b, s.path = b, path
	require.NoError(s.t, s.Restore(b))
	require.NoError(s.t, old.Close())
}

// receivers is one stream, with a record of everything that was taken from it.
type receivers struct {
	s *watched
	WatchStream
	taken   []mvcctest.Response
	watches []*recordedWatch
}

// recordedWatch is a watch, and the part of the recorded responses that may belong to it.
type recordedWatch struct {
	mvcctest.Watch
	from, to int // indexes into receivers.taken; to is -1 while the watch is active
}

func (s *watched) stream() *receivers {
	a := &receivers{s: s, WatchStream: s.NewWatchStream()}
	s.opened = append(s.opened, a)
	return a
}

// roomFor limits the size of the stream.
func (a *receivers) roomFor(bytes int) *receivers {
	a.inside().box.limit = bytes
	return a
}

func (a *receivers) inside() *watchStream { return a.WatchStream.(*watchStream) }

// watch watches [key, end), or only key if end is empty.
func (a *receivers) watch(key, end string, o WatchOptions) WatchID {
	id, err := a.Watch(interval.New([]byte(key), []byte(end)), o)
	require.NoError(a.s.t, err)
	w := &recordedWatch{from: len(a.taken), to: -1, Watch: mvcctest.Watch{
		ID: int64(id), Key: []byte(key), RangeEnd: []byte(end), StartRev: o.StartRev,
		PrevKV: o.PrevKV, NoPut: o.NoPut, NoDelete: o.NoDelete,
	}}
	if o.StartRev == 0 {
		w.StartRev = a.Rev() + 1
	}
	a.watches = append(a.watches, w)
	return id
}

func (a *receivers) cancel(id WatchID) {
	require.NoError(a.s.t, a.Cancel(id))
	a.over(id)
}

// over records that a watch has ended, so that later responses with its ID belong to another watch.
func (a *receivers) over(id WatchID) {
	for _, w := range a.watches {
		if w.ID == int64(id) && w.to < 0 {
			w.to = len(a.taken)
		}
	}
}

// take takes and records what is on the stream.
func (a *receivers) take() []mvcctest.Response {
	before := len(a.taken)
	for _, r := range a.Take() {
		events := make([]*mvccpb.Event, len(r.Events))
		for i, e := range r.Events {
			var err error
			events[i], err = e.Decode()
			require.NoError(a.s.t, err)
		}
		a.taken = append(a.taken, mvcctest.Response{
			WatchID: int64(r.WatchID), Revision: r.Revision, CompactRevision: r.CompactRevision, Events: events,
		})
		if r.CompactRevision != 0 {
			a.over(r.WatchID)
		}
	}
	return a.taken[before:]
}

// settle takes responses until none come and all watchers are synced.
func (a *receivers) settle() {
	for {
		a.s.syncAll()
		if len(a.take()) == 0 && a.inside().slow == 0 {
			return
		}
	}
}

// requireGuarantees checks every watch of the stream with mvcctest. If isSettled is set, active watches
// must also have received all events.
func (a *receivers) requireGuarantees(isSettled bool) {
	for _, w := range a.watches {
		judged, part := w.Watch, a.taken[w.from:]
		if w.to >= 0 {
			part = a.taken[w.from:w.to]
		} else if isSettled {
			judged.Through = a.s.Rev()
		}
		require.Empty(a.s.t, mvcctest.Check(a.s.history, judged, part), "watch %+v\nstream %v", judged, part)
	}
}

// revisions returns the mod revisions of the watch's events. A compaction appears as a negative
// revision, and progress responses are left out.
func (a *receivers) revisions(id WatchID) []int64 {
	list := []int64{}
	for _, r := range a.taken {
		if r.WatchID != int64(id) {
			continue
		}
		for _, e := range r.Events {
			list = append(list, e.Kv.ModRevision)
		}
		if r.CompactRevision != 0 {
			list = append(list, -r.CompactRevision)
		}
	}
	return list
}

// state returns the state of the watcher.
func (a *receivers) state(id WatchID) watchState {
	a.s.mu.Lock()
	defer a.s.mu.Unlock()
	if w := a.inside().watchers[id]; w != nil {
		return w.state
	}
	return gone
}

func (s *watched) requireCounts(syncedN, unsyncedN, victimsN int) {
	require.Equal(s.t, WatcherCounts{syncedN, unsyncedN, victimsN}, s.Watchers())
}

// requireHubInvariants checks the invariants of watchHub and watcher.
func (s *watched) requireHubInvariants(streams ...*receivers) {
	s.mu.Lock()
	defer s.mu.Unlock()
	h, counts := s.hub, map[watchState]int{}
	require.Equal(s.t, s.store.Load().Rev(), h.rev, "hub invariant 2")
	for _, a := range streams {
		st, slow := a.inside(), 0
		for id, w := range st.watchers {
			require.Equal(s.t, id, w.id)
			require.True(s.t, w.batch.isEmpty())
			counts[w.state]++
			switch w.state {
			case synced:
				require.Same(s.t, w, h.synced.setOf(w.iv).list[w.slot])
			case unsynced:
				_, found := h.unsynced.Get(w)
				require.True(s.t, found)
				require.LessOrEqual(s.t, w.minRev, h.rev)
				slow++
			case victim:
				require.Same(s.t, w, st.victims[w.slot])
				require.True(s.t, st.box.needsFollowUp, "outbox invariant 3: the victim would never be resumed")
				slow++
			case gone:
				isEnd := func(r WatchResponse) bool { return r.WatchID == id && r.CompactRevision != 0 }
				require.True(s.t, slices.ContainsFunc(st.box.waiting, isEnd), "hub invariant 3")
			}
		}
		require.Equal(s.t, slow, st.slow, "hub invariant 3")
		require.False(s.t, st.held)

		waiting := st.box.waiting
		hasOtherEvents := func(r WatchResponse) bool { return !isSameList(waiting[0].Events, r.Events) }
		if len(waiting) > 1 && slices.ContainsFunc(waiting, hasOtherEvents) {
			oneResponsePerWatcher := int(h.nextSeq) * responseBytes
			require.LessOrEqual(s.t, st.box.bytes, st.box.limit+oneResponsePerWatcher, "outbox invariant 2")
		}
	}
	want := []int{counts[synced], counts[unsynced], counts[victim]}
	require.Equal(s.t, want, []int{h.synced.size, h.unsynced.Len(), h.victims}, "hub invariant 1")
	require.Empty(s.t, h.matched)
	require.Empty(s.t, slices.DeleteFunc(slices.Clone(h.held), func(st *watchStream) bool { return st == nil }))
}
