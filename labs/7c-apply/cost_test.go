package applying

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch07-server/apply/quota"
	"insideetcd/labs/internal/explain"
)

// Only one branch of a transaction is executed, so its cost toward the quota is that of the more expensive branch.
func TestTheLargerBranchCounts(t *testing.T) {
	for _, c := range []struct{ success, failure int }{{1, 0}, {0, 1}, {3, 2}, {1, 3}, {0, 0}} {
		label := lang.Text{EN: "cost in bytes", ZH: "交易的成本（位元組）"}
		want := max(c.success, c.failure) * putBytes

		s := explain.Begin(t)
		s.Tell(lang.Text{
			EN: "Success has %d puts, Failure %d; each costs %d bytes",
			ZH: "Success分支有%d個put，Failure分支有%d個；每個put的成本是%d位元組",
		}, c.success, c.failure, putBytes)
		explain.Expect(s, ruleCost, label, want, quota.ApplyCost(txn(puts(c.success), puts(c.failure))))

		s.Tell(lang.Text{
			EN: "a deletion, which costs nothing, is added to each branch",
			ZH: "給兩個分支各加一個刪除操作，它的成本是0",
		})
		success := append(puts(c.success), del("x"))
		failure := append(puts(c.failure), del("x"))
		explain.Expect(s, ruleCost, label, want, quota.ApplyCost(txn(success, failure)))
	}
}
