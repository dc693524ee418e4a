package applying

import (
	"math/rand/v2"
	"testing"

	"insideetcd/ch07-server/quota"
	"insideetcd/labs/explain"
	"insideetcd/labs/seeds"
)

// The numbers of the variant, see README.md. An assignment replaces the zeros.
var included = 0
var surcharge = 0

func TestLongBranchesCostMore(t *testing.T) {
	seeds.Drawn(func(rnd *rand.Rand) {
		for _, n := range []int{included, included + 1, included + 2 + rnd.IntN(20)} {
			s, other := explain.Begin(t), rnd.IntN(n+1)
			s.Tell("one branch has a deletion and %d puts, the other %d puts; each put costs %d bytes", n, other, putBytes)
			long, want := append(ops{del("x")}, puts(n)...), n*putBytes+(n-included)*surcharge
			explain.Expect(s, ruleLong, "bytes if the first is Success", want, quota.ApplyCost(txn(long, puts(other))))
			explain.Expect(s, ruleLong, "bytes if the first is Failure", want, quota.ApplyCost(txn(puts(other), long)))
		}
	})
}
