package applying

import (
	"strings"
	"testing"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch07-server/apply/quota"
	"insideetcd/labs/internal/explain"
)

// Only one branch of a transaction is executed, so its cost toward the quota is that of the more expensive branch,
// which need not be the longer one. The function cost that Cost passes counts nested puts, but that of ApplyCost
// does not.
func TestTheLargerBranchCounts(t *testing.T) {
	large := put(strings.Repeat("k", 1000))
	for _, c := range []struct {
		branches        string
		larger, smaller ops
		cost, applyCost int
	}{
		{"[258 0 1257] | [258 258 258 258]", ops{put("k"), del("x"), large}, puts(4), 1515, 1515},
		{"[Txn(258 258) 258] | []", ops{nest(txn(puts(2), nil)), put("k")}, nil, 774, 258},
	} {
		s := explain.Begin(t)
		s.Tell(lang.Text{
			EN: "the costs of the operations in the two branches, either of which may be Success: %s",
			ZH: "兩個分支中各個操作的成本（兩個分支輪流作為Success）：%s",
		}, c.branches)
		for _, r := range []*pb.InternalRaftRequest{
			txn(c.larger, c.smaller, versionIs("a", 1)), txn(c.smaller, c.larger),
		} {
			label := lang.Text{EN: "cost in bytes", ZH: "交易的成本（位元組）"}
			explain.Expect(s, ruleCost, label, c.applyCost, quota.ApplyCost(r))
			label = lang.Text{EN: "cost in bytes if cost counts nested puts", ZH: "cost計入巢狀的put時，交易的成本（位元組）"}
			explain.Expect(s, ruleCost, label, c.cost, quota.Cost(r, nil))
		}
	}
}
