package clientv3

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// second returns the time that is n seconds after the start of a test.
func second(n float64) time.Time { return time.Unix(0, int64(n*float64(time.Second))) }

// requireAdvance advances the time to the given second, and checks which leases are due and which are overdue.
func requireAdvance(t *testing.T, r *renewals, at float64, due, overdue []LeaseID, why string) {
	t.Helper()
	gotDue, gotOverdue := r.advance(second(at))
	require.Equal(t, due, gotDue, "due at %v s; %s", at, why)
	require.Equal(t, overdue, gotOverdue, "overdue at %v s; %s", at, why)
}

// A lease is renewed immediately, and again a third of its TTL after each response. It is abandoned if the TTL and
// a further second pass without another response (invariants K1 and K2 in keepalive_core.go). Here the TTL is 9 s,
// and the only response arrives at 1 s.
//
// The arguments of requireAdvance are the time in seconds, the leases to renew, and the leases to abandon.
func TestRenewalsOverTime(t *testing.T) {
	r, lease := newRenewals(6*time.Second), []LeaseID{7} // 6 s is the timeout for a first response.
	r.add(7, second(0))
	requireAdvance(t, r, 0, lease, nil, "K1: a new lease is renewed immediately")
	requireAdvance(t, r, 0.9, nil, nil, "K1: a request is not repeated on the same stream")

	r.answered(7, 9, second(1))
	require.Empty(t, r.unanswered())
	next, _ := r.wakeAt()
	require.Equal(t, second(4), next, "the next renewal is due after a third of the TTL")
	requireAdvance(t, r, 3.9, nil, nil, "K1: a third of the TTL has not passed yet")
	requireAdvance(t, r, 4, lease, nil, "K1: a third of the TTL has passed")
	require.Equal(t, lease, r.unanswered(), "K1: a new stream has to repeat the request")

	r.answered(8, 9, second(9)) // This response is for lease 8.
	requireAdvance(t, r, 10.9, nil, nil, "K2: the TTL and the delay have not passed yet")
	requireAdvance(t, r, 11, nil, lease, "K2: a response for another lease does not help")
	_, ok := r.wakeAt()
	require.False(t, ok)
}

// A lease that has never had a response is abandoned once the member has been silent for 6 s. The member's last
// response, at 5 s, says that lease 1 is gone, so leases 2 and 3 are abandoned at 11 s. The arguments of
// requireAdvance are the time in seconds, the leases to renew, and the leases to abandon. K1 and K3 are
// invariants in keepalive_core.go.
func TestALeaseWithoutResponsesIsAbandoned(t *testing.T) {
	r := newRenewals(6 * time.Second)
	for _, id := range []LeaseID{3, 2, 1} {
		r.add(id, second(0))
	}
	requireAdvance(t, r, 0, []LeaseID{1, 2, 3}, nil, "K1: new leases are renewed immediately")
	r.answered(1, 0, second(5))
	r.add(2, second(8)) // A second reader calls KeepAlive for lease 2.
	requireAdvance(t, r, 10.9, nil, nil, "K3: the member has answered at 5 s")
	requireAdvance(t, r, 11, nil, []LeaseID{2, 3}, "K3: a second reader does not extend the time")
}

// The goroutine that renews leases may learn that a KeepAlive call was canceled before it learns of the call
// itself. It must then close the call's channel, and not start renewing the lease.
func TestAKeepAliveCanceledEarlyIsNotStarted(t *testing.T) {
	k := &keeper{table: newRenewals(time.Second), readers: map[LeaseID][]*leaseReader{}}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	r := &leaseReader{ctx: ctx, id: 7, out: make(chan *LeaseKeepAliveResponse)}
	k.take(keeperInput{leave: r})
	k.take(keeperInput{add: r})
	require.Empty(t, k.readers)
	require.Empty(t, k.table.leases)
	_, open := <-r.out
	require.False(t, open)
}
