package lock

import (
	"testing"

	"insideetcd/ch08-client/clientv3/concurrency"
)

// TestMutant is the test that you write. It must pass on the reference solution, and must fail an assertion
// on each mutant that README.md lists. The README also describes the helpers that you can use.
func TestMutant(t *testing.T) {
	serve(t, func(s *server, a, b, _ *user) {
		// A write without the lock must be refused.
		expect(s, ruleNoToken, "executed", false, a.write())

		// Both sessions expire, so b must not get the lock, although no key is ahead of it.
		a.tryLock()
		b.lock()
		b.expire()
		a.expire()
		expect(s, ruleLease, "queue", "[]", s.queue())
		b.expect(ruleOwnKey, concurrency.ErrSessionExpired, 0)

		// A newer key with the same name is not the one that a created, so a must not delete it.
		s.put("jobs/a")
		a.unlock()
		expect(s, ruleRelease, "queue", "[jobs/a@6]", s.queue())
	})
}
