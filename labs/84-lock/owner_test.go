package lock

import (
	"testing"

	"insideetcd/ch08-client/clientv3/concurrency"
)

func TestAFormerOwnerCannotWrite(t *testing.T) {
	serve(t, func(s *server, a, b, _ *user) {
		a.lock()
		expect(s, ruleFence, "executed", true, a.write())
		a.expire()
		b.lock()
		expect(s, ruleFence, "executed", false, a.write())
		s.put("jobs/b")
		expect(s, ruleFence, "executed", true, b.write())
		s.delete("jobs/b")
		s.put("jobs/b")
		expect(s, ruleFence, "executed", false, b.write())
	})
}

func TestNoWriteWithoutAToken(t *testing.T) {
	serve(t, func(s *server, a, _, _ *user) {
		s.Tell("a has never called Lock")
		expect(s, ruleNoToken, "executed", false, a.write())
		s.put("jobs/a")
		expect(s, ruleNoToken, "executed", false, a.write())
	})
}

func TestUnlockDeletesTheKey(t *testing.T) {
	serve(t, func(s *server, a, _, _ *user) {
		a.lock()
		s.put("jobs/b")
		a.unlock()
		a.expect(ruleRelease, ok, 0)
		expect(s, ruleRelease, "queue", "[jobs/b@3]", s.queue())
		a.unlock()
		a.expect(ruleNotHeld, concurrency.ErrLockReleased, 0)
		expect(s, ruleNotHeld, "requests", 0, len(s.requests))
	})
}

func TestUnlockOfALostLock(t *testing.T) {
	serve(t, func(s *server, a, b, _ *user) {
		a.lock()
		a.expire()
		a.unlock()
		a.expect(ruleNotHeld, concurrency.ErrLockReleased, 0)
		b.lock()
		s.delete("jobs/b")
		s.put("jobs/b")
		b.unlock()
		expect(s, ruleRelease, "queue", "[jobs/b@6]", s.queue())
	})
}

func TestUnlockDespiteFailures(t *testing.T) {
	serve(t, func(s *server, a, b, _ *user) {
		a.lock()
		s.inject("the next request is refused", refused)
		a.unlock()
		a.expect(ruleFailedUnlock, errRefused, 2)
		s.inject("the next answer is lost", answerLost)
		a.unlock()
		a.expect(ruleFailedUnlock, ok, 0)
		b.lock()
		b.callCanceled("Unlock", b.Unlock)
		b.expect(ruleFailedUnlock, ok, 0)
	})
}
