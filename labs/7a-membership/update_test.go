package reconfig

import (
	"testing"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/lang"
)

// UpdateConfChange puts the sorted URLs in the change. It modifies neither the caller's slice nor the members. That
// holds for voter 1, learner 2, the removed member 3 and the unknown ID 4.
func TestAnUpdateIsOnlyAProposal(t *testing.T) {
	c := clusterOf(t, "VLx")
	for id := ids.ID(1); id <= 4; id++ {
		urls := []string{"u8", "u9", "u7"}
		proposed := c.proposeURLs(id, urls...)

		label := lang.Text{EN: "URLs in the context", ZH: "Context裡的URL"}
		expect(c, ruleUpdate, label, "[u7 u8 u9]", proposed.PeerURLs)
		expect(c, ruleUpdate, lang.Text{EN: "the caller's list", ZH: "呼叫者傳入的切片"}, "[u8 u9 u7]", urls)
		expect(c, ruleUpdate, membersLabel, "1[u1], 2[u2] learner", show(c.Members()...))
	}
}

// A proposal to update a member's URLs must not change whether it is a learner, whether or not it has started. Member
// 1 is a voter, and member 2 is a learner. Member 3 does not exist, so its proposal does not mark it as a learner.
func TestAnUpdateKeepsTheRole(t *testing.T) {
	for _, letters := range []string{"VL", "vl"} {
		c := clusterOf(t, letters)
		expect(c, ruleRole, "IsLearner", false, c.proposeURLs(1, "u9").IsLearner)
		expect(c, ruleRole, "IsLearner", true, c.proposeURLs(2, "u9").IsLearner)
		expect(c, ruleRole, "IsLearner", false, c.proposeURLs(3, "u9").IsLearner)
	}
}
