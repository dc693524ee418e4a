package watchgroups

import "testing"

// TestMutant is the test that you write. It must pass on the reference solution, and must fail an assertion
// on each mutant that README.md lists. The README also describes the helpers that you can use.
func TestMutant(t *testing.T) {
	// A watcher that starts in the future must get no progress notification.
	s := stored(t)
	s.watch("a", 3)
	s.requestProgress(1)
	s.expectTaken(ruleNoProgress)

	// The huge event ("!!") fills the stream, so the response for the second watcher has to be sent later.
	s.write("+a", "+a", "+a!!")
	s.responses()
	s.compact(4)
	s.sync()
	s.watch("a", 2)
	s.sync()
	s.expectTaken(ruleOnce, "W1 [+a@4] rev 4")
	s.sync()
	s.expectTaken(ruleRefused, "W2 compacted at 4 rev 4")
}
