package raftlog

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/seeds"
)

// The numbers of the variant, see README.md. An assignment replaces the zeros.
var back = 0
var backFromEnd = 0

// TestAHintInALongLog asks about logs that end in many entries which cannot agree.
func TestAHintInALongLog(t *testing.T) {
	seeds.Drawn(func(rnd *rand.Rand) {
		for _, conflicts := range []int{40 + rnd.IntN(10), 5 + rnd.IntN(30)} {
			agree := 1 + rnd.IntN(5)
			terms := append(slices.Repeat([]uint64{1}, agree), slices.Repeat([]uint64{5}, conflicts)...)
			last := len(terms)
			for _, c := range []struct{ asked, limit int }{
				{last, back}, {last - 1 - rnd.IntN(4), back}, {last + 1 + rnd.IntN(9), backFromEnd},
			} {
				hint := agree
				if c.limit > 0 {
					hint = max(hint, min(c.asked, last)-c.limit)
				}
				n := start(t, 1, terms...)
				m := n.refuses(uint64(c.asked), 3)
				expect(n, ruleFar, lang.Text{EN: "hint, index/term", ZH: "Hint（索引/任期）"}, fmt.Sprintf("%d/t%d", hint, terms[hint-1]), fmt.Sprintf("%d/t%d", m.RejectHint, m.LogTerm))
			}
		}
	})
}
