package tickets

import "testing"

// TestMutant is the test that you write. It must pass on the reference solution, and must fail an assertion
// on each mutant that README.md lists. The README also describes the helpers that you can use.
func TestMutant(t *testing.T) {
	// Bob buys a seat just before the third request of Ann's sale. Repeating her order must not sell another.
	h := open(t)
	bobFirst := h.overtake(func() { h.sell(order("bob", 1), nil) })
	expect(h, ruleAlone, "seat", 2, h.sell(order("ann", 1), faults{3: bobFirst}))
	expect(h, ruleOnce, "seat", 2, h.sell(order("ann", 1), nil))

	// Seat must find the outcome of an interrupted sale, even through a member that lags behind.
	h.sell(order("cy", 1), faults{3: h.loseRequest})
	expect(h, ruleUnknown, "seat", 3, h.seat(order("cy", 1), nil))
	h.behind = true
	expect(h, ruleFresh, "seat", 3, h.seat(order("cy", 1), nil))
}
