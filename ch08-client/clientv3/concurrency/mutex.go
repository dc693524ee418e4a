package concurrency

import (
	"context"
	"errors"
	"sync"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/clientv3"
)

var (
	// ErrLocked means that TryLock gave up because another session holds the lock.
	ErrLocked = errors.New("mutex: Locked by another session")
	// ErrLockReleased is returned by Unlock when the session does not have the lock: it was never
	// locked, it was unlocked before, or the lease has ended. In the last case the lock did not
	// protect the work to its end.
	ErrLockReleased = errors.New("mutex: this session does not hold the lock")
)

// Mutex is a lock that one session in the whole cluster has at a time. Alone it does not protect data
// outside etcd: see the package comment, and FencingToken.
//
// One goroutine at a time may use a Mutex; NewLocker returns a lock for several.
type Mutex struct{ position }

// NewMutex returns the lock with that name; its keys are below name + "/".
func NewMutex(s *Session, name string) *Mutex { return &Mutex{newPosition(s, name)} }

// Lock waits until the session has the lock. If the session has it already, Lock returns at once, and
// one Unlock ends both. When ctx ends first, Lock removes its key from the queue, which may take half
// a second longer. Error: ctx.Err(); ErrSessionExpired; rpctypes.ErrLeaseNotFound if the lease had
// ended before the call; those of a Txn.
func (m *Mutex) Lock(ctx context.Context) error { return m.acquire(ctx, "") }

// TryLock takes the lock if no session has it or waits for it. Error: ErrLocked.
func (m *Mutex) TryLock(ctx context.Context) error { return m.tryAcquire(ctx) }

// Unlock releases the lock. When ctx ends first, Unlock returns its error and continues in the
// background. Error: ErrLockReleased.
func (m *Mutex) Unlock(ctx context.Context) error {
	if m.rev == 0 {
		return ErrLockReleased
	}
	found, err := m.release(ctx)
	if err == nil && !found {
		return ErrLockReleased
	}
	return err
}

// FencingToken returns a number that grows from holder to holder: the create revision of this holder's
// key. It is 0 if the lock is not held. Send it along with every write that the lock protects, and let
// the storage refuse a token older than the newest that it has seen.
func (m *Mutex) FencingToken() int64 { return m.rev }

// IsOwner returns a condition for transactions: it is true while the lock is held.
func (m *Mutex) IsOwner() clientv3.Cmp { return m.createdAt(m.rev) }

// Key is the key of the session in the queue.
func (m *Mutex) Key() string { return m.key }

// Header is the header of the response that gave the session the lock; nil before.
func (m *Mutex) Header() *pb.ResponseHeader { return m.header }

// NewLocker returns a lock for several goroutines of several sessions. It panics where a Mutex returns
// an error; its calls end with the session.
func NewLocker(s *Session, name string) sync.Locker { return &locker{mutex: NewMutex(s, name)} }

type locker struct {
	local sync.Mutex // held as long as mutex
	mutex *Mutex
}

func (l *locker) Lock() {
	l.local.Lock()
	if err := l.mutex.Lock(l.mutex.session.ctx); err != nil {
		l.local.Unlock()
		panic("concurrency: lock " + l.mutex.key + ": " + err.Error())
	}
}

func (l *locker) Unlock() {
	defer l.local.Unlock()
	if err := l.mutex.Unlock(l.mutex.session.client.Ctx()); err != nil {
		panic("concurrency: unlock " + l.mutex.key + ": " + err.Error())
	}
}
