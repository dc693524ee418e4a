package raft

import (
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch03-etcdraft/tracker"
)

// committed returns the commit index of each member, in the order of their IDs.
func (c *cluster) committed() (indexes []uint64) {
	for _, id := range c.ids() {
		indexes = append(indexes, c.raft(id).raftLog.committed)
	}
	return indexes
}

// An entry is committed when the second member has it. At that moment the leader may be unable to send
// to the third member, because a probe is outstanding or its window is full. That member must get the
// commit index as soon as it responds, without waiting for a tick.
func TestEveryMemberLearnsOfACommitWithoutATick(t *testing.T) {
	for _, window := range []int{1, 2, 256} {
		c := newTestCluster(t, 3, func(c *Config) { c.MaxInflightMsgs = window })
		c.elect(1)

		// All three members know that the leader's empty entry, at index 2, is committed.
		require.Equal(t, []uint64{2, 2, 2}, c.committed(), "commit news: after an election, window %d", window)
		for index := uint64(3); index < 10; index++ {
			c.propose(1, "a")
			c.settle()
			require.Equal(t, []uint64{index, index, index}, c.committed(),
				"commit news: after a write, window %d", window)
		}
	}
}

func TestAnUnreachableMemberLearnsOfACommitAfterItsFirstResponse(t *testing.T) {
	c := newTestCluster(t, 3)
	c.elect(1)
	c.isolated[3] = true
	c.propose(1, "a", "b")
	c.settle()
	c.node(1).ReportUnreachable(3)
	c.isolated[3] = false
	c.propose(1, "c")
	c.settle()

	// The proposal "c" has index 5, and all three members know that it is committed without any tick.
	require.Equal(t, []uint64{5, 5, 5}, c.committed())
}

// After a configuration change, the leader announces the new commit index in append messages without entries.
// It must not send the same announcement twice, because each one costs a packet and a response.
//
// The changes update a member (u), add a learner (l), remove a member (r) or add a voter (v). Member 4 is
// never started, so messages to it are not counted.
func TestAMemberIsSentEachCommitIndexOnce(t *testing.T) {
	for _, change := range []string{"u2", "l4", "r3", "v4 r3"} {
		c := newTestCluster(t, 3)
		c.elect(1)
		type message struct{ to, index, commit uint64 }
		sent := map[message]int{}
		c.onMessage = func(m pb.Message) {
			if m.Type == pb.MsgApp && m.To != 4 && len(m.Entries) == 0 {
				sent[message{m.To, m.Index, m.Commit}]++
			}
		}
		c.change(1, change)
		c.settle()
		require.NotEmpty(t, sent)
		for m, times := range sent {
			require.Equal(t, 1, times,
				"no news: after %s member %d is sent commit index %d again", change, m.to, m.commit)
		}
	}
}

// The snapshot that arrives may be older than the one in the leader's message, because a transport may
// send one that it already has. If that snapshot reaches the start of the leader's log, the leader
// continues with entries, even if the transport never reports the outcome.
func TestAnOlderSnapshotThatReachesTheLogIsEnough(t *testing.T) {
	for _, row := range []struct {
		name          string
		arrives       uint64 // the index of the snapshot that the follower gets; the leader announces one at 8
		kept          uint64 // the leader's log begins after this index
		wantState     tracker.StateType
		wantCommitted uint64
	}{
		{"the log continues after it", 5, 5, tracker.StateReplicate, 8},
		{"the log has its last entry", 6, 5, tracker.StateReplicate, 8},
		{"there is a gap: a newer snapshot is needed", 4, 5, tracker.StateSnapshot, 4},
	} {
		c := newTestCluster(t, 3)
		c.elect(1)
		c.isolated[3] = true
		c.propose(1, "3", "4", "5", "6", "7", "8")
		c.settle()
		leader, follower := c.members[1], c.members[3]
		cs := c.raft(1).prs.ConfState()
		older, err := leader.store.CreateSnapshot(row.arrives, &cs, []byte("older"))
		require.NoError(t, err)
		_, err = leader.store.CreateSnapshot(8, &cs, []byte("announced"))
		require.NoError(t, err)
		require.NoError(t, leader.store.Compact(row.kept))
		c.isolated[3] = false
		c.tick(1, 1)
		for len(c.take(func(m pb.Message) bool { return m.Type == pb.MsgSnap })) == 0 {
			c.handleReady()
			require.NotEmpty(t, c.network, "the snapshot is announced")
			c.deliver(func(m pb.Message) bool { return m.Type != pb.MsgSnap })
		}
		require.Equal(t, tracker.StateSnapshot, c.raft(1).prs.Progress[3].State)

		require.NoError(t, follower.rn.Step(pb.Message{
			Type: pb.MsgSnap, From: 1, To: 3, Term: c.raft(1).Term, Snapshot: older,
		}))
		c.settle()
		require.Equal(t, row.wantState, c.raft(1).prs.Progress[3].State, "older snapshot: %s", row.name)
		require.Equal(t, row.wantCommitted, c.raft(3).raftLog.committed, "older snapshot: %s", row.name)
	}
}

// slowSnapshots is a storage whose snapshot is not ready yet.
type slowSnapshots struct{ *MemoryStorage }

func (slowSnapshots) Snapshot() (pb.Snapshot, error) {
	return pb.Snapshot{}, ErrSnapshotTemporarilyUnavailable
}

// While a follower's window is full, the application compacts the entries that the follower needs next.
// The follower's response then arrives before a snapshot is ready. The leader must keep running, and
// send the snapshot once it has one.
func TestALeaderContinuesWhileItsSnapshotIsNotReady(t *testing.T) {
	c := newTestCluster(t, 3, func(c *Config) { c.MaxInflightMsgs = 1 })
	c.elect(1)
	leader := c.members[1]
	c.propose(1, "a", "b", "c", "d")
	c.handleReady()
	toThree := c.take(func(m pb.Message) bool { return m.To == 3 })
	c.settle()
	leader.snapshot(6)
	c.raft(1).raftLog.storage = slowSnapshots{leader.store}
	c.network = toThree
	c.settle()

	// The proposals are entries 3 to 6. Member 3 still has the commit index from before them.
	require.Equal(t, []uint64{6, 6, 2}, c.committed())

	c.raft(1).raftLog.storage = leader.store
	c.tick(1, 1)
	c.settle()
	require.Equal(t, []uint64{6, 6, 6}, c.committed())
}
