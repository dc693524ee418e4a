package etcdserver

import (
	"runtime/debug"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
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
	a.advance(4)
	require.False(t, closed(five))
	a.advance(6)
	require.True(t, closed(five))
	require.False(t, closed(seven))
	require.True(t, closed(a.reached(6)), "an applied index needs no waiting")
	a.advance(9)
	require.True(t, closed(seven))
}

// These constants set how long and how often a test polls for a condition.
const (
	waitLimit = 10 * time.Second
	waitStep  = time.Millisecond
)

// Every member executes a transaction, but only one of them responds. The others must release the results
// of its reads, because they need that memory for the responses to their own clients.
func TestAResultWithoutACallerTakesNoMemory(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1)) // a large heap is rarely collected
	synctest.Test(t, func(t *testing.T) {
		m := newManualServer(t, quietConfig(t))
		m.commit(m.join())
		m.commit(entryPut(t, 0, "k", strings.Repeat("v", 1<<20)))
		ops := []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte("other")}}}}
		for range 100 {
			ops = append(ops, &pb.RequestOp{
				Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: []byte("k")}},
			})
		}
		for range 6 {
			m.commit(entryV3(t, &pb.InternalRaftRequest{
				Header: &pb.RequestHeader{}, Txn: &pb.TxnRequest{Success: ops},
			}))
		}
		_, err := m.Range(t.Context(), &pb.RangeRequest{Key: []byte("k"), Serializable: true})
		require.NoError(t, err, "results without a caller must not use up the memory for reads")
	})
}
