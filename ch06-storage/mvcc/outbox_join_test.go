package mvcc

import (
	"fmt"
	"testing"

	"insideetcd/ch06-storage/interval"

	"github.com/stretchr/testify/require"
)

// A slow receiver gets the events of several commits in one response. Watchers that receive the same events
// share the joined list. Later commits must not write to a list that has been taken, not even to its spare
// capacity.
func TestWaitingEventsAreJoinedIntoOneResponse(t *testing.T) {
	s := newWatched(t)
	a := s.stream()
	all, second := a.watch("a", "z", WatchOptions{}), a.watch("a", "z", WatchOptions{})
	one := a.watch("k", "", WatchOptions{})
	s.put("j", "1") // revision 2
	s.put("k", "1")
	s.put("j", "2")
	txn := s.Write()
	txn.Put([]byte("k"), []byte("2"), 0)
	txn.DeleteRange(interval.Point([]byte("j")))
	txn.End() // revision 5
	got := a.Take()
	require.Len(t, got, 3, "a response for each watcher")
	require.Len(t, got[0].Events, 5) // There were four puts and a deletion.
	require.EqualValues(t, 5, got[0].Revision)
	require.Same(t, &got[0].Events[4], &got[1].Events[4], "both watchers should share one list")
	require.Len(t, got[2].Events, 2) // Two of the puts were to k.

	s.put("k", "3")
	kept := got[0].Events[:cap(got[0].Events)]
	before := fmt.Sprint(kept)
	s.put("k", "4")
	require.Equal(t, before, fmt.Sprint(kept), "taken lists are not changed")
	a.take()
	for _, id := range []WatchID{all, second, one} {
		require.Equal(t, []int64{6, 7}, a.revisions(id))
	}
}

// A progress response must not come after an event that is newer than its revision.
func TestEventsDoNotOvertakeProgress(t *testing.T) {
	s := newWatched(t)
	a := s.stream()
	id := a.watch("k", "", WatchOptions{})
	s.put("k", "2")
	a.RequestProgress(id)
	s.put("k", "3")
	s.put("k", "4")
	var seen []string
	for _, r := range a.take() {
		seen = append(seen, fmt.Sprintf("%d events, at %d", len(r.Events), r.Revision))
	}
	require.Equal(t, []string{"1 events, at 2", "0 events, at 2", "2 events, at 4"}, seen, "progress keeps its place")
	a.requireGuarantees(true)
}

// A joined response is limited both in the number of its events and in their total size.
func TestJoinedResponsesAreBounded(t *testing.T) {
	s := newWatched(t)
	a := s.stream()
	a.watch("k", "", WatchOptions{})
	for range 2*joinedEvents + 1 {
		s.put("k", "v")
	}
	sizes := func() (list []int) {
		for _, r := range a.take() {
			list = append(list, len(r.Events))
		}
		return list
	}
	require.Equal(t, []int{joinedEvents, joinedEvents, 1}, sizes())
	for range 4 {
		s.put("k", string(make([]byte, joinedBytes/2-100)))
	}
	require.Equal(t, []int{2, 2}, sizes())
	a.requireGuarantees(true)
}

// Canceling a watcher removes its waiting responses, which moves those of other watchers within the
// stream. Later events must still be joined to the right responses.
func TestCancelingAWatcherKeepsTheResponsesOfOthers(t *testing.T) {
	s := newWatched(t)
	a := s.stream()
	first := a.watch("k", "", WatchOptions{})
	b, c := a.watch("k", "", WatchOptions{NoDelete: true}), a.watch("k", "", WatchOptions{NoPut: true})
	s.put("k", "2")
	s.del("k") // 3
	a.cancel(first)
	s.put("k", "4")
	s.del("k") // 5
	a.take()
	require.Equal(t, []int64{2, 4}, a.revisions(b), "the watcher should get only its puts")
	require.Equal(t, []int64{3, 5}, a.revisions(c), "the watcher should get only its deletions")
	a.requireGuarantees(true)
}
