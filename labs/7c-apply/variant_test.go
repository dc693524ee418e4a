package applying

import (
	"math/rand/v2"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch07-server/apply/quota"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/seeds"
)

// The numbers of the variant, see README.md. An assignment replaces the zeros.
var included = 0
var surcharge = 0

func TestLongBranchesCostMore(t *testing.T) {
	seeds.Drawn(func(rnd *rand.Rand) {
		for _, n := range []int{included, included + 1, included + 2 + rnd.IntN(20)} {
			s, other := explain.Begin(t), rnd.IntN(n+1)
			s.Tell(lang.Text{EN: "one branch has a deletion and %d puts, the other %d puts; each put costs %d bytes", ZH: "一個分支有一個刪除和%d個put，另一個有%d個put；每個put的成本是%d個位元組"}, n, other, putBytes)
			long, want := append(ops{del("x")}, puts(n)...), n*putBytes+(n-included)*surcharge
			explain.Expect(s, ruleLong, lang.Text{EN: "bytes if the first is Success", ZH: "前者是Success時的位元組數"}, want, quota.ApplyCost(txn(long, puts(other))))
			explain.Expect(s, ruleLong, lang.Text{EN: "bytes if the first is Failure", ZH: "前者是Failure時的位元組數"}, want, quota.ApplyCost(txn(puts(other), long)))
		}
	})
}
