package namespace

import (
	"context"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/v3rpctest"
)

func soon(t *testing.T) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	t.Cleanup(cancel)
	return ctx
}

// A namespace adds its prefix to the key and the range end of a request, and strips it from the keys of a
// response. A range without an end stops at "app0", the first key after the namespace, because "0" follows "/".
func TestTheWorkedExample(t *testing.T) {
	p := prefix("app/")
	for _, c := range []struct{ op, sent clientv3.Op }{
		{clientv3.OpPut("a", "1"), clientv3.OpPut("app/a", "1")},
		{clientv3.OpGet("a", clientv3.WithRange("c")), clientv3.OpGet("app/a", clientv3.WithRange("app/c"))},
		{clientv3.OpGet("b", clientv3.WithFromKey()), clientv3.OpGet("app/b", clientv3.WithRange("app0"))},
	} {
		got := p.op(c.op)
		require.Equal(t, string(c.sent.KeyBytes()), string(got.KeyBytes()))
		require.Equal(t, string(c.sent.RangeBytes()), string(got.RangeBytes()))
	}
	kv := &mvccpb.KeyValue{Key: []byte("app/a")}
	p.strip(kv, nil)
	require.Equal(t, "a", string(kv.Key))
}

// TestANamespaceBehavesLikeAClusterOfItsOwn executes the same operations in a store of their own and in a
// namespace of a shared store. The shared store has other keys directly before and after the namespace. Every
// response, error and event has to be the same (invariants N1 and N2 of the type prefix).
func TestANamespaceBehavesLikeAClusterOfItsOwn(t *testing.T) {
	ctx := soon(t)
	for _, p := range []string{"app/", "\xff", "a\xff\xff", "\x00", "a\x00"} {
		t.Run(fmt.Sprintf("%q", p), func(t *testing.T) {
			alone, shared := v3rpctest.Client(t, v3rpctest.Start(t)), v3rpctest.Client(t, v3rpctest.Start(t))
			neighbors := neighbors(p)
			for _, key := range neighbors {
				_, err := shared.Put(ctx, key, "neighbor")
				require.NoError(t, err)
				_, err = alone.Put(ctx, "gone", "") // Keep both stores at the same revision.
				require.NoError(t, err)
			}
			_, err := alone.Delete(ctx, "gone")
			require.NoError(t, err)
			_, err = shared.Put(ctx, neighbors[0], "neighbor")
			require.NoError(t, err)

			below := NewKV(shared, p)
			watcher := NewWatcher(shared.Watcher, p)
			all := []clientv3.OpOption{clientv3.WithFromKey(), clientv3.WithPrevKV()}
			one, two := alone.Watch(ctx, "", all...), watcher.Watch(ctx, "", all...)
			rnd := rand.New(rand.NewPCG(1, 2))
			for range 300 {
				op := randomOp(rnd, 2)
				want, wantErr := alone.Do(ctx, op)
				got, gotErr := below.Do(ctx, op)
				require.Equal(t, wantErr, gotErr, "%+v", op)
				require.Equal(t, visible(want), visible(got), "N1: the same keys as in a separate store: %+v", op)
			}
			_, err = alone.Put(ctx, "last", "")
			require.NoError(t, err)
			_, err = below.Put(ctx, "last", "")
			require.NoError(t, err)
			require.Equal(t, events(one, "last"), events(two, "last"))
			require.NoError(t, watcher.Close())

			r, err := shared.Get(ctx, "", clientv3.WithPrefix())
			require.NoError(t, err)
			unharmed := 0
			for _, kv := range r.Kvs {
				if string(kv.Value) == "neighbor" {
					unharmed++
				}
			}
			require.Equal(t, len(neighbors), unharmed, "no range reaches beyond the prefix")
		})
	}
}

// neighbors returns p, and the keys directly before and after those that begin with p.
func neighbors(p string) (keys []string) {
	if end := clientv3.GetPrefixRangeEnd(p); end != "\x00" {
		keys = append(keys, end)
	}
	if len(p) > 1 {
		keys = append(keys, p[:len(p)-1])
	}
	return append(keys, p)
}

var someKeys = []string{"", "\x00", "a", "a\x00", "b", "b\xff", "\xff", "\xff\xff"}

func randomOp(rnd *rand.Rand, depth int) clientv3.Op {
	key, end := someKeys[rnd.IntN(len(someKeys))], someKeys[rnd.IntN(len(someKeys))]
	nested := depth < 2
	if key == "" && nested {
		key = "a" // in a transaction, the empty key stands for the prefix itself (N2)
	}
	ranges := []clientv3.OpOption{
		clientv3.WithRange(end), clientv3.WithPrefix(), clientv3.WithFromKey(), clientv3.WithRange(""),
	}
	which := ranges[rnd.IntN(len(ranges))]
	switch n := rnd.IntN(10); {
	case n < 4:
		return clientv3.OpPut(key, fmt.Sprint(rnd.IntN(3)), clientv3.WithPrevKV())
	case n < 7:
		return clientv3.OpGet(key, which, clientv3.WithLimit(int64(rnd.IntN(4))))
	case n < 8 || depth == 0:
		return clientv3.OpDelete(key, which, clientv3.WithPrevKV())
	}
	if key == "" {
		key = "a"
	}
	cmp := clientv3.Compare(clientv3.Value(key), "=", fmt.Sprint(rnd.IntN(3)))
	if rnd.IntN(2) == 0 {
		cmp = clientv3.Compare(clientv3.Version(key), ">", 0).WithRange(end)
	}
	thenOps := []clientv3.Op{randomOp(rnd, depth-1), randomOp(rnd, 0)}
	elseOps := []clientv3.Op{randomOp(rnd, depth-1)}
	return clientv3.OpTxn([]clientv3.Cmp{cmp}, thenOps, elseOps)
}

// visible encodes a response without the fields that differ between clusters.
func visible(r clientv3.OpResponse) string {
	var m proto.Message
	switch {
	case r.Get() != nil:
		m = (*pb.RangeResponse)(r.Get())
	case r.Put() != nil:
		m = (*pb.PutResponse)(r.Put())
	case r.Del() != nil:
		m = (*pb.DeleteRangeResponse)(r.Del())
	case r.Txn() != nil:
		m = (*pb.TxnResponse)(r.Txn())
	default:
		return "nothing"
	}
	type withHeader interface{ GetHeader() *pb.ResponseHeader }
	h := m.(withHeader).GetHeader()
	h.ClusterId, h.MemberId, h.RaftTerm = 0, 0, 0
	b, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		return err.Error()
	}
	return string(b)
}

func events(w clientv3.WatchChan, last string) (lines []string) {
	for r := range w {
		for _, e := range r.Events {
			lines = append(lines, fmt.Sprintf("%s %q=%q at %d, was %q=%q",
				e.Type, e.Kv.Key, e.Kv.Value, e.Kv.ModRevision, e.PrevKv.GetKey(), e.PrevKv.GetValue()))
			if string(e.Kv.Key) == last {
				return lines
			}
		}
	}
	return append(lines, "ended")
}

func TestALeaseListsOnlyKeysInTheNamespace(t *testing.T) {
	ctx := soon(t)
	client := v3rpctest.Client(t, v3rpctest.Start(t))
	below := NewLease(client, "in/")
	lease, err := below.Grant(ctx, 60)
	require.NoError(t, err)
	for _, key := range []string{"in/a", "outside"} {
		_, err = client.Put(ctx, key, "", clientv3.WithLease(lease.ID))
		require.NoError(t, err)
	}
	r, err := below.TimeToLive(ctx, lease.ID, clientv3.WithAttachedKeys())
	require.NoError(t, err)
	require.Equal(t, [][]byte{[]byte("a")}, r.Keys)
}

// The channel of a watch in a namespace is closed when its context is canceled or when the Watcher is closed.
// Otherwise the empty loops would never end. A watch that is started after Close gets a closed channel.
func TestWatchesEnd(t *testing.T) {
	ctx, cancel := context.WithCancel(soon(t))
	client := v3rpctest.Client(t, v3rpctest.Start(t))
	client.Watcher = NewWatcher(client.Watcher, "in/") // as the package comment shows
	client.KV = NewKV(client.KV, "in/")
	ended := client.Watch(ctx, "a")
	unread := client.Watch(soon(t), "a")
	_, err := client.Put(ctx, "a", "1")
	require.NoError(t, err)
	require.Equal(t, "a", string((<-ended).Events[0].Kv.Key))
	cancel()
	for range ended {
	}
	require.NoError(t, client.Watcher.Close(), "Close returns even if events have not been read")
	for range unread {
	}
	_, open := <-client.Watch(context.Background(), "a")
	require.False(t, open)
}
