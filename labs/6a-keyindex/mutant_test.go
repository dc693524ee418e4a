package keyindex

import "testing"

// TestMutant is the test that you write. It must pass on the reference solution, and must fail an assertion
// on each mutant that README.md lists. The README also describes the helpers that you can use.
func TestMutant(t *testing.T) {
	// The key k is put at revision 2 and deleted at 3. Its tombstone survives a compaction at 3, but not one at 4.
	s := newStore(t)
	s.do("+k")
	s.do("-k")
	s.do("+x")
	s.compact(3)
	expect(s, ruleEvent, "k on disk", "3.0†", s.disk("k"))
	s.compact(4)
	expect(s, ruleKeep, "k on disk", "", s.disk("k"))

	// The put at revision 5 begins a new generation, and the old generation can still be read.
	s = newStore(t)
	s.do("+k")
	s.do("+k")
	s.do("-k")
	s.do("+k")
	expect(s, ruleVersion, "the record", "5.0: create revision 5, version 1", s.newestRecord("k"))
	expect(s, ruleRead, "a read of k at 3", "3.0", s.finds("k", 3))
}
