package membership

import (
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/ids"
)

// A change is allowed only if a majority of the resulting voters has started. A new voter has not started, but a
// single started voter may still add one, or its cluster could never grow. In the voters column, s is a voter that
// has started and n is one that has not. Each cluster also has a learner that has started.
func TestAMajorityHasToHaveStarted(t *testing.T) {
	rows := []struct {
		voters                         string
		add, promote, removeS, removeN bool
	}{
		// The columns say whether one may add a voter, promote the learner, remove an s, and remove an n.
		// A removal column is ignored if the row has no such voter.
		{"s", true, true, false, false}, // the last voter cannot be removed, and there is no n
		{"n", false, false, false, false},
		{"ss", true, true, true, false},
		{"sn", false, true, false, true},
		{"sss", true, true, true, false},
		{"ssn", false, true, false, true},
		{"snn", false, false, false, false},
		{"ssss", true, true, true, false},
		{"sssn", true, true, true, true},
		{"ssnn", false, true, false, true},
	}
	for _, row := range rows {
		t.Run(row.voters, func(t *testing.T) {
			c := NewCluster(nil, "")
			anyOf := map[rune]ids.ID{}
			for i, kind := range row.voters {
				id := ids.ID(i + 1)
				c.members[id] = member(id, false, "u")
				if kind == 's' {
					c.members[id].Name = "started"
				}
				anyOf[kind] = id
			}
			learner := ids.ID(100)
			c.members[learner] = member(learner, true, "l")
			c.members[learner].Name = "started"

			check := func(name string, want bool, err error) {
				if want {
					require.NoError(t, err, name)
				} else {
					require.ErrorIs(t, err, ErrNotEnoughStarted, name)
				}
			}
			check("add", row.add, c.CheckAddVotingMember())
			check("promote", row.promote, c.CheckPromoteMember(learner))
			if id, ok := anyOf['s']; ok {
				check("remove started", row.removeS, c.CheckRemoveVotingMember(id))
			}
			if id, ok := anyOf['n']; ok {
				check("remove unstarted", row.removeN, c.CheckRemoveVotingMember(id))
			}
		})
	}
}
