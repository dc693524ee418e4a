package snapshots

import (
	"math/rand/v2"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/internal/seeds"
)

// The numbers of the variant, see README.md. An assignment replaces the zeros.
var fewestEntries = 0
var closeBehind = 0

func TestACompactionMayBeSkipped(t *testing.T) {
	seeds.Drawn(func(rnd *rand.Rand) {
		index := 20 + rnd.Uint64N(15)
		for n := range 14 {
			s := start(t, 20, 30, 50)
			s.expectCompacted(ruleFewest, index, true)
			s.expectCompacted(ruleFewest, index+1+uint64(n), 1+n >= fewestEntries)

			s = leader(t)
			slow := 2 + rnd.Uint64N(2)
			s.Acknowledge(slow, index-uint64(n), 1)
			s.Acknowledge(5-slow, index+1, 1)
			s.expectCompacted(ruleClose, index, n == 0 || n > closeBehind)
			s.Receive(2, leaderTerm, &paper.AppendEntries{})
			s.expectCompacted(ruleClose, index, true)
		}
	})
	s := start(t, 20, 30, 0)
	expect(s, ruleApplied, lang.Text{EN: "Compact(1) fails", ZH: "Compact(1)失敗"}, true, s.Compact(1, nil) != nil)
}

func (s *server) expectCompacted(rule string, index uint64, compacted bool) {
	s.T.Helper()
	before := s.Status()
	s.compact(rule, index)
	if !compacted {
		index = before.FirstIndex - 1
	}
	s.expectLog(rule, index, before.LastIndex)
}
