package concurrency

import (
	"context"
	"sync"
	"time"

	"insideetcd/ch08-client/clientv3"
)

// defaultSessionTTL is how long a session outlives a client that has died, in seconds.
const defaultSessionTTL = 60

// Session is a lease that is renewed in the background. The keys of the session's locks and elections are
// attached to that lease, so they are deleted automatically if the program dies.
//
// A lock is held by a session, not by a [Mutex] value. Two mutexes with the same session and name are the
// same lock, so they do not exclude each other. Unlocking either mutex releases both, and a failed Lock
// call on either may do the same. Goroutines that need to exclude each other should use separate
// sessions, or [NewLocker].
type Session struct {
	client *clientv3.Client
	lease  clientv3.LeaseID
	ttl    time.Duration
	shared bool // see WithSharedLease

	parent context.Context // from WithContext, or else the client's
	ctx    context.Context // canceled when the session is over
	stop   context.CancelFunc

	mu       sync.Mutex
	removals map[string]*removal // removals in progress, indexed by key
}

type sessionOptions struct {
	ttl    int
	lease  clientv3.LeaseID
	ctx    context.Context
	shared bool
}

// SessionOption is an option for [NewSession].
type SessionOption func(*sessionOptions)

// WithTTL sets the session's time to live in seconds, which is how long its locks stay held after the
// program has died. The default is 60. Values below 1 are ignored.
func WithTTL(ttl int) SessionOption {
	return func(o *sessionOptions) {
		if ttl > 0 {
			o.ttl = ttl
		}
	}
}

// WithLease makes the session use an existing lease, for example one inherited from a previous process.
func WithLease(id clientv3.LeaseID) SessionOption {
	return func(o *sessionOptions) { o.lease = id }
}

// WithContext ties the session to ctx instead of the client's context. When ctx is done, the session
// stops renewing its lease and leaves the lease to expire.
func WithContext(ctx context.Context) SessionOption {
	return func(o *sessionOptions) { o.ctx = ctx }
}

// WithSharedLease makes the session use a lease that another program owns and renews, and that other
// sessions may be using too. The Lock service works that way, with one session for each call.
//
// Such a session never repeats a request that got no response. By then, the lease's owner may have
// acquired the same lock through another session, and a late cleanup would delete the key that both
// sessions use (regression L9). As in etcd, a failed call may therefore leave its key in the queue.
func WithSharedLease(id clientv3.LeaseID) SessionOption {
	return func(o *sessionOptions) { o.lease, o.shared = id, true }
}

// NewSession grants a lease, unless [WithLease] supplies one, and keeps it alive in the background. The
// caller should close the session when done.
func NewSession(client *clientv3.Client, opts ...SessionOption) (*Session, error) {
	o := sessionOptions{ttl: defaultSessionTTL, ctx: client.Ctx()}
	for _, opt := range opts {
		opt(&o)
	}

	if o.lease == clientv3.NoLease {
		granted, err := client.Grant(o.ctx, int64(o.ttl))
		if err != nil {
			return nil, err
		}
		o.lease = granted.ID
	}

	s := &Session{
		client:   client,
		parent:   o.ctx,
		shared:   o.shared,
		lease:    o.lease,
		ttl:      time.Duration(o.ttl) * time.Second,
		removals: map[string]*removal{},
	}
	s.ctx, s.stop = context.WithCancel(o.ctx)
	if o.shared {
		return s, nil
	}

	renewed, err := client.KeepAlive(s.ctx, o.lease)
	if err != nil {
		s.stop()
		return nil, err
	}
	go func() {
		defer s.stop()
		for range renewed { // the channel is closed when the renewals stop
		}
	}()
	return s, nil
}

// Client returns the client that the session uses.
func (s *Session) Client() *clientv3.Client { return s.client }

// Lease returns the session's lease. Attach a key to it to have the key deleted along with the session.
func (s *Session) Lease() clientv3.LeaseID { return s.lease }

// Ctx returns a context that is canceled when the session is over. Use it for work that depends on the
// session's locks.
func (s *Session) Ctx() context.Context { return s.ctx }

// Done returns a channel that is closed when the lease is no longer being renewed. That happens when the
// session is closed, when the lease is gone, or when no member has responded for a whole TTL. At that
// point the session's keys may or may not have been deleted yet. A call that is waiting for a lock keeps
// waiting, and can even succeed if the lease still exists.
func (s *Session) Done() <-chan struct{} { return s.ctx.Done() }

// Orphan stops renewing the lease without revoking it. The lease expires unless another program takes
// over the renewals.
func (s *Session) Orphan() { s.stop() }

// Close revokes the session's lease, which immediately releases all of the session's locks and ends its
// leadership in any election. Close gives up after one TTL, by which time the lease has expired anyway.
// It returns rpctypes.ErrLeaseNotFound if the lease is already gone. If the context from [WithContext] is
// done, Close returns its error, and leaves the lease to expire.
func (s *Session) Close() error {
	s.stop()
	ctx, cancel := context.WithTimeout(s.parent, s.ttl)
	defer cancel()
	_, err := s.client.Revoke(ctx, s.lease)
	return err
}
