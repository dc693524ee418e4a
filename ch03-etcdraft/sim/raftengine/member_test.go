package raftengine

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch02-raft/sim"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// The application installs a snapshot of members 1 to 3 and removes member 2, both from one Ready. The
// snapshot's list of members must not undo the removal.
func TestAMemberIsRemovedRightAfterASnapshot(t *testing.T) {
	cfg := sim.Config{
		ID:             1,
		Servers:        []uint64{1, 2, 3},
		Voters:         []uint64{1, 2, 3},
		ElectionTicks:  10,
		HeartbeatTicks: 1,
		Rand:           rand.New(rand.NewPCG(1, 1)),
	}
	started, err := Engine{}.Start(cfg, sim.Stored{})
	require.NoError(t, err)
	n := started.(Node)
	receive := func(m pb.Message) {
		m.From, m.To, m.Term = 3, 1, 2
		n.Step(sim.Message{Body: message(m)})
	}
	remove := pb.ConfChange{Type: pb.ConfChangeRemoveNode, NodeID: 2}
	change, err := remove.Marshal()
	require.NoError(t, err)
	receive(pb.Message{
		Type: pb.MsgSnap,
		Snapshot: pb.Snapshot{Metadata: pb.SnapshotMetadata{
			Index: 10, Term: 2, ConfState: pb.ConfState{Voters: []uint64{1, 2, 3}},
		}},
	})
	receive(pb.Message{
		Type:    pb.MsgApp,
		Index:   10,
		LogTerm: 2,
		Commit:  11,
		Entries: []pb.Entry{{Index: 11, Term: 2, Type: pb.EntryConfChange, Data: change}},
	})

	rd, ok := n.Ready()
	require.True(t, ok)
	require.NotNil(t, rd.Snapshot)
	n.Saved(rd)
	n.ApplyConfChange(remove)
	n.Applied(rd)
	require.Equal(t, []uint64{1, 3}, n.Status().Members)
}
