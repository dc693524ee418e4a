package applying

import (
	"testing"

	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/seeds"
)

// TestTrace prints the trace that this lab's questions are about. The last line of its output holds the answers.
func TestTrace(t *testing.T) {
	m := newMember(explain.Silent(t))
	succeeded, refused := m.play(seeds.Trace(74), 14, 0, ruleBranch)
	explain.Ask(t, m.Text(), succeeded, refused, m.version("a"), m.version("b"), m.kv.Rev())
}
