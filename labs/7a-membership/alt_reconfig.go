//go:build ignore

// This is an alternative solution to lab 7A, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package membership

import (
	"fmt"

	"insideetcd/ch01-intro/ids"
)

func (c *RaftCluster) CheckAddVotingMember() error {
	if all := c.VotingMembers(); len(all) == 1 && all[0].IsStarted() {
		return nil
	}
	n, started := c.countVoters(0)
	return checkMajority("add", n+1, started)
}

func (c *RaftCluster) CheckPromoteMember(id ids.ID) error {
	if c.IsIDRemoved(id) {
		return ErrIDRemoved
	}
	m := c.Member(id)
	if err := validatePromotion(m); err != nil {
		return err
	}
	if !m.IsStarted() {
		return ErrLearnerNotStarted
	}
	n, started := c.countVoters(id)
	return checkMajority("promote", n+1, started+1)
}

func (c *RaftCluster) countVoters(without ids.ID) (voters, started int) {
	count := map[bool]int{}
	for _, m := range c.Members() {
		if !m.IsLearner && m.ID != without {
			count[m.IsStarted()]++
		}
	}
	return count[true] + count[false], count[true]
}

func checkMajority(what string, voters, started int) error {
	if 2*started > voters {
		return nil
	}
	return fmt.Errorf("%s: %w", what, ErrNotEnoughStarted)
}
