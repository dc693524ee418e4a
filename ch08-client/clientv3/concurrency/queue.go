package concurrency

import (
	"cmp"
	"context"
	"errors"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// position is a session's place in the queue of a lock or an election. The session at the head of the
// queue is called the owner.
//
//	P1  A session becomes the owner only by reading the queue. A single transaction must find that the
//	    session's key still has the expected create revision, and that there is no older key.
//	P2  If a session's key is deleted, the session loses its place. It then rejoins at the back of the
//	    queue, unless it has expired.
//	P3  A call that fails to make the session the owner leaves no key in the queue. (The exception is a
//	    request that times out and then reaches the cluster after the cleanup. The key that it creates
//	    stays until the session is closed, or until the session acquires and releases this lock again.
//	    A session with a shared lease cleans up less, as [WithSharedLease] explains.)
//	P4  A waiter watches only the key just ahead of its own, and reads the queue once when that key is
//	    deleted.
//	P5  The ownership condition (see createdAt) is never true for a session that is not the owner.
type position struct {
	session     *Session
	prefix, key string

	// updatesValue is true in an election, where a repeated campaign replaces the key's value. A lock leaves
	// the value alone, because its holder may have stored something there.
	updatesValue bool

	// These fields are set when the session becomes the owner.
	rev    int64 // create revision of key, or 0 if the session is not the owner
	header *pb.ResponseHeader
}

func newPosition(s *Session, name string) position {
	prefix := name + "/"
	return position{session: s, prefix: prefix, key: keyOf(prefix, s.lease)}
}

// view is what a session learned about its place in the queue of a lock or election from a single read.
type view struct {
	header *pb.ResponseHeader
	rev    int64  // create revision of the session's key, or 0 if the key does not exist
	ahead  string // the key just ahead of the session's, or "" if there is none
}

// step is what a session that is waiting for a lock or an election has to do next.
type step int

const (
	join step = iota // add a key at the back of the queue
	wait             // wait for the key ahead to be deleted, and then read the queue again
	own              // stop, because the session is at the head of the queue
)

func (v view) next() step {
	switch {
	case v.rev == 0:
		return join
	case v.ahead != "":
		return wait
	}
	return own
}

// acquire adds the session's key to the queue with the given value, and blocks until that key is at the
// head of the queue.
func (p *position) acquire(ctx context.Context, value string) error {
	if err := ctx.Err(); err != nil {
		return err
	}

	v, err := p.waitForTurn(ctx, value)
	if err == nil {
		p.rev, p.header = v.rev, v.header
		return nil
	}

	if v.rev > p.rev { // the session has had to join again, so it has lost any key that it owned before
		p.rev = 0
	}
	p.withdraw(ctx, v.rev)
	return cmp.Or(ctx.Err(), err)
}

// withdraw removes the session's key after a call has failed to reach the head of the queue (invariant
// P3 of [position]), continuing in the background if necessary. If an earlier call had already made the
// session the owner of the lock or election, the key is left alone.
//
// The joined argument is the key's create revision, or 0 if the call got no response. If the revision
// is known, the key is deleted only if it still has that create revision. Without this check, a delayed
// copy of the delete request could remove a key that the session creates later.
func (p *position) withdraw(ctx context.Context, joined int64) {
	if joined == 0 && p.session.shared {
		return // if the key exists, it may belong to another session
	}

	there := clientv3.Compare(clientv3.CreateRevision(p.key), ">", p.rev)
	if joined > p.rev {
		there = p.createdAt(joined)
	}

	// The call has failed, so do not keep its caller waiting for longer than gracePeriod.
	ctx, cancel := context.WithCancel(ctx)
	cancel()
	_, _ = p.session.remove(ctx, there)
}

// waitForTurn joins the queue and waits until the session's key is at the head of the queue. On failure,
// the returned view still has the create revision of the session's key, if that revision is known.
func (p *position) waitForTurn(ctx context.Context, value string) (v view, err error) {
	if err := p.session.waitRemoved(ctx, p.key); err != nil {
		return v, err
	}

	for joined := false; err == nil; {
		err = ctx.Err()
		if err != nil {
			break
		}
		switch v.next() {
		case join:
			v, err = p.join(ctx, value)
			if joined && errors.Is(err, rpctypes.ErrLeaseNotFound) {
				err = ErrSessionExpired // the key was deleted because the lease expired
			}
			joined = true
		case wait:
			err = waitDeleted(ctx, p.session.client, v.ahead, v.header.Revision)
			if err == nil {
				v, err = p.look(ctx, v.rev)
			}
		case own:
			return v, nil
		}
	}
	return v, err
}

// join adds the session's key at the back of the queue, unless the key already exists. The request is
// therefore idempotent, and can safely be retried when it gets no response.
func (p *position) join(ctx context.Context, value string) (view, error) {
	lasting, cancel := withGracePeriod(ctx)
	defer cancel()

	for {
		r, err := p.session.client.Txn(lasting).
			If(clientv3.Compare(clientv3.CreateRevision(p.key), "=", 0)).
			Then(p.newestKey(), clientv3.OpPut(p.key, value, clientv3.WithLease(p.session.lease))).
			Else(clientv3.OpGet(p.key)).Commit()
		switch {
		case shouldRetry(err) && !p.session.shared && pause(ctx):
			continue
		case err != nil:
			return view{}, err
		case r.Succeeded:
			return view{header: r.Header, rev: r.Header.Revision, ahead: firstKey(r)}, nil
		}

		// The key was already there. Keep its place in the queue, but bring a candidate's value up to date.
		found := r.Responses[0].GetResponseRange().Kvs[0]
		v, err := p.look(ctx, found.CreateRevision)
		if err == nil && v.rev != 0 && p.updatesValue && string(found.Value) != value {
			err = p.write(ctx, v.rev, value)
			if err == errKeyDeleted {
				return view{}, nil
			}
		}
		return v, err
	}
}

// look finds the key just ahead of the session's key. The rev argument is the create revision of the
// session's key. If the session's key has since been deleted or recreated, look returns an empty view.
func (p *position) look(ctx context.Context, rev int64) (view, error) {
	r, err := p.session.client.Txn(ctx).If(p.createdAt(rev)).
		Then(p.newestKey(clientv3.WithMaxCreateRev(rev - 1))).Commit()
	if err != nil {
		return view{rev: rev}, err
	}
	if !r.Succeeded {
		return view{}, nil
	}
	return view{header: r.Header, rev: rev, ahead: firstKey(r)}, nil
}

// errKeyDeleted is returned by position.write if the session's key no longer exists.
var errKeyDeleted = errors.New("the key in the queue was deleted")

// write replaces the value of the session's key. The request is never retried, because a delayed
// duplicate could overwrite a newer value.
func (p *position) write(ctx context.Context, rev int64, value string) error {
	r, err := p.session.client.Txn(ctx).If(p.createdAt(rev)).
		Then(clientv3.OpPut(p.key, value, clientv3.WithLease(p.session.lease))).Commit()
	if err != nil {
		return err
	}
	if !r.Succeeded {
		return errKeyDeleted
	}
	p.header = r.Header
	return nil
}

// release deletes the session's key if it still exists, and returns the header of the response.
func (p *position) release(ctx context.Context) (*pb.ResponseHeader, error) {
	header, err := p.session.remove(ctx, p.createdAt(p.rev))
	if err == nil {
		p.rev = 0
	}
	return header, err
}

// createdAt returns a condition that is true while the session's key has the create revision rev. If rev
// is 0, the condition must never be true (invariant P5 of [position]). A missing key has the create
// revision 0, so createdAt compares with -1 in that case.
func (p *position) createdAt(rev int64) clientv3.Cmp {
	if rev == 0 {
		rev = -1
	}
	return clientv3.Compare(clientv3.CreateRevision(p.key), "=", rev)
}

// newestKey returns an operation that reads the most recently created key in the queue.
func (p *position) newestKey(opts ...clientv3.OpOption) clientv3.Op {
	opts = append(clientv3.WithLastCreate(), opts...)
	return clientv3.OpGet(p.prefix, append(opts, clientv3.WithKeysOnly())...)
}

func firstKey(r *clientv3.TxnResponse) string {
	if found := r.Responses[0].GetResponseRange().Kvs; len(found) > 0 {
		return string(found[0].Key)
	}
	return ""
}

// tryAcquire takes the lock if the queue is empty, or if the session's key is already at its head.
// Otherwise it returns ErrLocked.
func (p *position) tryAcquire(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err // nothing has been sent, so there is no key to withdraw
	}
	if err := p.session.waitRemoved(ctx, p.key); err != nil {
		return err
	}

	empty := clientv3.Compare(clientv3.CreateRevision(p.prefix), "=", 0).WithPrefix()
	r, err := p.session.client.Txn(ctx).If(empty).
		Then(clientv3.OpPut(p.key, "", clientv3.WithLease(p.session.lease))).
		Else(clientv3.OpGet(p.prefix, clientv3.WithFirstCreate()...)).Commit()
	if err != nil {
		p.withdraw(ctx, 0)
		return err
	}
	if r.Succeeded {
		p.rev, p.header = r.Header.Revision, r.Header
		return nil
	}

	first := r.Responses[0].GetResponseRange().Kvs[0]
	if string(first.Key) != p.key {
		return ErrLocked
	}
	p.rev, p.header = first.CreateRevision, r.Header
	return nil
}

// waitDeleted waits for key to be deleted after revision rev. It may return nil early if the watch is
// interrupted, which is harmless because the waiter reads the queue again in any case.
func waitDeleted(ctx context.Context, client *clientv3.Client, key string, rev int64) error {
	notDeleted := func(_ *pb.ResponseHeader, e *clientv3.Event) bool { return e.Type != clientv3.EventTypeDelete }
	return watch(ctx, client, key, rev, notDeleted, clientv3.WithFilterPut())
}

// watch calls report for each event on key after revision rev, and returns nil once report returns false.
// It also returns nil when the caller should read the keys again and start over. That is the case after
// a compaction, and when the member has lost its leader, since another member may still have a leader.
// Unless the cause is a compaction, watch pauses first, because the next watch may fail just as quickly.
func watch(
	ctx context.Context, client *clientv3.Client, key string, rev int64,
	report func(*pb.ResponseHeader, *clientv3.Event) bool, opts ...clientv3.OpOption,
) error {
	ctx, cancel := context.WithCancel(clientv3.WithRequireLeader(ctx))
	defer cancel()

	for r := range client.Watch(ctx, key, append(opts, clientv3.WithRev(rev+1))...) {
		switch err := r.Err(); {
		case errors.Is(err, rpctypes.ErrCompacted):
			return nil
		case err != nil && !errors.Is(err, rpctypes.ErrNoLeader):
			return err
		}
		for _, e := range r.Events {
			if !report(r.Header, e) {
				return nil
			}
		}
	}

	pause(ctx)
	return ctx.Err()
}
