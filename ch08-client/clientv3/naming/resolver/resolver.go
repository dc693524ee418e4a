// Package resolver lets a gRPC client find the servers that are registered with package endpoints:
//
//	etcd, _ := resolver.NewBuilder(client)
//	conn, _ := grpc.NewClient("etcd:///orders", grpc.WithResolvers(etcd), …)
//
// The resolver watches the service, so gRPC learns about new and departed servers without polling.
//
// While etcd is unreachable, the last known servers stay in use. If no server is registered, calls either
// fail or wait, depending on grpc.WaitForReady. By default, gRPC sends every call to the first address.
// To spread calls over all servers, add the option
// grpc.WithDefaultServiceConfig(`{"loadBalancingConfig":[{"round_robin":{}}]}`).
package resolver

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc/resolver"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/clientv3/naming/endpoints"
)

type builder struct{ client *clientv3.Client }

// NewBuilder returns a resolver builder for targets of the form etcd:///NAME. If the name itself begins
// with a slash, the target has four. The client must stay open for as long as any connection uses the builder.
func NewBuilder(client *clientv3.Client) (resolver.Builder, error) {
	if client == nil {
		return nil, errors.New("resolver: no etcd client")
	}
	return builder{client}, nil
}

func (builder) Scheme() string { return "etcd" }

// Build starts watching the service named by target. gRPC calls Build when it first needs to connect.
func (b builder) Build(
	target resolver.Target, conn resolver.ClientConn, _ resolver.BuildOptions,
) (resolver.Resolver, error) {
	manager, err := endpoints.NewManager(b.client, target.Endpoint())
	if err != nil {
		return nil, fmt.Errorf("resolver: target %s: %w", target.URL.String(), err)
	}

	r := &serviceResolver{manager: manager, conn: conn}
	ctx, cancel := context.WithCancel(context.Background())
	r.cancel = cancel
	r.running.Go(func() { r.run(ctx) })
	return r, nil
}

// serviceResolver watches one service on behalf of one gRPC connection.
type serviceResolver struct {
	manager endpoints.Manager
	conn    resolver.ClientConn
	cancel  context.CancelFunc
	running sync.WaitGroup

	published bool // whether gRPC has been given a list of addresses
}

// pause is how long the resolver waits after a failure before it lists and watches the servers again.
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

// follow sends gRPC the complete list of addresses after each change, until the channel is closed.
func (r *serviceResolver) follow(changes endpoints.WatchChannel) {
	// If the service has no servers, the channel starts out empty. Any addresses from an earlier channel
	// must then be withdrawn, because the deletions that happened in between will never be delivered.
	if r.published && len(changes) == 0 {
		_ = r.conn.UpdateState(resolver.State{})
	}

	known := map[string]resolver.Address{} // indexed by etcd key
	for updates := range changes {
		for _, u := range updates {
			if u.Op == endpoints.Delete {
				delete(known, u.Key)
			} else {
				known[u.Key] = resolver.Address{Addr: u.Endpoint.Addr}
			}
		}

		state := resolver.State{}
		for _, key := range slices.Sorted(maps.Keys(known)) { // so that all clients see the same order
			state.Addresses = append(state.Addresses, known[key])
		}
		_ = r.conn.UpdateState(state) // gRPC returns an error for an empty list, but still applies it
		r.published = true
	}
}

// ResolveNow does nothing, because the watch already delivers every change.
func (*serviceResolver) ResolveNow(resolver.ResolveNowOptions) {}

func (r *serviceResolver) Close() {
	r.cancel()
	r.running.Wait()
}
