package lock

import (
	"slices"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/seeds"
)

// TestTrace prints the trace that this lab's questions are about. The last line of its output holds the answers.
func TestTrace(t *testing.T) {
	rnd := seeds.Trace(84)
	// Try new runs until one contains everything that the questions ask about.
	for asked := false; !asked && !t.Failed(); {
		serve(t, func(s *server, a, b, c *user) {
			loud := s.T
			s.T = explain.Silent(loud)
			s.Tell(lang.Text{EN: "the store is empty, at revision 1", ZH: "目前沒有任何鍵，revision是1"})
			r := s.play(rnd, 24, a, b, c)

			asked = len(r.tokens) > 1 && r.fenced > 0 && r.locked > 0
			if asked {
				explain.Ask(loud, s.Text(), len(r.tokens), slices.Max(r.tokens), r.fenced, r.locked, s.store.Rev())
			}
		})
	}
}
