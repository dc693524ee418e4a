package main

import (
	"context"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// shortTTL is the TTL of most sessions, in seconds. It is short, so that they soon notice a revocation.
const shortTTL = 4

func (s *env) session(c *clientv3.Client, ttl int) *concurrency.Session {
	session, err := concurrency.NewSession(c, concurrency.WithTTL(ttl))
	s.must(err)
	return session
}

// waitFor waits until there are exactly n keys under prefix. Every client that holds or is waiting for
// a lock has one such key, so a scenario can use waitFor to know that a concurrent call has queued up.
func (s *env) waitFor(n int64, prefix string) {
	ctx, cancel := context.WithCancel(s.ctx)
	defer cancel()
	r, err := s.client.Get(ctx, s.key(prefix), clientv3.WithPrefix(), clientv3.WithCountOnly())
	s.must(err)
	w := s.client.Watch(ctx, s.key(prefix), clientv3.WithPrefix(), clientv3.WithRev(r.Header.Revision+1))
	for r.Count != n {
		_, _ = next(s, w)
		r, err = s.client.Get(ctx, s.key(prefix), clientv3.WithPrefix(), clientv3.WithCountOnly())
		s.must(err)
	}
}

// async runs call in a new goroutine, and returns a channel that receives its result.
func async(call func() error) <-chan error {
	done := make(chan error, 1)
	go func() { done <- call() }()
	return done
}

func lock(s *env) {
	first := s.session(s.client, shortTTL)
	second := s.session(s.newClient(), shortTTL)
	a := concurrency.NewMutex(first, s.key("lock"))
	b := concurrency.NewMutex(second, s.key("lock"))

	s.record("a locks: %s", outcome(a.Lock(s.ctx)))
	s.record("b tries: %s", outcome(b.TryLock(s.ctx)))

	waiting := async(func() error { return b.Lock(s.ctx) })
	s.waitFor(2, "lock/")
	s.countFromHere()
	s.commit("a writes", s.guarded(a))
	s.record("a unlocks: %s", outcome(a.Unlock(s.ctx)))
	got, _ := next(s, waiting)
	s.record("b has it: %s", outcome(got))
	s.commit("a, the former owner, does not write", s.guarded(a))
	s.commit("b writes", s.guarded(b))
	fencing(s, b)

	// If b's session ends while it holds the lock, losing the lease releases the lock.
	again := concurrency.NewMutex(first, s.key("lock"))
	waiting = async(func() error { return again.Lock(s.ctx) })
	s.waitFor(2, "lock/")
	_, err := s.client.Revoke(s.ctx, second.Lease())
	s.must(err)
	got, _ = next(s, waiting)
	s.record("a has it after b's lease is gone: %s", outcome(got))
	_, open := next(s, second.Done())
	s.record("b's session open %t", open)
	s.commit("b, whose session is over, does not write", s.guarded(b))

	s.record("a unlocks: %s", outcome(again.Unlock(s.ctx)))
	s.record("a's session closes: %s", outcome(first.Close()))
	s.get("what is left of the lock", "lock/", clientv3.WithPrefix(), clientv3.WithCountOnly())
}

// guarded returns a transaction that writes a key only if m still holds the lock.
func (s *env) guarded(m *concurrency.Mutex) clientv3.Txn {
	return s.txn().If(m.IsOwner()).Then(clientv3.OpPut(s.key("data"), "written by the owner"))
}

// fencing uses the revision at which the owner's key was created as a fencing token. Each owner has a
// higher token than the one before, so a write from an earlier owner can be recognized and refused.
func fencing(s *env, owner *concurrency.Mutex) {
	r, err := s.client.Get(s.ctx, owner.Key())
	s.must(err)
	token := r.Kvs[0].CreateRevision

	write := func(token int64) clientv3.Txn {
		return s.txn().
			If(clientv3.Compare(clientv3.CreateRevision(owner.Key()), "=", token)).
			Then(clientv3.OpPut(s.key("fence"), "held"))
	}
	s.commit("with the token of the owner", write(token))
	s.commit("with an older token", write(token-1))
	s.record("the token is no newer than the lock: %t", token <= owner.Header().Revision)
}

func election(s *env) {
	one := concurrency.NewElection(s.session(s.client, shortTTL), s.key("election"))
	two := concurrency.NewElection(s.session(s.newClient(), shortTTL), s.key("election"))
	_, err := one.Leader(s.ctx)
	s.record("before: %s", outcome(err))

	ctx, cancel := context.WithCancel(s.ctx)
	defer cancel()
	observed := concurrency.NewElection(s.session(s.newClient(), shortTTL), s.key("election")).Observe(ctx)
	observe := func() {
		r, ok := next(s, observed)
		s.record("observed %q, open %t", asPointer(r).Kvs[0].Value, ok)
	}

	s.record("one runs: %s", outcome(one.Campaign(s.ctx, "one")))
	observe()
	elected := async(func() error { return two.Campaign(s.ctx, "two") })
	s.waitFor(2, "election/")
	s.record("one proclaims: %s", outcome(one.Proclaim(s.ctx, "still one")))
	observe()
	leader, err := two.Leader(s.ctx)
	s.must(err)
	s.record("the leader: %q at version %d", leader.Kvs[0].Value, leader.Kvs[0].Version)

	s.record("one resigns: %s", outcome(one.Resign(s.ctx)))
	got, _ := next(s, elected)
	s.record("two is elected: %s", outcome(got))
	observe()
	s.record("one, after resigning, proclaims: %s", outcome(one.Proclaim(s.ctx, "lost")))

	resumed := concurrency.ResumeElection(s.session(s.client, shortTTL), s.key("election"), two.Key(), two.Rev())
	s.record("two, resumed, proclaims: %s", outcome(resumed.Proclaim(s.ctx, "two again")))
	observe()
	s.record("and resigns: %s", outcome(resumed.Resign(s.ctx)))
	_, err = one.Leader(s.ctx)
	s.record("after: %s", outcome(err))

	cancel()
	for ok := true; ok; {
		_, ok = next(s, observed)
	}
	s.record("the observer has ended")
}

// asPointer converts a response received from a channel to a pointer. The official client's channels
// carry values up to version 3.6 and pointers from 3.7 on, and this program has to compile with both.
func asPointer(v any) *clientv3.GetResponse {
	if r, ok := v.(clientv3.GetResponse); ok {
		return &r
	}
	return v.(*clientv3.GetResponse)
}
