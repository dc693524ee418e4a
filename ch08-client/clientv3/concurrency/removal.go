package concurrency

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

const (
	// gracePeriod is how long a call may keep waiting for the outcome of a write after its context is done.
	gracePeriod = 500 * time.Millisecond

	// retryPause is how long to wait before retrying when the cluster does not respond.
	retryPause = 100 * time.Millisecond

	// attemptTimeout limits the first attempt to delete a key, so that a silent member costs little time.
	// The cluster may just be slow, however, so each further attempt gets twice as long, up to
	// maxAttemptTimeout.
	attemptTimeout    = 2 * time.Second
	maxAttemptTimeout = 16 * time.Second
)

// ErrSessionExpired is returned if a session's lease has ended while the session was waiting for a lock
// or an election. The session finds that out when its turn comes.
var ErrSessionExpired = errors.New("mutex: session is expired")

// keyOf returns the key that represents the session with lease id in the queue under prefix.
func keyOf(prefix string, id clientv3.LeaseID) string { return fmt.Sprintf("%s%x", prefix, int64(id)) }

// removal is the deletion of a session's key from a queue. A key that was left behind would block the
// queue for as long as the session lives, so a removal keeps going even after its caller has given up.
// The session does not reuse the key until the removal has finished.
type removal struct {
	condition clientv3.Cmp  // identifies the key by its name and create revision
	done      chan struct{} // closed once header and err are final
	header    *pb.ResponseHeader
	err       error
}

// remove deletes a key if the given condition on that key holds, and returns the response's header.
// It waits for the outcome for up to gracePeriod after ctx is done. If a removal with the same condition
// is already in progress, remove just waits for that removal's outcome. If a removal of the same key with
// another condition is in progress, the new removal starts after the earlier one has finished.
func (s *Session) remove(ctx context.Context, there clientv3.Cmp) (*pb.ResponseHeader, error) {
	key := string(there.KeyBytes())
	lasting, cancel := withGracePeriod(ctx)
	defer cancel()

	s.mu.Lock()
	r := s.removals[key]
	if r == nil || !reflect.DeepEqual(r.condition, there) {
		before := r
		r = &removal{condition: there, done: make(chan struct{})}
		s.removals[key] = r
		go s.run(ctx, r, before)
	}
	s.mu.Unlock()

	select {
	case <-r.done:
		return r.header, r.err
	case <-lasting.Done():
		return nil, ctx.Err()
	}
}

// run carries out the removal r, first waiting for the previous removal, before, if there is one. It
// retries until it gets a definite answer or the client is closed. It does not stop when the session
// ends, because the lease may outlive the session, as it does for the sessions that the server's Lock
// service creates for its callers.
func (s *Session) run(ctx context.Context, r, before *removal) {
	defer close(r.done)
	if before != nil {
		<-before.done
	}

	// A shared session makes only one attempt, so that attempt may last for as long as its caller waits.
	timeout := maxAttemptTimeout
	if !s.shared || ctx.Err() != nil {
		ctx, timeout = context.WithoutCancel(ctx), attemptTimeout
	}
	r.header, r.err = s.tryRemove(ctx, r.condition, timeout)
	for mayHaveTakenEffect(r.err) && !s.shared && pause(s.client.Ctx()) {
		timeout = min(2*timeout, maxAttemptTimeout)
		r.header, r.err = s.tryRemove(ctx, r.condition, timeout)
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	if key := string(r.condition.KeyBytes()); s.removals[key] == r {
		delete(s.removals, key)
	}
}

func (s *Session) tryRemove(ctx context.Context, there clientv3.Cmp,
	timeout time.Duration) (*pb.ResponseHeader, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	r, err := s.client.Txn(ctx).If(there).Then(clientv3.OpDelete(string(there.KeyBytes()))).Commit()
	return (*pb.TxnResponse)(r).GetHeader(), err
}

// waitRemoved waits until any removal of key that is in progress has finished, or until ctx is done.
func (s *Session) waitRemoved(ctx context.Context, key string) error {
	s.mu.Lock()
	r := s.removals[key]
	s.mu.Unlock()
	if r == nil {
		return nil
	}

	select {
	case <-r.done:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// withGracePeriod returns a context that is canceled gracePeriod after ctx is done.
func withGracePeriod(ctx context.Context) (context.Context, context.CancelFunc) {
	lasting, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() {
		defer cancel()
		pauseFor(lasting, gracePeriod)
	})
	return lasting, func() {
		stop()
		cancel()
	}
}

// mayHaveTakenEffect reports whether err leaves the outcome of a request unknown, because the request
// timed out or the member was unavailable. Such errors are temporary.
func mayHaveTakenEffect(err error) bool {
	if known, ok := errors.AsType[rpctypes.EtcdError](err); ok {
		return known.Code() == codes.Unavailable
	}
	return errors.Is(err, context.DeadlineExceeded) || status.Code(err) == codes.Unavailable
}

// shouldRetry reports whether a lock or an election should send a request again after err. It should
// not after ErrNoLeader, which only callers get that have asked for it with clientv3.WithRequireLeader.
func shouldRetry(err error) bool {
	return mayHaveTakenEffect(err) && !errors.Is(err, rpctypes.ErrNoLeader)
}

// pause waits for retryPause, and returns false if ctx is done first.
func pause(ctx context.Context) bool { return pauseFor(ctx, retryPause) }

func pauseFor(ctx context.Context, d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-ctx.Done():
		return false
	}
}
