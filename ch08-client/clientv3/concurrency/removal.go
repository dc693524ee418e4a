package concurrency

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

const (
	// gracePeriod is how much longer than its context a call may take to learn the result of a write.
	gracePeriod = 500 * time.Millisecond
	// retryPause is the time between two attempts at a cluster that does not answer.
	retryPause = 100 * time.Millisecond
	// attemptTimeout limits one attempt to delete a key.
	attemptTimeout = 2 * time.Second
)

// ErrSessionExpired is returned when a session ended before it got the lock.
var ErrSessionExpired = errors.New("mutex: session is expired")

// keyOf returns the key of a session in a queue.
func keyOf(prefix string, id clientv3.LeaseID) string { return fmt.Sprintf("%s%x", prefix, int64(id)) }

// removal deletes a key. A key without a waiting program would block the queue for as long as its
// session lives. So a removal continues after the context of its caller, and the session does not use
// the key again until it is done.
type removal struct {
	condition clientv3.Cmp  // selects one of the keys that had this name
	done      chan struct{} // closed BEFORE the rest is read
	found     bool
	err       error
}

// remove deletes a key of the session if the condition on it is true. It waits for the response until
// ctx ends, and for the grace period. It joins a running removal with the same condition, and waits
// for one with another.
func (s *Session) remove(ctx context.Context, there clientv3.Cmp) (found bool, err error) {
	key := string(there.KeyBytes())
	lasting, cancel := withGracePeriod(ctx)
	defer cancel()
	s.mu.Lock()
	r := s.removals[key]
	if r == nil || !reflect.DeepEqual(r.condition, there) {
		before := r
		r = &removal{condition: there, done: make(chan struct{})}
		s.removals[key] = r
		go s.run(context.WithoutCancel(ctx), r, before)
	}
	s.mu.Unlock()
	select {
	case <-r.done:
		return r.found, r.err
	case <-lasting.Done():
		return false, ctx.Err()
	}
}

// run retries until the key is deleted. It does not end with the session, whose lease may continue:
// that of a client of the Lock service does.
func (s *Session) run(ctx context.Context, r, before *removal) {
	defer close(r.done)
	if before != nil {
		<-before.done
	}
	r.found, r.err = s.tryRemove(ctx, r.condition)
	for mayHaveTakenEffect(r.err) && pause(s.client.Ctx()) {
		found, err := s.tryRemove(ctx, r.condition)
		r.found = found || err == nil // if the key is gone, assume that an earlier attempt deleted it
		r.err = err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if key := string(r.condition.KeyBytes()); s.removals[key] == r {
		delete(s.removals, key)
	}
}

func (s *Session) tryRemove(ctx context.Context, there clientv3.Cmp) (found bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	r, err := s.client.Txn(ctx).If(there).Then(clientv3.OpDelete(string(there.KeyBytes()))).Commit()
	return err == nil && r.Succeeded, err
}

// waitRemoved waits for a running removal of the key.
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

// withSession returns a context that ends with ctx or with the session.
func (s *Session) withSession(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(s.ctx, cancel)
	return ctx, func() {
		stop()
		cancel()
	}
}

// reason returns why a call failed that used withSession(ctx).
func (s *Session) reason(ctx context.Context, err error) error {
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case s.ctx.Err() != nil:
		return ErrSessionExpired
	}
	return err
}

// withGracePeriod returns a context that ends after ctx and the grace period.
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

// mayHaveTakenEffect reports whether a write may have been executed, or may still be, and should be
// retried.
func mayHaveTakenEffect(err error) bool {
	var known rpctypes.EtcdError
	if errors.As(err, &known) {
		return known.Code() == codes.Unavailable
	}
	return errors.Is(err, context.DeadlineExceeded) || status.Code(err) == codes.Unavailable
}

// pause returns false when ctx ended during the pause.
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
