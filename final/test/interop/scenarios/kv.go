package main

import (
	"fmt"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
)

func putGet(s *env) {
	for _, name := range []string{"b", "a", "c/2", "c/1", "c/3"} {
		s.put(name, "value of "+name)
	}
	s.put("a", "changed")

	s.get("one key", "a")
	s.get("a key that is not there", "none")
	s.get("a range", "a", clientv3.WithRange(s.key("c/2")))
	s.get("a prefix", "c/", clientv3.WithPrefix())
	s.get("two of a prefix", "c/", clientv3.WithPrefix(), clientv3.WithLimit(2))
	s.get("how many", "", clientv3.WithPrefix(), clientv3.WithCountOnly())
	s.get("keys only", "", clientv3.WithPrefix(), clientv3.WithKeysOnly())

	s.get("newest first", "", clientv3.WithPrefix(),
		clientv3.WithSort(clientv3.SortByModRevision, clientv3.SortDescend))
	s.get("by value", "", clientv3.WithPrefix(), clientv3.WithSort(clientv3.SortByValue, clientv3.SortAscend))
	s.get("by version, limited after sorting", "", clientv3.WithPrefix(), clientv3.WithLimit(1),
		clientv3.WithSort(clientv3.SortByVersion, clientv3.SortDescend))
	s.get("the first created", "", clientv3.WithFirstCreate()...)
	s.get("the last modified", "", clientv3.WithLastRev()...)

	s.get("modified since +5", "", clientv3.WithPrefix(), clientv3.WithMinModRev(s.at(5)))
	s.get("created until +2", "", clientv3.WithPrefix(), clientv3.WithMaxCreateRev(s.at(2)))
	s.get("as it was at +3", "", clientv3.WithPrefix(), clientv3.WithRev(s.at(3)))
	s.get("serializable", "a", clientv3.WithSerializable())
}

func putDelete(s *env) {
	s.put("a", "1")
	s.put("a", "2", clientv3.WithPrevKV())
	lease, err := s.client.Grant(s.ctx, 60)
	s.must(err)
	s.put("a", "3", clientv3.WithLease(lease.ID))
	s.put("a", "", clientv3.WithIgnoreValue(), clientv3.WithLease(lease.ID))
	s.put("a", "4", clientv3.WithIgnoreLease())
	s.get("with a lease", "a")

	s.put("b", "")
	s.put("c", "\x00\xff binary")
	s.get("all", "", clientv3.WithPrefix())
	s.delete("one", "a", clientv3.WithPrevKV())
	s.delete("one that is gone", "a", clientv3.WithPrevKV())
	s.delete("the rest", "", clientv3.WithPrefix(), clientv3.WithPrevKV())

	s.put("a", "new life")
	s.get("after recreating it", "a")
	_, err = s.client.Revoke(s.ctx, lease.ID)
	s.record("revoke the former lease: %s", outcome(err))
	s.get("without the former lease", "a")
}

func refused(s *env) {
	_, err := s.client.Put(s.ctx, "", "x")
	s.record("put without a key: %s", outcome(err))
	s.put("a", "x", clientv3.WithIgnoreValue())
	s.put("a", "", clientv3.WithIgnoreValue())
	s.put("a", "x", clientv3.WithLease(12345))
	s.put("a", "x")

	_, err = s.client.Get(s.ctx, s.key("a"), clientv3.WithRev(s.at(100)))
	s.record("get at a future revision: %s", outcome(err))
	_, err = s.client.Compact(s.ctx, s.at(100))
	s.record("compact at a future revision: %s", outcome(err))

	var ops []clientv3.Op
	for i := range 129 {
		ops = append(ops, clientv3.OpPut(s.key(fmt.Sprint("k", i)), "x"))
	}
	s.commit("a transaction of 129 operations", s.txn().Then(ops...))
	putA := clientv3.OpPut(s.key("a"), "1")
	s.commit("a key put twice", s.txn().Then(putA, clientv3.OpPut(s.key("a"), "2")))
	s.commit("a key put and deleted", s.txn().Then(putA, clientv3.OpDelete(s.key(""), clientv3.WithPrefix())))

	const maxRequestBytes = 1536 << 10 // the server's default
	_, err = s.client.Put(s.ctx, s.key("a"), strings.Repeat("x", maxRequestBytes))
	s.record("a request just over the size limit: %s", outcome(err))
	s.get("after all that", "", clientv3.WithPrefix())
}

func compaction(s *env) {
	s.put("a", "1")
	s.put("a", "2")
	s.put("b", "1")
	s.delete("b", "b")
	s.put("a", "3")

	_, err := s.client.Compact(s.ctx, s.at(3), clientv3.WithCompactPhysical())
	s.record("compact at +3: %s", outcome(err))
	s.get("before it", "a", clientv3.WithRev(s.at(2)))
	s.get("at it", "", clientv3.WithPrefix(), clientv3.WithRev(s.at(3)))
	s.get("after it", "", clientv3.WithPrefix(), clientv3.WithRev(s.at(4)))
	s.get("now", "", clientv3.WithPrefix())

	_, err = s.client.Compact(s.ctx, s.at(3))
	s.record("compact at +3 again: %s", outcome(err))
	_, err = s.client.Compact(s.ctx, s.at(5))
	s.record("compact at +5: %s", outcome(err))
	s.get("before it", "a", clientv3.WithRev(s.at(4)))
	s.get("now", "", clientv3.WithPrefix())
}

// large writes six values that each fit into one request, and then reads and watches them all together.
// This makes the responses much larger than the size limit for a request.
func large(s *env) {
	value := strings.Repeat("0123456789abcdef", 60_000) // 960,000 bytes
	for _, name := range []string{"1", "2", "3", "4", "5", "6"} {
		_, err := s.client.Put(s.ctx, s.key(name), value)
		s.record("put %s of %d bytes: %s", name, len(value), outcome(err))
	}

	r, err := s.client.Get(s.ctx, s.key(""), clientv3.WithPrefix())
	s.must(err)
	total, same := 0, true
	for _, kv := range r.Kvs {
		total += len(kv.Value)
		same = same && string(kv.Value) == value
	}
	s.record("got %d values, %d bytes, as they were put: %t", len(r.Kvs), total, same)

	w := s.client.Watch(s.ctx, s.key(""), clientv3.WithPrefix(), clientv3.WithRev(s.at(1)), clientv3.WithFragment())
	for n := 0; n < 6; {
		r, ok := next(s, w)
		s.must(r.Err())
		for _, e := range r.Events {
			n++
			s.record("watched %s, %d bytes, %s, open %t", e.Kv.Key, len(e.Kv.Value), s.rev(e.Kv.ModRevision), ok)
		}
	}
	s.delete("all", "", clientv3.WithPrefix())
}
