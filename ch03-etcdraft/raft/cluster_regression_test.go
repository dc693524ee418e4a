package raft

import (
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// Regression R1: a retried read was confirmed by late responses to the first attempt, although another
// leader had been elected in the meantime.
func TestRegression_R1_LateResponsesConfirmOnlyTheirOwnRound(t *testing.T) {
	c := newTestCluster(t, 3)
	c.elect(1)
	c.node(1).ReadIndex([]byte("first attempt"))
	c.handleReady()
	c.deliver(ofType(pb.MsgHeartbeat))
	c.handleReady()
	late := c.take(ofType(pb.MsgHeartbeatResp))
	require.Len(t, late, 2)

	c.isolated[1] = true
	c.elect(2)
	c.propose(2, "acknowledged by the new leader")
	c.settle()

	c.node(1).ReadIndex([]byte("second attempt"))
	c.handleReady()
	for _, m := range late {
		require.NoError(t, c.node(1).Step(m))
	}
	c.tick(5, 1)
	c.handleReady()
	for _, read := range c.reads[1] {
		require.Equal(t, "first attempt", string(read.RequestCtx),
			"R1: confirmed by answers to an earlier round: a stale read")
	}
	require.Len(t, c.reads[1], 1, "the first attempt came before the write and may be answered")
}

// Regression R4: a node must not campaign while it has a committed configuration change that it has not
// applied. Neither a leadership transfer nor a pre-vote may bypass that check. Here the change ("r3") removes
// member 3, and member 2 must stay a follower.
func TestRegression_R4_NoWayToCampaignOverAnUnappliedConfChange(t *testing.T) {
	for name, attempt := range map[string]func(*cluster){
		"transfer": func(c *cluster) {
			_ = c.node(2).Step(pb.Message{Type: pb.MsgTimeoutNow, From: 1, To: 2, Term: c.node(2).BasicStatus().Term})
		},
		"the clock": func(c *cluster) { c.tick(30, 2) },
		"campaign":  func(c *cluster) { _ = c.node(2).Campaign() },
	} {
		for _, preVote := range []bool{false, true} {
			c := newTestCluster(t, 3, func(c *Config) { c.PreVote = preVote })
			c.elect(1)
			c.change(1, "r3")
			c.handleReady()
			c.deliver(ofType(pb.MsgApp))
			c.handleReady()
			c.deliver(ofType(pb.MsgAppResp))
			m := c.members[1]
			m.handle(m.rn.Ready(), rightOrder) // Member 1 applies the committed change.
			c.tick(1, 1)
			require.Equal(t, "voters=(1 2)", c.raft(1).prs.Config.String())

			c.raft(2).raftLog.commitTo(c.raft(1).raftLog.committed) // 2 knows too, but has not applied it
			require.NotZero(t, c.raft(2).unappliedConfChange())
			attempt(c)
			require.Equal(t, StateFollower, c.node(2).BasicStatus().RaftState,
				"R4, %s, pre-vote %t: it would count a majority of the members before the change", name, preVote)
		}
	}
}

// Regression R4: a node must not campaign while it is still applying a configuration change. Member 2 has
// received the removal of member 3 ("r3") in a Ready, but has not finished that Ready.
func TestRegression_R4_NoCampaignOverAChangeThatIsBeingApplied(t *testing.T) {
	c := newTestCluster(t, 3)
	c.elect(1)
	c.change(1, "r3")
	c.handleReady()
	c.deliver(ofType(pb.MsgApp))
	c.handleReady()
	c.deliver(ofType(pb.MsgAppResp))
	c.handleMembers(1)
	c.deliver(ofType(pb.MsgApp)) // with the new commit index
	rn := c.node(2)
	require.Len(t, rn.Ready().CommittedEntries, 1) // Advance is deliberately not called

	c.tick(30, 2)
	_ = rn.Campaign()
	require.Equal(t, StateFollower, rn.BasicStatus().RaftState,
		"R4: it would count a majority of the members before the change")
}

// The application may compact applied entries before it calls Advance. Raft then cannot search those
// entries for configuration changes, and does not need to.
func TestANodeCampaignsAfterCompactingBeforeAdvance(t *testing.T) {
	c := newTestCluster(t, 3)
	c.elect(1)
	c.propose(1, "a", "b")
	c.handleMembers(1)
	c.deliver(ofType(pb.MsgApp))
	c.handleMembers(2)
	c.deliver(ofType(pb.MsgAppResp))
	c.handleMembers(1)
	c.deliver(ofType(pb.MsgApp)) // with the new commit index
	m := c.members[2]
	m.handle(m.rn.Ready(), rightOrder[:4]) // all but advance
	m.snapshot(m.cursor)
	require.Greater(t, c.raft(2).raftLog.firstIndex(), c.raft(2).raftLog.applied+1)
	c.tick(30, 2)
	require.Equal(t, StateCandidate, m.rn.BasicStatus().RaftState)
}

// Regression R6: a node that starts from a snapshot must have the same members as one that has applied
// the log, even if a voter became a learner.
func TestRegression_R6_MembersFromASnapshotAreThoseOfTheLog(t *testing.T) {
	c := newTestCluster(t, 5)
	c.elect(1)
	c.isolated[5] = true

	// Members 2 and 5 become learners, and member 3 is removed. Member 5 finds out only from the snapshot.
	for _, change := range []string{"l2", "r3", "l5"} {
		c.change(1, change)
		c.settle()
	}
	c.propose(1, "a")
	c.settle()
	c.members[1].snapshot(c.raft(1).raftLog.applied)
	c.isolated[5] = false
	for range 3 {
		c.tick(1, 1)
		c.settle()
	}
	require.Equal(t, "voters=(1 4) learners=(2 5)", c.raft(5).prs.Config.String(), "R6: from the snapshot")
	require.Equal(t, c.raft(5).prs.Config.String(), c.raft(4).prs.Config.String(), "R6: from the log")
	c.tick(100, 5)
	require.Equal(t, StateFollower, c.node(5).BasicStatus().RaftState, "R6: a learner does not campaign")
}

// Regression R8: an entry that is replaced and then put back during its disk write must count as stored, because
// its index and term are the same. While entry 2 of term 2 is being saved, one leader replaces it with an entry
// of term 3, and the next leader puts it back. The replacement never reaches the disk.
func TestRegression_R8_AnEntryThatComesBackIsTheOneOnDisk(t *testing.T) {
	c := newTestCluster(t, 3)
	m := c.members[2]
	receive := func(term, leader uint64, entries []pb.Entry) {
		require.NoError(t, m.rn.Step(pb.Message{
			Type: pb.MsgApp, From: leader, To: 2, Term: term, Index: 1, LogTerm: 1, Entries: entries,
		}))
	}
	receive(2, 1, ents(2, 2)) // The arguments of ents are the index and the term.
	rd := m.rn.Ready()
	receive(3, 3, ents(2, 3))
	require.Empty(t, m.rn.EarlyReady().Entries, "R8: a second write while the first is under way")
	receive(4, 1, ents(2, 2)) // the leader of term 4 has the original entry

	m.handle(rd, rightOrder)
	m.settle()
	require.EqualValues(t, 2, m.rn.raft.raftLog.stableIndex())
	require.Equal(t, ents(2, 2), m.disk.ents, "R8: the disk must hold the same entry as the log")
}
