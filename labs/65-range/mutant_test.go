package ranges

import "testing"

// TestMutant is yours. It must pass on the reference, and fail by an assertion on each mutant that
// README.md lists. The README also names the helpers that it can use.
func TestMutant(t *testing.T) {
	s := stored(t, "+a +b", "+a")
	s.abort(s.writer("+a +a"))
	s.end(s.writer("-c"))
	s.end(s.writer("+a"))
	s.compact(4)
	expect(s, ruleRevision, "result", "[a=4.0/v3] Count 2, Rev 4", s.list(s.reader(), options{Rev: 4, Limit: 1}))
}
