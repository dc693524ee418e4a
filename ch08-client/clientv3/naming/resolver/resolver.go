// Package resolver lets gRPC find the servers of a service by its name in package endpoints:
//
//	etcd, _ := resolver.NewBuilder(client)
//	conn, _ := grpc.NewClient("etcd:///orders", grpc.WithResolvers(etcd), …)
//
// Each call goes to a server that is registered at that moment. Changes arrive through a watch,
// without polling.
//
// Limits: while etcd cannot be reached, the last known servers stay in use. Without a registered
// server, calls wait or fail (grpc.WaitForReady). By default gRPC sends all calls to the first
// address. To use all servers in turn, add
// grpc.WithDefaultServiceConfig(`{"loadBalancingConfig":[{"round_robin":{}}]}`).
package resolver

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc/resolver"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/clientv3/naming/endpoints"
)

type builder struct{ client *clientv3.Client }

// NewBuilder returns a builder for targets etcd:///NAME. client must outlive the connections.
func NewBuilder(client *clientv3.Client) (resolver.Builder, error) {
	if client == nil {
		return nil, errors.New("resolver: no etcd client")
	}
	return builder{client}, nil
}

func (builder) Scheme() string { return "etcd" }

// Build watches the service. gRPC calls it when it needs the first connection.
func (b builder) Build(
	target resolver.Target, conn resolver.ClientConn, _ resolver.BuildOptions,
) (resolver.Resolver, error) {
	manager, err := endpoints.NewManager(b.client, strings.TrimPrefix(target.Endpoint(), "/"))
	if err != nil {
		return nil, fmt.Errorf("resolver: target %s: %w", target.URL.String(), err)
	}
	r := &serviceResolver{manager: manager, conn: conn}
	ctx, cancel := context.WithCancel(b.client.Ctx())
	r.cancel = cancel
	r.running.Go(func() { r.run(ctx) })
	return r, nil
}

// serviceResolver watches one service for one connection.
type serviceResolver struct {
	manager endpoints.Manager
	conn    resolver.ClientConn
	cancel  context.CancelFunc
	running sync.WaitGroup
}

// pause is the time before the endpoints are read again after a failed watch.
const pause = time.Second

func (r *serviceResolver) run(ctx context.Context) {
	for {
		changes, err := r.manager.NewWatchChannel(ctx)
		if err != nil && ctx.Err() == nil {
			r.conn.ReportError(fmt.Errorf("resolver: cannot list the service's endpoints: %w", err))
		}
		if err == nil {
			r.follow(changes)
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
	}
}

// follow passes all addresses to gRPC after each change, until the watch ends.
func (r *serviceResolver) follow(changes endpoints.WatchChannel) {
	known := map[string]resolver.Address{} // by key
	for updates := range changes {
		for _, u := range updates {
			if u.Op == endpoints.Delete {
				delete(known, u.Key)
			} else {
				known[u.Key] = resolver.Address{Addr: u.Endpoint.Addr}
			}
		}
		state := resolver.State{}
		for _, key := range slices.Sorted(maps.Keys(known)) { // the same order for every client
			state.Addresses = append(state.Addresses, known[key])
		}
		_ = r.conn.UpdateState(state) // gRPC returns an error for an empty list, but uses it
	}
}

// ResolveNow does nothing: changes arrive through the watch.
func (*serviceResolver) ResolveNow(resolver.ResolveNowOptions) {}

func (r *serviceResolver) Close() {
	r.cancel()
	r.running.Wait()
}
