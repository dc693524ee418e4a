package main

import (
	"context"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// options passes every option to every operation, including those that it is not meant for. The client
// either applies the option, ignores it, or panics.
func options(s *env) {
	lease, err := s.client.Grant(s.ctx, 60)
	s.must(err)

	for _, o := range []struct {
		name   string
		option clientv3.OpOption
	}{
		{"prefix", clientv3.WithPrefix()},
		{"range", clientv3.WithRange(s.key("b"))},
		{"rev", clientv3.WithRev(s.at(1))},
		{"limit", clientv3.WithLimit(1)},
		{"sort", clientv3.WithSort(clientv3.SortByKey, clientv3.SortDescend)},
		{"serializable", clientv3.WithSerializable()},
		{"keys only", clientv3.WithKeysOnly()},
		{"count only", clientv3.WithCountOnly()},
		{"min mod", clientv3.WithMinModRev(1)},
		{"max mod", clientv3.WithMaxModRev(1)},
		{"min create", clientv3.WithMinCreateRev(1)},
		{"max create", clientv3.WithMaxCreateRev(1)},
		{"prev kv", clientv3.WithPrevKV()},
		{"lease", clientv3.WithLease(lease.ID)},
		{"ignore value", clientv3.WithIgnoreValue()},
		{"ignore lease", clientv3.WithIgnoreLease()},
		{"progress", clientv3.WithProgressNotify()},
		{"created", clientv3.WithCreatedNotify()},
		{"no puts", clientv3.WithFilterPut()},
		{"no deletes", clientv3.WithFilterDelete()},
		{"fragment", clientv3.WithFragment()},
	} {
		s.record("%s:", o.name)
		s.put("a", "1")
		s.mayPanic("put", func() { s.put("a", "2", o.option) })
		s.mayPanic("get", func() { s.get("a", "a", o.option) })
		s.mayPanic("delete", func() { s.delete("a", "a", o.option) })
		s.mayPanic("watch", func() {
			ctx, cancel := context.WithCancel(s.ctx)
			defer cancel()
			s.watch(ctx, "watch", "a", o.option)
		})
	}
}

func (s *env) mayPanic(label string, call func()) {
	defer func() {
		if recover() != nil {
			s.record("%s panics", label)
		}
	}()
	call()
}
