package concurrency_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/clientv3/concurrency"
)

// The tests in this file make requests fail or arrive late while a session is leaving the queue.

func deletes(request any) bool {
	txn, ok := request.(*pb.TxnRequest)
	return ok && len(txn.Success) == 1 && txn.Success[0].GetRequestDeleteRange() != nil
}

// Unlock must release the lock even while the cleanup after a failed Lock is still pending. Here the holder calls
// Lock again, that call fails, and the network delays the cleanup request.
func TestUnlockAfterAFailedLock(t *testing.T) {
	s := newServer(t)
	m := concurrency.NewMutex(s.session(), "lock")
	require.NoError(t, m.Lock(soon(t)))

	short, cancel := context.WithCancel(soon(t))
	// The test installs two networks in turn. The first makes Lock fail by canceling its context. The second
	// holds back every request until the test releases them.
	slow, healed := network(func(ctx context.Context, _ any, _ func(context.Context) error) error {
		cancel()
		<-ctx.Done()
		return ctx.Err()
	}), make(chan struct{})
	s.network.Store(&slow)
	slower := network(func(ctx context.Context, _ any, send func(context.Context) error) error {
		<-healed
		return send(ctx)
	})
	failed := later(func() error { return m.Lock(short) })
	<-short.Done()
	s.network.Store(&slower)
	require.Equal(t, context.Canceled, <-failed)
	require.Equal(t, context.Canceled, m.Unlock(short), "Unlock returns, and continues in the background")
	close(healed)
	requireWaiting(t, s.client(), "lock", 0) // Even the holder's key is gone.
}

// A waiter cancels its Lock call, but its lease lives on, so its key will not expire. The client must therefore
// delete the key, and try again when the first delete fails.
func TestACanceledLockRetriesRemovingItsKey(t *testing.T) {
	s := newServer(t)
	owner, lease := concurrency.NewMutex(s.session(), "lock"), s.session().Lease()
	require.NoError(t, owner.Lock(soon(t)))
	caller, leave := context.WithCancel(soon(t))
	borrowed := s.session(concurrency.WithLease(lease), concurrency.WithContext(caller))
	waiting := later(func() error { return concurrency.NewMutex(borrowed, "lock").Lock(caller) })
	requireWaiting(t, s.client(), "lock", 2)

	noLeader := network(func(ctx context.Context, request any, send func(context.Context) error) error {
		if deletes(request) {
			s.network.Store(nil) // there is a leader again
			return status.Error(codes.Unavailable, "etcdserver: request timed out")
		}
		return send(ctx)
	})
	s.network.Store(&noLeader)
	leave()
	require.Equal(t, context.Canceled, <-waiting)
	requireWaiting(t, s.client(), "lock", 1) // Only the owner's key is left.
}

// A waiter gives up and deletes its key. Later it gets the lock with the same session, and so with a key of the
// same name. A duplicate of the old delete request then arrives, and must not release the lock. P1 is an
// invariant in queue.go.
func TestALateDeleteDoesNotReleaseTheLock(t *testing.T) {
	s := newServer(t)
	a, b := concurrency.NewMutex(s.session(), "lock"), concurrency.NewMutex(s.session(), "lock")
	require.NoError(t, a.Lock(soon(t)))
	short, cancel := context.WithCancel(soon(t))
	waiting := later(func() error { return b.Lock(short) })
	requireWaiting(t, s.client(), "lock", 2)

	var again func(context.Context) error
	twice := network(func(ctx context.Context, request any, send func(context.Context) error) error {
		if deletes(request) {
			again = send
		}
		return send(ctx)
	})
	s.network.Store(&twice)
	cancel()
	require.Equal(t, context.Canceled, <-waiting)
	s.network.Store(nil)
	require.NoError(t, a.Unlock(soon(t)))
	require.NoError(t, b.Lock(soon(t)))
	require.NoError(t, again(soon(t)))
	require.Equal(t, concurrency.ErrLocked, a.TryLock(soon(t)), "P1: the late request has released the lock")
}

// The first request of a campaign takes effect, but its response is lost. The request is sent again.
func TestACampaignSurvivesALostResponse(t *testing.T) {
	s := newServer(t)
	loseResponse := network(func(ctx context.Context, _ any, send func(context.Context) error) error {
		s.network.Store(nil)
		_ = send(ctx)
		return status.Error(codes.Unavailable, "etcdserver: request timed out")
	})

	for _, e := range []*concurrency.Election{
		concurrency.NewElection(s.session(), "new"),
		concurrency.ResumeElection(s.session(), "resumed/", "resumed/1", 1),
	} {
		s.network.Store(&loseResponse)
		require.NoError(t, e.Campaign(soon(t), "v"))
	}
}

// On a slow disk, a deletion may take longer than the first attempt is allowed to. The network pretends that it takes
// three seconds. It fails a request with an earlier deadline, without waiting for that deadline.
func TestUnlockSucceedsOnASlowCluster(t *testing.T) {
	s := newServer(t)
	slow := network(func(ctx context.Context, request any, send func(context.Context) error) error {
		if deadline, _ := ctx.Deadline(); deletes(request) && time.Until(deadline) < 3*time.Second {
			return context.DeadlineExceeded
		}
		return send(ctx)
	})
	s.network.Store(&slow)

	own := s.session()
	for _, session := range []*concurrency.Session{own, s.session(concurrency.WithSharedLease(own.Lease()))} {
		m := concurrency.NewMutex(session, "lock")
		require.NoError(t, m.Lock(soon(t)))
		require.NoError(t, m.Unlock(soon(t)))
	}
}
