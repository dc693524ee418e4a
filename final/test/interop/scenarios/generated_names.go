package main

import (
	"context"
	"net/url"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/namespace"
	"go.etcd.io/etcd/client/v3/naming/endpoints"
	"google.golang.org/grpc/status"
)

// randomName joins up to three of the given pieces.
func (s *env) randomName(pieces ...string) string {
	var name strings.Builder
	for range s.random.IntN(4) {
		name.WriteString(s.choose(pieces...))
	}
	return name.String()
}

// generatedServices registers the etcd server under random names, and calls it by each of them.
func generatedServices(s *env) {
	// The namespace keeps the keys under the scenario's prefix, even if a name begins with a slash.
	client := s.newClient()
	client.KV = namespace.NewKV(client.KV, s.prefix)
	client.Watcher = namespace.NewWatcher(client.Watcher, s.prefix)

	for range 2 * *rounds {
		service := s.randomName("/", "/", "/", "a", "b", ".", ":", " ", "%", "?", "名")
		manager, err := endpoints.NewManager(client, service)
		if err != nil {
			s.record("%q is refused", service)
			continue
		}

		endpoint := endpoints.Endpoint{Addr: s.server.Endpoint}
		key := service + s.randomName("/", "1")
		added := status.Code(manager.AddEndpoint(s.ctx, key, endpoint))
		s.must(manager.AddEndpoint(s.ctx, service+"/1", endpoint))
		list, err := manager.List(s.ctx)
		s.must(err)

		target := url.URL{Scheme: "etcd", Path: "/" + service}
		s.record("%q: adding %q is %s, %d listed, %s", service, key, added, len(list), target.String())
		s.callByName(client, target.String())
		_, err = s.client.Delete(s.ctx, s.prefix, clientv3.WithPrefix())
		s.must(err)
	}
}

// generatedNamespaces uses random ranges in random namespaces, which have other keys all around them.
func generatedNamespaces(s *env) {
	name := func() string { return s.randomName("a", "b", "/", "\x00", "\xff") }
	for range 2 * *rounds {
		prefix, key, end := name(), name(), name()
		if s.random.IntN(3) == 0 {
			key = ""
		}
		if strings.HasSuffix(prefix, "\xff") { // see NAMESPACE-END in final/DIFFERS.md
			prefix += "/"
		}
		kind := s.choose("key", "prefix", "from", "range")
		options := map[string][]clientv3.OpOption{
			"prefix": {clientv3.WithPrefix()},
			"from":   {clientv3.WithFromKey()},
			"range":  {clientv3.WithRange(end)},
		}[kind]
		s.record("in %q: %s %q %q", prefix, kind, key, end)

		for _, stored := range []string{prefix, prefix + key, prefix + key + name(), prefix + name(), name(), name()} {
			_, err := s.client.Put(s.ctx, s.key(stored), "")
			s.must(err)
		}
		s.useRange(s.key(prefix), key, options)
	}
}

// useRange reads, deletes and watches a range in a namespace. Afterward, the scenario has no keys.
func (s *env) useRange(prefix, key string, options []clientv3.OpOption) {
	ctx, cancel := context.WithCancel(s.ctx)
	defer cancel()
	kv := namespace.NewKV(s.client, prefix)
	events := namespace.NewWatcher(s.client, prefix).Watch(ctx, key, append(options, clientv3.WithCreatedNotify())...)
	next(s, events)

	var read, watched []string
	r, getErr := kv.Get(ctx, key, options...)
	if getErr == nil {
		for _, pair := range r.Kvs {
			read = append(read, string(pair.Key))
		}
	}

	exists := clientv3.Compare(clientv3.Version(key), ">", 0)
	t, err := kv.Txn(ctx).If(exists).Then(clientv3.OpDelete(key, options...)).Commit()
	s.must(err)
	if t.Responses[0].GetResponseDeleteRange().Deleted > 0 {
		deletion, _ := next(s, events)
		for _, e := range deletion.Events {
			watched = append(watched, string(e.Kv.Key))
		}
	}

	rest, err := s.client.Delete(ctx, s.prefix, clientv3.WithPrefix())
	s.must(err)
	s.record("  get: %s %q, deleted %q, left %d", outcome(getErr), read, watched, rest.Deleted)
}
