package lock

import (
	"context"
	"testing"

	"insideetcd/ch08-client/clientv3/concurrency"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

func TestTryLockTakesOnlyAFreeLock(t *testing.T) {
	serve(t, func(s *server, a, b, _ *user) {
		s.put("other/c")
		b.tryLock()
		b.expect(ruleFree, ok, 3)
		expect(s, ruleFree, "requests", 1, len(s.requests))
		expect(s, ruleHeader, "revision of b's header", 3, b.Header().GetRevision())
		a.tryLock()
		a.expect(ruleFree, concurrency.ErrLocked, 0)
		expect(s, ruleFree, "queue", "[jobs/b@3]", s.queue())
		b.expire()
		expect(s, ruleLease, "queue", "[]", s.queue())
	})
}

func TestTryLockFindsItsOwnKey(t *testing.T) {
	serve(t, func(s *server, a, b, _ *user) {
		s.put("jobs/b")
		s.put("jobs/a")
		s.put("jobs/b")
		b.tryLock()
		b.expect(ruleOldest, ok, 2)
		expect(s, ruleOldest, "requests", 1, len(s.requests))
		expect(s, ruleHeader, "revision of b's header", 4, b.Header().GetRevision())
		a.tryLock()
		a.expect(ruleOldest, concurrency.ErrLocked, 0)
	})
}

func TestAFailedTryLockLeavesNoKey(t *testing.T) {
	serve(t, func(s *server, a, b, _ *user) {
		s.inject("the next answer is lost", answerLost)
		a.tryLock()
		a.expect(ruleWithdraw, rpctypes.ErrTimeout, 0)
		expect(s, ruleWithdraw, "queue", "[]", s.queue())
		a.callCanceled("TryLock", a.TryLock)
		a.expect(ruleBefore, context.Canceled, 0)
		expect(s, ruleBefore, "requests", 0, len(s.requests))
		s.inject("the next request gets no answer", unanswered)
		b.tryLock()
		s.step("the session of b ends", b.session.Orphan)
		b.expect(ruleSession, concurrency.ErrSessionExpired, 0)
	})
}

func TestTryLockWaitsForARemoval(t *testing.T) {
	serve(t, func(s *server, a, _, _ *user) {
		delay, arrive := context.WithCancel(s.client.Ctx())
		s.inject("the next answer is lost, and the request after it is delayed", answerLost, func(_ context.Context, execute func() error) error {
			<-delay.Done()
			return execute()
		})
		for range 2 { // the first call begins the removal, the second finds it running
			a.tryLock()
			a.cancel()
			a.expect(ruleBefore, context.Canceled, 0)
		}
		a.tryLock()
		s.step("the delayed request arrives, and deletes jobs/a", arrive)
		a.expect(ruleBefore, ok, 4)
	})
}
