package lock

import (
	"context"
	"testing"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/clientv3/concurrency"
)

func lockInTurn(users ...*user) {
	for _, u := range users {
		u.lock()
	}
}

func TestTheLockIsHandedOverInOrder(t *testing.T) {
	serve(t, func(s *server, a, b, c *user) {
		lockInTurn(b, c, a)
		c.expect(ruleWatch, waiting, 0)
		b.expire()
		expect(s, ruleOneRead, "requests", 1, len(s.requests))
		c.expect(ruleAhead, ok, 3)
		expect(s, ruleHeader, "revision of c's header", 5, c.Header().GetRevision())
		a.expect(ruleAhead, waiting, 0)
		c.expire()
		a.expect(ruleAhead, ok, 4)
	})
}

func TestAWaiterLeavesTheMiddle(t *testing.T) {
	serve(t, func(s *server, a, b, c *user) {
		d := s.newUser(0xd)
		lockInTurn(b, a, c, d)
		c.cancel()
		c.expect(ruleWatch, context.Canceled, 0)
		d.expect(ruleAhead, waiting, 0)
		b.expire()
		expect(s, ruleOneRead, "requests", 1, len(s.requests))
		a.expire()
		d.expect(ruleAhead, ok, 5)
	})
}

func TestAWaiterHasLostItsKey(t *testing.T) {
	serve(t, func(s *server, a, b, c *user) {
		lockInTurn(a, b, c)
		b.expire()
		s.delete("jobs/c")
		s.put("jobs/c")
		a.expire()
		b.expect(ruleOwnKey, concurrency.ErrSessionExpired, 0)
		c.expect(ruleOwnKey, ok, 7)
	})
}

func TestOnlyTheNextDeletionEndsTheWait(t *testing.T) {
	serve(t, func(s *server, a, b, c *user) {
		s.put("jobs/a")
		s.delete("jobs/a")
		lockInTurn(a, b)
		b.expect(ruleWatch, waiting, 0)
		s.put("jobs/a")
		s.notify()
		expect(s, ruleWatch, "requests", 0, len(s.requests))
		s.delete("jobs/a")
		s.notify()
		s.beforeWatch = func() {
			s.Tell("c has read the queue, and does not watch yet")
			s.delete("jobs/b")
		}
		c.lock()
		c.expect(ruleWatch, ok, 8)
	})
}

func TestFailuresWhileWaiting(t *testing.T) {
	serve(t, func(s *server, a, b, c *user) {
		endWatch := func(what string, r clientv3.WatchResponse) {
			expect(s, ruleWatch, "watches", 1, len(s.watches))
			s.step(what, func() { s.watches[0].reports <- r })
		}
		lockInTurn(a, b)
		endWatch("the watch of b ends: compacted", clientv3.WatchResponse{Canceled: true, CompactRevision: 3})
		b.expect(ruleWatch, waiting, 0)
		endWatch("the watch of b ends: permission denied", clientv3.WatchResponse{Canceled: true, CancelReason: "permission denied"})
		b.expect(ruleWatch, "permission denied", 0)

		c.lock()
		s.delete("jobs/c")
		s.put("jobs/c")
		s.inject("the next request is refused", refused)
		a.expire()
		c.expect(ruleFailedRead, errRefused, 0)
		expect(s, ruleFailedRead, "queue", "[jobs/c@7]", s.queue())
	})
}
