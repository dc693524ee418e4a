package reconfig

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
)

// UpdateConfChange puts the sorted URLs in the change. It modifies neither the caller's slice nor the members.
func TestAnUpdateIsOnlyAProposal(t *testing.T) {
	c := clusterOf(t, "VV")
	urls := []string{"u9", "u8"}
	proposed := c.proposeURLs(2, urls...)

	expect(c, ruleUpdate, lang.Text{EN: "URLs in the context", ZH: "Context裡的URL"}, "[u8 u9]", proposed.PeerURLs)
	expect(c, ruleUpdate, lang.Text{EN: "the caller's list", ZH: "呼叫者傳入的切片"}, "[u9 u8]", urls)
	expect(c, ruleUpdate, membersLabel, "1[u1], 2[u2]", show(c.Members()...))
}

// A proposal to update a member's URLs must not change whether it is a learner. Member 1 is a voter, and member 2 is
// a learner. Member 3 does not exist, so its proposal does not mark it as a learner.
func TestAnUpdateKeepsTheRole(t *testing.T) {
	c := clusterOf(t, "VL")
	expect(c, ruleRole, "IsLearner", false, c.proposeURLs(1, "u9").IsLearner)
	expect(c, ruleRole, "IsLearner", true, c.proposeURLs(2, "u9").IsLearner)
	expect(c, ruleRole, "IsLearner", false, c.proposeURLs(3, "u9").IsLearner)
}
