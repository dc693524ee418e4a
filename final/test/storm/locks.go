package storm

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"insideetcd/ch01-intro/api/v3lockpb"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/clientv3/concurrency"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/ch08-client/v3rpc/stub"
)

const (
	lockName  = "lock"              // the lock for which the lock clients compete
	queueName = lockName + "-queue" // the lock of the lockQueue
	register  = "register"          // the key that only the owner of the lock may write
)

// newSession starts a session, whose lease is renewed until the session is closed or ctx is done.
func newSession(ctx context.Context, c *clientv3.Client, ttl int64) (*concurrency.Session, error) {
	return concurrency.NewSession(c, concurrency.WithContext(ctx), concurrency.WithTTL(int(ttl)))
}

// acquire waits for a lock, and returns the key that shows who owns it. It uses either the server's Lock
// service or the client library's mutex.
func acquire(ctx context.Context, session *concurrency.Session, name string, useService bool) (key string, err error) {
	if useService {
		request := &v3lockpb.LockRequest{Name: []byte(name), Lease: int64(session.Lease())}
		response, err := stub.NewLockClient(session.Client().ActiveConnection()).Lock(ctx, request)
		return string(response.GetKey()), err
	}

	mutex := concurrency.NewMutex(session, name)
	err = mutex.Lock(ctx)
	return mutex.Key(), err
}

// lock acquires the lock, and then writes a few values to the register key, which the lock guards. Each
// value begins with a fencing token. The token is the revision at which the client's lock key was
// created, so it increases from one owner to the next.
//
// Occasionally the client stalls until its lease has expired, as a real client might during a long garbage
// collection. Each write is a transaction that requires the lock key to exist, so a write that follows
// such a stall must fail.
func (c *client) lock(ctx context.Context) {
	session, err := newSession(ctx, c.via(), c.LeaseTTL)
	if err != nil {
		sleep(ctx, retryDelay)
		return
	}
	defer session.Close()

	var key string
	err = c.ask(ctx, func(ctx context.Context) (err error) {
		key, err = acquire(ctx, session, lockName, c.oneIn(2))
		return err
	})
	if err != nil {
		return
	}
	token := c.read(ctx, key).GetCreateRevision()
	if token == 0 {
		return
	}

	stillOwner := clientv3.Compare(clientv3.CreateRevision(key), "=", token)
	for range 3 {
		sleep(ctx, c.upTo(c.Pause))
		if c.oneIn(100) {
			session.Orphan()
			sleep(ctx, seconds(c.LeaseTTL+1))
		}
		write := clientv3.OpPut(register, fmt.Sprint(token, " ", c.uniqueValue()))
		c.do(ctx, clientv3.OpTxn([]clientv3.Cmp{stillOwner}, []clientv3.Op{write}, nil))
	}
}

// A lockQueue is a lock that one session holds throughout the faults of a round, while another session waits
// for it. A third session was ahead of the waiter, but has given up. A nil *lockQueue is valid, and does nothing.
type lockQueue struct {
	owner, quitter, waiter *concurrency.Session

	ownerKey    string        // exists for as long as the owner holds the lock
	usesService bool          // whether the waiter uses the Lock service
	waited      chan struct{} // closed when the waiter's call has returned
	cancel      context.CancelFunc
}

// queueForLock returns a new lockQueue, or nil if the storm has no lock clients or a request fails.
func (s *storm) queueForLock(ctx context.Context, useService bool) *lockQueue {
	if !slices.Contains(s.Clients, "lock") {
		return nil
	}

	ctx, cancel := context.WithCancel(ctx)
	defer time.AfterFunc(s.limit, cancel).Stop()
	q := &lockQueue{usesService: useService, waited: make(chan struct{}), cancel: cancel}
	if err := q.fill(ctx, s.roaming); err != nil {
		cancel()
		return nil
	}

	go q.wait(ctx, s)
	return q
}

// fill starts the sessions, and has the owner and the quitter ask for the lock.
func (q *lockQueue) fill(ctx context.Context, c *clientv3.Client) (err error) {
	for _, session := range []**concurrency.Session{&q.owner, &q.quitter, &q.waiter} {
		if *session, err = newSession(ctx, c, longTTL); err != nil {
			return err
		}
	}
	if q.ownerKey, err = acquire(ctx, q.owner, queueName, false); err != nil {
		return err
	}

	briefly, cancel := context.WithTimeout(ctx, 300*time.Millisecond)
	defer cancel()
	_, _ = acquire(briefly, q.quitter, queueName, false) // the lock is taken, so this times out
	return nil
}

// wait has the waiter ask for the lock. A fault may make that fail, but if it succeeds, the owner must be gone.
func (q *lockQueue) wait(ctx context.Context, s *storm) {
	_, err := acquire(ctx, q.waiter, queueName, q.usesService)
	close(q.waited)
	if err != nil {
		return
	}

	if r, err := s.roaming.Get(ctx, q.ownerKey); err == nil && r.Count > 0 {
		s.history.report(Violation{Rule: "fencing"}, "at %v, a client got a lock that another still owned", s.history.now())
	}
}

// release ends the owner's session, and returns an error unless the waiter then stops waiting.
func (q *lockQueue) release(ctx context.Context, m *member) error {
	if q == nil {
		return nil
	}
	if err := revoke(ctx, m, q.owner.Lease()); err != nil {
		return err
	}

	select {
	case <-q.waited:
		return errors.Join(revoke(ctx, m, q.quitter.Lease()), revoke(ctx, m, q.waiter.Lease()))
	case <-ctx.Done():
		return errors.New("a client is still waiting for a lock that has been released")
	}
}

func (q *lockQueue) stop() {
	if q != nil {
		q.cancel()
		<-q.waited
	}
}

// revoke revokes a lease, unless it is already gone.
func revoke(ctx context.Context, m *member, id clientv3.LeaseID) error {
	if _, err := m.Revoke(ctx, id); !errors.Is(err, rpctypes.ErrLeaseNotFound) {
		return err
	}
	return nil
}

// takeTurn acquires and releases the clients' lock, first with the mutex and then with the Lock service.
func takeTurn(ctx context.Context, m *member) error {
	for _, useService := range []bool{false, true} {
		session, err := newSession(ctx, m.Client, longTTL)
		if err != nil {
			return err
		}
		_, err = acquire(ctx, session, lockName, useService)
		if err := errors.Join(err, session.Close()); err != nil {
			return fmt.Errorf("acquiring and releasing a lock: %w", err)
		}
	}
	return nil
}
