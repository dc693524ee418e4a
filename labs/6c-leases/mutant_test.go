package leases

import "testing"

// TestMutant is the test that you write. It must pass on the reference solution, and must fail an assertion
// on each mutant that README.md lists. The README also describes the helpers that you can use.
func TestMutant(t *testing.T) {
	play(t, func(m *member) {
		// Checkpoints are off, so after a promotion the lease gets its full TTL and one more second.
		m.grant(1, 60)
		m.checkpoint(1, 20)
		m.promote()
		expect(m, ruleLife, "expiry", 61, m.expiry(1))
		m.expectOffers(ruleExpired, 61, 1)
		m.expectOffers(ruleRetry, 64, 1)
		expect(m, ruleRefuse, "result", waits, m.renew(1))

		// A renewal must propose to clear the checkpoint of its lease.
		m.useCheckpoints()
		m.grant(2, 60)
		m.at(74)
		m.DueCheckpoints()
		m.renew(2)
		expect(m, ruleClear, "proposals", 1, m.proposals)
	})
}
