package reconfig

import "testing"

// TestMutant is yours. It must pass on the reference, and fail by an assertion on each mutant that
// README.md lists. The README also names the helpers that it can use.
func TestMutant(t *testing.T) {
	c := clusterOf(t, "VVvL")
	expect(c, ruleMajority, "it is refused", true, c.CheckRemoveVotingMember(1) != nil)
	expect(c, ruleURLs, "error", nil, c.validate(update(voter(1, "u1", "u9"))))
	expect(c, ruleApply, "error", nil, c.apply(remove(3)))
	c.restart()
	expect(c, rulePlaces, "IsIDRemoved(3)", true, c.IsIDRemoved(3))
}
