package reads

import "testing"

// TestMutant is the test that you write. It must pass on the reference solution, and must fail an assertion
// on each mutant that README.md lists. The README also describes the helpers that you can use.
func TestMutant(t *testing.T) {
	// Round 1 answers read a only once the old voters have a majority too, and does not answer the later read b.
	n := start(t, joint)
	n.elect()
	n.read("a")
	n.commit(4)
	n.read("b")
	n.ack(1, 4, 5)
	n.expectAnswered(ruleQuorum)
	n.ack(1, 2)
	n.expectAnswered(ruleRound, "a@4")

	// The response to round 1 arrives too late to give the leader a lease of 15 ticks.
	n = lead(t, three, withLease)
	n.tick(16)
	n.ack(1, 2)
	n.read("a")
	n.expectAnswered(ruleLease)
}
