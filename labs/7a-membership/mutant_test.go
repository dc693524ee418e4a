package reconfig

import "testing"

// TestMutant is the test that you write. It must pass on the reference solution, and must fail an assertion
// on each mutant that README.md lists. The README also describes the helpers that you can use.
func TestMutant(t *testing.T) {
	// Of three voters, the third has never started ("v"), so removing the first would leave no majority.
	c := clusterOf(t, "VVvL")
	expect(c, ruleMajority, "it is refused", true, c.CheckRemoveVotingMember(1) != nil)

	// A member may keep its own URL, and a removed ID must be remembered after a restart.
	expect(c, ruleURLs, "error", nil, c.validate(update(voter(1, "u1", "u9"))))
	expect(c, ruleApply, "error", nil, c.apply(remove(3)))
	c.restart()
	expect(c, rulePlaces, "IsIDRemoved(3)", true, c.IsIDRemoved(3))
}
