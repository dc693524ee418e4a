package reconfig

import (
	"strings"
	"testing"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch07-server/membership"
)

// checkAll expects check to accept each safe cluster and to refuse each unsafe one. Both lists are separated by
// spaces, and use the notation of clusterOf. The order of the members must not matter, so checkAll tries every
// rotation of the letters. It passes check the ID of the member that was originally first.
func checkAll(t *testing.T, rule, safe, unsafe string, check func(*cluster, ids.ID) error) {
	checkList := func(list string, want error) {
		for letters := range strings.FieldsSeq(list) {
			for first := range letters {
				cut := len(letters) - first
				c := clusterOf(t, letters[cut:]+letters[:cut])
				expect(c, rule, errorLabel, want, cause(check(c, ids.ID(first+1))))
			}
		}
	}
	checkList(safe, nil)
	checkList(unsafe, membership.ErrNotEnoughStarted)
}

// A voter may be removed if a majority of the remaining voters have started. The test removes the first member of
// each cluster, which is safe in the first list and unsafe in the second. Each letter is a member: V is a voter and L
// is a learner, in lowercase if the member has never started, and x is a member that was removed.
func TestWhenAVoterMayBeRemoved(t *testing.T) {
	checkAll(t, ruleMajority, "VV vV VVV vVVv VVVv VVl VVx LV VVVVVvvv", "V Vv VVv vVv VVVvv VL VVvL lVv VVVVVvvvv",
		func(c *cluster, id ids.ID) error {
			c.Tell("CheckRemoveVotingMember(%s)", id)
			return c.CheckRemoveVotingMember(id)
		})
}

// A voter may be added if the voters that have started will still be a majority, or if the only voter has started.
// The first list holds the safe clusters, and the second the unsafe ones. Each letter is a member: V is a voter and L
// is a learner, in lowercase if the member has never started, and x is a member that was removed.
func TestWhenAVoterMayBeAdded(t *testing.T) {
	checkAll(t, ruleGrow, "VV VVV VVVv VVl V VL Vl Vx VVVVvv", "v Vv VVv VVVvv VVvL vL L VVVVvvv",
		func(c *cluster, _ ids.ID) error {
			c.Tell("CheckAddVotingMember()")
			return c.CheckAddVotingMember()
		})
}

// Only a learner that has started may be promoted, and only if a majority of the voters will then have started.
func TestWhenALearnerMayBePromoted(t *testing.T) {
	promote := func(c *cluster, id ids.ID) error {
		c.Tell("CheckPromoteMember(%s)", id)
		return c.CheckPromoteMember(id)
	}

	// Member 1 is a voter, 2 is a learner that has never started, 3 was removed, and 4 is unknown. The errors are
	// the same whether or not the voter has started.
	for _, letters := range []string{"vlx", "Vlx"} {
		c := clusterOf(t, letters)
		for i, want := range []error{
			membership.ErrMemberNotLearner, membership.ErrLearnerNotStarted,
			membership.ErrIDRemoved, membership.ErrIDNotFound,
		} {
			expect(c, rulePromote, errorLabel, want, cause(promote(c, ids.ID(i+1))))
		}
	}

	// Promoting the learner L is safe in the clusters of the first list, and unsafe in those of the second. V is a
	// voter that has started, and v is one that has not.
	checkAll(t, rulePromote, "L LV LVv LVVv LVVvv", "Lv LVvv LVVvvv", promote)
}
