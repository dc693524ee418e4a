package main

import (
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/namespace"
)

func namespaced(s *env) {
	kv := namespace.NewKV(s.client, s.key("in/"))
	watcher := namespace.NewWatcher(s.client, s.key("in/"))
	lessor := namespace.NewLease(s.client, s.key("in/"))
	w := watcher.Watch(s.ctx, "", clientv3.WithFromKey(), clientv3.WithCreatedNotify())
	s.created("namespace", w)

	s.put("before", "outside")
	_, err := kv.Put(s.ctx, "a", "1")
	s.record("put inside: %s", outcome(err))
	s.put("jn", "outside, behind")
	lease, err := lessor.Grant(s.ctx, 60)
	s.must(err)
	_, err = kv.Put(s.ctx, "b", "2", clientv3.WithLease(lease.ID))
	s.must(err)

	r, err := kv.Get(s.ctx, "", clientv3.WithFromKey())
	s.must(err)
	s.recordRange("all inside", r)
	s.events("inside", w, 2)
	ttl, err := lessor.TimeToLive(s.ctx, lease.ID, clientv3.WithAttachedKeys())
	s.must(err)
	s.record("keys of the lease: %q", ttl.Keys)

	t, err := kv.Txn(s.ctx).
		If(clientv3.Compare(clientv3.Value("a"), "=", "1")).
		Then(clientv3.OpPut("a", "3"), clientv3.OpGet("b")).
		Commit()
	s.must(err)
	s.record("txn inside: succeeded %t", t.Succeeded)
	s.recordResponses("  ", t)

	_, err = lessor.Revoke(s.ctx, lease.ID)
	s.must(err)
	d, err := kv.Delete(s.ctx, "", clientv3.WithFromKey(), clientv3.WithPrevKV())
	s.must(err)
	s.record("deleted inside: %d", d.Deleted)
	s.get("outside", "", clientv3.WithPrefix())
}
