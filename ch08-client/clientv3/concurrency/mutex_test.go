package concurrency_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/clientv3/concurrency"
)

// The lock passes from a to b to c, in the order in which they called Lock. Each owner has a higher fencing
// token than the last, and only the current owner satisfies IsOwner (invariant P5 in queue.go).
func TestWaitersGetTheLockInOrder(t *testing.T) {
	s := newServer(t)
	ctx := soon(t)
	a := concurrency.NewMutex(s.session(), "lock")
	b := concurrency.NewMutex(s.session(), "lock")
	c := concurrency.NewMutex(s.session(), "lock")
	require.NoError(t, a.Lock(ctx))
	require.Equal(t, concurrency.ErrLocked, b.TryLock(ctx))
	require.Empty(t, b.Key())
	requireWaiting(t, s.client(), "lock", 1) // The count includes the owner. The failed TryLock left no key.
	second := later(func() error { return b.Lock(ctx) })
	requireWaiting(t, s.client(), "lock", 2)
	third := later(func() error { return c.Lock(ctx) })
	requireWaiting(t, s.client(), "lock", 3)

	require.NoError(t, a.Unlock(ctx))
	require.NoError(t, <-second)
	require.Empty(t, third)
	require.Greater(t, b.FencingToken(), int64(0))
	guarded := func(m *concurrency.Mutex) bool {
		r, err := s.client().Txn(ctx).If(m.IsOwner()).Then(clientv3.OpPut("data", "x")).Commit()
		require.NoError(t, err)
		return r.Succeeded
	}
	require.False(t, guarded(a), "P5: a former owner must not pass the ownership check")
	require.True(t, guarded(b))
	require.False(t, guarded(concurrency.NewMutex(s.session(), "other")), "P5: a mutex that was never locked must not pass the ownership check")
	token := b.FencingToken()
	require.NoError(t, b.Unlock(ctx))
	require.NoError(t, <-third)
	require.Greater(t, c.FencingToken(), token, "the token grows from holder to holder")
	require.Equal(t, concurrency.ErrLockReleased, b.Unlock(ctx)) // b has already unlocked.
}

// When the lock is released, only the next waiter wakes up, and it sends a single read (invariant P4 in
// queue.go). The expected total is the first Unlock, plus one read and one Unlock for each waiter.
func TestPassingTheLockTakesOneRequest(t *testing.T) {
	const waiters = 50
	s := newServer(t)
	ctx := soon(t)
	first := concurrency.NewMutex(s.session(), "lock")
	require.NoError(t, first.Lock(ctx))
	client := s.client()
	owners := make(chan *concurrency.Mutex)
	for range waiters {
		session, err := concurrency.NewSession(client)
		require.NoError(t, err)
		go func() {
			m := concurrency.NewMutex(session, "lock")
			if m.Lock(ctx) == nil {
				owners <- m
			}
		}()
	}
	requireWaiting(t, client, "lock", waiters+1)
	before := s.requests.Load()
	require.NoError(t, first.Unlock(ctx))
	for range waiters {
		require.NoError(t, (<-owners).Unlock(ctx))
	}
	require.EqualValues(t, 1+2*waiters, s.requests.Load()-before, "P4: one read for each waiter, and the request that unlocks")
}
