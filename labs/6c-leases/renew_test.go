package leases

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/lease"
)

var (
	resultLabel    = lang.Text{EN: "result", ZH: "結果"}
	proposalsLabel = lang.Text{EN: "proposed checkpoints", ZH: "提議過的checkpoint個數"}
)

// A renewal makes the lease expire one TTL from now, and postpones its next checkpoint. It never makes the lease
// expire earlier than it would have.
func TestARenewalCountsFromNow(t *testing.T) {
	play(t, func(m *member) {
		m.useCheckpoints()
		m.promote()
		m.grant(1, 60)
		m.at(6)
		expect(m, ruleRenew, resultLabel, "TTL 60", m.renew(1))
		expect(m, ruleRenew, expiryLabel, 66, m.expiry(1))
		expect(m, ruleClear, proposalsLabel, 0, m.proposals)

		// The checkpoint interval is 10 seconds, so without the renewal a checkpoint would be due now.
		m.at(10)
		label := lang.Text{EN: "a checkpoint is still due at 10s", ZH: "續約之後，仍然在第10秒發出checkpoint"}
		expect(m, ruleRenew, label, false, m.DueCheckpoints() != nil)

		m.at(5) // this imitates a promotion, so that the test passes without task 6C.1
		m.tell(lang.Text{
			EN: "the clock is set back, so that more than one TTL is left, as after a promotion",
			ZH: "把時鐘往回撥，讓剩餘時間超過一個TTL，模擬剛成為primary時的情況",
		})
		m.renew(1)
		expect(m, ruleRenew, expiryLabel, 66, m.expiry(1))
	})
}

// A renewal is refused on a follower, for an unknown lease, and for a lease that has expired.
func TestRefusedRenewals(t *testing.T) {
	play(t, func(m *member) {
		follower := m.addMember()
		m.useCheckpoints()
		m.promote()
		m.grant(1, 15)
		expect(m, ruleRefuse, resultLabel, lease.ErrNotPrimary, follower.renew(1))
		expect(m, ruleRefuse, resultLabel, lease.ErrNotPrimary, follower.renew(2))
		expect(m, ruleRefuse, resultLabel, lease.ErrLeaseNotFound, m.renew(2))

		// Lease 1 expires at second 15. Its renewal then waits for the revocation, and must neither extend the lease
		// nor propose to clear its checkpoint.
		m.at(10)
		m.checkpoint(1, 5)
		m.at(15)
		expect(m, ruleRefuse, resultLabel, waits, m.renew(1))
		expect(m, ruleRefuse, expiryLabel, 15, m.expiry(1))
		expect(m, ruleRefuse, proposalsLabel, 0, m.proposals)
	})
}

// A renewal makes one proposal to clear a checkpoint that has been applied or merely sent. It makes none if there
// is no checkpoint, or if checkpoints are disabled.
func TestARenewalClearsTheCheckpoint(t *testing.T) {
	play(t, func(m *member) {
		m.useCheckpoints()
		m.promote()
		m.grant(1, 60)
		// renew renews the lease, and checks how many proposals that took.
		renew := func(proposals int) {
			m.proposals = 0
			expect(m, ruleClear, resultLabel, "TTL 60", m.renew(1))
			label := lang.Text{EN: "proposals of the last renewal", ZH: "這次續約為清除checkpoint發起的提案個數"}
			expect(m, ruleClear, label, proposals, m.proposals)
		}

		m.at(10)
		m.checkpoint(1, 50)
		renew(1)

		m.at(20)
		m.tell(lang.Text{EN: "a checkpoint is sent, but not applied yet", ZH: "發出了一個checkpoint，但還沒套用"})
		m.DueCheckpoints()
		renew(1)
		renew(0)

		m.tell(lang.Text{EN: "S1 turns checkpoints off", ZH: "S1關閉checkpoint功能"})
		m.SetCheckpointer(nil)
		m.checkpoint(1, 50)
		renew(0)
		// Nothing was proposed, so the checkpoint of 50 seconds must still be there.
		expect(m, ruleClear, lang.Text{EN: "l.remaining", ZH: "l.remaining的值"}, 50, m.Lookup(1).RemainingTTL)
	})
}

// A leader that is cut off may rely on its last confirmation for one second, here from second 5 until just before
// second 6. After that, it must refuse renewals.
func TestALeaderWithoutAQuorumStopsRenewing(t *testing.T) {
	play(t, func(m *member) {
		m.useConfirmations()
		m.tell(lang.Text{EN: "S1 is not primary", ZH: "S1不是primary"})
		expect(m, ruleConfirm, resultLabel, lease.ErrNotPrimary, m.renew(1))

		m.promote()
		m.grant(1, 10)
		m.at(5)
		expect(m, ruleConfirm, resultLabel, "TTL 10", m.renew(1))
		expect(m, ruleConfirm, lang.Text{EN: "confirmations", ZH: "確認Leader身分的次數"}, 1, m.confirmations)

		m.tell(lang.Text{EN: "S1 is cut off", ZH: "S1與其他成員斷開"})
		m.leader = nil
		m.at(5.999)
		expect(m, ruleConfirm, resultLabel, "TTL 10", m.renew(1))
		m.at(6)
		expect(m, ruleConfirm, resultLabel, errNoQuorum, m.renew(1))
	})
}
