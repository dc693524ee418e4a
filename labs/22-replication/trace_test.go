package replication

import (
	"slices"
	"testing"

	"insideetcd/labs/explain"
	"insideetcd/labs/seeds"
)

// TestTrace prints what a leader and a follower receive. The questions of lab.json ask for their state at
// the marks.
func TestTrace(t *testing.T) {
	rnd := seeds.Trace(22)
	var terms []uint64
	for _, term := range []uint64{1, 2, 4} {
		terms = append(terms, slices.Repeat([]uint64{term}, 2+rnd.IntN(4))...)
	}
	last, second := uint64(len(terms)), uint64(slices.Index(terms, 2)+1)

	s := leader(explain.Silent(t), 5, terms...)
	s.refuse(last, second, 2+rnd.Uint64N(2))
	s.Tell("-- A --")
	answers := []any{s.nextIndex()}
	for range 5 {
		s.Write()
	}
	for i, mark := range []string{"B", "C"} {
		for id := uint64(3); id <= 5; id++ {
			s.Acknowledge(id, last-1+uint64(4*i)+rnd.Uint64N(4), 1)
		}
		s.Tell("-- %s --", mark)
		answers = append(answers, s.Status().CommitIndex)
	}

	f := start(explain.Silent(t), 3, terms...)
	prev := 1 + rnd.Uint64N(last-3)
	r := f.answer(after(prev, terms[prev-1], terms[prev:prev+2]...), prev+rnd.Uint64N(5))
	f.Tell("-- D --")
	explain.Ask(t, s.Text()+"\n\nanother cluster:\n"+f.Text(), append(answers, r.MatchIndex, f.Status().CommitIndex)...)
}
