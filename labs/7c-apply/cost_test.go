package applying

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch07-server/apply/quota"
	"insideetcd/labs/internal/explain"
)

func TestTheLargerBranchCounts(t *testing.T) {
	for _, n := range [][2]int{{1, 0}, {0, 1}, {3, 2}, {1, 3}, {0, 0}} {
		s := explain.Begin(t)
		s.Tell(lang.Text{EN: "Success has %d puts, Failure %d; each costs %d bytes", ZH: "Success分支有%d個put，Failure分支有%d個；每個put的成本是%d位元組"}, n[0], n[1], putBytes)
		explain.Expect(s, ruleCost, lang.Text{EN: "bytes", ZH: "交易的成本（位元組）"}, max(n[0], n[1])*putBytes, quota.ApplyCost(txn(puts(n[0]), puts(n[1]))))
		s.Tell(lang.Text{EN: "a deletion, which costs nothing, is added to each branch", ZH: "給兩個分支各加一個刪除操作，它的成本是0"})
		explain.Expect(s, ruleCost, lang.Text{EN: "bytes", ZH: "交易的成本（位元組）"}, max(n[0], n[1])*putBytes, quota.ApplyCost(txn(append(puts(n[0]), del("x")), append(puts(n[1]), del("x")))))
	}
}
