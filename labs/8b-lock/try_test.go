package lock

import (
	"cmp"
	"context"
	"io"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch08-client/clientv3/concurrency"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

var (
	requestsLabel = lang.Text{EN: "requests in this step", ZH: "這一步發出的請求數"}
	queueLabel    = lang.Text{EN: "queue", ZH: "佇列"}
	lostText      = lang.Text{EN: "the next response is lost", ZH: "下一個請求會執行，但回應會丟失"}
)

// TryLock needs one request, whether it succeeds or not, and leaves no key behind if the lock is taken. The
// owner's fencing token is the create revision of its key, here 3, and the key is deleted with the owner's lease.
func TestTryLockTakesOnlyAFreeLock(t *testing.T) {
	serve(t, func(s *server, a, b, _ *user) {
		s.put("jobs2/c") // this key belongs to another lock
		b.tryLock()
		b.expect(ruleFree, ok, 3)
		expect(s, ruleFree, requestsLabel, 1, s.requests)
		b.expectHeader(3)

		a.tryLock()
		a.expect(ruleFree, concurrency.ErrLocked, 0) // a gets no token
		expect(s, ruleFree, requestsLabel, 1, s.requests)
		expect(s, ruleFree, queueLabel, "[jobs/b@3]", s.queue())
		kv := must(s.client.Get(context.Background(), "jobs/b")).Kvs[0]
		expect(s, ruleFree, lang.Text{EN: "length of the key's value", ZH: "鍵的值的長度"}, 0, len(kv.Value))

		b.expire()
		expect(s, ruleLease, queueLabel, "[]", s.queue())

		// The old token of b does not mean that b still owns the lock.
		a.tryLock()
		b.tryLock()
		b.expect(ruleOldToken, concurrency.ErrLocked, 3)
		b.expectHeader(3)
		s.inject(lostText, responseLost)
		b.tryLock()
		b.expect(ruleWithdraw, rpctypes.ErrTimeout, 3)

		// A former owner that finds the lock free gets a new key and a new token.
		s.delete("jobs/a")
		a.tryLock()
		a.expect(ruleOldToken, ok, 7)
		a.expectHeader(7)
	})
}

// If a session already has a key in the queue, TryLock uses that key, and the key that was created first wins. The
// key of b is created at revision 3, so b gets the lock with the fencing token 3, even though its key is modified
// after that of a.
func TestTryLockFindsItsOwnKey(t *testing.T) {
	serve(t, func(s *server, a, b, _ *user) {
		s.put("jobs2/c")
		s.put("jobs/b")
		s.put("jobs/ab")
		s.put("jobs/a")
		s.put("jobs/b")

		b.tryLock()
		b.expect(ruleOldest, ok, 3)
		expect(s, ruleOldest, requestsLabel, 1, s.requests)
		b.expectHeader(6)
		b.tryLock()
		b.expect(ruleOldest, ok, 3)

		// The key of b moves to the back, so the oldest is now jobs/ab, which belongs to neither a nor b.
		s.replace("jobs/b")
		a.tryLock()
		a.expect(ruleOldest, concurrency.ErrLocked, 0)
		expect(s, ruleOldest, queueLabel, "[jobs/ab@4 jobs/a@5 jobs/b@8]", s.queue())

		s.delete("jobs/ab")
		s.delete("jobs/a")
		b.tryLock()
		b.expect(ruleOldToken, ok, 8)
		b.expectHeader(10)
	})
}

// If the transaction fails, TryLock removes the key that it may have created. If the context is already done,
// TryLock sends no request. If the context is canceled during a request, TryLock stops waiting for the response. In
// all three cases, the fencing token does not change.
func TestAFailedTryLockLeavesNoKey(t *testing.T) {
	serve(t, func(s *server, a, b, c *user) {
		// A transaction that succeeds gives c the lock, even if the context has ended by then.
		s.inject(lang.Text{
			EN: "the next request succeeds, but meanwhile c cancels its call",
			ZH: "下一個請求會成功，但同時c會取消這次呼叫",
		}, func(_ context.Context, execute func() error) error {
			c.stop()
			return execute()
		})
		c.tryLock()
		c.expect(ruleFree, ok, 2)

		// If a later call fails, the owner keeps its key.
		s.inject(lostText, responseLost)
		c.tryLock()
		expect(s, ruleWithdraw, queueLabel, "[jobs/c@2]", s.queue())

		s.delete("jobs/c")
		s.inject(lostText, responseLost)
		c.tryLock()
		expect(s, ruleWithdraw, queueLabel, "[]", s.queue())

		for _, err := range []error{rpctypes.ErrNoLeader, rpctypes.ErrLeaseNotFound, io.EOF} {
			s.inject(lang.Text{
				EN: "the next request is executed but fails, and meanwhile a cancels its call",
				ZH: "下一個請求會執行，但會傳回錯誤；同時a會取消這次呼叫",
			}, func(_ context.Context, execute func() error) error {
				a.stop()
				return cmp.Or(execute(), err)
			})
			a.tryLock()
			a.expect(ruleWithdraw, err, 0)
			expect(s, ruleWithdraw, queueLabel, "[]", s.queue())
		}

		expired, cancel := context.WithTimeout(context.Background(), 0)
		defer cancel()
		a.call(lang.Text{
			EN: "TryLock with a context that has timed out",
			ZH: "TryLock（context已超時）",
		}, func(context.Context) error { return a.TryLock(expired) })
		a.expect(ruleBefore, context.DeadlineExceeded, 0)
		expect(s, ruleBefore, requestsLabel, 0, s.requests)

		s.inject(lang.Text{EN: "the next request gets no response", ZH: "下一個請求一直得不到回應"}, unanswered)
		b.tryLock()
		b.cancel()
		b.expect(ruleCanceled, context.Canceled, 0)
	})
}

// After a failed TryLock, the request that removes its key is delayed. The next TryLock has to wait for that
// request, which would otherwise delete the new key. The second time, a still has the token of a key that it has lost.
func TestTryLockWaitsForARemoval(t *testing.T) {
	serve(t, func(s *server, a, _, _ *user) {
		for _, token := range []int64{0, 4} {
			delay, arrive := context.WithCancel(s.client.Ctx())
			delayed := func(_ context.Context, execute func() error) error {
				<-delay.Done()
				return execute()
			}
			s.inject(lang.Text{
				EN: "the next response is lost, and the request after it is delayed",
				ZH: "下一個請求會執行，但回應會丟失；再下一個請求會在路上耽擱",
			}, responseLost, delayed)

			a.tryLock() // this call starts the removal
			a.expect(ruleWithdraw, rpctypes.ErrTimeout, token)

			a.tryLock() // this call finds the removal still in progress
			a.cancel()
			a.expect(ruleBefore, context.Canceled, token)

			a.tryLock()
			s.step(lang.Text{
				EN: "the delayed request arrives, and deletes jobs/a",
				ZH: "耽擱的請求到達，刪除了jobs/a",
			}, arrive)
			// The first time, the old key was created at revision 2 and deleted at 3, so the new token is 4.
			a.expect(ruleBefore, ok, token+4)
			s.delete("jobs/a")
		}
	})
}
