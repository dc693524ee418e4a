package main

import (
	"fmt"
	"slices"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/mirror"
)

// mirrored copies the keys under "from/" to "to/", in the same way as "etcdctl make-mirror". It first reads
// all keys as of one revision, which takes several batches, and then follows every later change.
func mirrored(s *env) {
	const keys = 2100
	for i := 0; i < keys; i += 100 {
		var ops []clientv3.Op
		for j := i; j < i+100; j++ {
			ops = append(ops, clientv3.OpPut(s.key(fmt.Sprintf("from/%04d", j)), fmt.Sprint("value ", j)))
		}
		_, err := s.client.Txn(s.ctx).Then(ops...).Commit()
		s.must(err)
	}

	syncer := mirror.NewSyncer(s.client, s.key("from/"), 0)
	copied, batches := 0, 0
	base, failed := syncer.SyncBase(s.ctx)
	for r := range base {
		batches++
		for _, kv := range asPointer(r).Kvs {
			s.copy(clientv3.OpPut(s.mirrorOf(kv.Key), string(kv.Value)))
			copied++
		}
	}
	err, _ := next(s, failed) // nil if the channel was closed without an error
	s.record("copied %d keys in %d batches: %s", copied, batches, outcome(err))

	updates := syncer.SyncUpdates(s.ctx)
	s.must(s.changeSource())
	for n := 0; n < 5; {
		r, _ := next(s, updates)
		s.must(r.Err())
		for _, e := range r.Events {
			n++
			if e.Type == clientv3.EventTypeDelete {
				s.copy(clientv3.OpDelete(s.mirrorOf(e.Kv.Key)))
			} else {
				s.copy(clientv3.OpPut(s.mirrorOf(e.Kv.Key), string(e.Kv.Value)))
			}
			s.record("followed %s %s=%q", e.Type, e.Kv.Key, e.Kv.Value)
		}
	}

	from, to := s.contents("from/"), s.contents("to/")
	s.record("%d keys here, %d there, equal %t", len(from), len(to), slices.Equal(from, to))
}

// changeSource makes five changes to the keys under "from/" for the mirror to follow: two puts and three
// deletions.
func (s *env) changeSource() error {
	if _, err := s.client.Put(s.ctx, s.key("from/0000"), "changed"); err != nil {
		return err
	}
	if _, err := s.client.Delete(s.ctx, s.key("from/0001"), clientv3.WithRange(s.key("from/0004"))); err != nil {
		return err
	}
	_, err := s.client.Put(s.ctx, s.key("from/new"), "new")
	return err
}

func (s *env) mirrorOf(key []byte) string {
	return s.key("to/") + strings.TrimPrefix(string(key), s.key("from/"))
}

func (s *env) copy(op clientv3.Op) {
	_, err := s.client.Do(s.ctx, op)
	s.must(err)
}

func (s *env) contents(prefix string) (lines []string) {
	r, err := s.client.Get(s.ctx, s.key(prefix), clientv3.WithPrefix())
	s.must(err)
	for _, kv := range r.Kvs {
		lines = append(lines, strings.TrimPrefix(string(kv.Key), s.key(prefix))+"="+string(kv.Value))
	}
	return lines
}
