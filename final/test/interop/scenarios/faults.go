package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

var faultsTTL = flag.Int("ttl", 15, "the TTL of the sessions in the scenario faults, in `seconds`")

// participants is the number of clients in the scenario faults. It is a multiple of three, so that each
// member of a cluster of three serves as many clients as the others.
const participants = 6

// A participant is a client that holds a lock, waits for the same lock in a second session, and watches
// a key.
type participant struct {
	session *concurrency.Session
	mutex   *concurrency.Mutex
	waiter  <-chan error
	changes clientv3.WatchChan
}

// faults counts what its participants still have after a fault. The fault is whatever the server's
// restart URL does. Meanwhile, another client keeps writing to the key that the participants watch.
func faults(s *env) {
	s.prefix = fmt.Sprint("interop/faults-", os.Getpid(), "/") // several programs may share one fault
	var all []participant
	for i := range participants {
		all = append(all, s.participant(i))
	}

	over := async(s.server.restart)
	for len(over) == 0 {
		ctx, cancel := context.WithTimeout(s.ctx, time.Second)
		_, _ = s.client.Put(ctx, s.key("data"), "") // a write may fail during the fault
		cancel()
		time.Sleep(50 * time.Millisecond)
	}
	s.must(<-over)
	last, err := s.client.Put(s.ctx, s.key("data"), "")
	s.must(err)

	kept := map[string]int{}
	for _, p := range all {
		owned, err := s.txn().If(p.mutex.IsOwner()).Commit()
		s.must(err)
		select {
		case <-p.session.Done():
		default:
			if owned.Succeeded {
				kept["leases and locks"]++
			}
		}

		_ = p.session.Close() // the lease may be gone
		if err, _ := next(s, p.waiter); err == nil {
			kept["waiters"]++
		}
		if s.isComplete(p.changes, last.Header.Revision) {
			kept["watches"]++
		}
	}
	s.record("kept of %d: %v", participants, kept)
}

// participant starts the i-th participant. It opens all its streams to one member, and only then learns
// about the others, so that a fault always affects the same share of the participants.
func (s *env) participant(i int) participant {
	c := s.newClient()
	endpoints := c.Endpoints()
	c.SetEndpoints(endpoints[i%len(endpoints)])
	defer c.SetEndpoints(endpoints...)

	name := fmt.Sprint("lock", i)
	session := s.session(c, *faultsTTL)
	mutex := concurrency.NewMutex(session, s.key(name))
	s.must(mutex.Lock(s.ctx))
	second := concurrency.NewMutex(s.session(c, *faultsTTL), s.key(name))
	waiter := async(func() error { return second.Lock(s.ctx) })
	s.waitFor(2, name+"/")
	return participant{session, mutex, waiter, c.Watch(s.ctx, s.key("data"))}
}

// isComplete reports whether w delivers every version of a new key, once and in order, up to the
// revision last.
func (s *env) isComplete(w clientv3.WatchChan, last int64) bool {
	var version int64
	for r, open := next(s, w); open; r, open = next(s, w) {
		for _, e := range r.Events {
			version++
			if e.Kv.Version != version || e.Kv.ModRevision == last {
				return e.Kv.Version == version
			}
		}
	}
	return false
}
