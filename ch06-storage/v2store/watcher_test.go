package v2store

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// set writes a file, and fails the test on an error.
func set(t testing.TB, s Store, nodePath string) *Event {
	t.Helper()
	e, err := s.Set(nodePath, false, "v", TTLOptionSet{})
	require.NoError(t, err)
	return e
}

func watch(t testing.TB, s Store, nodePath string, recursive, stream bool, since uint64) Watcher {
	t.Helper()
	w, err := s.Watch(nodePath, recursive, stream, since)
	require.NoError(t, err)
	return w
}

// received returns the events of a watcher so far, as "action path at index", and whether it
// waits for more.
func received(w Watcher) (events []string, open bool) {
	for {
		e, open := receive(w)
		if e == nil {
			return events, open
		}
		events = append(events, fmt.Sprintf("%s %s at %d", e.Action, e.Node.Key, e.Index()))
	}
}

// requireReceived checks that the watcher got exactly these events, and whether it waits for
// more.
func requireReceived(t *testing.T, w Watcher, wantOpen bool, want ...string) {
	t.Helper()
	got, open := received(w)
	require.Equal(t, want, got)
	require.Equal(t, wantOpen, open, "whether the watcher should still be open")
}

// A watcher's buffer holds 100 events. When the next one does not fit, the writer must not block. The receiver
// gets those 100 events without a gap, and then its channel is closed. A new watcher can fetch the remaining 50
// events from the history.
func TestASlowWatcherIsDropped(t *testing.T) {
	s := New("/1")
	w := watch(t, s, "/1", true, true, 0)
	for i := range watchBuffer + 50 {
		set(t, s, fmt.Sprintf("/1/%d", i))
	}
	require.Contains(t, string(s.JsonStats()), `"watchers":0`)
	events, open := received(w)
	require.Len(t, events, watchBuffer)
	require.Equal(t, fmt.Sprintf("set /1/%d at %d", watchBuffer-1, watchBuffer), events[watchBuffer-1])
	require.False(t, open, "a slow watcher is dropped: its channel is closed")
	w.Remove() // an ended watcher may be removed

	next := watch(t, s, "/1", true, true, watchBuffer+1) // Resume where the first watcher was dropped.
	events, open = received(next)
	require.Len(t, events, 50)
	require.True(t, open)
}

// A streaming watcher gets all past events from its start index on, and then the new ones. The history keeps
// the last 1,000 of 1,010 events, so 11 is the oldest index from which a watch can start.
func TestAStreamStartsWithPastEvents(t *testing.T) {
	s := New("/1")
	for range historyCapacity + 10 {
		set(t, s, "/1/a")
	}
	_, err := s.Watch("/1/a", false, true, 10)
	require.True(t, IsCode(err, EcodeEventIndexCleared), "%v", err)
	w := watch(t, s, "/1/a", false, true, 11)
	set(t, s, "/1/a")
	events, open := received(w)
	require.True(t, open)
	require.Len(t, events, historyCapacity+1)
	require.Equal(t, "set /1/a at 11", events[0])
	require.Equal(t, "set /1/a at 1011", events[historyCapacity])
}

// A past event must carry the store's current index, because the HTTP layer sends it as X-Etcd-Index
// and the client continues from there.
func TestAPastEventHasTheCurrentEtcdIndex(t *testing.T) {
	s := New("/1")
	set(t, s, "/1/a")
	set(t, s, "/1/b")
	w := watch(t, s, "/1/a", false, false, 1)
	e, _ := receive(w)
	require.EqualValues(t, 1, e.Index())
	require.EqualValues(t, 2, e.EtcdIndex)
	require.EqualValues(t, 2, w.StartIndex())

	// A second watcher gets the current index too. The event in the history must keep its original EtcdIndex of 1.
	again, _ := receive(watch(t, s, "/1/a", false, false, 1))
	require.EqualValues(t, 2, again.EtcdIndex, "the history itself has not changed")
	require.EqualValues(t, 1, s.(*store).WatcherHub.EventHistory.Queue.at(0).EtcdIndex)
}

// A recursive watcher of the root gets each event once, except for those of hidden nodes, whose names start with
// an underscore. The bool passed to requireReceived says whether the watcher must still be open.
func TestWatchersOfTheRootGetEveryEvent(t *testing.T) {
	s := New("/1")
	all, itself := watch(t, s, "/", true, true, 0), watch(t, s, "/", false, true, 0)
	set(t, s, "/1/a")
	set(t, s, "/top")
	set(t, s, "/_hidden/b")
	_, err := s.Delete("/1/a", false, false)
	require.NoError(t, err)
	requireReceived(t, all, true, "set /1/a at 1", "set /top at 2", "delete /1/a at 4")

	// The watcher that is not recursive gets nothing, and stays open.
	requireReceived(t, itself, true)
}

// Remove ends a watcher immediately, whatever its state, and may be called more than once. The bool passed to
// requireReceived says whether the watcher must still be open.
func TestRemove(t *testing.T) {
	s := New("/1")

	// The second watcher is the only one that does not stream, so it ends by itself after its first event.
	waiting := []Watcher{
		watch(t, s, "/1/a", false, true, 0),
		watch(t, s, "/1/a", false, false, 0),
		watch(t, s, "/1", true, true, 0),
	}
	require.Contains(t, string(s.JsonStats()), `"watchers":3`)
	waiting[0].Remove()
	waiting[0].Remove()
	require.Contains(t, string(s.JsonStats()), `"watchers":2`)
	set(t, s, "/1/a")
	requireReceived(t, waiting[0], false)
	requireReceived(t, waiting[1], false, "set /1/a at 1")
	requireReceived(t, waiting[2], true, "set /1/a at 1")
	require.Contains(t, string(s.JsonStats()), `"watchers":1`)
	for _, w := range waiting {
		w.Remove()
	}
	require.Contains(t, string(s.JsonStats()), `"watchers":0`)
	require.Empty(t, s.(*store).WatcherHub.watchers, "paths without watchers are removed")
}

// Removing a directory sends one event to each watcher of the directory or of a node in it, and to each
// recursive watcher above it.
func TestRemovingADirectoryNotifiesWatchersBelow(t *testing.T) {
	s := New("/1")
	set(t, s, "/1/d/sub/a")
	set(t, s, "/1/da")

	// The last three arguments of watch are recursive, stream and the start index.
	around := watch(t, s, "/1", true, true, 0)
	at := watch(t, s, "/1/d", false, true, 0)
	recursive := watch(t, s, "/1/d", true, true, 0)
	inside, deep := watch(t, s, "/1/d/sub", true, true, 0), watch(t, s, "/1/d/sub/a", false, true, 0)
	later := watch(t, s, "/1/d/sub/a", false, true, 4) // starts after the deletion, which has index 3
	above := watch(t, s, "/1", false, true, 0)
	sibling := watch(t, s, "/1/da", true, true, 0)
	nothing := watch(t, s, "/1/d/none", true, true, 0)
	_, err := s.Delete("/1/d", true, true)
	require.NoError(t, err)
	for _, w := range []Watcher{around, at, recursive, inside, deep} {
		requireReceived(t, w, true, "delete /1/d at 3")
	}
	siblingSince := watch(t, s, "/1/da", false, true, 3) // etcd 3.4 mistakes /1/da for a part of /1/d.

	// These watchers get no event, and stay open.
	for _, w := range []Watcher{later, above, sibling, siblingSince, nothing} {
		requireReceived(t, w, true)
	}
}

// A member that is behind recovers from another member's state. Its watchers get the events that it skipped. If
// the history no longer has those events, the watchers end. The bool passed to requireReceived says whether the
// watcher must still be open.
func TestRecoverySendsSkippedEvents(t *testing.T) {
	ahead, behind := New("/1"), New("/1")
	for _, s := range []Store{ahead, behind} {
		set(t, s, "/1/a")
	}

	// The last three arguments of watch are recursive, stream and the start index.
	stream, once := watch(t, behind, "/1", true, true, 1), watch(t, behind, "/1/a", false, false, 0)
	future, other := watch(t, behind, "/1", true, true, 5), watch(t, behind, "/1/other", false, false, 0)
	requireReceived(t, stream, true, "set /1/a at 1")

	// The lagging member misses events 2 to 5. Watchers are not told about the hidden node or the refresh.
	set(t, ahead, "/1/_hidden") // 2
	_, err := ahead.Set("/1/a", false, "", TTLOptionSet{Refresh: true})
	require.NoError(t, err) // 3
	set(t, ahead, "/1/a")   // 4
	set(t, ahead, "/1/b")   // 5
	recoverFrom(t, behind, ahead)
	requireReceived(t, stream, true, "set /1/a at 4", "set /1/b at 5")
	requireReceived(t, once, false, "set /1/a at 4")
	requireReceived(t, future, true, "set /1/b at 5")
	requireReceived(t, other, true)

	// This time, the member misses one event more than the history can hold.
	for range historyCapacity + 1 {
		set(t, ahead, "/1/b")
	}
	late := watch(t, behind, "/1", true, true, ahead.Index()) // Its start index is still in the history.
	recoverFrom(t, behind, ahead)
	requireReceived(t, stream, false)
	requireReceived(t, other, false)
	requireReceived(t, late, true, "set /1/b at 1006")
	set(t, behind, "/1/c")
	requireReceived(t, late, true, "set /1/c at 1007")
}

func recoverFrom(t *testing.T, s, from Store) {
	t.Helper()
	saved, err := from.Save()
	require.NoError(t, err)
	require.NoError(t, s.Recovery(saved))
}

// Clone does not copy watchers, so the original's watchers get no events from the clone.
func TestACloneHasNoWatchers(t *testing.T) {
	s := New("/1")
	w := watch(t, s, "/1", true, true, 0)
	set(t, s.Clone(), "/1/a")
	requireReceived(t, w, true) // The watcher is still open, and has received nothing.
}

// Three goroutines keep adding and removing watchers during a series of writes. The one watcher that stays must
// get every event, and the race detector must find nothing.
func TestConcurrentWatchersAndWriter(t *testing.T) {
	s := New("/1")
	done := make(chan int)
	for range 3 {
		go func() {
			got := 0
			for range 50 {
				w, err := s.Watch("/1", true, true, 0)
				if err != nil {
					continue
				}
				if e, _ := receive(w); e != nil {
					got++
				}
				s.JsonStats()
				w.Remove()
			}
			done <- got
		}()
	}
	w := watch(t, s, "/1", true, true, 0)
	for range watchBuffer {
		set(t, s, "/1/a/b")
	}
	for range 3 {
		<-done
	}
	events, _ := received(w)
	require.Len(t, events, watchBuffer)
	require.Contains(t, string(s.JsonStats()), `"watchers":1`)
}

// A receiver that is blocked on a watcher's channel wakes up when an event happens.
func TestAnEventWakesTheReceiver(t *testing.T) {
	s := New("/1")
	w := watch(t, s, "/1/a", false, false, 0)
	events := make(chan *Event)
	go func() { events <- <-w.EventChan() }()
	set(t, s, "/1/a")
	select {
	case e := <-events:
		require.Equal(t, "/1/a", e.Node.Key)
	case <-time.After(10 * time.Second):
		t.Fatal("the receiver was not woken")
	}
}
