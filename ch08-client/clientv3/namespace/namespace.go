// Package namespace confines a client to the keys under a prefix, so that several programs can share a
// cluster. The program writes "a", and the cluster stores "app/a".
//
//	client.KV = namespace.NewKV(client.KV, "app/")
//	client.Watcher = namespace.NewWatcher(client.Watcher, "app/")
//	client.Lease = namespace.NewLease(client.Lease, "app/")
//
// With the prefix "app/", the left column is what the program sees and the right is what the cluster sees:
//
//	Put a=1                    Put app/a=1
//	Get [a, c)                 Get [app/a, app/c)
//	Get b and all after it     Get [app/b, app0)      "0" is the byte after "/"
//	event app/a=1              event a=1
//
// An open-ended range stops at the last key that has the prefix.
//
// A namespace is a convenience, not a security boundary, since code that has the underlying client can
// reach every key. To isolate programs, also grant permissions by prefix (etcdctl role grant-permission
// --prefix). Revisions, compactions and leases still belong to the whole cluster. One program can revoke
// another's leases, and a compaction discards everyone's history.
package namespace

import (
	"bytes"
	"context"
	"sync"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// prefix translates between the keys that the program sees and the keys that the cluster stores.
//
//	N1  A translated range covers the same keys that the original would cover if the program had the
//	    cluster to itself. The translated range never extends beyond the prefix.
//	N2  A get, put or delete with an empty key is rejected as usual. In a transaction or a watch, the
//	    empty key stands for the prefix itself, as in etcd's package.
type prefix string

// key returns k with the prefix added.
func (p prefix) key(k []byte) []byte { return append([]byte(p), k...) }

// end translates the end of a range. An empty end, meaning a single key, stays empty. "\x00", meaning no
// upper bound, becomes the end of the range of keys that have the prefix (invariant N1 of [prefix]).
func (p prefix) end(end []byte) []byte {
	switch {
	case len(end) == 0:
		return nil
	case len(end) == 1 && end[0] == 0:
		return []byte(clientv3.GetPrefixRangeEnd(string(p)))
	}
	return append([]byte(p), end...)
}

func (p prefix) op(op clientv3.Op) clientv3.Op {
	if op.IsTxn() {
		cmps, thenOps, elseOps := op.Txn()
		return clientv3.OpTxn(p.cmps(cmps), p.ops(thenOps), p.ops(elseOps))
	}
	op.WithRangeBytes(p.end(op.RangeBytes()))
	op.WithKeyBytes(p.key(op.KeyBytes()))
	return op
}

func (p prefix) ops(ops []clientv3.Op) []clientv3.Op {
	out := make([]clientv3.Op, 0, len(ops))
	for _, op := range ops {
		out = append(out, p.op(op))
	}
	return out
}

func (p prefix) cmps(cmps []clientv3.Cmp) []clientv3.Cmp {
	out := make([]clientv3.Cmp, 0, len(cmps))
	for _, c := range cmps {
		c = c.WithRange(string(p.end(c.RangeBytes())))
		c.WithKeyBytes(p.key(c.KeyBytes()))
		out = append(out, c)
	}
	return out
}

// strip removes the prefix from the keys in kvs, in place. It skips nil entries.
func (p prefix) strip(kvs ...*mvccpb.KeyValue) {
	for _, kv := range kvs {
		if kv != nil {
			kv.Key = bytes.TrimPrefix(kv.Key, []byte(p))
		}
	}
}

// kv wraps a KV. All key operations go through its Do method, so keys are translated in one place.
type kv struct {
	clientv3.KV
	prefix prefix
}

// NewKV returns a KV that adds the prefix p to keys in requests, and removes it from keys in responses.
// It modifies inner's responses in place, so inner must not retain them.
func NewKV(inner clientv3.KV, p string) clientv3.KV { return &kv{inner, prefix(p)} }

func (k *kv) Put(ctx context.Context, key, val string, opts ...clientv3.OpOption) (*clientv3.PutResponse, error) {
	r, err := k.Do(ctx, clientv3.OpPut(key, val, opts...))
	return r.Put(), err
}

func (k *kv) Get(ctx context.Context, key string, opts ...clientv3.OpOption) (*clientv3.GetResponse, error) {
	r, err := k.Do(ctx, clientv3.OpGet(key, opts...))
	return r.Get(), err
}

func (k *kv) Delete(ctx context.Context, key string, opts ...clientv3.OpOption) (*clientv3.DeleteResponse, error) {
	r, err := k.Do(ctx, clientv3.OpDelete(key, opts...))
	return r.Del(), err
}

func (k *kv) Do(ctx context.Context, op clientv3.Op) (clientv3.OpResponse, error) {
	if len(op.KeyBytes()) == 0 && !op.IsTxn() {
		return clientv3.OpResponse{}, rpctypes.ErrEmptyKey
	}
	r, err := k.KV.Do(ctx, k.prefix.op(op))
	if err != nil {
		return clientv3.OpResponse{}, err
	}

	switch {
	case r.Get() != nil:
		k.prefix.strip(r.Get().Kvs...)
	case r.Put() != nil:
		k.prefix.strip(r.Put().PrevKv)
	case r.Del() != nil:
		k.prefix.strip(r.Del().PrevKvs...)
	case r.Txn() != nil:
		k.prefix.stripTxn((*pb.TxnResponse)(r.Txn()))
	}
	return r, nil
}

// stripTxn removes the prefix from all keys in the response to a transaction, including nested ones.
func (p prefix) stripTxn(r *pb.TxnResponse) {
	for _, op := range r.Responses {
		p.strip(op.GetResponseRange().GetKvs()...)
		p.strip(op.GetResponsePut().GetPrevKv())
		p.strip(op.GetResponseDeleteRange().GetPrevKvs()...)
		if inner := op.GetResponseTxn(); inner != nil {
			p.stripTxn(inner)
		}
	}
}

func (k *kv) Txn(ctx context.Context) clientv3.Txn { return clientv3.NewTxn(ctx, k) }

type watcher struct {
	clientv3.Watcher
	prefix  prefix
	ctx     context.Context // canceled by Close
	cancel  context.CancelFunc
	mu      sync.Mutex // keeps goroutines from being started after Close
	running sync.WaitGroup
}

// NewWatcher returns a Watcher for the keys under the prefix p. Closing the returned Watcher also closes
// inner, so pass client.Watcher rather than the client itself.
func NewWatcher(inner clientv3.Watcher, p string) clientv3.Watcher {
	w := &watcher{Watcher: inner, prefix: prefix(p)}
	w.ctx, w.cancel = context.WithCancel(context.Background())
	return w
}

func (w *watcher) Watch(ctx context.Context, key string, opts ...clientv3.OpOption) clientv3.WatchChan {
	asked := clientv3.OpGet(key, opts...) // applies the options, to find out which range they select
	end := w.prefix.end(asked.RangeBytes())
	opts = append(opts[:len(opts):len(opts)], clientv3.WithRange(string(end)))
	inner := w.Watcher.Watch(ctx, string(w.prefix)+key, opts...)

	w.mu.Lock()
	defer w.mu.Unlock()
	if w.ctx.Err() != nil {
		return inner // the inner watcher is closed too, and so is its channel
	}
	out := make(chan clientv3.WatchResponse)
	w.running.Go(func() { w.pass(ctx, inner, out) })
	return out
}

// pass forwards responses from inner to out, removing the prefix from their keys, until inner is closed.
// Once ctx is done or the watcher is closed, pass no longer blocks on out, because the caller of Watch
// may have stopped reading.
func (w *watcher) pass(ctx context.Context, inner clientv3.WatchChan, out chan<- clientv3.WatchResponse) {
	defer close(out)
	for r := range inner {
		for _, e := range r.Events {
			w.prefix.strip(e.Kv, e.PrevKv)
		}
		select {
		case out <- r:
		case <-ctx.Done():
		case <-w.ctx.Done():
		}
	}
}

func (w *watcher) Close() error {
	w.mu.Lock()
	w.cancel()
	w.mu.Unlock()
	err := w.Watcher.Close()
	w.running.Wait()
	return err
}

type lease struct {
	clientv3.Lease
	prefix []byte
}

// NewLease returns a Lease whose TimeToLive lists only the keys under the prefix p. The leases themselves
// are shared with the whole cluster.
func NewLease(inner clientv3.Lease, p string) clientv3.Lease { return &lease{inner, []byte(p)} }

// TimeToLive removes the prefix from the lease's keys, and omits keys that do not have the prefix.
func (l *lease) TimeToLive(
	ctx context.Context, id clientv3.LeaseID, opts ...clientv3.LeaseOption,
) (*clientv3.LeaseTimeToLiveResponse, error) {
	r, err := l.Lease.TimeToLive(ctx, id, opts...)
	if err != nil {
		return nil, err
	}

	var inside [][]byte
	for _, key := range r.Keys {
		if rest, ok := bytes.CutPrefix(key, l.prefix); ok {
			inside = append(inside, rest)
		}
	}
	r.Keys = inside
	return r, nil
}
