package lock

import (
	"slices"
	"testing"

	"insideetcd/labs/explain"
	"insideetcd/labs/seeds"
)

// TestTrace prints the run that the questions are about. Its last line holds the answers.
func TestTrace(t *testing.T) {
	serve(t, func(s *server, a, b, c *user) {
		loud := s.T
		s.T = explain.Silent(loud)
		s.Tell("the store is empty, at revision 1")
		r := s.play(seeds.Trace(84), 24, a, b, c)
		explain.Ask(loud, s.Text(), len(r.tokens), slices.Max(r.tokens), r.fenced, r.locked, s.store.Rev())
	})
}
