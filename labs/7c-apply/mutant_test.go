package applying

import (
	"testing"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch07-server/apply/quota"
	"insideetcd/labs/internal/explain"
)

// TestMutant is the test that you write. It must pass on the reference solution, and must fail an assertion
// on each mutant that README.md lists. The README also describes the helpers that you can use.
func TestMutant(t *testing.T) {
	// The key a has version 1, b has version 2, and c is missing.
	m := newMember(t, "a", "b", "b")
	explain.Expect(m, ruleCost, "bytes of one put in each branch", putBytes, quota.ApplyCost(txn(puts(1), puts(1))))
	explain.Expect(m, ruleMissing, "value(c) is empty", false, m.succeeds(value("c", pb.Compare_EQUAL, "")))
	explain.Expect(m, ruleEvery, "versions in [a, c) = 1", false, m.succeeds(versionsAre("a", "c", 1)))
}
