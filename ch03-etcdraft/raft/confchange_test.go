package raft

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// A change that could not be applied is refused before it reaches the log, and an empty entry takes its
// place.
func TestImpossibleConfChangesBecomeEmptyEntries(t *testing.T) {
	// Removing the only voter ("r1") or making it a learner ("l1") would leave no voter. The empty change asks
	// to leave a joint configuration, but there is none. The leader is in term 2, and its log ends at index 2.
	for _, change := range []string{"r1", "l1", ""} {
		m := startMember(t)
		require.NoError(t, m.rn.ProposeConfChange(changes(t, change)))
		rd := m.rn.Ready()
		require.Equal(t, []pb.Entry{{Term: 2, Index: 3}}, rd.Entries, "change %q", change)
	}
	m := startMember(t)

	// A change that cannot be decoded must not affect the other entry in the same proposal.
	garbage := pb.Entry{Type: pb.EntryConfChange, Data: []byte("\xff\xff")}
	require.NoError(t, m.rn.Step(pb.Message{Type: pb.MsgProp, Entries: []pb.Entry{garbage, {Data: []byte("x")}}}))
	m.settle()
	require.Equal(t, []string{"x"}, m.applied, "the other entries of the proposal are applied")
}

func TestConfChangeTakesEffectWhenApplied(t *testing.T) {
	m := startMember(t)
	require.NoError(t, m.rn.ProposeConfChange(pb.ConfChange{Type: pb.ConfChangeAddLearnerNode, NodeID: 2}))
	rd := m.rn.Ready()
	m.handle(rd, []part{entriesToDisk, hardStateToDisk})
	require.Empty(t, m.rn.Status().Config.ConfState().Learners, "committed, not applied")
	m.handle(rd, []part{applyAndAnswer, advance})
	require.Equal(t, []uint64{2}, m.rn.Status().Config.ConfState().Learners)
}

// For a change that it refuses, the application calls ApplyConfChange with NodeID 0.
func TestAConfChangeRefusedByTheApplicationIsANoOp(t *testing.T) {
	m := startMember(t)
	cs := m.rn.ApplyConfChange(pb.ConfChange{})
	require.Equal(t, pb.ConfState{Voters: []uint64{1}}, *cs)
}

// Each version of a change is encoded with its own entry type, and both decode to a ConfChangeV2. If an entry
// cannot be decoded, the error names its type and index.
func TestEachConfChangeVersionHasItsEntryType(t *testing.T) {
	v1 := pb.ConfChange{ID: 7, Type: pb.ConfChangeAddLearnerNode, NodeID: 2, Context: []byte("c")}
	for _, row := range []struct {
		cc   pb.ConfChangeI
		want pb.EntryType
	}{{v1, pb.EntryConfChange}, {v1.AsV2(), pb.EntryConfChangeV2}} {
		e, err := confChangeEntry(row.cc)
		require.NoError(t, err)
		require.Equal(t, row.want, e.Type)
		back, err := decodeConfChange(e)
		require.NoError(t, err)
		require.Equal(t, row.cc.AsV2(), back)
	}
	_, err := decodeConfChange(pb.Entry{Type: pb.EntryConfChangeV2, Index: 4, Data: []byte("\xff")})
	require.True(t, strings.HasPrefix(err.Error(), "decode the EntryConfChangeV2 at index 4: "), err)
}

// Raft normally replaces a second change with an empty entry while the first has not been applied. With
// DisableConfChangeValidation, it appends the second change as it is. Both changes add learner 2 ("l2").
func TestAnApplicationCanValidateConfChangesItself(t *testing.T) {
	for _, byItself := range []bool{false, true} {
		m := startMember(t, func(c *Config) { c.DisableConfChangeValidation = byItself })
		for range 2 {
			require.NoError(t, m.rn.ProposeConfChange(changes(t, "l2")))
		}
		second := m.rn.Ready().Entries[1]
		require.Equal(t, byItself, isConfChange(second), "another change is not applied yet")
	}
}

// A learner may already have been promoted to voter by a change that it has not received. The others may need
// its vote, and it can learn about the change only from the leader that they elect. Here member 3 becomes a
// learner ("l3"), and is promoted again ("v3") while it is cut off.
func TestALearnerVotes(t *testing.T) {
	c := newTestCluster(t, 3)
	c.elect(1)
	c.change(1, "l3")
	c.settle()
	c.isolated[3] = true
	c.change(1, "v3")
	c.settle()
	require.True(t, c.raft(3).prs.Progress[3].IsLearner, "member 3 still believes that it is a learner")

	c.isolated[1], c.isolated[3] = true, false
	require.NoError(t, c.node(2).Campaign())
	c.settle()
	require.Equal(t, StateLeader, c.node(2).BasicStatus().RaftState, "liveness: a learner votes, too")
}
