package leases

import (
	"testing"

	"insideetcd/ch06-storage/lease"
)

func TestARenewalCountsFromNow(t *testing.T) {
	play(t, func(m *member) {
		m.useCheckpoints()
		m.promote()
		m.grant(1, 60)
		m.at(6)
		expect(m, ruleRenew, "result", "TTL 60", m.renew(1))
		expect(m, ruleRenew, "expiry", 66, m.expiry(1))
		expect(m, ruleClear, "proposed checkpoints", 0, m.proposals)
		m.at(10)
		expect(m, ruleRenew, "a checkpoint is still due at 10s", false, m.DueCheckpoints() != nil)
		m.at(5) // a real promotion would need task 6.4.1
		m.tell("the clock is set back, so that more than one TTL is left, as after a promotion")
		m.renew(1)
		expect(m, ruleRenew, "expiry", 66, m.expiry(1))
	})
}

func TestRefusedRenewals(t *testing.T) {
	play(t, func(m *member) {
		follower := m.addMember()
		m.useCheckpoints()
		m.promote()
		m.grant(1, 15)
		expect(m, ruleRefuse, "result", lease.ErrNotPrimary, follower.renew(1))
		expect(m, ruleRefuse, "result", lease.ErrNotPrimary, follower.renew(2))
		expect(m, ruleRefuse, "result", lease.ErrLeaseNotFound, m.renew(2))
		m.at(10)
		m.checkpoint(1, 5)
		m.at(15)
		expect(m, ruleRefuse, "result", waits, m.renew(1))
		expect(m, ruleRefuse, "expiry", 15, m.expiry(1))
		expect(m, ruleRefuse, "proposed checkpoints", 0, m.proposals)
	})
}

func TestARenewalClearsTheCheckpoint(t *testing.T) {
	play(t, func(m *member) {
		m.useCheckpoints()
		m.promote()
		m.grant(1, 60)
		renew := func(proposals int) {
			m.proposals = 0
			expect(m, ruleClear, "result", "TTL 60", m.renew(1))
			expect(m, ruleClear, "proposals of the last renewal", proposals, m.proposals)
		}
		m.at(10)
		m.checkpoint(1, 50)
		renew(1)
		m.at(20)
		m.tell("a checkpoint is sent, but not applied yet")
		m.DueCheckpoints()
		renew(1)
		renew(0)

		m.tell("S1 turns checkpoints off")
		m.SetCheckpointer(nil)
		m.checkpoint(1, 50)
		renew(0)
		expect(m, ruleClear, "l.remaining", 50, m.Lookup(1).RemainingTTL)
	})
}

func TestALeaderWithoutAQuorumStopsRenewing(t *testing.T) {
	play(t, func(m *member) {
		m.useConfirmations()
		m.tell("S1 is not primary")
		expect(m, ruleConfirm, "result", lease.ErrNotPrimary, m.renew(1))
		m.promote()
		m.grant(1, 10)
		m.at(5)
		expect(m, ruleConfirm, "result", "TTL 10", m.renew(1))
		expect(m, ruleConfirm, "confirmations", 1, m.confirmations)
		m.tell("S1 is cut off")
		m.leader = nil
		m.at(5.999)
		expect(m, ruleConfirm, "result", "TTL 10", m.renew(1))
		m.at(6)
		expect(m, ruleConfirm, "result", errNoQuorum, m.renew(1))
	})
}
