package membership

import (
	"errors"
	"fmt"

	"insideetcd/ch01-intro/ids"
)

// These errors explain why a configuration change should not be proposed (--strict-reconfig-check).
var (
	ErrNotEnoughStarted  = errors.New("membership: not enough started members")
	ErrLearnerNotStarted = errors.New("membership: the learner has never started")
)

// The checks in this file are made before a change is proposed, never when it is applied. They
// reject a change after which the members that have ever started would no longer be a majority.
// Such a cluster could not commit anything, not even an entry that undoes the change.

// CheckAddVotingMember returns an error if it is unsafe to add a voter, which will not have started
// yet. A cluster with a single voter is exempt, because it could never grow otherwise.
func (c *RaftCluster) CheckAddVotingMember() error {
	voters, started := c.countVoters(0)
	if voters == 1 && started == 1 {
		return nil
	}
	return checkMajority("adding a member", voters+1, started)
}

// CheckPromoteMember returns an error if the member with the given ID cannot safely be promoted. The
// member must be a learner that has started, because otherwise it could not acknowledge any entries.
// (etcd 3.4.23 simply assumes that the learner has started.)
func (c *RaftCluster) CheckPromoteMember(id ids.ID) error {
	m := c.Member(id)
	switch {
	case m == nil && c.IsIDRemoved(id):
		return fmt.Errorf("promoting member %s: %w", id, ErrIDRemoved)
	case m == nil:
		return fmt.Errorf("promoting member %s: %w", id, ErrIDNotFound)
	case !m.IsLearner:
		return fmt.Errorf("promoting member %s: %w", id, ErrMemberNotLearner)
	case !m.IsStarted():
		return fmt.Errorf("promoting member %s: %w: start it, and promote it once it has caught up", id, ErrLearnerNotStarted)
	}

	voters, started := c.countVoters(0)
	return checkMajority("promoting a learner", voters+1, started+1)
}

// CheckRemoveVotingMember returns an error if it is unsafe to remove the voter with the given ID.
// The last voter can never be removed.
func (c *RaftCluster) CheckRemoveVotingMember(id ids.ID) error {
	voters, started := c.countVoters(id)
	return checkMajority("removing a member", voters, started)
}

// countVoters returns the number of voters, not counting the member with the given ID, and how many
// of them have ever started.
func (c *RaftCluster) countVoters(without ids.ID) (voters, started int) {
	for _, m := range c.VotingMembers() {
		if m.ID == without {
			continue
		}
		voters++
		if m.IsStarted() {
			started++
		}
	}
	return voters, started
}

func checkMajority(what string, voters, started int) error {
	if quorum := voters/2 + 1; started < quorum {
		return fmt.Errorf("%w: after %s %d of %d voters would have started, but a majority is %d",
			ErrNotEnoughStarted, what, started, voters, quorum)
	}
	return nil
}
