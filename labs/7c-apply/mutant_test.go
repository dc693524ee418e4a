package applying

import (
	"testing"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch07-server/apply/quota"
	"insideetcd/labs/internal/explain"
)

// TestMutant is yours. It must pass on the reference, and fail by an assertion on each mutant that
// README.md lists. The README also names the helpers that it can use.
func TestMutant(t *testing.T) {
	m := newMember(t, "a", "b", "b")
	explain.Expect(m, ruleCost, "bytes of one put in each branch", putBytes, quota.ApplyCost(txn(puts(1), puts(1))))
	explain.Expect(m, ruleMissing, "value(c) is empty", false, m.succeeds(value("c", pb.Compare_EQUAL, "")))
	explain.Expect(m, ruleEvery, "versions in [a, c) = 1", false, m.succeeds(versionsAre("a", "c", 1)))
}
