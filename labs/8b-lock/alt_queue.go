//go:build ignore

// This is an alternative solution to lab 8B, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package concurrency

// release deletes the session's key if it still exists, and returns the header of the response. This
// version returns early if the deletion fails.
func (p *position) release(ctx context.Context) (*pb.ResponseHeader, error) {
	header, err := p.session.remove(ctx, p.createdAt(p.rev))
	if err != nil {
		return nil, err
	}
	p.rev = 0
	return header, nil
}

// tryAcquire takes the lock without waiting, or returns ErrLocked. This version reads the oldest key in
// both branches of the transaction, and then checks whether that key is the session's own.
func (p *position) tryAcquire(ctx context.Context) error {
	if ctx.Err() != nil || p.session.waitRemoved(ctx, p.key) != nil {
		return ctx.Err()
	}

	oldest := clientv3.OpGet(p.prefix, clientv3.WithFirstCreate()...)
	r, err := p.session.client.Txn(ctx).If(clientv3.Compare(clientv3.Version(p.prefix).WithPrefix(), "<", 1)).
		Then(clientv3.OpPut(p.key, "", clientv3.WithLease(p.session.lease)), oldest).Else(oldest).Commit()
	if err != nil {
		p.withdraw(ctx, 0)
		return err
	}
	if kv := r.Responses[len(r.Responses)-1].GetResponseRange().Kvs[0]; string(kv.Key) == p.key {
		p.rev, p.header = kv.CreateRevision, r.Header
		return nil
	}
	return ErrLocked
}

// look finds the key just ahead of the session's key in the queue of waiters. This version reads the
// whole queue with a single Get instead of a transaction.
func (p *position) look(ctx context.Context, rev int64) (view, error) {
	oldestFirst := clientv3.WithSort(clientv3.SortByCreateRevision, clientv3.SortAscend)
	r, err := p.session.client.Get(ctx, p.prefix, clientv3.WithPrefix(), oldestFirst)
	if err != nil {
		return view{rev: rev}, err
	}
	v := view{header: r.Header, rev: rev}
	for _, kv := range r.Kvs {
		if string(kv.Key) == p.key && kv.CreateRevision == rev {
			return v, nil
		}
		v.ahead = string(kv.Key)
	}
	return view{}, nil
}

// waitDeleted waits until key is deleted. This version skips put events in its callback, instead of
// having the server filter them out.
func waitDeleted(ctx context.Context, client *clientv3.Client, key string, rev int64) error {
	return watch(ctx, client, key, rev, func(_ *pb.ResponseHeader, e *clientv3.Event) bool {
		return e.Type == clientv3.EventTypePut
	})
}
