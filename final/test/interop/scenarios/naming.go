package main

import (
	"maps"
	"slices"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/naming/endpoints"
	"go.etcd.io/etcd/client/v3/naming/resolver"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
)

// naming registers the etcd server itself as a service, and then uses the service's name to connect to
// the server.
func naming(s *env) {
	service := s.key("service")
	manager, err := endpoints.NewManager(s.client, service)
	s.must(err)
	first := endpoints.Endpoint{Addr: s.server.Endpoint, Metadata: "the first"}
	s.must(manager.AddEndpoint(s.ctx, service+"/1", first))

	updates, err := manager.NewWatchChannel(s.ctx)
	s.must(err)
	recordUpdates := func() {
		list, _ := next(s, updates)
		for _, u := range list {
			verb := "added"
			if u.Op == endpoints.Delete {
				verb = "deleted"
			}
			s.record("%s %s, metadata %v", verb, u.Key, u.Endpoint.Metadata)
		}
	}
	recordUpdates()
	s.must(manager.AddEndpoint(s.ctx, service+"/2", endpoints.Endpoint{Addr: "127.0.0.1:1"}))
	recordUpdates()
	s.must(manager.DeleteEndpoint(s.ctx, service+"/2"))
	recordUpdates()

	list, err := manager.List(s.ctx)
	s.must(err)
	for _, key := range slices.Sorted(maps.Keys(list)) {
		s.record("listed %s, the server %t", key, list[key].Addr == s.server.Endpoint)
	}
	s.callByName(s.client, "etcd:///"+service)
}

// callByName resolves a gRPC target through the client, and calls the health service at that address.
func (s *env) callByName(client *clientv3.Client, target string) {
	builder, err := resolver.NewBuilder(client)
	s.must(err)
	conn, err := grpc.NewClient(target,
		grpc.WithResolvers(builder), grpc.WithTransportCredentials(insecure.NewCredentials()))
	s.must(err)
	defer conn.Close()
	health, err := healthpb.NewHealthClient(conn).Check(s.ctx, &healthpb.HealthCheckRequest{}, grpc.WaitForReady(true))
	s.must(err)
	s.record("called by its name: %s", health.Status)
}
