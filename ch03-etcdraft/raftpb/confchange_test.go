package raftpb_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch03-etcdraft/raftpb"
)

// The text form of a list of changes is parsed and printed again. Blank text means no changes, and malformed
// words are errors, including an ID that overflows 64 bits.
func TestConfChangesAsText(t *testing.T) {
	changes, err := raftpb.ConfChangesFromString(" v1 l2\tr3 u4 ")
	require.NoError(t, err)
	require.Equal(t, []raftpb.ConfChangeSingle{
		{Type: raftpb.ConfChangeAddNode, NodeID: 1},
		{Type: raftpb.ConfChangeAddLearnerNode, NodeID: 2},
		{Type: raftpb.ConfChangeRemoveNode, NodeID: 3},
		{Type: raftpb.ConfChangeUpdateNode, NodeID: 4},
	}, changes)
	require.Equal(t, "v1 l2 r3 u4", raftpb.ConfChangesToString(changes))
	require.Equal(t, "unknown(7)1", raftpb.ConfChangesToString([]raftpb.ConfChangeSingle{{Type: 7, NodeID: 1}}))

	changes, err = raftpb.ConfChangesFromString("  ")
	require.NoError(t, err)
	require.Empty(t, changes)
	for _, bad := range []string{"v", "x1", "1", "v-1", "v1 l", "v1,l2", "v18446744073709551616"} {
		_, err := raftpb.ConfChangesFromString(bad)
		require.Error(t, err, "%q", bad)
	}
}

// A change enters a joint configuration if it has several parts or explicitly asks for one, and an empty
// change leaves it. The three booleans say whether the change enters a joint configuration, whether raft then
// leaves it automatically, and whether the change leaves one. The second is checked only if the first is true.
func TestWhenAChangeIsJoint(t *testing.T) {
	one, two := make([]raftpb.ConfChangeSingle, 1), make([]raftpb.ConfChangeSingle, 2)
	for _, c := range []struct {
		name                    string
		change                  raftpb.ConfChangeV2
		enter, autoLeave, leave bool
	}{
		{"one change needs no joint configuration", raftpb.ConfChangeV2{Changes: one}, false, true, false},
		{"two changes need one, which ends automatically", raftpb.ConfChangeV2{Changes: two}, true, true, false},
		{
			"one change may request it",
			raftpb.ConfChangeV2{Transition: raftpb.ConfChangeTransitionJointImplicit, Changes: one},
			true,
			true,
			false,
		},
		{
			"one change may request that it stays",
			raftpb.ConfChangeV2{Transition: raftpb.ConfChangeTransitionJointExplicit, Changes: one},
			true,
			false,
			false,
		},
		{"an empty change ends it", raftpb.ConfChangeV2{}, false, true, true},
		{"an empty change with a context also ends it", raftpb.ConfChangeV2{Context: []byte("why")}, false, true, true},
		{"an explicit transition enters it even without changes",
			raftpb.ConfChangeV2{Transition: raftpb.ConfChangeTransitionJointExplicit}, true, false, false},
	} {
		autoLeave, enter := c.change.EnterJoint()
		require.Equal(t, c.enter, enter, c.name)
		require.Equal(t, c.leave, c.change.LeaveJoint(), c.name)
		if enter {
			require.Equal(t, c.autoLeave, autoLeave, c.name)
		}
	}
}

// A ConfChange is encoded as an EntryConfChange, so that older members can read it. The same change as a
// ConfChangeV2 is encoded as an EntryConfChangeV2.
func TestMarshalConfChangeKeepsTheVersion(t *testing.T) {
	old := raftpb.ConfChange{ID: 7, Type: raftpb.ConfChangeRemoveNode, NodeID: 3, Context: []byte("c")}
	typ, data, err := raftpb.MarshalConfChange(old)
	require.NoError(t, err)
	require.Equal(t, raftpb.EntryConfChange, typ)
	require.Equal(t, old.AppendTo(nil), data)

	typ, data, err = raftpb.MarshalConfChange(old.AsV2())
	require.NoError(t, err)
	require.Equal(t, raftpb.EntryConfChangeV2, typ)
	var v2 raftpb.ConfChangeV2
	require.NoError(t, v2.Unmarshal(data))
	require.Equal(t, raftpb.ConfChangeV2{
		Changes: []raftpb.ConfChangeSingle{{Type: raftpb.ConfChangeRemoveNode, NodeID: 3}}, Context: []byte("c"),
	}, v2)

	// A nil change is encoded as an empty ConfChangeV2, which means leaving the joint configuration.
	typ, data, err = raftpb.MarshalConfChange(nil)
	require.NoError(t, err)
	require.Equal(t, raftpb.EntryConfChangeV2, typ)
	require.Empty(t, data)
}

// A known value prints as its name, and an unknown one as its number. The last known MessageType is 23.
func TestUnknownEnumValuesPrintAsNumbers(t *testing.T) {
	require.Equal(t, "MsgApp", raftpb.MsgApp.String())
	require.Equal(t, "MsgPreVoteResp", raftpb.MsgPreVoteResp.String())
	require.Equal(t, "24", raftpb.MessageType(24).String())
	require.Equal(t, "-1", raftpb.EntryType(-1).String())
	require.Equal(t, "EntryConfChangeV2", raftpb.EntryConfChangeV2.String())
	require.Equal(t, "ConfChangeAddLearnerNode", raftpb.ConfChangeAddLearnerNode.String())
	require.Equal(t, "ConfChangeTransitionJointExplicit", raftpb.ConfChangeTransitionJointExplicit.String())
}
