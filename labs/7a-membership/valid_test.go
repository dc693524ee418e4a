package reconfig

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/raftpb"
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

// promoting returns a change of the given type whose context holds m and has IsPromote set.
func promoting(kind raftpb.ConfChangeType, m *membership.Member) change {
	// Marshal cannot fail, because the context consists of strings, numbers and flags.
	context, _ := json.Marshal(membership.ConfigChangeContext{Member: *m, IsPromote: true})
	cc := raftpb.ConfChange{Type: kind, NodeID: uint64(m.ID), Context: context}
	return change{cc, fmt.Sprintf("Type=%v, NodeID=%s, Context=%s", kind, m.ID, context)}
}

// Only a new ID may be added, only an existing one updated or removed, and only a learner promoted. An ID that has
// been removed may never be used again.
//
// Members 1 and 2 are voters, member 3 is a learner, member 4 was removed, and ID 5 is unknown.
func TestWhichIDsAreValid(t *testing.T) {
	c := clusterOf(t, "Vvlx")
	c.expectValidation(ruleRemoved, membership.ErrIDRemoved,
		add(voter(4, "u9")), add(learner(4, "u1")), promote(4), remove(4), update(voter(4, "u9")),
		damaged(promote(4)), promoting(7, voter(4)))
	c.expectValidation(ruleIDs, membership.ErrIDExists,
		add(voter(1, "u1")), add(voter(3, "u9")), add(learner(2, "u1")), add(learner(3, "u9")))
	c.expectValidation(ruleIDs, membership.ErrIDNotFound, promote(5), remove(5), update(voter(5, "u1")))
	c.expectValidation(ruleIDs, membership.ErrMemberNotLearner, promote(1))
	c.expectValidation(ruleIDs, nil, promote(3), remove(3))
	clusterOf(t, "V").expectValidation(ruleIDs, nil, remove(1))

	// IsPromote turns either type of addition into a promotion, and means nothing for the other types.
	c.expectValidation(ruleIDs, nil,
		promoting(raftpb.ConfChangeAddLearnerNode, voter(3, "u1")), promoting(raftpb.ConfChangeUpdateNode, voter(1)))
}

// Members 1 and 2 begin with the URLs u1 and u2. A member may keep its own URL, but may not take another member's.
func TestAURLBelongsToOneMember(t *testing.T) {
	c := clusterOf(t, "Vv")
	c.AddMember(learner(3, "u3", "u70", "u8"))
	c.Tell(lang.Text{EN: "members: %s", ZH: "成員列表：%s"}, show(c.Members()...))

	c.expectValidation(ruleURLs, nil, update(voter(2, "u10", "u7")), update(voter(2, "u4", "u4")),
		update(voter(1, "u1", "u9")), update(learner(3, "u3", "u8")))
	c.expectValidation(ruleURLs, membership.ErrPeerURLexists,
		add(voter(4, "u9", "u70", "u4")), add(learner(4, "u2")),
		update(voter(1, "u1", "u2")), update(voter(2, "u8", "u9")),
		promoting(raftpb.ConfChangeUpdateNode, learner(3, "u1")))
}

// A second learner is refused, but a new voter or any update is allowed. The cluster "VV" has two voters. The
// cluster "Vl" has a voter and a learner, which counts although it has never started.
func TestThereIsAtMostOneLearner(t *testing.T) {
	clusterOf(t, "VV").expectValidation(ruleLearners, nil, add(learner(3, "u3")))

	c := clusterOf(t, "Vl")
	c.expectValidation(ruleLearners, membership.ErrTooManyLearners, add(learner(3, "u3")))
	c.expectValidation(ruleLearners, nil, add(voter(3, "u3")), update(learner(2, "u9")), update(learner(1, "u9")))
}

// Validation refuses a change whose context cannot be decoded or whose type is unknown, and the error says which.
// Both checks come before that of the ID, so the errors are the same for member 1 and for the unknown ID 2.
func TestMalformedChanges(t *testing.T) {
	c := clusterOf(t, "V")
	reason := json.Unmarshal(damaged(promote(1)).Context, new(membership.ConfigChangeContext))
	undecodable := fmt.Errorf("membership: context of configuration change 0: %w", reason)
	for _, m := range []*membership.Member{voter(1, "u1"), voter(2, "u2")} {
		unknown := promoting(12, m)
		c.expectValidation(ruleMalformed, undecodable, damaged(add(m)), damaged(update(m)), damaged(unknown))

		label := lang.Text{EN: `the error contains "unknown type 12"`, ZH: `錯誤訊息包含"unknown type 12"`}
		expect(c, ruleMalformed, label, true, strings.Contains(fmt.Sprint(c.validate(unknown)), "unknown type 12"))
	}
}
