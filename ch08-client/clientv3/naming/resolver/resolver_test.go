package resolver

import (
	"context"
	"net"
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/resolver"
	"google.golang.org/grpc/status"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/clientv3/naming/endpoints"
	"insideetcd/ch08-client/v3rpc/v3rpctest"
)

// server starts a gRPC server that offers only the health service, and returns its address.
func server(t *testing.T) (address string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	s := grpc.NewServer()
	healthpb.RegisterHealthServer(s, health.NewServer())
	done := make(chan struct{})
	go func() { defer close(done); _ = s.Serve(l) }()
	t.Cleanup(func() { s.Stop(); <-done })
	return l.Addr().String()
}

// TestCallsGoToTheListedServers calls a service by its name while its servers change. The name begins
// with a slash, which the resolver must keep.
func TestCallsGoToTheListedServers(t *testing.T) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	client := v3rpctest.Client(t, v3rpctest.Start(t))
	etcd, err := NewBuilder(client)
	require.NoError(t, err)
	conn, err := grpc.NewClient("etcd:////team/orders", grpc.WithResolvers(etcd),
		grpc.WithTransportCredentials(insecure.NewCredentials()))
	require.NoError(t, err)
	defer conn.Close()
	orders, err := endpoints.NewManager(client, "/team/orders")
	require.NoError(t, err)

	callReaches := func(want string) {
		t.Helper()
		require.Eventually(t, func() bool {
			var answered peer.Peer
			_, err := healthpb.NewHealthClient(conn).Check(ctx, &healthpb.HealthCheckRequest{},
				grpc.WaitForReady(true), grpc.Peer(&answered))
			return err == nil && answered.Addr.String() == want
		}, 30*time.Second, time.Millisecond)
	}
	one, two := server(t), server(t)
	require.NoError(t, orders.AddEndpoint(ctx, "/team/orders/1", endpoints.Endpoint{Addr: one, Metadata: map[string]string{"zone": "eu"}}))
	callReaches(one)
	require.NoError(t, orders.Update(ctx, []*endpoints.UpdateWithOpts{
		endpoints.NewAddUpdateOpts("/team/orders/2", endpoints.Endpoint{Addr: two}), endpoints.NewDeleteUpdateOpts("/team/orders/1"),
	}))
	callReaches(two)
}

// addressRecorder receives the addresses that a resolver gives to gRPC.
type addressRecorder struct {
	resolver.ClientConn
	updates chan []resolver.Address
}

func (r addressRecorder) UpdateState(s resolver.State) error {
	r.updates <- s.Addresses
	return nil
}

// gRPC has deprecated the metadata of an address, so the resolver does not pass it on.
func TestAddressesHaveNoMetadata(t *testing.T) {
	client := v3rpctest.Client(t, v3rpctest.Start(t))
	orders, err := endpoints.NewManager(client, "orders")
	require.NoError(t, err)
	require.NoError(t, orders.AddEndpoint(t.Context(), "orders/1", endpoints.Endpoint{Addr: "a:1", Metadata: "eu"}))

	conn := addressRecorder{updates: make(chan []resolver.Address, 1)}
	r, err := builder{client}.Build(resolver.Target{URL: url.URL{Path: "/orders"}}, conn, resolver.BuildOptions{})
	require.NoError(t, err)
	defer r.Close()
	require.Equal(t, []resolver.Address{{Addr: "a:1"}}, <-conn.updates)
}

// A service's only server is deleted while the resolver's watch is interrupted, and a compaction then discards that
// event. The resolver must list the servers again, and tell gRPC that none is left.
func TestAServerThatLeftDuringAnInterruptionIsWithdrawn(t *testing.T) {
	client := v3rpctest.Client(t, v3rpctest.Start(t))
	reconnect := make(chan struct{})
	client.Watcher = delayedWatcher{client.Watcher, reconnect}
	orders, err := endpoints.NewManager(client, "orders")
	require.NoError(t, err)
	require.NoError(t, orders.AddEndpoint(t.Context(), "orders/1", endpoints.Endpoint{Addr: "a:1"}))

	conn := addressRecorder{updates: make(chan []resolver.Address, 2)}
	r, err := builder{client}.Build(resolver.Target{URL: url.URL{Path: "/orders"}}, conn, resolver.BuildOptions{})
	require.NoError(t, err)
	defer r.Close()
	require.Equal(t, []resolver.Address{{Addr: "a:1"}}, <-conn.updates)

	require.NoError(t, orders.DeleteEndpoint(t.Context(), "orders/1"))
	later, err := client.Put(t.Context(), "other", "")
	require.NoError(t, err)
	_, err = client.Compact(t.Context(), later.Header.Revision)
	require.NoError(t, err)
	close(reconnect)

	select {
	case addresses := <-conn.updates:
		require.Empty(t, addresses)
	case <-time.After(30 * time.Second):
		t.Fatal("gRPC still has the address of the deleted server")
	}
}

// delayedWatcher starts no watch until the channel is closed, like a client that has no connection.
type delayedWatcher struct {
	clientv3.Watcher
	until <-chan struct{}
}

func (w delayedWatcher) Watch(ctx context.Context, key string, opts ...clientv3.OpOption) clientv3.WatchChan {
	<-w.until
	return w.Watcher.Watch(ctx, key, opts...)
}

// NewBuilder needs a client, and a target needs a service name. gRPC may report the missing name either when the
// connection is created or at the first call.
func TestTargetsWithoutAName(t *testing.T) {
	_, err := NewBuilder(nil)
	require.Error(t, err)
	etcd, err := NewBuilder(v3rpctest.Client(t, v3rpctest.Start(t)))
	require.NoError(t, err)
	conn, err := grpc.NewClient("etcd:///", grpc.WithResolvers(etcd),
		grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err == nil {
		defer conn.Close()
		_, err = healthpb.NewHealthClient(conn).Check(context.Background(), &healthpb.HealthCheckRequest{})
		require.Equal(t, codes.Unavailable, status.Code(err))
	}
	require.ErrorContains(t, err, "a service needs a name")
}
