package reconfig

import (
	"strings"
	"testing"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch07-server/membership"
)

// checkAll expects check to accept each safe cluster and to refuse each unsafe one. Both lists are separated by
// spaces, and use the notation of clusterOf.
func checkAll(t *testing.T, rule, call, safe, unsafe string, check func(*cluster) error) {
	for letters := range strings.FieldsSeq(safe) {
		c := clusterOf(t, letters)
		expect(c, rule, call, nil, check(c))
	}
	for letters := range strings.FieldsSeq(unsafe) {
		c := clusterOf(t, letters)
		expect(c, rule, call, membership.ErrNotEnoughStarted, cause(check(c)))
	}
}

// A voter may be removed if a majority of the remaining voters have started. The test removes the first member of
// each cluster, which is safe in the first list and unsafe in the second. Each letter is a member: V is a voter and L
// is a learner, in lowercase if the member has never started.
func TestWhenAVoterMayBeRemoved(t *testing.T) {
	checkAll(t, ruleMajority, "CheckRemoveVotingMember(1)", "VV vV VVV vVVv VVVv VVl", "V Vv VVv vVv VVVvv VL VVvL",
		func(c *cluster) error { return c.CheckRemoveVotingMember(1) })
}

// A voter may be added if the voters that have started will still be a majority, or if the only voter has started.
// The first list holds the safe clusters, and the second the unsafe ones. Each letter is a member: V is a voter and L
// is a learner, in lowercase if the member has never started.
func TestWhenAVoterMayBeAdded(t *testing.T) {
	checkAll(t, ruleGrow, "CheckAddVotingMember()", "VV VVV VVVv VVl V VL Vl", "v Vv VVv VVVvv VVvL vL",
		(*cluster).CheckAddVotingMember)
}

// Only a learner that has started may be promoted, and only if a majority of the voters will then have started.
func TestWhenALearnerMayBePromoted(t *testing.T) {
	// Members 1 to 3 are voters, 4 is a learner that has never started, 5 was removed, and 6 is unknown.
	c := clusterOf(t, "Vvvlx")
	for i, want := range []error{
		membership.ErrMemberNotLearner, membership.ErrMemberNotLearner, membership.ErrMemberNotLearner,
		membership.ErrLearnerNotStarted, membership.ErrIDRemoved, membership.ErrIDNotFound,
	} {
		c.Tell("CheckPromoteMember(%d)", i+1)
		expect(c, rulePromote, errorLabel, want, cause(c.CheckPromoteMember(ids.ID(i+1))))
	}

	// Promoting the learner L is safe in the clusters of the first list, and unsafe in those of the second. V is a
	// voter that has started, and v is one that has not.
	checkAll(t, rulePromote, "CheckPromoteMember(1)", "LV LVv LVVv LVVvv", "Lv LVvv",
		func(c *cluster) error { return c.CheckPromoteMember(1) })
}
