package lock

import (
	"context"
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
		s.put("jobs/ab") // another key in the queue makes no difference, even if its name begins with jobs/a
		expect(s, ruleFence, executedLabel, true, a.write())

		s.delete("jobs/ab")
		a.expire()
		b.lock()
		expect(s, ruleFence, executedLabel, false, a.write())

		// Overwriting b's key keeps its create revision, so b is still the owner. Deleting and recreating the
		// key changes that revision, so b loses the lock.
		s.put("jobs/b")
		expect(s, ruleFence, executedLabel, true, b.write())

		s.replace("jobs/b")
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

// Unlock deletes only the owner's key, even if that key has been overwritten. Without a token, it fails without
// sending a request. The last argument of a user's expect is its fencing token, or 0 for none.
func TestUnlockDeletesTheKey(t *testing.T) {
	serve(t, func(s *server, a, b, c *user) {
		a.lock()
		s.put("jobs/b") // created at revision 3
		s.put("jobs/a")
		s.step(lang.Text{EN: "a stops renewing its lease", ZH: "a不再續租"}, a.session.Orphan)
		a.unlock()
		a.expect(ruleRelease, ok, 0)
		expect(s, ruleRelease, queueLabel, "[jobs/b@3]", s.queue())

		a.unlock()
		a.expect(ruleNotHeld, concurrency.ErrLockReleased, 0)
		expect(s, ruleNotHeld, requestsLabel, 0, s.requests)
		b.callCanceled("Unlock", b.Unlock)
		b.expect(ruleNotHeld, concurrency.ErrLockReleased, 0)

		// An election is the caller that needs the header from release. Its key is created at 6 and deleted at 7.
		e := concurrency.NewElection(c.session, "leader")
		c.call("Election.Campaign", func(ctx context.Context) error { return e.Campaign(ctx, "") })
		c.call("Election.Resign", e.Resign)
		label := lang.Text{EN: "revision of the header that release returns", ZH: "release傳回的header中的revision"}
		expect(s, ruleReleaseHeader, label, 7, e.Header().GetRevision())
	})
}

// Unlock succeeds if the key is already gone, and does not delete a newer key with the same name.
func TestUnlockOfALostLock(t *testing.T) {
	serve(t, func(s *server, a, b, c *user) {
		a.lock()
		a.expire()
		a.unlock()
		a.expect(ruleNotHeld, ok, 0) // a no longer has a fencing token

		b.lock()
		s.replace("jobs/b") // created again at revision 6
		b.unlock()
		expect(s, ruleRelease, queueLabel, "[jobs/b@6]", s.queue())
		b.expect(ruleRelease, ok, 0)

		// The newer key is also safe if it appears during Unlock. Here it is created at revision 10.
		s.delete("jobs/b")
		c.lock()
		s.inject(lang.Text{
			EN: "jobs/c is replaced right after the next request",
			ZH: "下一個請求剛執行完，jobs/c就會被刪除並重新創建",
		}, s.replacing("jobs/c"))
		c.unlock()
		expect(s, ruleRelease, queueLabel, "[jobs/c@10]", s.queue())

		// A canceled context is no reason to delete a newer key either.
		s.delete("jobs/c")
		c.lock()
		s.replace("jobs/c") // created again at revision 14
		c.callCanceled("Unlock", c.Unlock)
		expect(s, ruleRelease, queueLabel, "[jobs/c@14]", s.queue())
	})
}

// If the server refuses Unlock, the user keeps its fencing token, which is 2, and can try again. In contrast, a lost
// response or a canceled context does not prevent Unlock from succeeding and resetting the token to 0.
func TestUnlockDespiteFailures(t *testing.T) {
	serve(t, func(s *server, a, b, _ *user) {
		a.lock()
		s.inject(lang.Text{EN: "the next request is refused", ZH: "下一個請求會被拒絕"}, refused)
		a.callCanceled("Unlock", a.Unlock)
		a.expect(ruleFailedUnlock, errRefused, 2)

		// This call may return either the context's error or the refusal, so only the token is checked.
		s.inject(lang.Text{
			EN: "the next request gets no response, and the one after it is refused",
			ZH: "下一個請求一直得不到回應，再下一個請求會被拒絕",
		}, unanswered, refused)
		a.callCanceled("Unlock", a.Unlock)
		expect(s, ruleFailedUnlock, lang.Text{EN: "the token of a", ZH: "a的token"}, 2, a.FencingToken())

		s.inject(lostText, responseLost)
		a.unlock()
		a.expect(ruleFailedUnlock, ok, 0)

		b.lock()
		b.callCanceled("Unlock", b.Unlock)
		b.expect(ruleFailedUnlock, ok, 0)
		expect(s, ruleFailedUnlock, queueLabel, "[]", s.queue())
	})
}
