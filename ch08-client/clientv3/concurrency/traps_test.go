package concurrency_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/clientv3/concurrency"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// Each test in this file covers one thing that commonly goes wrong with a lock.

// A Lock whose context is canceled removes its key from the queue, and its session can wait again later. Unlock
// releases the lock even if its context is already canceled. P3 is an invariant in queue.go.
func TestContextEndsWhileWaiting(t *testing.T) {
	s := newServer(t)
	ctx := soon(t)
	owner, session := concurrency.NewMutex(s.session(), "lock"), s.session()
	require.NoError(t, owner.Lock(ctx))
	short, cancel := context.WithCancel(ctx)
	waiting := later(func() error { return concurrency.NewMutex(session, "lock").Lock(short) })
	requireWaiting(t, s.client(), "lock", 2)
	cancel()
	require.Equal(t, context.Canceled, <-waiting)
	left, _ := line(t, s.client(), "lock")
	require.Len(t, left, 1, "P3: no key is left but the owner's")

	again := concurrency.NewMutex(session, "lock")
	require.Equal(t, context.Canceled, again.Lock(short))
	waiting = later(func() error { return again.Lock(ctx) })
	requireWaiting(t, s.client(), "lock", 2)
	require.NoError(t, owner.Unlock(short), "an Unlock after cancel still unlocks")
	require.NoError(t, <-waiting, "the session can wait again")
}

// The sessions queue in the order a, b, c, and then the key of b is deleted. So c gets the lock before b, which
// has to rejoin with a new key (invariants P1 and P2 in queue.go).
func TestAWaiterWhoseKeyIsDeletedRejoinsTheQueue(t *testing.T) {
	s := newServer(t)
	ctx, client := soon(t), s.client()
	unlucky := s.session()
	a := concurrency.NewMutex(s.session(), "lock")
	b := concurrency.NewMutex(unlucky, "lock")
	c := concurrency.NewMutex(s.session(), "lock")
	require.NoError(t, a.Lock(ctx))
	second := later(func() error { return b.Lock(ctx) })
	requireWaiting(t, client, "lock", 2)
	third := later(func() error { return c.Lock(ctx) })
	requireWaiting(t, client, "lock", 3)
	_, err := client.Delete(ctx, fmt.Sprintf("lock/%x", unlucky.Lease()))
	require.NoError(t, err)
	require.NoError(t, a.Unlock(ctx))
	require.NoError(t, <-third, "a session that has lost its place goes to the back of the queue")
	token := c.FencingToken()
	require.NoError(t, c.Unlock(ctx))
	require.NoError(t, <-second)
	require.Greater(t, b.FencingToken(), token, "P1: the session needs a new key to become the owner")
}

// Two sessions are waiting for the lock when one is closed and the lease of the other is revoked. Neither may
// get the lock when the owner releases it.
func TestSessionEndsWhileWaiting(t *testing.T) {
	s := newServer(t)
	ctx, client := soon(t), s.client()
	owner := concurrency.NewMutex(s.session(), "lock")
	require.NoError(t, owner.Lock(ctx))
	closed, revoked := s.session(), s.session()
	first := later(func() error { return concurrency.NewMutex(closed, "lock").Lock(ctx) })
	second := later(func() error { return concurrency.NewMutex(revoked, "lock").Lock(ctx) })
	requireWaiting(t, client, "lock", 3)
	require.NoError(t, closed.Close())
	_, err := client.Revoke(ctx, revoked.Lease())
	require.NoError(t, err)
	require.NoError(t, owner.Unlock(ctx))
	require.Equal(t, concurrency.ErrSessionExpired, <-first)
	require.Equal(t, concurrency.ErrSessionExpired, <-second)
	require.Equal(t, rpctypes.ErrLeaseNotFound, concurrency.NewMutex(revoked, "lock").Lock(ctx),
		"the lease was revoked before the call")
	requireWaiting(t, client, "lock", 0)
}

// When the owner's lease is revoked, another session can take the lock, with a higher fencing token. The former
// owner finds out later, and its Unlock does no harm.
func TestSessionEndsWhileHolding(t *testing.T) {
	s := newServer(t)
	ctx := soon(t)
	session := s.session(concurrency.WithTTL(2))
	m := concurrency.NewMutex(session, "lock")
	require.NoError(t, m.Lock(ctx))
	_, err := s.client().Revoke(ctx, session.Lease())
	require.NoError(t, err)
	next := concurrency.NewMutex(s.session(), "lock")
	require.NoError(t, next.TryLock(ctx))
	require.Greater(t, next.FencingToken(), m.FencingToken())
	<-session.Done() // The session notices at its next renewal.
	require.Error(t, session.Ctx().Err())
	require.NoError(t, m.Unlock(ctx))
	left, _ := line(t, s.client(), "lock")
	require.Equal(t, []string{next.Key()}, left, "the former owner's Unlock must not release the new owner's lock")
	require.Equal(t, rpctypes.ErrLeaseNotFound, session.Close())
}

// A session that holds a lock can lock it again, even through another Mutex, and keeps its one key, the key's
// value and its fencing token. If such a call fails, the session still holds the lock.
func TestOneSessionCanLockTwice(t *testing.T) {
	s := newServer(t)
	ctx, session := soon(t), s.session()
	m := concurrency.NewMutex(session, "lock")
	require.NoError(t, m.Lock(ctx))
	token := m.FencingToken()
	_, err := session.Client().Put(ctx, m.Key(), "a note", clientv3.WithIgnoreLease())
	require.NoError(t, err)
	require.NoError(t, m.Lock(ctx))
	require.NoError(t, m.TryLock(ctx))
	stored, err := session.Client().Get(ctx, m.Key())
	require.NoError(t, err)
	require.Equal(t, "a note", string(stored.Kvs[0].Value))

	ended, cancel := context.WithCancel(ctx)
	cancel()
	require.Error(t, m.TryLock(ended))
	second := concurrency.NewMutex(session, "lock")
	require.Error(t, second.TryLock(ended))
	require.NoError(t, second.TryLock(ctx))
	require.Equal(t, token, second.FencingToken(), "a failed call does not release the lock")
	requireWaiting(t, s.client(), "lock", 1)
}

// A mutex and an election have lost their key, and the session has since taken the lock again with a new key of
// the same name. The old handles must not release it.
func TestALateReleaseDoesNothing(t *testing.T) {
	s := newServer(t)
	ctx, session := soon(t), s.session()
	mutex, election := concurrency.NewMutex(session, "lock"), concurrency.NewElection(session, "lock")
	require.NoError(t, mutex.Lock(ctx))
	require.NoError(t, election.Campaign(ctx, ""))
	_, err := session.Client().Delete(ctx, mutex.Key())
	require.NoError(t, err)
	require.NoError(t, concurrency.NewMutex(session, "lock").Lock(ctx))

	require.NoError(t, mutex.Unlock(ctx))
	require.Equal(t, concurrency.ErrElectionNotLeader, election.Proclaim(ctx, ""))
	require.NoError(t, election.Resign(ctx))
	left, _ := line(t, session.Client(), "lock")
	require.Len(t, left, 1)
}

// Session.Orphan stops renewing the lease without revoking it. A new session that adopts the lease holds the same
// lock, with the same fencing token, and releases it when it is closed.
func TestOrphanLeavesTheLockToTheNextProcess(t *testing.T) {
	s := newServer(t)
	ctx, session := soon(t), s.session()
	m := concurrency.NewMutex(session, "lock")
	require.NoError(t, m.Lock(ctx))
	session.Orphan()
	<-session.Done()
	heir := s.session(concurrency.WithLease(session.Lease()))
	resumed := concurrency.NewMutex(heir, "lock")
	require.NoError(t, resumed.Lock(ctx))
	require.Equal(t, m.FencingToken(), resumed.FencingToken())
	require.NoError(t, heir.Close())
	requireWaiting(t, s.client(), "lock", 0)
}

func TestLockerExcludesGoroutines(t *testing.T) {
	s := newServer(t)
	locker := concurrency.NewLocker(s.session(), "lock")
	held, most := 0, 0
	var all sync.WaitGroup
	for range 10 {
		all.Go(func() {
			locker.Lock()
			held++
			most = max(most, held)
			time.Sleep(time.Microsecond) // Give another goroutine a chance to enter.
			held--
			locker.Unlock()
		})
	}
	all.Wait()
	require.Equal(t, 1, most)
}
