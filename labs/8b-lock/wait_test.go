package lock

import (
	"context"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/clientv3/concurrency"
	"insideetcd/ch08-client/v3rpc/rpctypes"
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
		c.expectHeader(5)
		a.expect(ruleAhead, waiting, 0)

		// A former owner queues like anyone else, although it still has its old token.
		s.delete("jobs/c")
		c.lock() // creates jobs/c at revision 7
		s.put("data")
		a.expect(ruleAhead, ok, 4)
		a.expire()
		c.expect(ruleAhead, ok, 7)
		c.expectHeader(9)
	})
}

// When c leaves the queue, d must continue to wait for the users ahead of it. The four keys are created at revisions
// 2 to 5, so the fencing token of d is 5 in the end. Overwriting a key does not change the order.
func TestAWaiterLeavesTheMiddleOfTheQueue(t *testing.T) {
	serve(t, func(s *server, a, b, c *user) {
		d := s.newUser(0xd)
		lockInTurn(b, a, c, d)
		s.put("jobs/a")
		s.put("jobs/b")
		s.put("jobs/d")
		c.cancel()
		c.expect(ruleWatch, context.Canceled, 0)
		d.expect(ruleAhead, waiting, 0)

		s.delete("jobs/b")
		s.notify()
		expect(s, ruleOneRead, requestsLabel, 1, s.requests) // only a wakes up

		s.delete("jobs/a")
		s.notify()
		d.expect(ruleAhead, ok, 5)
	})
}

// Two waiters lose their keys while a holds the lock. When a's session ends, b's call fails, because b's session has
// expired too. The session of c is still alive, so c gets the lock, with the token of its new key.
func TestAWaiterHasLostItsKey(t *testing.T) {
	serve(t, func(s *server, a, b, c *user) {
		lockInTurn(a, b, c)
		b.expire()
		s.replace("jobs/c") // created again at revision 7, which becomes c's token
		a.expire()
		b.expect(ruleOwnKey, concurrency.ErrSessionExpired, 0)
		c.expect(ruleOwnKey, ok, 7)
	})

	// A waiter that has lost its key joins again when it next looks, even if there is still a key ahead.
	serve(t, func(s *server, a, b, c *user) {
		s.put("jobs2/c") // this key belongs to another lock
		lockInTurn(a, b, c)
		s.delete("jobs/c")
		b.cancel()
		expect(s, ruleOwnKey, queueLabel, "[jobs/a@3 jobs/c@8]", s.queue())

		s.replace("jobs/c") // created again at revision 10
		a.expire()
		c.expect(ruleAhead, ok, 10)
		label := lang.Text{
			EN: "requests in this step (look, and then join, which calls look again)",
			ZH: "這一步發出的請求數（先是look，然後是join，join會再呼叫一次look）",
		}
		expect(s, ruleOwnKey, label, 3, s.requests)
	})
}

// A waiter ignores other keys, as well as puts and earlier deletions of the key ahead of it. However, it must notice
// a deletion that happens after it has read the queue and before it starts to watch, even if the key then returns.
func TestOnlyTheNextDeletionEndsTheWait(t *testing.T) {
	serve(t, func(s *server, a, b, c *user) {
		s.put("jobs/a")
		s.delete("jobs/a")
		lockInTurn(a, b)
		b.expect(ruleWatch, waiting, 0)

		s.put("jobs/a")
		s.put("jobs/a")
		s.put("jobs/ab")
		s.delete("jobs/ab")
		s.notify()
		expect(s, ruleWatch, requestsLabel, 0, s.requests)

		s.delete("jobs/a")
		s.notify()
		s.inject(lang.Text{
			EN: "jobs/b is replaced after c has read the queue, and before c starts to watch",
			ZH: "c讀完佇列之後、開始watch之前，jobs/b會被刪除並重新創建",
		}, s.replacing("jobs/b"))
		c.lock() // creates jobs/c at revision 11, which becomes c's fencing token
		c.expect(ruleWatch, ok, 11)
	})
}

// If its watch is compacted, a waiter reads the queue again and continues to wait. Any other failure of the watch,
// or a failed read, ends the call.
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
		expect(s, ruleWatch, requestsLabel, 1, s.requests)

		denied := clientv3.WatchResponse{Canceled: true, CancelReason: "permission denied"}
		endWatch(lang.Text{
			EN: "the watch of b ends: permission denied",
			ZH: "b的watch因權限不足（permission denied）而結束",
		}, denied)
		b.expect(ruleWatch, "permission denied", 0)

		// While c waits, its key is replaced by a newer one, at revision 7. When c's read then fails, c must leave
		// that newer key alone.
		c.lock()
		s.replace("jobs/c")
		s.inject(lostText, responseLost)
		a.expire()
		c.expect(ruleFailedRead, rpctypes.ErrTimeout, 0)
		expect(s, ruleFailedRead, queueLabel, "[jobs/c@7]", s.queue())
	})
}
