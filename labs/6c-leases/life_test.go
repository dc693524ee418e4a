package leases

import (
	"math"
	"testing"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/lease"
)

var expiryLabel = lang.Text{EN: "expiry", ZH: "到期時間"}

// A new leader gives each lease its whole TTL again, plus one second. The member is promoted at second 50, so a
// lease with a TTL of 60 expires at second 111.
func TestANewLeaderGivesTheWholeTTL(t *testing.T) {
	play(t, func(m *member) {
		m.useCheckpoints()
		m.grant(1, 60)
		m.at(50)
		m.promote()
		expect(m, ruleLife, expiryLabel, 111, m.expiry(1))
		m.expectLogged(ruleLife, 1, 60, 0)
	})
}

// A new leader starts from the checkpoint only if checkpoints are enabled on that member. The TTL is 60 seconds, the
// checkpoint says that 20 are left, and a promotion adds one second (extend) to either. The same holds
// for lease 2, whose TTL and checkpoint are shorter than the checkpoint interval.
func TestANewLeaderUsesACheckpoint(t *testing.T) {
	play(t, func(m *member) {
		m.Tell(lang.Text{
			EN: "checkpoints are off at S1, but were on at an earlier leader",
			ZH: "S1沒有啟用checkpoint功能，但以前的Leader啟用過",
		})
		m.grant(1, 60)
		m.checkpoint(1, 20)
		m.grant(2, 5)
		m.checkpoint(2, 1)
		m.promote()
		expect(m, ruleLife, expiryLabel, 61, m.expiry(1))

		m.useCheckpoints()
		m.promote()
		expect(m, ruleLife, expiryLabel, 21, m.expiry(1))
		expect(m, ruleLife, lang.Text{EN: "expiry of lease 2", ZH: "租約2的到期時間"}, 2, m.expiry(2))
		m.expectLogged(ruleLife, 1, 60, 20)

		// A checkpoint that is too large for a time.Duration counts as MaxTTL.
		m.checkpoint(1, math.MaxInt64)
		m.promote()
		label := lang.Text{EN: "time left, without an overflow", ZH: "剩餘時間（不能溢位）"}
		expect(m, ruleLife, label, lease.MaxTTL*time.Second+extend, m.Lookup(1).Remaining)

		// While checkpoints are disabled, even one that is longer than the TTL is ignored.
		m.disableCheckpoints()
		m.checkpoint(1, 90)
		m.promote()
		expect(m, ruleLife, expiryLabel, 61, m.expiry(1))
	})
}
