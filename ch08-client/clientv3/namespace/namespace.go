// Package namespace lets a program use the keys below a prefix as if it had the whole cluster: it
// writes "a" and the cluster stores "app/a". So several programs can share a cluster.
//
//	client.KV = namespace.NewKV(client.KV, "app/")
//	client.Watcher = namespace.NewWatcher(client.Watcher, "app/")
//	client.Lease = namespace.NewLease(client.Lease, "app/")
//
// A worked example with the prefix "app/": the program's request, and the one that is sent.
//
//	Put a=1                    Put app/a=1
//	Get [a, c)                 Get [app/a, app/c)
//	Get b and all after it     Get [app/b, app0)      "0" is the byte after "/"
//	event app/a=1              event a=1
//
// The last key of the program is the last one with the prefix, not the cluster's last.
//
// Limits: this does not protect the keys. Code with the client itself reaches every key; use
// permissions for the prefix (etcdctl role grant-permission --prefix) to separate programs. Revisions,
// compactions and leases are those of the whole cluster: a program can revoke the leases of others,
// and a compaction removes the history of all.
package namespace

import (
	"bytes"
	"context"
	"sync"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch08-client/clientv3"
)

// prefix translates between the program's keys and the cluster's.
//
//	N1  [key, end) below the prefix contains the same keys as [key, end) in a cluster without
//	    other keys. No range reaches beyond the prefix.
//	N2  An empty key stays empty. Otherwise it would be the prefix itself, which is not a key of
//	    the program.
type prefix string

// key adds the prefix, but not to an empty key (N2).
func (p prefix) key(k []byte) []byte {
	if len(k) == 0 {
		return nil
	}
	return append([]byte(p), k...)
}

// end translates the end of a range: empty means one key, a zero byte all keys from the key on.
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

// strip removes the prefix from the keys of a response, in place. kvs may hold nil.
func (p prefix) strip(kvs ...*mvccpb.KeyValue) {
	for _, kv := range kvs {
		if kv != nil {
			kv.Key = bytes.TrimPrefix(kv.Key, []byte(p))
		}
	}
}

// kv sends every request with Do, so that keys are translated in one place.
type kv struct {
	clientv3.KV
	prefix prefix
}

// NewKV returns a KV of the keys below prefix. It changes the responses of inner in place, so inner must
// not keep them.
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

// stripTxn removes the prefix from the responses of a transaction, and of nested ones.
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
	ctx     context.Context // ends with Close
	cancel  context.CancelFunc
	mu      sync.Mutex // orders running.Go against Close
	running sync.WaitGroup
}

// NewWatcher returns a Watcher of the keys below prefix. Its Close closes inner, so pass it
// client.Watcher, not the client.
func NewWatcher(inner clientv3.Watcher, p string) clientv3.Watcher {
	w := &watcher{Watcher: inner, prefix: prefix(p)}
	w.ctx, w.cancel = context.WithCancel(context.Background())
	return w
}

func (w *watcher) Watch(ctx context.Context, key string, opts ...clientv3.OpOption) clientv3.WatchChan {
	asked := clientv3.OpGet(key, opts...) // only to get the key and range from the options
	from, end := asked.KeyBytes(), w.prefix.end(asked.RangeBytes())
	if len(from) == 0 {
		from = []byte{0} // a server replaces the empty key of a watch by this one
	}
	opts = append(opts[:len(opts):len(opts)], clientv3.WithRange(string(end)))
	inner := w.Watcher.Watch(ctx, string(w.prefix.key(from)), opts...)

	w.mu.Lock()
	defer w.mu.Unlock()
	if w.ctx.Err() != nil {
		return inner // which is closed and returns the error
	}
	out := make(chan clientv3.WatchResponse)
	w.running.Go(func() { w.pass(ctx, inner, out) })
	return out
}

// pass forwards the events of inner. It ends with inner, which ends with ctx or with the watcher; then
// it does not wait for a caller that has stopped reading.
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

// NewLease returns a Lease that lists only the keys below prefix. The leases are those of the cluster.
func NewLease(inner clientv3.Lease, p string) clientv3.Lease { return &lease{inner, []byte(p)} }

// TimeToLive omits keys outside the prefix.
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
