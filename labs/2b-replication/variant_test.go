package replication

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/seeds"
)

// The numbers of the variant, see README.md. An assignment replaces the zeros.
var mostEntries = 0
var mostCommits = 0

// limited is n, but at most the limit, if there is one.
func limited(n, limit int) int {
	if limit == 0 {
		return n
	}
	return min(n, limit)
}

func TestAFollowerLimitsItsWork(t *testing.T) {
	seeds.Drawn(func(rnd *rand.Rand) {
		s := start(t, 3, 1)
		last, commit := 1, 0
		for _, n := range []int{64, 0, 0, 0, 0, rnd.IntN(64), 64, rnd.IntN(8)} {
			prev := max(1, last-rnd.IntN(3))
			match := prev + limited(n, mostEntries)
			last, commit = max(last, match), commit+limited(max(0, match-commit), mostCommits)
			r := s.answer(after(uint64(prev), 1, slices.Repeat([]uint64{1}, n)...), 500)
			expect(s, ruleLimits, lang.Text{EN: "reply", ZH: "回覆"}, fmt.Sprint("success match ", match), r)
			expect(s, ruleLimits, lang.Text{EN: "last index", ZH: "最後的索引"}, last, s.Status().LastIndex)
			s.expectCommit(ruleLimits, commit)
		}
		a := after(1, 1, slices.Repeat([]uint64{1}, 64)...)
		s.answer(a, 0)
		expect(s, ruleLimits, lang.Text{EN: "entries in the request afterwards", ZH: "處理之後請求裡的條目數"}, 64, len(a.Entries))
	})
}
