package leases

import (
	"math"
	"testing"
	"time"

	"insideetcd/ch06-storage/lease"
)

func TestANewLeaderGivesTheWholeTTL(t *testing.T) {
	play(t, func(m *member) {
		m.useCheckpoints()
		m.grant(1, 60)
		m.at(50)
		m.promote()
		expect(m, ruleLife, "expiry", 111, m.expiry(1))
	})
}

func TestANewLeaderUsesACheckpoint(t *testing.T) {
	play(t, func(m *member) {
		m.Tell("checkpoints are off at S1, but were on at an earlier leader")
		m.grant(1, 60)
		m.checkpoint(1, 20)
		m.promote()
		expect(m, ruleLife, "expiry", 61, m.expiry(1))
		m.useCheckpoints()
		m.promote()
		expect(m, ruleLife, "expiry", 21, m.expiry(1))
		m.checkpoint(1, math.MaxInt64)
		m.promote()
		expect(m, ruleLife, "time left, without an overflow", lease.MaxTTL*time.Second+extend, m.Lookup(1).Remaining)
	})
}
