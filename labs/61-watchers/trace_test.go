package watchers

import (
	"testing"

	"insideetcd/labs/explain"
	"insideetcd/labs/seeds"
)

// TestTrace prints the run that the questions are about. Its last line holds the answers.
func TestTrace(t *testing.T) {
	s := newStore(explain.Silent(t))
	answers := s.play(seeds.Trace(61), 16)
	explain.Ask(t, s.Text(), answers...)
}
