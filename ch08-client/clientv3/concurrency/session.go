package concurrency

import (
	"context"
	"errors"
	"sync"
	"time"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// defaultSessionTTL is how many seconds a session lasts after its client has died.
const defaultSessionTTL = 60

// Session is a lease that is renewed while the client runs: the keys of its locks and
// elections end with it.
//
// Locks belong to sessions. Two mutexes of one session with the same name are one lock: both get it
// and lose it together, by an Unlock of one or by a failed Lock of one. To wait for each other they
// need different sessions.
type Session struct {
	client *clientv3.Client
	lease  clientv3.LeaseID
	ttl    time.Duration

	ctx  context.Context // ends with the session
	stop context.CancelFunc

	mu       sync.Mutex
	removals map[string]*removal // running removals by key
}

type sessionOptions struct {
	ttl    int
	lease  clientv3.LeaseID
	ctx    context.Context
	orphan bool
}

// SessionOption changes a new session.
type SessionOption func(*sessionOptions)

// WithTTL sets the number of seconds after which the keys of a dead client are deleted; the default is
// 60. Values below 1 are ignored.
func WithTTL(ttl int) SessionOption {
	return func(o *sessionOptions) {
		if ttl > 0 {
			o.ttl = ttl
		}
	}
}

// WithLease uses an existing lease, such as that of a process that this one replaces.
func WithLease(id clientv3.LeaseID) SessionOption {
	return func(o *sessionOptions) { o.lease = id }
}

// WithContext ends the session with ctx instead of the client's own context. The lease is then not
// revoked; it expires.
func WithContext(ctx context.Context) SessionOption {
	return func(o *sessionOptions) { o.ctx = ctx }
}

// WithoutKeepAlive does not renew the lease; another program does.
func WithoutKeepAlive() SessionOption {
	return func(o *sessionOptions) { o.orphan = true }
}

// NewSession grants a lease, if none was given, and keeps it alive.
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
		lease:    o.lease,
		ttl:      time.Duration(o.ttl) * time.Second,
		removals: map[string]*removal{},
	}
	s.ctx, s.stop = context.WithCancel(o.ctx)
	if o.orphan {
		return s, nil
	}
	renewed, err := client.KeepAlive(s.ctx, o.lease)
	if err != nil {
		s.stop()
		return nil, err
	}
	go func() {
		defer s.stop()
		for range renewed { // until the lease or the session has ended
		}
	}()
	return s, nil
}

// Client is the client of the session.
func (s *Session) Client() *clientv3.Client { return s.client }

// Lease is the lease for keys that are to end with the session.
func (s *Session) Lease() clientv3.LeaseID { return s.lease }

// Ctx ends with the session: work that needs the session's locks may run under it.
func (s *Session) Ctx() context.Context { return s.ctx }

// Done is closed when the lease is no longer renewed: it has ended, no member answered for as long as
// it lasts, or the session was closed. The keys may exist a little longer, or may be deleted already.
func (s *Session) Done() <-chan struct{} { return s.ctx.Done() }

// Orphan ends the session but not its lease, which expires if no other program renews it.
func (s *Session) Orphan() { s.stop() }

// Close ends the session and its lease, which releases all its locks and leaderships at once. It tries
// for at most as long as the lease lasts. A lease that has ended is not an error.
func (s *Session) Close() error {
	s.stop()
	ctx, cancel := context.WithTimeout(s.client.Ctx(), s.ttl)
	defer cancel()
	_, err := s.client.Revoke(ctx, s.lease)
	if errors.Is(err, rpctypes.ErrLeaseNotFound) {
		return nil
	}
	return err
}
