package lock

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch08-client/clientv3/concurrency"
)

var executedLabel = lang.Text{EN: "the write is executed", ZH: "是否寫入成功"}

// A put that is guarded by IsOwner is executed only while the user holds the lock. The calls to a.write and b.write
// make such a put, and report whether it was executed.
func TestAFormerOwnerCannotWrite(t *testing.T) {
	serve(t, func(s *server, a, b, _ *user) {
		a.lock()
		expect(s, ruleFence, executedLabel, true, a.write())

		a.expire()
		b.lock()
		expect(s, ruleFence, executedLabel, false, a.write())

		// Overwriting b's key keeps its create revision, so b is still the owner. Deleting and recreating the
		// key changes that revision, so b loses the lock.
		s.put("jobs/b")
		expect(s, ruleFence, executedLabel, true, b.write())

		s.delete("jobs/b")
		s.put("jobs/b")
		expect(s, ruleFence, executedLabel, false, b.write())
	})
}

// A user that has never held the lock cannot write, whether or not a key with its name exists.
func TestNoWriteWithoutAToken(t *testing.T) {
	serve(t, func(s *server, a, _, _ *user) {
		s.Tell(lang.Text{EN: "a has never called Lock", ZH: "a從未呼叫過Lock"})
		expect(s, ruleNoToken, executedLabel, false, a.write())
		s.put("jobs/a")
		expect(s, ruleNoToken, executedLabel, false, a.write())
	})
}

// Unlock deletes only the owner's key. A second Unlock fails without sending a request. The last argument of a user's
// expect is its fencing token, or 0 for none.
func TestUnlockDeletesTheKey(t *testing.T) {
	serve(t, func(s *server, a, _, _ *user) {
		a.lock()
		s.put("jobs/b") // created at revision 3
		a.unlock()
		a.expect(ruleRelease, ok, 0)
		expect(s, ruleRelease, queueLabel, "[jobs/b@3]", s.queue())

		a.unlock()
		a.expect(ruleNotHeld, concurrency.ErrLockReleased, 0)
		expect(s, ruleNotHeld, requestsLabel, 0, s.requests)
	})
}

// Unlock succeeds if the key is already gone, and does not delete a newer key with the same name.
func TestUnlockOfALostLock(t *testing.T) {
	serve(t, func(s *server, a, b, _ *user) {
		a.lock()
		a.expire()
		a.unlock()
		a.expect(ruleNotHeld, ok, 0) // a no longer has a fencing token

		b.lock()
		s.delete("jobs/b")
		s.put("jobs/b") // created again at revision 6
		b.unlock()
		expect(s, ruleRelease, queueLabel, "[jobs/b@6]", s.queue())
	})
}

// If the server refuses Unlock, the user keeps its fencing token, which is 2, and can try again. In contrast, a lost
// response or a canceled context does not prevent Unlock from succeeding and resetting the token to 0.
func TestUnlockDespiteFailures(t *testing.T) {
	serve(t, func(s *server, a, b, _ *user) {
		a.lock()
		s.inject(lang.Text{EN: "the next request is refused", ZH: "下一個請求會被拒絕"}, refused)
		a.unlock()
		a.expect(ruleFailedUnlock, errRefused, 2)

		s.inject(lang.Text{EN: "the next response is lost", ZH: "下一個請求會執行，但回應會丟失"}, responseLost)
		a.unlock()
		a.expect(ruleFailedUnlock, ok, 0)

		b.lock()
		b.callCanceled("Unlock", b.Unlock)
		b.expect(ruleFailedUnlock, ok, 0)
	})
}
