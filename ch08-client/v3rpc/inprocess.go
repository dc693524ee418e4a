package v3rpc

import (
	"context"

	"google.golang.org/grpc"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/ch07-server/auth"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/stub"
)

// newInProcessClient returns a client that calls the server directly, without a network. Locks and
// elections are implemented in the client library, and this client lets the server run that same code
// for the Lock and Election services. It supports only the methods that locks and elections need.
//
// The client's calls are validated by kvServer like any other call, and are authorized with the
// credentials in their context. The client's background work stops when the stopping channel is closed.
func newInProcessClient(
	kv *kvServer, lessor Lessor, watchable mvcc.Watchable, authorizer Authorizer, stopping <-chan struct{},
) *clientv3.Client {
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		<-stopping
		cancel()
	}()

	c := clientv3.NewCtxClient(ctx)
	c.KV = clientv3.NewKVFromKVClient(inProcessKV{server: kv})
	c.Lease = inProcessLease{lessor: lessor}
	c.Watcher = inProcessWatcher{hdr: &kv.hdr, watchable: watchable, authorizer: authorizer}
	return c
}

type inProcessKV struct {
	stub.KVClient // the other methods are never called
	server        *kvServer
}

func (k inProcessKV) Range(ctx context.Context, r *pb.RangeRequest, _ ...grpc.CallOption) (*pb.RangeResponse, error) {
	resp, err := k.server.Range(ctx, r)
	if err != nil {
		return nil, err
	}
	return resp.Proto()
}

func (k inProcessKV) DeleteRange(
	ctx context.Context, r *pb.DeleteRangeRequest, _ ...grpc.CallOption,
) (*pb.DeleteRangeResponse, error) {
	return k.server.DeleteRange(ctx, r)
}

func (k inProcessKV) Txn(ctx context.Context, r *pb.TxnRequest, _ ...grpc.CallOption) (*pb.TxnResponse, error) {
	return k.server.Txn(ctx, r)
}

type inProcessLease struct {
	clientv3.Lease
	lessor Lessor
}

func (l inProcessLease) Grant(ctx context.Context, ttl int64) (*clientv3.LeaseGrantResponse, error) {
	r, err := l.lessor.LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: ttl})
	if err != nil {
		return nil, togRPCError(err)
	}
	return &clientv3.LeaseGrantResponse{
		ResponseHeader: r.Header,
		ID:             clientv3.LeaseID(r.ID),
		TTL:            r.TTL,
		Error:          r.Error,
	}, nil
}

type inProcessWatcher struct {
	clientv3.Watcher
	hdr        *header
	watchable  mvcc.Watchable
	authorizer Authorizer
}

// Watch delivers events until ctx is done, the events are compacted, or the caller loses permission
// to read the keys. Watch ignores the filter options. It checks the permission before the first events,
// and again whenever users or roles have changed. As with the Watch service, a watch that was started
// while authentication was off keeps running when authentication is enabled.
func (w inProcessWatcher) Watch(ctx context.Context, key string, opts ...clientv3.OpOption) clientv3.WatchChan {
	op := clientv3.OpGet(key, opts...)
	out := make(chan clientv3.WatchResponse)
	keys := interval.New(op.KeyBytes(), op.RangeBytes())
	var authVersion auth.Version // at the last permission check, or 0 before the first
	predatesAuth := !w.authorizer.AuthEnabled()
	stream := w.watchable.NewWatchStream()
	_, err := stream.Watch(keys, mvcc.WatchOptions{StartRev: op.Rev()})

	go func() {
		defer close(out)
		defer stream.Close()

		for err == nil {
			select {
			case <-ctx.Done():
				return
			case <-stream.Chan():
			}

			responses := stream.Take()
			if now := w.authorizer.AuthVersion(); now != authVersion && !predatesAuth {
				authVersion = now
				if w.authorizer.MayRead(ctx, keys) != nil {
					return // the caller will get the error when it reads the keys again
				}
			}

			for _, r := range responses {
				report, err := w.report(r)
				if err != nil {
					return
				}
				select {
				case out <- report:
				case <-ctx.Done():
					return
				}
			}
		}
	}()
	return out
}

// report converts a response from the store to the client's type, decoding its events.
func (w inProcessWatcher) report(r mvcc.WatchResponse) (clientv3.WatchResponse, error) {
	report := clientv3.WatchResponse{
		Header:          w.hdr.identify(&pb.ResponseHeader{Revision: r.Revision}),
		CompactRevision: r.CompactRevision,
		Canceled:        r.CompactRevision != 0,
	}
	for _, raw := range r.Events {
		e, err := raw.Decode()
		if err != nil {
			return report, err
		}
		report.Events = append(report.Events, e)
	}
	return report, nil
}
