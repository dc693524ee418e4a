package reconfig

import (
	"fmt"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch07-server/membership"
	"insideetcd/labs/internal/explain"
)

// expectValidation validates each of the changes, and expects the result to be want.
func (c *cluster) expectValidation(rule string, want error, changes ...change) {
	for _, ch := range changes {
		expect(c, rule, errorLabel, want, c.validate(ch))
	}
}

// damaged returns a copy of ch whose Context field is truncated.
func damaged(ch change) change {
	ch.Context = ch.Context[:3]
	ch.text = explain.Sprintf(lang.Text{EN: "%s, with a damaged context", ZH: "%s，但Context已損壞"}, ch.text)
	return ch
}

// Only a new ID may be added, only an existing one updated or removed, and only a learner promoted. An ID that has
// been removed may never be used again.
//
// Members 1 and 2 are voters, member 3 is a learner, member 4 was removed, and ID 5 is unknown.
func TestWhichIDsAreValid(t *testing.T) {
	c := clusterOf(t, "Vvlx")
	c.expectValidation(ruleRemoved, membership.ErrIDRemoved,
		add(voter(4, "u9")), promote(4), remove(4), update(voter(4, "u9")), damaged(promote(4)))
	c.expectValidation(ruleIDs, membership.ErrIDExists, add(voter(1, "u9")), add(voter(3, "u9")), add(learner(2, "u1")))
	c.expectValidation(ruleIDs, membership.ErrIDNotFound, promote(5), remove(5), update(voter(5, "u1")))
	c.expectValidation(ruleIDs, membership.ErrMemberNotLearner, promote(1))
	c.expectValidation(ruleIDs, nil, promote(3), remove(1), remove(3))
}

// Members 1 and 2 begin with the URLs u1 and u2. A member may keep its own URL, but may not take another member's.
func TestAURLBelongsToOneMember(t *testing.T) {
	c := clusterOf(t, "VV")
	c.expectValidation(ruleURLs, nil, add(voter(4, "u4")), update(voter(1, "u9")), update(voter(1, "u1", "u9")))

	c.AddMember(learner(3, "u3", "u7"))
	c.Tell(lang.Text{EN: "members: %s", ZH: "成員列表：%s"}, show(c.Members()...))
	c.expectValidation(ruleURLs, membership.ErrPeerURLexists,
		add(voter(4, "u1")), add(voter(4, "u4", "u7")), add(learner(4, "u2")), update(voter(1, "u1", "u2")))
}

// A second learner is refused, but a new voter or an update of the existing learner is allowed. The cluster "VV" has
// two voters. The cluster "Vl" has a voter and a learner, which counts although it has never started.
func TestThereIsAtMostOneLearner(t *testing.T) {
	clusterOf(t, "VV").expectValidation(ruleLearners, nil, add(learner(3, "u3")))

	c := clusterOf(t, "Vl")
	c.expectValidation(ruleLearners, membership.ErrTooManyLearners, add(learner(3, "u3")))
	c.expectValidation(ruleLearners, nil, add(voter(3, "u3")), update(learner(2, "u9")))
}

// Validation refuses a change whose context cannot be decoded or whose type is unknown, and the error says which.
func TestMalformedChanges(t *testing.T) {
	c := clusterOf(t, "V")
	refuses := func(ch change, text string) {
		label := explain.Sprintf(lang.Text{EN: "the error contains %q", ZH: "錯誤訊息包含%q"}, text)
		message := fmt.Sprint(c.validate(ch))
		expect(c, ruleMalformed, label, true, strings.Contains(message, text))
	}

	refuses(damaged(add(voter(2, "u2"))), "context of configuration change")

	unknown := update(voter(1, "u1"))
	unknown.Type, unknown.text = 7, "Type=7"
	refuses(unknown, "unknown type 7")
}
