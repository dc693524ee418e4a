package etcdserver

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch07-server/apply"
)

// A result goes only to the caller that registered its request ID. It is dropped if nobody registered that ID (2),
// or if the caller has given up (4). Afterward, no ID may remain registered, because that would leak memory.
func TestAWaiterGetsTheResultOfItsOwnRequest(t *testing.T) {
	w := newWaiters()
	a, b := w.register(1), w.register(3)
	w.trigger(3, apply.Result{Resp: "b"})
	w.trigger(1, apply.Result{Resp: "a"})
	w.trigger(2, apply.Result{Resp: "another member's"})
	require.Equal(t, "a", (<-a).Resp)
	require.Equal(t, "b", (<-b).Resp)

	c := w.register(4)
	w.forget(4)
	w.trigger(4, apply.Result{Resp: "too late"})
	require.Empty(t, c)
	require.Empty(t, w.waiting, "invariant 3")
}

func TestARequestIDIsNeverUsedTwice(t *testing.T) {
	w := newWaiters()
	w.register(7)
	require.PanicsWithValue(t, "etcdserver: request ID 7 is used twice", func() { w.register(7) })
}

// The channel that reached(n) returns is closed once the applied index is at least n, and no earlier.
func TestWaitingForTheAppliedIndex(t *testing.T) {
	closed := func(c <-chan struct{}) bool {
		select {
		case <-c:
			return true
		default:
			return false
		}
	}
	var a appliedIndex
	five, seven := a.reached(5), a.reached(7)
	a.advance(4, 1)
	require.False(t, closed(five))
	a.advance(6, 1)
	require.True(t, closed(five))
	require.False(t, closed(seven))
	require.True(t, closed(a.reached(6)), "an applied index needs no waiting")
	a.advance(7, 1)
	require.True(t, closed(seven))
}

// These constants set how long and how often a test polls for a condition.
const (
	waitLimit = 10 * time.Second
	waitStep  = time.Millisecond
)
