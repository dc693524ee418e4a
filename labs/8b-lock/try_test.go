package lock

import (
	"context"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch08-client/clientv3/concurrency"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

var (
	requestsLabel = lang.Text{EN: "requests in this step", ZH: "這一步發出的請求數"}
	queueLabel    = lang.Text{EN: "queue", ZH: "佇列"}
)

// TryLock needs one request, whether it succeeds or not, and leaves no key behind if the lock is taken. The
// owner's fencing token is the create revision of its key, here 3, and the key is deleted with the owner's lease.
func TestTryLockTakesOnlyAFreeLock(t *testing.T) {
	serve(t, func(s *server, a, b, _ *user) {
		s.put("other/c")
		b.tryLock()
		b.expect(ruleFree, ok, 3)
		expect(s, ruleFree, requestsLabel, 1, s.requests)
		label := lang.Text{EN: "revision of b's header", ZH: "b記下的header中的revision"}
		expect(s, ruleHeader, label, 3, b.Header().GetRevision())

		a.tryLock()
		a.expect(ruleFree, concurrency.ErrLocked, 0) // a gets no token
		expect(s, ruleFree, requestsLabel, 1, s.requests)
		expect(s, ruleFree, queueLabel, "[jobs/b@3]", s.queue())

		b.expire()
		expect(s, ruleLease, queueLabel, "[]", s.queue())
	})
}

// If a session already has a key in the queue, TryLock uses that key, and the key that was created first wins. The
// key of b is created at revision 2, so b gets the lock with the fencing token 2, even though its key is modified
// after that of a.
func TestTryLockFindsItsOwnKey(t *testing.T) {
	serve(t, func(s *server, a, b, _ *user) {
		s.put("jobs/b")
		s.put("jobs/a")
		s.put("jobs/b")

		b.tryLock()
		b.expect(ruleOldest, ok, 2)
		expect(s, ruleOldest, requestsLabel, 1, s.requests)
		label := lang.Text{EN: "revision of b's header", ZH: "b記下的header中的revision"}
		expect(s, ruleHeader, label, 4, b.Header().GetRevision())

		a.tryLock()
		a.expect(ruleOldest, concurrency.ErrLocked, 0)
	})
}

// If the response is lost, TryLock removes the key that it may have created. If the context is already canceled,
// TryLock sends no request. If the context is canceled during a request, TryLock stops waiting for the response. In
// all three cases, the fencing token stays 0.
func TestAFailedTryLockLeavesNoKey(t *testing.T) {
	serve(t, func(s *server, a, b, _ *user) {
		s.inject(lang.Text{EN: "the next response is lost", ZH: "下一個請求會執行，但回應會丟失"}, responseLost)
		a.tryLock()
		a.expect(ruleWithdraw, rpctypes.ErrTimeout, 0)
		expect(s, ruleWithdraw, queueLabel, "[]", s.queue())

		a.callCanceled("TryLock", a.TryLock)
		a.expect(ruleBefore, context.Canceled, 0)
		expect(s, ruleBefore, requestsLabel, 0, s.requests)

		s.inject(lang.Text{EN: "the next request gets no response", ZH: "下一個請求一直得不到回應"}, unanswered)
		b.tryLock()
		b.cancel()
		b.expect(ruleCanceled, context.Canceled, 0)
	})
}

// After a failed TryLock, the request that removes its key is delayed. The next TryLock has to wait for that
// request, which would otherwise delete the new key.
func TestTryLockWaitsForARemoval(t *testing.T) {
	serve(t, func(s *server, a, _, _ *user) {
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
		a.expect(ruleWithdraw, rpctypes.ErrTimeout, 0)

		a.tryLock() // this call finds the removal still in progress
		a.cancel()
		a.expect(ruleBefore, context.Canceled, 0)

		a.tryLock()
		s.step(lang.Text{
			EN: "the delayed request arrives, and deletes jobs/a",
			ZH: "耽擱的請求到達，刪除了jobs/a",
		}, arrive)
		// The old key was created at revision 2 and deleted at 3, so the new key's fencing token is 4.
		a.expect(ruleBefore, ok, 4)
	})
}
