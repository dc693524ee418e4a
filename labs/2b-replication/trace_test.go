package replication

import (
	"slices"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/seeds"
)

// TestTrace prints the messages that a leader and a follower receive. The questions in lab.json ask for their
// state at the marks A to D. At B, a majority has only entries from earlier terms, as in Figure 8 of the Raft
// paper. The request before D is an old one that arrives late.
func TestTrace(t *testing.T) {
	rnd := seeds.Trace(22)
	var terms []uint64
	for _, term := range []uint64{1, 2, 4} {
		terms = append(terms, slices.Repeat([]uint64{term}, 2+rnd.IntN(4))...)
	}
	last, second := uint64(len(terms)), uint64(slices.Index(terms, 2)+1)

	s := start(explain.Silent(t), 5, terms...)
	s.Receive(3, 4, &paper.AppendEntries{PrevLogIndex: last, PrevLogTerm: 4, LeaderCommit: 1 + rnd.Uint64N(second)})
	s.Lead()
	s.save()
	s.refuse(last, second, 2)
	s.Tell("-- A --")
	answers := []any{s.nextIndex()}

	for range 5 {
		s.Write()
	}
	for i, mark := range []string{"B", "C"} {
		for id := uint64(3); id <= 5; id++ {
			s.Acknowledge(id, last-2+uint64(5*i)+rnd.Uint64N(3), 1)
		}
		s.Tell("-- %s --", mark)
		answers = append(answers, s.Status().CommitIndex)
	}

	f := start(explain.Silent(t), 3, terms...)
	prev := 1 + rnd.Uint64N(last-3)
	f.answer(after(prev, terms[prev-1], terms[prev:prev+2]...), last)
	prev = 1 + rnd.Uint64N(prev)
	r := f.answer(after(prev, terms[prev-1], terms[prev]), prev)
	f.Tell("-- D --")

	format := lang.Text{EN: "%s\n\nanother cluster:\n%s", ZH: "%s\n\n另一個叢集：\n%s"}
	text := explain.Sprintf(format, s.Text(), f.Text())
	explain.Ask(t, text, append(answers, r.MatchIndex, f.Status().CommitIndex)...)
}
