package leases

import (
	"context"
	"errors"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/lease"

	"github.com/stretchr/testify/require"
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
		m.at(6.5)
		expect(m, ruleRenew, resultLabel, "TTL 60", m.renew(1))
		expect(m, ruleRenew, expiryLabel, 66.5, m.expiry(1))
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
		expect(m, ruleRenew, resultLabel, "TTL 60", m.renew(1))
		expect(m, ruleRenew, expiryLabel, 66.5, m.expiry(1))

		m.at(15)
		label = lang.Text{EN: "a checkpoint is due at 15s", ZH: "在第15秒發出checkpoint"}
		expect(m, ruleRenew, label, true, m.DueCheckpoints() != nil)
	})
}

// A renewal is refused on a follower, for an unknown lease, and for a lease that has expired. These checks also
// apply to the second attempt, which follows the clearing of a checkpoint.
func TestRefusedRenewals(t *testing.T) {
	play(t, func(m *member) {
		follower := m.addMember()
		follower.useCheckpoints()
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
		expect(m, ruleRefuse, resultLabel, lease.ErrNotPrimary, follower.renew(1))
		m.at(15)
		expect(m, ruleRefuse, resultLabel, waits, m.renew(1))
		m.expectLogged(ruleRefuse, 1, 15, 5)
		expect(m, ruleRefuse, expiryLabel, 15, m.expiry(1))
		expect(m, ruleRefuse, proposalsLabel, 0, m.proposals)

		m.grant(4, 5)
		m.checkpoint(4, 5)
		m.afterProposal = func() {
			m.at(20)
			m.tell(lang.Text{EN: "only now is the renewal tried again", ZH: "到這時才重試續約"})
		}
		expect(m, ruleRefuse, resultLabel, waits, m.renew(4))

		m.grant(5, 30)
		m.checkpoint(5, 30)
		m.afterProposal = m.demote
		expect(m, ruleRefuse, resultLabel, lease.ErrNotPrimary, m.renew(5))
	})

	// The lease disappears between the two attempts. Revoke belongs to another task, so the test empties the lessor.
	play(t, func(m *member) {
		m.useCheckpoints()
		m.promote()
		m.grant(1, 30)
		m.checkpoint(1, 20)
		m.afterProposal = func() {
			m.tell(lang.Text{EN: "lease 1 is removed before the second attempt", ZH: "重試續約之前，租約1被刪除了"})
			require.NoError(m.T, m.Recover(diskBackend{disk: newDisk(m.Story)}, nil))
			m.promote()
		}
		defer func() {
			if found := recover(); found != nil {
				expect(m, ruleRefuse, resultLabel, lease.ErrLeaseNotFound, found)
			}
		}()
		expect(m, ruleRefuse, resultLabel, lease.ErrLeaseNotFound, m.renew(1))
	})
}

// A renewal makes one proposal to clear a checkpoint that has been applied or merely sent. It makes none if there
// is no checkpoint, or if checkpoints are disabled.
func TestARenewalClearsTheCheckpoint(t *testing.T) {
	// Each case begins at second 10, with a lease that expires at second 60.
	run := func(name string, test func(m *member)) {
		t.Run(name, func(t *testing.T) {
			play(t, func(m *member) {
				m.useCheckpoints()
				m.promote()
				m.grant(1, 60)
				m.at(10)
				test(m)
			})
		})
	}

	run("an applied checkpoint is cleared", func(m *member) {
		for _, remaining := range []int64{60, 1} {
			m.checkpoint(1, remaining)
			m.expectRenewal(1)
		}
	})

	run("a checkpoint that was only sent is cleared once", func(m *member) {
		m.sendCheckpoint()
		m.expectRenewal(1)
		m.expectRenewal(0)
	})

	run("another checkpoint arrives right after the clearing", func(m *member) {
		m.checkpoint(1, 50)
		m.afterProposal = func() { m.checkpoint(1, 40) }
		m.expectRenewal(1)
		expect(m, ruleRenew, expiryLabel, 70, m.expiry(1))
		m.expectLogged(ruleClear, 1, 60, 40)
		m.expectRenewal(1)
	})

	run("a failed proposal changes nothing", func(m *member) {
		m.sendCheckpoint()
		m.at(15)
		m.failToRenew()
		expect(m, ruleRefuse, expiryLabel, 60, m.expiry(1))
		m.at(20)
		label := lang.Text{EN: "the next checkpoint is still due at 20s", ZH: "仍然在第20秒發出下一個checkpoint"}
		expect(m, ruleRefuse, label, true, m.DueCheckpoints() != nil)
		m.expectRenewal(1)
	})

	run("a failed proposal does not set checkpointSent", func(m *member) {
		m.checkpoint(1, 50)
		m.failToRenew()
		m.checkpoint(1, 0)
		m.expectRenewal(0)
	})

	run("checkpoints are disabled", func(m *member) {
		m.sendCheckpoint()
		m.disableCheckpoints()
		m.checkpoint(1, 50)

		// Renew uses its context only if it has to wait, as it does after errCheckpointed.
		ctx, cancel := context.WithCancelCause(m.T.Context())
		cancel(errors.New("errCheckpointed"))
		m.tell(lang.Text{EN: "S1 is asked to renew lease 1", ZH: "S1收到租約1的續約請求"})
		_, err := m.Renew(ctx, 1)
		expect(m, ruleClear, lang.Text{EN: "error of renew", ZH: "renew傳回的錯誤"}, nil, err)
		m.expectLogged(ruleClear, 1, 60, 50)

		// That renewal has reset l.checkpointSent too, so nothing is left to clear once l.remaining is 0.
		m.useCheckpoints()
		m.checkpoint(1, 0)
		m.expectRenewal(0)
	})
}

func (m *member) sendCheckpoint() {
	m.tell(lang.Text{EN: "a checkpoint is sent, but not applied yet", ZH: "發出了一個checkpoint，但還沒套用"})
	m.DueCheckpoints()
}

// expectRenewal renews lease 1, and checks how many proposals that took.
func (m *member) expectRenewal(proposals int) {
	m.proposals = 0
	expect(m, ruleClear, resultLabel, "TTL 60", m.renew(1))
	label := lang.Text{EN: "proposals of the last renewal", ZH: "這次續約為清除checkpoint發起的提案個數"}
	expect(m, ruleClear, label, proposals, m.proposals)
}

// failToRenew attempts a renewal of lease 1 whose proposal fails.
func (m *member) failToRenew() {
	m.tell(lang.Text{EN: "the next proposal will fail", ZH: "下一個提案會失敗"})
	m.leader = nil
	expect(m, ruleClear, lang.Text{EN: "the lease is renewed", ZH: "續約成功"}, false, m.renew(1) == "TTL 60")
	m.leader = m
}

// A leader that is cut off may rely on its last confirmation for one second, here from second 5.5 until just before
// second 6.5. After that, it must refuse renewals. A lessor that is not the primary needs no confirmation.
func TestALeaderWithoutAQuorumStopsRenewing(t *testing.T) {
	play(t, func(m *member) {
		m.useConfirmations()
		m.tell(lang.Text{EN: "S1 is not primary", ZH: "S1不是primary"})
		expect(m, ruleConfirm, resultLabel, lease.ErrNotPrimary, m.renew(1))

		// A primary needs a confirmation even to report that it has no such lease.
		m.promote()
		m.renew(1)
		label := lang.Text{EN: "confirmations", ZH: "確認Leader身分的次數"}
		expect(m, ruleConfirm, label, 1, m.confirmations)

		m.grant(1, 10)
		m.at(5.5)
		expect(m, ruleConfirm, resultLabel, "TTL 10", m.renew(1))
		expect(m, ruleConfirm, label, 2, m.confirmations)

		m.tell(lang.Text{EN: "S1 is cut off", ZH: "S1與其他成員斷開"})
		m.leader = nil
		m.at(6.499)
		expect(m, ruleConfirm, resultLabel, "TTL 10", m.renew(1))
		m.at(6.5)
		expect(m, ruleConfirm, resultLabel, errNoQuorum, m.renew(1))

		m.demote()
		expect(m, ruleConfirm, resultLabel, lease.ErrNotPrimary, m.renew(1))
	})
}
