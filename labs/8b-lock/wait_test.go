package lock

import (
	"context"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/clientv3/concurrency"
	"insideetcd/labs/internal/explain"
)

// lockInTurn makes the users call Lock, one after another.
func lockInTurn(users ...*user) {
	for _, u := range users {
		u.lock()
	}
}

// The keys of b, c and a are created at the revisions 2, 3 and 4, which become their fencing tokens. When the
// owner's lease expires, only the next waiter wakes up, and it needs a single request.
func TestWaitersGetTheLockInOrder(t *testing.T) {
	serve(t, func(s *server, a, b, c *user) {
		lockInTurn(b, c, a)
		c.expect(ruleWatch, waiting, 0)

		b.expire() // deletes b's key at revision 5
		expect(s, ruleOneRead, requestsLabel, 1, s.requests)
		c.expect(ruleAhead, ok, 3)
		label := lang.Text{EN: "revision of c's header", ZH: "c記下的header中的revision"}
		expect(s, ruleHeader, label, 5, c.Header().GetRevision())
		a.expect(ruleAhead, waiting, 0)

		c.expire()
		a.expect(ruleAhead, ok, 4)
	})
}

// When c leaves the queue, d must continue to wait for the users ahead of it. The four keys are created at revisions
// 2 to 5, so the fencing token of d is 5 in the end.
func TestAWaiterLeavesTheMiddleOfTheQueue(t *testing.T) {
	serve(t, func(s *server, a, b, c *user) {
		d := s.newUser(0xd)
		lockInTurn(b, a, c, d)
		c.cancel()
		c.expect(ruleWatch, context.Canceled, 0)
		d.expect(ruleAhead, waiting, 0)

		b.expire()
		expect(s, ruleOneRead, requestsLabel, 1, s.requests) // only a wakes up

		a.expire()
		d.expect(ruleAhead, ok, 5)
	})
}

// Two waiters lose their keys while a holds the lock. When a's session ends, b's call fails, because b's session has
// expired too. The session of c is still alive, so c gets the lock, with the token of its new key.
func TestAWaiterHasLostItsKey(t *testing.T) {
	serve(t, func(s *server, a, b, c *user) {
		lockInTurn(a, b, c)
		b.expire()
		s.delete("jobs/c")
		s.put("jobs/c") // created again at revision 7, which becomes c's token
		a.expire()
		b.expect(ruleOwnKey, concurrency.ErrSessionExpired, 0)
		c.expect(ruleOwnKey, ok, 7)
	})
}

// A waiter ignores puts and earlier deletions of the key ahead of it. However, it must notice a deletion that
// happens after it has read the queue and before it starts to watch.
func TestOnlyTheNextDeletionEndsTheWait(t *testing.T) {
	serve(t, func(s *server, a, b, c *user) {
		s.put("jobs/a")
		s.delete("jobs/a")
		lockInTurn(a, b)
		b.expect(ruleWatch, waiting, 0)

		s.put("jobs/a")
		s.notify()
		expect(s, ruleWatch, requestsLabel, 0, s.requests)

		s.delete("jobs/a")
		s.notify()
		s.beforeWatch = func() {
			s.Tell(lang.Text{EN: "c has read the queue, and does not watch yet", ZH: "c已經讀完佇列，還沒有開始watch"})
			s.delete("jobs/b")
		}
		c.lock() // creates jobs/c at revision 8, which becomes c's fencing token
		c.expect(ruleWatch, ok, 8)
	})
}

// A waiter continues to wait if its watch is compacted. Any other failure of the watch, or a failed read, ends
// the call.
func TestFailuresWhileWaiting(t *testing.T) {
	serve(t, func(s *server, a, b, c *user) {
		endWatch := func(what explain.Words, r clientv3.WatchResponse) {
			expect(s, ruleWatch, lang.Text{EN: "watches", ZH: "進行中的watch數"}, 1, len(s.watches))
			s.step(what, func() { s.watches[0].reports <- r })
		}

		lockInTurn(a, b)
		compacted := clientv3.WatchResponse{Canceled: true, CompactRevision: 3}
		endWatch(lang.Text{EN: "the watch of b ends: compacted", ZH: "b的watch因壓縮而結束"}, compacted)
		b.expect(ruleWatch, waiting, 0)

		denied := clientv3.WatchResponse{Canceled: true, CancelReason: "permission denied"}
		endWatch(lang.Text{
			EN: "the watch of b ends: permission denied",
			ZH: "b的watch因權限不足（permission denied）而結束",
		}, denied)
		b.expect(ruleWatch, "permission denied", 0)

		// While c waits, its key is replaced by a newer one, at revision 7. When c's read then fails, c must leave
		// that newer key alone.
		c.lock()
		s.delete("jobs/c")
		s.put("jobs/c")
		s.inject(lang.Text{EN: "the next request is refused", ZH: "下一個請求會被拒絕"}, refused)
		a.expire()
		c.expect(ruleFailedRead, errRefused, 0)
		expect(s, ruleFailedRead, queueLabel, "[jobs/c@7]", s.queue())
	})
}
