package reads

import "testing"

// TestMutant is the test that you write. It must pass on the reference solution, and must fail an assertion
// on each mutant that README.md lists. The README also describes the helpers that you can use.
func TestMutant(t *testing.T) {
	follow(t, func(f *follower) {
		// Read a starts the first round, which sends requests 1 and 2. Read b has to wait for the next round.
		a, b := f.read(), f.read()
		f.pass(retryInterval)
		f.answer(1, 4)
		f.expect(ruleApplied, errWaiting, a)
		f.applyUpTo(4)
		f.expect(ruleAnswer, nil, a)
		f.answer(2, 4)
		f.expect(ruleAnswer, errWaiting, b)
	})
}
