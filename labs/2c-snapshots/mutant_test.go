package snapshots

import (
	"testing"
)

// TestMutant is the test that you write. It must pass on the reference solution, and must fail an assertion
// on each mutant that README.md lists. The README also describes the helpers that you can use.
func TestMutant(t *testing.T) {
	// The leader's log ends at 51. A compaction keeps the later entries, and a snapshot that was sent does not count
	// as received.
	s := leader(t)
	s.compact(ruleCompact, 20)
	s.expectLog(ruleCompact, 20, 51)
	s.refuse(50, 5)
	_, match := s.progress()
	expect(s, ruleUnderWay, "matchIndex", 0, match)

	// The follower has 15 entries. The first snapshot matches its log, and the second conflicts with it.
	s = start(t, 5, 10, 3)
	s.receiveSnapshot(5, 1)
	expect(s, ruleMatch, "MatchIndex", 5, s.answer().MatchIndex)
	s.receiveSnapshot(10, 3)
	s.expectLog(ruleInstall, 10, 10)
}
