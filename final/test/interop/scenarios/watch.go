package main

import (
	"context"

	clientv3 "go.etcd.io/etcd/client/v3"
)

func watchHistory(s *env) {
	s.put("a", "1")
	s.put("b", "1")
	s.put("a", "2")
	s.delete("b", "b")

	w := s.client.Watch(s.ctx, s.key(""), clientv3.WithPrefix(), clientv3.WithRev(s.at(1)), clientv3.WithPrevKV())
	s.events("all", w, 4)
	s.commit("two changes at once", s.txn().Then(
		clientv3.OpPut(s.key("a"), "3"), clientv3.OpPut(s.key("c"), "1"), clientv3.OpDelete(s.key("none"))))
	s.events("all", w, 2)
	s.delete("all", "", clientv3.WithPrefix())
	s.events("all", w, 2)

	later := s.client.Watch(s.ctx, s.key("a"), clientv3.WithRev(s.at(3)))
	s.events("a from +3", later, 3)
}

func watchMany(s *env) {
	ctx, cancel := context.WithCancel(s.ctx)
	defer cancel()
	one := s.watch(ctx, "k1", "k1")
	all := s.watch(s.ctx, "prefix", "k", clientv3.WithPrefix())
	puts := s.watch(s.ctx, "puts", "k", clientv3.WithPrefix(), clientv3.WithFilterDelete())
	deletes := s.watch(s.ctx, "deletes", "k", clientv3.WithPrefix(), clientv3.WithFilterPut(), clientv3.WithPrevKV())
	ranged := s.watch(s.ctx, "k2 to k4", "k2", clientv3.WithRange(s.key("k4")))
	future := s.watch(s.ctx, "k3 from +6", "k3", clientv3.WithPrefix(), clientv3.WithRev(s.at(6)))

	for _, name := range []string{"k1", "k2", "k3", "k4"} {
		s.put(name, "1")
	}
	s.delete("k2", "k2")
	s.put("k3", "2")
	s.events("k1", one, 1)
	s.events("prefix", all, 6)
	s.events("puts", puts, 5)
	s.events("deletes", deletes, 1)
	s.events("k2 to k4", ranged, 4)
	s.events("k3 from +6", future, 1)

	cancel()
	_, open := next(s, one)
	s.record("k1 canceled, open %t", open)
	s.put("k1", "2")
	s.events("prefix", all, 1)

	elsewhere := s.newClient().Watch(s.ctx, s.key("k1"), clientv3.WithRev(s.at(1)))
	s.events("k1 on another connection", elsewhere, 2)
	needsLeader := s.client.Watch(clientv3.WithRequireLeader(s.ctx), s.key("k1"), clientv3.WithRev(s.at(7)))
	s.events("k1 with a leader", needsLeader, 1)
}

func watchProgress(s *env) {
	w := s.watch(s.ctx, "a", "a")
	s.put("a", "1")
	s.put("elsewhere", "1")
	s.events("a", w, 1)

	s.must(s.client.RequestProgress(s.ctx))
	r, _ := next(s, w)
	s.record("asked: progress %t, up to %s, %d events", r.IsProgressNotify(), s.rev(r.Header.Revision), len(r.Events))

	quiet := s.client.Watch(s.ctx, s.key("quiet"), clientv3.WithProgressNotify())
	r, _ = next(s, quiet)
	s.record("periodic: progress %t, up to %s, %d events",
		r.IsProgressNotify(), s.rev(r.Header.Revision), len(r.Events))
	s.put("quiet", "1")
	for len(r.Events) == 0 {
		r, _ = next(s, quiet)
	}
	s.record("then the event: %s", s.kv(r.Events[0].Kv))
	r, _ = next(s, quiet)
	s.record("and progress again: %t, up to %s", r.IsProgressNotify(), s.rev(r.Header.Revision))
}

func watchCompacted(s *env) {
	for _, v := range []string{"1", "2", "3", "4"} {
		s.put("a", v)
	}
	_, err := s.client.Compact(s.ctx, s.at(3))
	s.must(err)

	old := s.client.Watch(s.ctx, s.key("a"), clientv3.WithRev(s.at(2)))
	s.events("from +2", old, 1)
	_, open := next(s, old)
	s.record("from +2 open %t", open)
	s.events("from +3", s.client.Watch(s.ctx, s.key("a"), clientv3.WithRev(s.at(3))), 2)

	ctx, cancel := context.WithCancel(s.ctx)
	cancel()
	_, open = next(s, s.client.Watch(ctx, s.key("a")))
	s.record("a watch with a canceled context, open %t", open)
}
