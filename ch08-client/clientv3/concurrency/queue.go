package concurrency

import (
	"context"
	"errors"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// position is where a session stands in the queue below a prefix.
//
//	P1  A session becomes the owner only by a read of the queue: one transaction that finds its key, with
//	    the create revision that it was given, and no older key.
//	P2  A position is lost with its key. The session then joins again at the end of the queue,
//	    unless it has ended.
//	P3  A call that does not end as the owner leaves no key in the queue. (Only a request
//	    without a response may still arrive after the removal. Its key stays until the session ends,
//	    or until the session takes this lock again and releases it.)
//	P4  A waiter watches one key, the one before its own, and reads once when it is deleted.
//	P5  The condition of a position that is not the owner's is never true.
type position struct {
	session     *Session
	prefix, key string

	// Set for the owner:
	rev    int64 // create revision of key; 0: not the owner
	header *pb.ResponseHeader
}

func newPosition(s *Session, name string) position {
	prefix := name + "/"
	return position{session: s, prefix: prefix, key: keyOf(prefix, s.lease)}
}

// view is the result of one transaction that reads the queue, for one position in it.
type view struct {
	header *pb.ResponseHeader
	rev    int64  // create revision of the position's key; 0: it does not exist
	ahead  string // the newest of the older keys; "": there is none
}

// step is the next step of a waiter.
type step int

const (
	join step = iota // put a key at the end of the queue
	wait             // until the key ahead is deleted, then read again
	own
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

// acquire waits until the position is the owner's. value is written to its key.
func (p *position) acquire(ctx context.Context, value string) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	bound, cancel := p.session.withSession(ctx)
	defer cancel()
	v, err := p.waitForTurn(bound, value)
	if err == nil {
		p.rev, p.header = v.rev, v.header
		return nil
	}
	p.withdraw(ctx, v.rev)
	return p.session.reason(ctx, err)
}

// withdraw removes the key of a call that did not become the owner (P3), but not the key of an earlier
// call that did. If necessary it continues in the background.
//
// joined is the create revision of the key, or 0 if it is not known because the call had no response. If
// known it is the condition: a late copy of this request may arrive when the session has a new key.
func (p *position) withdraw(ctx context.Context, joined int64) {
	there := clientv3.Compare(clientv3.CreateRevision(p.key), ">", p.rev)
	if joined > p.rev {
		there = p.createdAt(joined)
	}
	_, _ = p.session.remove(ctx, there)
}

// waitForTurn executes one step after the other until the session is the owner, or one fails. After an
// error the view has the revision of the session's key, if it is known.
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
				err = ErrSessionExpired // its lease has ended, and with it the key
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

// join puts the session's key at the end of the queue, or finds it there. So it may be retried without
// a response.
func (p *position) join(ctx context.Context, value string) (view, error) {
	lasting, cancel := withGracePeriod(ctx)
	defer cancel()
	for {
		r, err := p.session.client.Txn(lasting).
			If(clientv3.Compare(clientv3.CreateRevision(p.key), "=", 0)).
			Then(p.newestKey(), clientv3.OpPut(p.key, value, clientv3.WithLease(p.session.lease))).
			Else(clientv3.OpGet(p.key)).Commit()
		switch {
		case mayHaveTakenEffect(err) && pause(ctx):
			continue
		case err != nil:
			return view{}, err
		case r.Succeeded:
			return view{header: r.Header, rev: r.Header.Revision, ahead: firstKey(r)}, nil
		}
		found := r.Responses[0].GetResponseRange().Kvs[0]
		v, err := p.look(ctx, found.CreateRevision)
		if err == nil && v.rev != 0 && string(found.Value) != value {
			err = p.write(ctx, v.rev, value)
			if err == errKeyDeleted {
				return view{}, nil
			}
		}
		return v, err
	}
}

// look reads which key is before the session's, if that is still the one created at rev.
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

// errKeyDeleted is returned by write if the key does not exist any more.
var errKeyDeleted = errors.New("the key in the queue was deleted")

// write replaces the value of the session's key. It is sent once, because a late copy would restore an
// old value.
func (p *position) write(ctx context.Context, rev int64, value string) error {
	r, err := p.session.client.Txn(ctx).If(p.createdAt(rev)).
		Then(clientv3.OpPut(p.key, value, clientv3.WithLease(p.session.lease))).Commit()
	if err == nil && !r.Succeeded {
		return errKeyDeleted
	}
	return err
}

// release removes the session's key. found is false if it was deleted before.
func (p *position) release(ctx context.Context) (found bool, err error) {
	found, err = p.session.remove(ctx, p.createdAt(p.rev))
	if err == nil {
		p.rev = 0
	}
	return found, err
}

// createdAt is true while the session's key is the one created at rev. A missing key has create
// revision 0, so that cannot be the condition (P5).
func (p *position) createdAt(rev int64) clientv3.Cmp {
	if rev == 0 {
		rev = -1
	}
	return clientv3.Compare(clientv3.CreateRevision(p.key), "=", rev)
}

// newestKey returns a read of the key that was created last.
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

// tryAcquire takes the lock if the queue is empty, or if the session is the owner already.
func (p *position) tryAcquire(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err // BEFORE there is a key to withdraw
	}
	if err := p.session.waitRemoved(ctx, p.key); err != nil {
		return err
	}
	empty := clientv3.Compare(clientv3.CreateRevision(p.prefix), "=", 0).WithPrefix()
	bound, cancel := p.session.withSession(ctx)
	defer cancel()
	r, err := p.session.client.Txn(bound).If(empty).
		Then(clientv3.OpPut(p.key, "", clientv3.WithLease(p.session.lease))).
		Else(clientv3.OpGet(p.prefix, clientv3.WithFirstCreate()...)).Commit()
	if err != nil {
		p.withdraw(ctx, 0)
		return p.session.reason(ctx, err)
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

// waitDeleted returns when a key is deleted after a revision. It may return early when the watch ends;
// the waiter reads the queue again anyway.
func waitDeleted(ctx context.Context, client *clientv3.Client, key string, rev int64) error {
	notDeleted := func(_ *pb.ResponseHeader, e *clientv3.Event) bool { return e.Type != clientv3.EventTypeDelete }
	return watch(ctx, client, key, rev, notDeleted, clientv3.WithFilterPut())
}

// watch reports events of a key after a revision until report returns false. It also returns nil if
// the watch has to be created again: after a compaction, or because its member has lost the leader and
// another one may have it.
func watch(
	ctx context.Context, client *clientv3.Client, key string, rev int64,
	report func(*pb.ResponseHeader, *clientv3.Event) bool, opts ...clientv3.OpOption,
) error {
	ctx, cancel := context.WithCancel(clientv3.WithRequireLeader(ctx))
	defer cancel()
	for r := range client.Watch(ctx, key, append(opts, clientv3.WithRev(rev+1))...) {
		switch err := r.Err(); {
		case errors.Is(err, rpctypes.ErrCompacted), errors.Is(err, rpctypes.ErrNoLeader):
			return nil
		case err != nil:
			return err
		}
		for _, e := range r.Events {
			if !report(r.Header, e) {
				return nil
			}
		}
	}
	return ctx.Err()
}
