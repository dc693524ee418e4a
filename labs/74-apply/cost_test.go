package applying

import (
	"testing"

	"insideetcd/ch07-server/quota"
	"insideetcd/labs/explain"
)

func TestTheLargerBranchCounts(t *testing.T) {
	for _, n := range [][2]int{{1, 0}, {0, 1}, {3, 2}, {1, 3}, {0, 0}} {
		s := explain.Begin(t)
		s.Tell("Success has %d puts, Failure %d; each costs %d bytes", n[0], n[1], putBytes)
		explain.Expect(s, ruleCost, "bytes", max(n[0], n[1])*putBytes, quota.ApplyCost(txn(puts(n[0]), puts(n[1]))))
		s.Tell("a deletion, which costs nothing, is added to each branch")
		explain.Expect(s, ruleCost, "bytes", max(n[0], n[1])*putBytes, quota.ApplyCost(txn(append(puts(n[0]), del("x")), append(puts(n[1]), del("x")))))
	}
}
