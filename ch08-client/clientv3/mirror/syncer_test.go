package mirror

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/ch08-client/v3rpc/v3rpctest"
)

func soon(t *testing.T) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	t.Cleanup(cancel)
	return ctx
}

func fill(t *testing.T, client *clientv3.Client, n int, value string) {
	t.Helper()
	for i := 0; i < n; i += 100 {
		var ops []clientv3.Op
		for j := i; j < min(n, i+100); j++ {
			ops = append(ops, clientv3.OpPut(fmt.Sprintf("k%05d", j), value))
		}
		_, err := client.Txn(soon(t)).Then(ops...).Commit()
		require.NoError(t, err)
	}
}

// TestBaseAndUpdatesReproduceTheStore changes keys while SyncBase is reading them. Applying the updates
// to the base must produce the contents of the store, and no update may repeat a part of the base.
func TestBaseAndUpdatesReproduceTheStore(t *testing.T) {
	for _, prefix := range []string{"k", ""} {
		ctx := soon(t)
		client := v3rpctest.Client(t, v3rpctest.Start(t))
		fill(t, client, 2*batch, "old")
		s := NewSyncer(client, prefix, 0)
		base, failed := s.SyncBase(ctx)
		copied := map[string]string{}
		batches := 0
		for r := range base {
			batches++
			if batches == 1 {
				fill(t, client, 2*batch, "new")
				_, err := client.Delete(ctx, "k00000")
				require.NoError(t, err)
			}
			for _, kv := range r.Kvs {
				require.Equal(t, "old", string(kv.Value), "all batches are read at the same revision")
				copied[string(kv.Key)] = string(kv.Value)
			}
		}
		require.NoError(t, <-failed)
		require.Equal(t, 2, batches, "two full batches are not followed by an empty one")
		require.Len(t, copied, 2*batch)

		updates := s.SyncUpdates(ctx)
		for n := 0; n < 2*batch+1; {
			r := <-updates
			require.NoError(t, r.Err())
			for _, e := range r.Events {
				n++
				if e.Type == clientv3.EventTypeDelete {
					delete(copied, string(e.Kv.Key))
				} else {
					copied[string(e.Kv.Key)] = string(e.Kv.Value)
				}
			}
		}
		now, err := client.Get(ctx, "", clientv3.WithPrefix())
		require.NoError(t, err)
		require.Len(t, copied, len(now.Kvs))
		for _, kv := range now.Kvs {
			require.Equal(t, string(kv.Value), copied[string(kv.Key)])
		}
	}
}

// SyncBase reports an error if its revision has been compacted or its context is canceled. SyncUpdates panics if
// it has no revision to start from, because none was given and SyncBase has not been called.
func TestACopyThatIsIncompleteEndsWithAnError(t *testing.T) {
	ctx := soon(t)
	client := v3rpctest.Client(t, v3rpctest.Start(t))
	fill(t, client, 10, "old")
	last, err := client.Put(ctx, "a", "new")
	require.NoError(t, err)
	_, err = client.Compact(ctx, last.Header.Revision)
	require.NoError(t, err)

	_, failed := NewSyncer(client, "", last.Header.Revision-1).SyncBase(ctx)
	require.Equal(t, rpctypes.ErrCompacted, <-failed)

	ended, cancel := context.WithCancel(ctx)
	cancel()
	_, failed = NewSyncer(client, "", 0).SyncBase(ended)
	require.Equal(t, context.Canceled, <-failed)
	require.Panics(t, func() { NewSyncer(client, "", 0).SyncUpdates(ctx) })
}

// A caller may read the updates and the error channel before it has read any batch of the base. The two batches
// wait in their channel.
func TestTheChannelsOfASyncerCanBeUsedInAnyOrder(t *testing.T) {
	ctx := soon(t)
	client := v3rpctest.Client(t, v3rpctest.Start(t))
	fill(t, client, 2*batch, "old")

	s := NewSyncer(client, "", 0)
	base, failed := s.SyncBase(ctx)
	updates := s.SyncUpdates(ctx)
	_, err := client.Put(ctx, "a", "new")
	require.NoError(t, err)

	require.Equal(t, "new", string((<-updates).Events[0].Kv.Value))
	require.NoError(t, <-failed)
	require.Len(t, base, 2)
}
