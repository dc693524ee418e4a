package keyindex

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/seeds"
)

// TestTrace prints the trace that this lab's questions are about, which is the history of one key followed by a
// compaction. The last line of its output holds the answers.
func TestTrace(t *testing.T) {
	rnd := seeds.Trace(623)
	history, m := drawGenerations(rnd)
	s := stored(explain.Silent(t), history...)

	first := m.generations("k")[0]
	deleted := first[len(first)-1].Main // a compaction at this revision or later removes something
	at := deleted + rnd.Int64N(m.rev-deleted-1)

	before := strings.Fields(s.disk("k"))
	generations := len(s.Generations([]byte("k")))
	found := s.finds("k", at)
	s.compact(at)
	after := s.disk("k")
	s.do("+k")

	var told strings.Builder
	for i, changes := range history {
		fmt.Fprintf(&told, "%d: %s\n", i+2, strings.Join(changes, " "))
	}
	told.WriteString(explain.Sprintf(lang.Text{
		EN: "then a compaction at %d, and one more put of k at %d\n",
		ZH: "接著壓縮到revision %d，然後再put一次k，這次put的revision是%d\n",
	}, at, s.Rev()))

	removed := len(before) - len(strings.Fields(after))
	tombstones := strings.Count(after, "†")
	explain.Ask(t, told.String(), generations, found, removed, tombstones, version(s))
}

// version returns the version in the newest record of k.
func version(s *store) string {
	_, v, _ := strings.Cut(s.newestRecord("k"), "version ")
	return v
}

// drawGenerations returns a random history in which k is deleted three or four times, mixed with puts of x. The
// last generation of k may still be open.
func drawGenerations(rnd *rand.Rand) (history []txn, m *model) {
	m = newModel()
	add := func(changes ...string) {
		history = append(history, changes)
		m.apply(changes)
	}

	for range 3 + rnd.IntN(2) {
		for range 1 + rnd.IntN(3) {
			add("+k")
			if rnd.IntN(3) == 0 {
				add("+x")
			}
		}
		if rnd.IntN(4) > 0 {
			add("-k")
		} else {
			add("-k", "+k")
		}
	}
	add("+x")
	return history, m
}
