package keyindex

import "testing"

// TestMutant is the test that you write. It must pass on the reference solution, and must fail an assertion
// on each mutant that README.md lists. The README also describes the helpers that you can use.
func TestMutant(t *testing.T) {
	s := newStore(t)
	s.do("+k")
	s.do("-k")
	s.do("+x")
	s.compact(3)
	expect(s, ruleEvent, "k on disk", "3.0†", s.disk("k"))
	s.compact(4)
	expect(s, ruleKeep, "k on disk", "", s.disk("k"))

	s = newStore(t)
	s.do("+k")
	s.do("+k")
	s.do("-k")
	s.do("+k")
	expect(s, ruleVersion, "the record", "5.0: create revision 5, version 1", s.newestRecord("k"))
	expect(s, ruleRead, "a read of k at 3", "3.0", s.finds("k", 3))
}
