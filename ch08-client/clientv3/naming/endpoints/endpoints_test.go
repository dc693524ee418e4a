package endpoints

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/v3rpctest"
)

func soon(t *testing.T) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	t.Cleanup(cancel)
	return ctx
}

func TestEndpointsAreAddedAndDeleted(t *testing.T) {
	ctx := soon(t)
	client := v3rpctest.Client(t, v3rpctest.Start(t))
	orders, err := NewManager(client, "orders")
	require.NoError(t, err)
	require.NoError(t, orders.AddEndpoint(ctx, "orders/1", Endpoint{Addr: "10.0.0.1:8080", Metadata: "eu"}))
	require.NoError(t, orders.AddEndpoint(ctx, "orders/2", Endpoint{Addr: "10.0.0.2:8080"}))
	r, err := client.Get(ctx, "orders/", clientv3.WithPrefix())
	require.NoError(t, err)
	require.Equal(t, `{"Op":0,"Addr":"10.0.0.1:8080","Metadata":"eu"}`, string(r.Kvs[0].Value),
		"other clients rely on this format")
	require.Equal(t, `{"Op":0,"Addr":"10.0.0.2:8080","Metadata":null}`, string(r.Kvs[1].Value))

	// List must skip a value that is not JSON, and a key of another service with a similar name.
	_, err = client.Put(ctx, "orders/broken", "no JSON")
	require.NoError(t, err)
	_, err = client.Put(ctx, "orders2/1", `{"Addr":"another service"}`)
	require.NoError(t, err)
	list, err := orders.List(ctx)
	require.NoError(t, err)
	require.Equal(t, Key2EndpointMap{"orders/1": {"10.0.0.1:8080", "eu"}, "orders/2": {"10.0.0.2:8080", nil}}, list)

	changes, err := orders.NewWatchChannel(ctx)
	require.NoError(t, err)
	require.Len(t, <-changes, 2, "the first update lists the existing endpoints")
	require.NoError(t, orders.Update(ctx, []*UpdateWithOpts{
		NewDeleteUpdateOpts("orders/1"), NewAddUpdateOpts("orders/3", Endpoint{Addr: "10.0.0.3:8080"}),
	}))
	want := []*Update{{Op: Delete, Key: "orders/1"}, {Add, "orders/3", Endpoint{"10.0.0.3:8080", nil}}}
	require.Equal(t, want, <-changes)

	lease, err := client.Grant(ctx, 60)
	require.NoError(t, err)
	err = orders.AddEndpoint(ctx, "orders/4", Endpoint{Addr: "10.0.0.4:8080"}, clientv3.WithLease(lease.ID))
	require.NoError(t, err)
	<-changes
	_, err = client.Revoke(ctx, lease.ID)
	require.NoError(t, err)
	require.Equal(t, []*Update{{Op: Delete, Key: "orders/4"}}, <-changes, "an endpoint is deleted with its lease")
}

// The manager refuses an empty target, a key outside its target, metadata that cannot be encoded, and an
// unknown operation.
func TestInvalidEndpoints(t *testing.T) {
	ctx := soon(t)
	client := v3rpctest.Client(t, v3rpctest.Start(t))
	_, err := NewManager(client, "")
	require.Error(t, err)
	orders, err := NewManager(client, "orders")
	require.NoError(t, err)
	require.ErrorContains(t, orders.AddEndpoint(ctx, "order/1", Endpoint{Addr: "a"}), `does not begin with "orders/"`)
	require.ErrorContains(t, orders.AddEndpoint(ctx, "orders/1", Endpoint{Metadata: make(chan int)}),
		"metadata of orders/1")
	require.Error(t, orders.Update(ctx, []*UpdateWithOpts{{Update: Update{Op: 7, Key: "orders/1"}}}))

	// Canceling the context must close the channel, or the loop would never end.
	ended, cancel := context.WithCancel(ctx)
	changes, err := orders.NewWatchChannel(ended)
	require.NoError(t, err)
	cancel()
	for range changes {
	}
}
