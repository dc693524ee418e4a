package main

import (
	"bytes"
	"context"
	"slices"

	clientv3 "go.etcd.io/etcd/client/v3"
)

func leases(s *env) {
	lease, err := s.client.Grant(s.ctx, 60)
	s.must(err)
	s.record("granted, TTL %d", lease.TTL)
	s.put("a", "1", clientv3.WithLease(lease.ID))
	s.put("b", "1", clientv3.WithLease(lease.ID))
	s.put("c", "1")

	ttl, err := s.client.TimeToLive(s.ctx, lease.ID, clientv3.WithAttachedKeys())
	s.must(err)
	plausible := ttl.TTL > 50 && ttl.TTL <= 60
	s.record("granted %d, remaining TTL plausible %t, keys %q", ttl.GrantedTTL, plausible, sorted(ttl.Keys))
	list, err := s.client.Leases(s.ctx)
	s.must(err)
	listed := slices.ContainsFunc(list.Leases, func(l clientv3.LeaseStatus) bool { return l.ID == lease.ID })
	s.record("listed %t", listed)
	once, err := s.client.KeepAliveOnce(s.ctx, lease.ID)
	s.must(err)
	s.record("renewed once, TTL %d, the same lease %t", once.TTL, once.ID == lease.ID)

	s.put("b", "2") // detaches b from the lease
	w := s.watch(s.ctx, "all", "", clientv3.WithPrefix(), clientv3.WithPrevKV())
	revoked, err := s.client.Revoke(s.ctx, lease.ID)
	s.must(err)
	s.record("revoked at %s", s.rev(revoked.Header.Revision))
	s.events("all", w, 1)
	s.get("what is left", "", clientv3.WithPrefix())

	ttl, err = s.client.TimeToLive(s.ctx, lease.ID)
	s.must(err)
	s.record("afterwards: TTL %d, granted %d", ttl.TTL, ttl.GrantedTTL)
	_, err = s.client.KeepAliveOnce(s.ctx, lease.ID)
	s.record("renew: %s", outcome(err))
	alive, err := s.client.KeepAlive(s.ctx, lease.ID)
	s.must(err)
	_, open := next(s, alive)
	s.record("keep alive: open %t", open)
}

// leaseExpiry keeps a one-second lease alive for five renewals, and then lets it expire.
func leaseExpiry(s *env) {
	lease, err := s.client.Grant(s.ctx, 1)
	s.must(err)
	s.record("granted, TTL %d", lease.TTL)
	for _, name := range []string{"b", "a", "c"} {
		s.put(name, "1", clientv3.WithLease(lease.ID))
	}
	w := s.watch(s.ctx, "all", "", clientv3.WithPrefix())

	ctx, cancel := context.WithCancel(s.ctx)
	defer cancel()
	alive, err := s.client.KeepAlive(ctx, lease.ID)
	s.must(err)
	// The client renews three times per TTL, so five renewals take longer than the original TTL.
	for range 5 {
		r, _ := next(s, alive)
		s.record("renewed, TTL %d", r.TTL)
	}
	s.get("while it lives", "", clientv3.WithPrefix(), clientv3.WithCountOnly())

	cancel()
	s.events("all", w, 3)
	ttl, err := s.client.TimeToLive(s.ctx, lease.ID)
	s.must(err)
	s.record("afterwards: TTL %d", ttl.TTL)
	s.put("a", "2", clientv3.WithLease(lease.ID))
}

func leaseRefused(s *env) {
	lease, err := s.client.Grant(s.ctx, 60)
	s.must(err)
	_, err = s.client.Grant(s.ctx, 9_000_000_001)
	s.record("a TTL too long: %s", outcome(err))
	short, err := s.client.Grant(s.ctx, -5)
	s.must(err)
	s.record("a TTL too short becomes %d", short.TTL)

	_, err = s.client.Revoke(s.ctx, 12345)
	s.record("revoke an unknown lease: %s", outcome(err))
	_, err = s.client.KeepAliveOnce(s.ctx, 12345)
	s.record("renew an unknown lease: %s", outcome(err))
	ttl, err := s.client.TimeToLive(s.ctx, 12345, clientv3.WithAttachedKeys())
	s.must(err)
	s.record("query an unknown lease: TTL %d, granted %d, %d keys", ttl.TTL, ttl.GrantedTTL, len(ttl.Keys))

	_, err = s.client.Revoke(s.ctx, lease.ID)
	s.record("revoke: %s", outcome(err))
	_, err = s.client.Revoke(s.ctx, lease.ID)
	s.record("revoke again: %s", outcome(err))
}

// sorted sorts the keys of a lease, because Debian's etcd lists them in random order.
func sorted(keys [][]byte) [][]byte {
	slices.SortFunc(keys, bytes.Compare)
	return keys
}
