package traffic

import (
	"math/rand/v2"
	"testing"

	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/labs/internal/seeds"
)

// The numbers of the variant, see README.md. An assignment replaces the zeros.
var mostEntries = 0
var mostInARow = 0

// TestALongRunOfAppends sends appends that all continue the last one: of every size, then many small ones.
func TestALongRunOfAppends(t *testing.T) {
	seeds.Drawn(func(rnd *rand.Rand) {
		sizes := append([]int{1, mostEntries, mostEntries + 1}, rnd.Perm(16)...)
		for range 45 {
			sizes = append(sizes, rnd.IntN(3))
		}
		var messages []pb.Message
		var want [][]byte
		last, inARow := rnd.Uint64N(100), 0
		for i, n := range sizes {
			m := appends(me, other, 3, last, 3, last, newEntries(last+1, 3, n)...)
			messages, last = append(messages, m), last+uint64(n)
			if assigned := mostEntries > 0; i == 0 || assigned && (n > mostEntries || inARow == mostInARow) {
				want, inARow = append(want, wholeForm(m)), 0
			} else {
				want, inARow = append(want, shortForm(m.Commit, m.Entries...)), inARow+1
			}
		}
		writes(t, ruleLimits, messages, want)
	})
}
