package mvcc

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func offerTo(o *outbox, r WatchResponse) bool {
	o.hold()
	defer o.release()
	return o.add(r)
}

func eventsOfSize(bytes int) []Event { return []Event{make(Event, bytes)} }

func isReady(o *outbox) bool {
	select {
	case <-o.ready:
		return true
	default:
		return false
	}
}

// Responses that are added together, between o.hold and o.release, cause one signal and are taken in order.
// Calling isReady consumes the signal. The stream needs no follow-up work, because it has no refused watcher to
// resume and no ended watcher to remove.
func TestOutboxKeepsOrderAndSignalsOnce(t *testing.T) {
	o := newOutbox(outboxBytes)
	require.False(t, isReady(o))
	o.hold()
	for id := range WatchID(3) {
		require.True(t, o.add(WatchResponse{WatchID: id}))
	}
	o.release()
	require.True(t, isReady(o))
	require.False(t, isReady(o))
	got, needsFollowUp := o.take()
	require.Equal(t, []WatchResponse{{WatchID: 0}, {WatchID: 1}, {WatchID: 2}}, got)
	require.False(t, needsFollowUp)
	got, _ = o.take()
	require.Nil(t, got)
}

// An outbox refuses a response that would exceed its limit, unless it is empty. After a refusal, o.take tells
// the stream to follow up by resuming the refused watcher. Each response costs responseBytes in addition to its
// events, so responses with 500 and 499 bytes of events do not fit in 1,000 bytes.
func TestOutboxRefusesWhatDoesNotFit(t *testing.T) {
	o := newOutbox(1000)
	require.True(t, offerTo(o, WatchResponse{Events: eventsOfSize(5000)}), "a single response always fits")
	require.False(t, offerTo(o, WatchResponse{WatchID: 1}))
	_, needsFollowUp := o.take()
	require.True(t, needsFollowUp, "a response was refused")
	require.True(t, offerTo(o, WatchResponse{Events: eventsOfSize(500)}))
	require.False(t, offerTo(o, WatchResponse{Events: eventsOfSize(499)}))
	require.True(t, offerTo(o, WatchResponse{Events: eventsOfSize(300)}))
}

// When a thousand watchers on one stream share an event, its size counts only once toward the limit.
func TestSharedEventsCountOnce(t *testing.T) {
	o, shared := newOutbox(1000+1000*responseBytes), eventsOfSize(1000)
	for id := range WatchID(1000) {
		require.True(t, offerTo(o, WatchResponse{WatchID: id, Events: shared}), "%d", id)
	}
	require.Equal(t, o.limit, o.bytes)
	require.False(t, offerTo(o, WatchResponse{Events: eventsOfSize(1)}))
}

// Dropping a watcher removes its responses and keeps the others. The gauge of pending events must follow every
// change, whether responses are dropped, taken, or discarded by o.close.
func TestOutboxDropsAWatcher(t *testing.T) {
	pending := pendingEvents.Load()
	o := newOutbox(outboxBytes)
	for id := range WatchID(4) {
		require.True(t, offerTo(o, WatchResponse{WatchID: id % 2, Events: eventsOfSize(1)}))
	}
	require.Equal(t, pending+4, pendingEvents.Load())
	require.Equal(t, 2, o.drop(1))
	require.Equal(t, pending+2, pendingEvents.Load())
	got, _ := o.take()
	require.Len(t, got, 2)
	require.Equal(t, pending, pendingEvents.Load())
	require.True(t, offerTo(o, WatchResponse{Events: eventsOfSize(1)}))
	o.close()
	require.Equal(t, pending, pendingEvents.Load())

	// Consume the signal that was sent before the outbox was closed.
	<-o.ready
	_, isOpen := <-o.ready
	require.False(t, isOpen, "after Close there are no signals")
	got, _ = o.take()
	require.Nil(t, got)
}

// An outbox alternates between two buffers, so after two bursts of 1,000 responses, further bursts allocate
// nothing. Once the bursts are over, it must release both large buffers.
func TestOutboxReusesItsMemory(t *testing.T) {
	o, shared := newOutbox(outboxBytes), eventsOfSize(1)
	cycle := func(n int) {
		o.hold()
		for range n {
			o.add(WatchResponse{Events: shared})
		}
		o.release()
		o.take()
	}
	cycle(1000)
	cycle(1000)
	require.Zero(t, testing.AllocsPerRun(10, func() { cycle(1000) }))
	for range 4 {
		cycle(1)
	}
	require.Less(t, max(cap(o.taken), cap(o.waiting)), smallOutbox)
}

// Some clients read only the first event of a response, so a watcher that is up to date must get one
// response for each revision, even if its receiver is slow. Watchers of the same keys share the events.
func TestASyncedWatcherGetsOneResponsePerRevision(t *testing.T) {
	s := newWatched(t)
	a := s.stream()
	a.watch("k", "", WatchOptions{})
	a.watch("k", "", WatchOptions{})
	s.put("k", "1") // revision 2
	s.del("k")

	got := a.Take()
	require.Len(t, got, 4)
	for i, rev := range []int64{2, 2, 3, 3} {
		require.Equal(t, rev, got[i].Revision)
		require.Len(t, got[i].Events, 1)
	}
	require.Same(t, &got[0].Events[0], &got[1].Events[0], "both watchers should share one list")
}
