package etcdserver

import (
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch03-etcdraft/tracker"
	"insideetcd/ch07-server/membership"
)

// Only a learner that has started and has 90% of the log can be promoted, and only by the leader. A voter that
// lagged further behind could hold up commits. The leader has 1,000 entries, and at(n) says that learner 6 has n of
// them.
func TestWhichLearnersCanBePromoted(t *testing.T) {
	unheard, newLearner := learner(5), learner(6)
	unheard.Name = ""
	m, _ := newMemberAmong(t, voter(2, "two"), voter(3, "three"), unheard, newLearner)
	gone := voter(7, "gone")
	m.Cluster().AddMember(&gone)
	m.Cluster().RemoveMember(7)
	at := func(learnersLog uint64) map[uint64]tracker.Progress {
		return map[uint64]tracker.Progress{uint64(m.ID()): {Match: 1000}, 6: {Match: learnersLog}}
	}
	for _, c := range []struct {
		name     string
		id       ids.ID
		progress map[uint64]tracker.Progress
		want     error
	}{
		{"an unknown member", 9, at(1000), membership.ErrIDNotFound},
		{"a member that was removed", 7, at(1000), membership.ErrIDNotFound},
		{"a voter", 2, at(1000), membership.ErrMemberNotLearner},
		{"a learner that never started", 5, at(1000), membership.ErrLearnerNotReady},
		{"a learner that lags behind", 6, at(899), membership.ErrLearnerNotReady},
		{"by a member that does not lead any more", 6, nil, ErrNotLeader},
		{"a learner that has nearly caught up", 6, at(900), nil},
	} {
		m.r.Node.(*idleNode).progress = c.progress
		require.Equal(t, c.want, m.mayPromoteMember(c.id), c.name)
	}

	// If the commit index is ahead of the leader's own disk, the learner needs 90% of the commit index.
	node := m.r.Node.(*idleNode)
	node.commit = 2000
	node.progress = at(900)
	require.Equal(t, membership.ErrLearnerNotReady, m.mayPromoteMember(6),
		"the leader's disk lags behind what is committed")

	// A follower cannot promote a learner.
	m.r.lead.Store(2)
	_, err := m.PromoteHere(t.Context(), 6)
	require.Equal(t, ErrNotLeader, err)
}

// With StrictReconfigCheck, a majority of the voters must have started once the learner is promoted. Voters 2, 3
// and 4 have no name, which means that they never started. That leaves two of five: this member and the learner.
func TestAPromotionChecksTheMajorityAfterIt(t *testing.T) {
	m, _ := newMemberAmong(t, voter(2, ""), voter(3, ""), voter(4, ""), learner(6))
	m.r.Node.(*idleNode).progress = map[uint64]tracker.Progress{uint64(m.ID()): {Match: 10}, 6: {Match: 10}}
	m.Cfg.StrictReconfigCheck = true
	require.Equal(t, ErrNotEnoughStartedMembers, m.mayPromoteMember(6))
	m.Cfg.StrictReconfigCheck = false
	require.NoError(t, m.mayPromoteMember(6))
}
