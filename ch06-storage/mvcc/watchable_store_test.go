package mvcc

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"insideetcd/ch06-storage/interval"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"
	"pgregory.net/rapid"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// inBubble runs fn in virtual time with a store whose sync loop runs.
func inBubble(t *testing.T, fn func(t *testing.T, s *watched)) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		s := startWatched(t, dir).running()
		defer s.stopAll()
		fn(t, s)
	})
}

// The receiver takes responses once a second while there are ten puts a second, so its watcher becomes a
// victim (it is set aside because its stream is full), then unsynced, and finally synced again. Another stream
// must not be affected, and in the end the slow receiver must have every event too.
func TestASlowReceiverGetsEveryEvent(t *testing.T) {
	inBubble(t, func(t *testing.T, s *watched) {
		s.limits.chunk = chunkLimit{bytes: 1000, deliveries: 100}
		slow, quick := s.stream().roomFor(3000), s.stream()
		id, quickID := slow.watch("k", "", WatchOptions{PrevKV: true}), quick.watch("k", "", WatchOptions{})
		wasVictim := false
		for i := range 300 {
			s.put("k", strings.Repeat("x", 500))
			synctest.Wait()
			wasVictim = wasVictim || slow.state(id) == victim
			require.Equal(t, synced, quick.state(quickID))
			require.Len(t, quick.take(), 1, "the quick receiver should get each event immediately")
			require.LessOrEqual(t, slow.inside().box.bytes, 3000, "the responses of a slow receiver do not accumulate")
			if i%10 == 9 {
				slow.take()
			}
			<-time.After(100 * time.Millisecond)
		}
		require.True(t, wasVictim)
		for slow.state(id) != synced {
			slow.take()
			synctest.Wait()
		}
		s.requireCounts(2, 0, 0) // synced, unsynced, victims
		s.put("k", "the last")
		slow.take()
		quick.take()
		slow.requireGuarantees(true) // With true, every event must also have arrived.
		quick.requireGuarantees(true)
	})
}

// A receiver that never takes responses must use no more memory than its stream's limit, plus the fixed cost of
// one response for each of its hundred watchers.
func TestAStuckReceiverUsesBoundedMemory(t *testing.T) {
	inBubble(t, func(t *testing.T, s *watched) {
		stuck, other := s.stream().roomFor(10_000), s.stream()
		for range 100 {
			stuck.watch("k", "\x00", WatchOptions{StartRev: 1})
		}
		other.watch("k", "", WatchOptions{})
		for range 200 {
			s.put("k", strings.Repeat("x", 1000))
			synctest.Wait()
			require.Len(t, other.take(), 1)
		}
		require.LessOrEqual(t, stuck.inside().box.bytes, 10_000+100*responseBytes)

		// The arguments are the numbers of synced watchers, unsynced watchers and victims.
		s.requireCounts(1, 0, 100)
		require.Equal(t, 100, s.WatcherMoves().Victims,
			"each watcher should become a victim only once, because there is no retry until responses are taken")
		s.requireHubInvariants(stuck, other)
		stuck.Close()
		s.requireCounts(1, 0, 0)
	})
}

// A receiver that takes responses only when Chan signals must not miss any.
func TestChanSignalsWheneverResponsesAreWaiting(t *testing.T) {
	inBubble(t, func(t *testing.T, s *watched) {
		a := s.stream().roomFor(200)
		for range 5 {
			a.watch("k", "", WatchOptions{StartRev: 1})
		}
		done := make(chan struct{})
		go func() {
			defer close(done)
			for range a.Chan() {
				a.take()
				<-time.After(time.Millisecond)
			}
		}()
		for i := range 100 {
			s.put("k", fmt.Sprint(i))
			if i%7 == 0 {
				synctest.Wait()
			}
		}
		<-time.After(time.Hour)
		synctest.Wait()
		s.requireCounts(5, 0, 0)  // All five watchers are synced.
		a.requireGuarantees(true) // With true, every event must also have arrived.
		a.Close()
		<-done
	})
}

// Progress is requested once while the watcher is behind. Exactly one response must follow when it has
// caught up.
func TestProgressIsAnsweredWhenCaughtUp(t *testing.T) {
	inBubble(t, func(t *testing.T, s *watched) {
		for range 10 {
			s.put("k", strings.Repeat("x", 100))
		}
		a := s.stream().roomFor(300)
		a.watch("k", "", WatchOptions{StartRev: 1})
		a.RequestProgressAll()
		answers := 0
		for range 20 {
			synctest.Wait()
			for _, r := range a.take() {
				if r.WatchID == int64(InvalidWatchID) { // This ID marks a progress response for all watchers.
					answers++
				}
			}
		}
		require.Equal(t, 1, answers)
		a.requireGuarantees(true)
	})
}

// A synced watcher always gets prev_kv, even if the previous value is compacted immediately. In contrast, a
// watcher that starts in the past gets no prev_kv for its event at the compact revision.
func TestPrevKVOfSyncedWatchersIsNeverMissing(t *testing.T) {
	s := newWatched(t)
	a := s.stream()
	a.watch("k", "", WatchOptions{PrevKV: true})
	for i := range 5 {
		rev := s.put("k", fmt.Sprint(i))
		s.compact(rev)
		got := a.take()

		// The first put creates the key, so it has no previous value.
		require.Equal(t, i > 0, got[0].Events[0].PrevKv != nil, "at %d", rev)
	}
	s.del("k")
	require.Equal(t, "4", string(a.take()[0].Events[0].PrevKv.Value))

	// Revision 6 is the last put, and also the compact revision.
	late := a.watch("k", "", WatchOptions{PrevKV: true, StartRev: 6})
	s.syncAll()
	got := a.take()[0]
	require.EqualValues(t, late, got.WatchID)
	require.Nil(t, got.Events[0].PrevKv, "the value before the compact revision is removed")
	require.Equal(t, "4", string(got.Events[1].PrevKv.Value))
	a.requireGuarantees(true)
}

// If a transaction deletes a key and puts it again, the watcher gets both events, and the put counts as
// creating the key.
func TestDeleteAndPutInOneTransaction(t *testing.T) {
	s := newWatched(t)
	s.put("k", "1")
	a := s.stream()
	a.watch("k", "", WatchOptions{PrevKV: true})
	txn := s.Write()
	txn.DeleteRange(interval.All())
	txn.Put([]byte("k"), []byte("2"), 0)
	txn.End()
	events := a.take()[0].Events
	require.Len(t, events, 2)
	require.Equal(t, "1", string(events[0].PrevKv.Value))
	require.Nil(t, events[1].PrevKv)
	a.requireGuarantees(true)
}

// A watcher must catch up even if writes never stop. The sync loop reads past events for the watcher, and
// reads the last few while the writer has to wait, so the writer cannot outrun the loop.
func TestAWatcherCatchesUpWithAContinuousWriter(t *testing.T) {
	s := newWatched(t).running()
	for range 5000 {
		s.put("k", "before")
	}
	var writer sync.WaitGroup
	stop := make(chan struct{})
	writer.Go(func() {
		for {
			select {
			case <-stop:
				return
			default:
				s.put("k", "while")
			}
		}
	})
	a := s.stream()
	id := a.watch("k", "", WatchOptions{StartRev: 2})
	for a.state(id) != synced {
		<-a.Chan()
		a.take()
	}
	close(stop)
	writer.Wait()
	a.take()
	a.requireGuarantees(true) // With true, every event must also have arrived.
}

// The test runs the first round of the sync loop by hand. The watcher is far behind, so its events are read
// without the lock, and a put in between leaves it unsynced. In the second round it is only slightly behind,
// so planRound serves it under the lock, where no writer can outrun it.
func TestAWatcherWithASmallLagIsServedUnderTheLock(t *testing.T) {
	s := newWatched(t)
	for range int(s.limits.nearLag) + 5 {
		s.put("k", "v")
	}
	a := s.stream()
	far := a.watch("k", "", WatchOptions{StartRev: 2})
	watchers, target, isServed := s.planRound()
	require.False(t, isServed)
	chunk := s.store.Load().readChunk(watchers, target, s.limits.chunk)
	s.put("k", "meanwhile")
	s.mu.Lock()
	s.hub.advance(watchers, chunk)
	s.mu.Unlock()
	require.Equal(t, unsynced, a.state(far))
	_, _, isServed = s.planRound()
	require.True(t, isServed)
	require.Equal(t, synced, a.state(far))
	a.take()
	a.requireGuarantees(true)
}

// Some clients stop replaying a history at the first response whose last event has the response's revision.
// They get the whole history only if it is not cut into pieces.
func TestAShortHistoryArrivesInOneResponse(t *testing.T) {
	for name, history := range map[string]struct{ revisions, keys, valueBytes int }{
		"large values":       {revisions: 3, keys: 1, valueBytes: 300_000},
		"many revisions":     {revisions: 500, keys: 1, valueBytes: 2000},
		"large transactions": {revisions: 50, keys: 128, valueBytes: 10},
	} {
		t.Run(name, func(t *testing.T) {
			s := newWatched(t)
			for range history.revisions {
				txn := s.Write()
				for key := range history.keys {
					txn.Put(fmt.Append(nil, "k", key), make([]byte, history.valueBytes), 0)
				}
				txn.End()
			}

			a := s.stream()
			id := a.watch("k", "l", WatchOptions{StartRev: 2})
			s.SyncWatchers()
			require.Equal(t, synced, a.state(id))
			require.Equal(t, 1, len(a.take()))
			a.requireGuarantees(true)
		})
	}
}

// The records of deletions are tiny, but their previous values are not. They must count toward the size of a response,
// unless that would also shorten the response of a watcher that does not want them.
func TestPreviousValuesCountTowardAChunk(t *testing.T) {
	s := newWatched(t)
	s.limits.chunk.bytes = 1000
	for _, key := range []string{"k1", "k2", "k3"} { // revisions 2 to 4
		txn := s.Write()
		txn.Put([]byte(key), make([]byte, 1000), 0)
		txn.End()
	}
	for _, key := range []string{"k1", "k2", "k3"} {
		txn := s.Write()
		txn.DeleteRange(interval.Point([]byte(key)))
		txn.End()
	}

	alone := s.stream()
	alone.watch("k", "l", WatchOptions{StartRev: 5, PrevKV: true})
	alone.settle()
	require.Len(t, alone.taken, 3)

	s.stream().watch("k", "l", WatchOptions{StartRev: 5, PrevKV: true})
	plain := s.stream()
	plain.watch("k", "l", WatchOptions{StartRev: 5})
	plain.settle()
	require.Len(t, plain.taken, 1)
}

// A round of the sync loop advances a watcher only if it has read a revision that the watcher needs. Here a
// round reads only revision 2, so the watcher that starts there advances, and the one that starts at 9 does not
// move. The field minRev is the next revision that a watcher needs.
func TestAChunkAdvancesOnlyTheWatchersInItsRange(t *testing.T) {
	s := newWatched(t)
	s.limits.chunk = chunkLimit{bytes: 1}
	for range 9 {
		s.put("k", "v") // 2 to 10
	}
	a := s.stream()
	behind, ahead := a.watch("k", "", WatchOptions{StartRev: 2}), a.watch("k", "", WatchOptions{StartRev: 9})
	s.SyncWatchers()
	require.EqualValues(t, 3, a.inside().watchers[behind].minRev)
	require.EqualValues(t, 9, a.inside().watchers[ahead].minRev)
	a.settle()
	require.Equal(t, []int64{9, 10}, a.revisions(ahead))
	a.requireGuarantees(true)
}

// TestManyConcurrentWatchers runs a writer, compactions, progress requests, watchers that come and go,
// and receivers of all speeds concurrently. The race detector and mvcctest check the result.
func TestManyConcurrentWatchers(t *testing.T) {
	s := newWatched(t).running()
	streams := []*receivers{s.stream(), s.stream().roomFor(500), s.stream().roomFor(0), s.stream()}
	var busy sync.WaitGroup
	stop := make(chan struct{})
	for i, a := range streams {
		busy.Go(func() {
			random := rand.New(rand.NewPCG(uint64(i), 1))
			for n := 0; ; n++ {
				select {
				case <-stop:
					return
				case <-a.Chan():
					a.take()
				default:
				}
				a.act(random)
			}
		})
	}
	random := rand.New(rand.NewPCG(99, 1))
	for i := range 2000 {
		txn := s.Write()
		for range 1 + random.IntN(3) {
			txn.Put(fmt.Appendf(nil, "k%d", random.IntN(50)), make([]byte, random.IntN(100)), 0)
			if random.IntN(5) == 0 {
				txn.DeleteRange(interval.New([]byte("k1"), []byte("k2")))
			}
		}
		txn.End()
		if i%500 == 499 {
			s.compact(s.Rev() - 100)
		}
	}
	close(stop)
	busy.Wait()
	for _, a := range streams {
		a.settle()
		a.requireGuarantees(true)
	}
	s.requireHubInvariants(streams...)
}

// act does one of the things that a client may do.
func (a *receivers) act(random *rand.Rand) {
	id := WatchID(1 + random.IntN(20))
	switch random.IntN(6) {
	case 0, 1:
		o := WatchOptions{ID: id, StartRev: max(1, a.Rev()+5-random.Int64N(30)), PrevKV: random.IntN(2) == 0}
		key, end := fmt.Sprintf("k%d", random.IntN(50)), [][]byte{nil, {0}, []byte("k9")}[random.IntN(3)]
		if iv := interval.New([]byte(key), end); !iv.IsEmpty() && !a.inUse(id) {
			a.watch(key, string(end), o)
		}
	case 2:
		if a.inUse(id) {
			a.cancel(id)
		}
	case 3:
		a.RequestProgress(id)
	case 4:
		a.RequestProgressAll()
	case 5:
		a.state(id)
	}
}

// inUse reports whether the ID cannot be chosen now.
func (a *receivers) inUse(id WatchID) bool {
	a.s.mu.Lock()
	defer a.s.mu.Unlock()
	return a.inside().watchers[id] != nil
}

// A request for progress must be answered when the only watcher that was behind is canceled. That watcher is a
// victim, which means that it was set aside because its stream is full. The progress response for all watchers
// has the ID InvalidWatchID.
func TestProgressDoesNotWaitForACanceledWatcher(t *testing.T) {
	s := newWatched(t)
	a := s.stream().roomFor(1)
	id := a.watch("k", "", WatchOptions{})
	s.put("k", "1")
	s.put("k", "2") // does not fit
	require.Equal(t, victim, a.state(id))
	a.RequestProgressAll()
	a.cancel(id)
	require.Equal(t, []WatchResponse{{WatchID: InvalidWatchID, Revision: 3}}, a.Take(),
		"progress does not wait for a canceled watcher")
}

// Watch must copy its keys, because the caller reuses their memory for the next request.
func TestTheKeysOfAWatchAreCopied(t *testing.T) {
	s := newWatched(t)
	for _, end := range []string{"", "l", "\x00"} {
		a := s.stream()
		memory := []byte("k" + end)
		id, err := a.Watch(interval.New(memory[:1:1], memory[1:]), WatchOptions{})
		require.NoError(t, err)
		for i := range memory {
			memory[i] = 0xff
		}
		rev := s.put("k", end)
		a.take()
		require.Equal(t, []int64{rev}, a.revisions(id), "the keys of a watch are copied: the end was %q", end)
		require.NotPanics(t, func() { require.NoError(t, a.Cancel(id)) }, "the keys of a watch are copied")
	}
}

// Restore must wake the sync loop, because nothing else might wake it for a long time. It must also
// stop the old store's background work.
func TestARestoreWakesTheSyncLoop(t *testing.T) {
	inBubble(t, func(t *testing.T, s *watched) {
		s.put("k", "1")
		a := s.stream()
		id := a.watch("k", "", WatchOptions{})
		old := s.store.Load()
		s.restoreFrom(func(leader KV) { putTo(leader, "k", "2") })
		synctest.Wait()
		a.take()
		require.Equal(t, []int64{3}, a.revisions(id), "a restore wakes the sync loop")
		select {
		case <-old.stop:
		default:
			t.Fatal("the old store is still working")
		}
	})
}

func TestWatchableStoreRefusesADamagedBackend(t *testing.T) {
	s := newWatched(t)
	tx := s.b.BatchTx()
	tx.Lock()

	// Bucket 0 is BucketKey, in which every key must be a revision.
	tx.UnsafePut(0, []byte("no revision"), nil)
	tx.Unlock()
	_, err := NewWatchableStore(nil, s.b, Config{})
	require.ErrorContains(t, err, "not a revision")
	require.Error(t, s.Restore(s.b))
	require.EqualValues(t, 1, s.Rev(), "a failed restore does not change the store")
}

// A commit that skips a revision breaks an invariant of the hub, which must panic.
func TestHubRefusesAGap(t *testing.T) {
	h := newWatchHub(5)
	require.PanicsWithValue(t, "mvcc: commit of revision 7 reaches the watchers after revision 5 (invariant 2)",
		func() { h.commit(7, nil, nil) })
}

// TestWatcherGroupAgreesWithAList changes a group and a list of watchers in the same way, and compares
// them.
func TestWatcherGroupAgreesWithAList(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g, list := newWatcherGroup(), []*watcher{}
		t.Repeat(map[string]func(*rapid.T){
			"add": func(t *rapid.T) {
				nonEmpty := drawInterval.Filter(func(iv interval.Interval) bool { return !iv.IsEmpty() })
				w := &watcher{iv: nonEmpty.Draw(t, "interval")}
				g.add(w)
				list = append(list, w)
			},
			"remove": func(t *rapid.T) {
				if len(list) == 0 {
					t.Skip("there are no watchers")
				}
				i := rapid.IntRange(0, len(list)-1).Draw(t, "which")
				g.delete(list[i])
				list = append(list[:i], list[i+1:]...)
			},
			"": func(t *rapid.T) {
				require.Equal(t, len(list), g.size)
				require.ElementsMatch(t, list, g.all())
				key := []byte(drawKey.Draw(t, "key"))
				want, got := []*watcher{}, []*watcher{}
				for _, w := range list {
					if w.iv.Contains(key) {
						want = append(want, w)
					}
				}
				for _, set := range g.appendSets(nil, key) {
					require.NotEmpty(t, set.list)
					got = append(got, set.list...)
				}
				require.ElementsMatch(t, want, got)
			},
		})
		for _, w := range list {
			g.delete(w)
		}
		require.Empty(t, g.keyWatchers)
		require.Empty(t, g.ranges.AppendAll(nil))
	})
}

// A WatchableStore forwards the methods of KV to its underlying store. A compact revision of -1, which
// HashByRev and FirstRev return, means that the store has never been compacted.
func TestWatchableStoreIsAStore(t *testing.T) {
	s := newWatched(t)
	require.EqualValues(t, 2, s.put("k", "1"))
	txn := s.Read()
	require.EqualValues(t, 2, txn.Rev())
	txn.End()
	s.SetConsistentIndex(7)
	s.WatchableStore.Commit()
	require.EqualValues(t, 7, s.ConsistentIndex())
	hash, rev, compactRev, err := s.HashByRev(0)
	require.NoError(t, err)
	require.Equal(t, []int64{2, -1}, []int64{rev, compactRev})
	require.NotZero(t, hash)
	_, _, err = s.Hash()
	require.NoError(t, err)
	require.Len(t, s.Generations([]byte("k")), 1)
	_, err = s.Compact(9)
	require.True(t, errors.Is(err, ErrFutureRev))
	require.EqualValues(t, -1, s.FirstRev())
}

// Two watchers share a stream that is never read. Their events differ in size, because only the second one
// gets the large values. The waiting events must stay below the stream's limit plus two such values.
func TestTheMemoryOfAStreamIsBounded(t *testing.T) {
	s := newWatched(t)
	st := s.stream()
	st.watch("a", "", WatchOptions{})
	st.watch("a", "\x00", WatchOptions{})
	large := make([]byte, 1<<20)
	for range 12 {
		txn := s.Write()
		txn.Put([]byte("a"), nil, 0)
		txn.Put([]byte("b"), large, 0)
		txn.End()
	}
	held := 0
	for _, r := range st.inside().box.waiting {
		held += bytesOf(r.Events)
	}
	require.Less(t, held, outboxBytes+2*len(large), "a receiver that takes nothing uses no more than the limit of a stream")
}

// A read that began before Restore keeps using the old backend, even while that backend is being closed. The
// read is pinned, which means that it holds a backend transaction, and Close has to wait for such transactions.
func TestAReadContinuesAfterARestore(t *testing.T) {
	s := newWatched(t)
	s.put("a", "1")
	s.WatchableStore.Commit()
	txn := s.Read()
	require.True(t, txn.(*storeTxnRead).pinned, "a backend is closed only after its last reader has left")
	old := s.b
	s.b = openBackend(t, copyFile(t, s.path))
	require.NoError(t, s.Restore(s.b))
	closed := make(chan error)
	go func() { closed <- old.Close() }()
	r, err := txn.Range(interval.All(), RangeOptions{})
	require.NoError(t, err)
	require.Len(t, r.KVs, 1)
	txn.End()
	require.NoError(t, <-closed)
}

// Take removes the response that ends a watcher, and only then cleans up after the watcher. Between
// those steps, another goroutine may cancel the watcher and reuse its ID. The new watcher must survive.
func TestTheEndOfAWatcherDoesNotAffectOthers(t *testing.T) {
	s := newWatched(t)
	for range 3 {
		s.put("a", "1")
	}
	s.compact(4)
	st := s.NewWatchStream().(*watchStream)
	defer st.Close()
	a := interval.Point([]byte("a"))
	_, err := st.Watch(a, WatchOptions{ID: 5, StartRev: 1})
	require.NoError(t, err)
	s.syncAll()
	responses, needsFollowUp := st.box.take()
	require.True(t, needsFollowUp)
	require.NoError(t, st.Cancel(5))
	_, err = st.Watch(a, WatchOptions{ID: 5})
	require.NoError(t, err)
	st.taken(responses)
	s.put("a", "2")
	require.Len(t, st.Take(), 1, "the end of one watcher does not end the next one with its ID")
}
