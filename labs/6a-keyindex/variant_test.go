package keyindex

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/seeds"
)

// The numbers of the variant, see README.md. An assignment replaces the zeros.
var busy = 0
var window = 0

// TestABusyKey compacts keys that were put often: just often enough, once too few, and in an earlier
// generation.
func TestABusyKey(t *testing.T) {
	often := cmp.Or(busy, 30)
	puts := func(key string, n int) []txn { return slices.Repeat([]txn{{"+" + key}}, n) }
	seeds.Drawn(func(rnd *rand.Rand) {
		for _, c := range []struct {
			history []txn
			window  int
		}{
			{puts("k", often), window},
			{puts("k", often-1), 0},
			{append(puts("k", often), txn{"-k"}), 0},
			{append(puts("k", often), txn{"-k"}, txn{"+k"}), 0},
			{append(puts("k", often+rnd.IntN(9)), puts("x", rnd.IntN(20))...), window},
		} {
			m := newModel()
			for _, changes := range c.history {
				m.apply(changes)
			}
			s, at := storedModel(t, m), m.rev-rnd.Int64N(5)
			s.Tell(lang.Text{EN: "the newest record of k is %s", ZH: "k最新的記錄是%s"}, m.newestRecord("k"))
			s.compact(at)
			found := m.finds("k", at)
			m.changes = slices.DeleteFunc(m.changes, func(old change) bool {
				return old.rev.Main < at-int64(c.window) && old.rev.String() != found
			})
			expect(s, ruleBusy, lang.Text{EN: "k on disk", ZH: "k在磁碟上的記錄"}, m.disk("k"), s.disk("k"))
		}
	})
}
