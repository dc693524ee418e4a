package raft

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// The Describe functions format Raft's values as readable text. In that text, 2/t1 means index 2 and term 1, and
// v2 is a change that adds voter 2. The context "r" of a read is printed as the byte 114.
func TestDescribe(t *testing.T) {
	cc, err := confChangeEntry(pb.ConfChange{Type: pb.ConfChangeAddNode, NodeID: 2})
	require.NoError(t, err)
	cc.Term, cc.Index = 1, 3
	snap := pb.Snapshot{Metadata: pb.SnapshotMetadata{
		Index: 5, Term: 2, ConfState: pb.ConfState{Voters: []uint64{1, 2}},
	}}
	const conf = "Voters:[1 2] VotersOutgoing:[] Learners:[] LearnersNext:[] AutoLeave:false"

	for _, row := range []struct{ got, want string }{
		{DescribeHardState(pb.HardState{Term: 1, Commit: 2}), "Term:1 Commit:2"},
		{DescribeHardState(pb.HardState{Term: 1, Vote: 3, Commit: 2}), "Term:1 Vote:3 Commit:2"},
		{DescribeSoftState(SoftState{Lead: 1, RaftState: StateLeader}), "Lead:1 State:StateLeader"},
		{DescribeConfState(snap.Metadata.ConfState), conf},
		{DescribeSnapshot(snap), "Index:5 Term:2 ConfState:" + conf},
		{DescribeEntry(pb.Entry{Term: 1, Index: 2, Data: []byte("a\x00")}), `2/t1 EntryNormal "a\x00"`},
		{DescribeEntry(pb.Entry{Term: 1, Index: 2}), `2/t1 EntryNormal ""`},
		{DescribeEntry(cc), "3/t1 EntryConfChange v2"},
		{DescribeEntries([]pb.Entry{cc, {Term: 1, Index: 4}}), "3/t1 EntryConfChange v2\n4/t1 EntryNormal \"\"\n"},
		{DescribeMessage(pb.Message{From: 10, To: 11, Type: pb.MsgApp, Term: 3, LogTerm: 2, Index: 5, Commit: 4,
			Entries: []pb.Entry{{Term: 3, Index: 6, Data: []byte("x")}, {Term: 3, Index: 7}}}),
			`S10 → S11 MsgApp Term:3 Log:5/t2 Commit:4 Entries:[6/t3 EntryNormal "x", 7/t3 EntryNormal ""]`},
		{DescribeMessage(pb.Message{
			From: 1, To: 2, Type: pb.MsgAppResp, Term: 3, Index: 5, LogTerm: 2, Reject: true, RejectHint: 4,
		}), "S1 → S2 MsgAppResp Term:3 Index:5 Rejected (Hint: 4/t2)"},
		{DescribeMessage(pb.Message{From: 1, To: 2, Type: pb.MsgSnap, Term: 3, Snapshot: snap}),
			"S1 → S2 MsgSnap Term:3 Snapshot: Index:5 Term:2 ConfState:" + conf},
		{DescribeReady(Ready{}), "<empty Ready>"},
		{DescribeReady(Ready{
			SoftState: &SoftState{Lead: 1, RaftState: StateLeader}, HardState: pb.HardState{Term: 1, Commit: 2},
			ReadStates: []ReadState{{Index: 2, RequestCtx: []byte("r")}}, Entries: []pb.Entry{{Term: 1, Index: 2}},
			Snapshot: snap, CommittedEntries: []pb.Entry{{Term: 1, Index: 1}},
			Messages: []pb.Message{{From: 1, To: 2, Type: pb.MsgHeartbeat, Term: 1}}, MustSync: true,
		}), `Ready MustSync=true:
Lead:1 State:StateLeader
HardState Term:1 Commit:2
ReadStates [{2 [114]}]
Entries:
2/t1 EntryNormal ""
Snapshot Index:5 Term:2 ConfState:` + conf + `
CommittedEntries:
1/t1 EntryNormal ""
Messages:
S1 → S2 MsgHeartbeat Term:1
`},
	} {
		require.Equal(t, row.want, row.got)
	}

	// A configuration change that cannot be decoded is described by the decoding error.
	require.Contains(t, DescribeEntry(pb.Entry{Type: pb.EntryConfChange, Data: []byte("\xff")}), "decode")
}

// The status has the same form as the expvar raft.status in etcd. A new single member is bootstrapped with
// entry 1 in term 1. It then wins term 2 and commits its empty entry at index 2.
func TestStatusJSON(t *testing.T) {
	m := startMember(t, func(c *Config) { c.ID = 0x8e9e05c52164694d })
	require.Equal(t, `{"id":"8e9e05c52164694d","term":2,"vote":"8e9e05c52164694d","commit":2,`+
		`"lead":"8e9e05c52164694d","raftState":"StateLeader","applied":2,`+
		`"progress":{"8e9e05c52164694d":{"match":2,"next":3,"state":"StateReplicate"}},"leadtransferee":"0"}`,
		m.rn.Status().String())

	// A follower's status must have an empty progress object.
	m.crash()
	m.settle() // it knows its members again, but is not the leader
	var fields map[string]any
	require.NoError(t, json.Unmarshal([]byte(m.rn.Status().String()), &fields))
	require.Empty(t, fields["progress"], "only the leader tracks progress")
	require.NotNil(t, fields["progress"], "{} and not null")
	require.Equal(t, "StateFollower", fields["raftState"])
}

func TestStateNames(t *testing.T) {
	for st, name := range map[StateType]string{
		StateFollower: "StateFollower", StateCandidate: "StateCandidate", StateLeader: "StateLeader",
		StatePreCandidate: "StatePreCandidate", 9: "StateType(9)",
	} {
		require.Equal(t, name, st.String())
		b, err := json.Marshal(st)
		require.NoError(t, err)
		require.Equal(t, `"`+name+`"`, string(b))
	}
}

// The logger drops messages below its level and formats the others. Panicf must panic with the formatted
// message, even on a logger that discards its output.
func TestSlogLogger(t *testing.T) {
	var buf bytes.Buffer
	l := NewSlogLogger(slog.New(slog.NewTextHandler(&buf, &slog.HandlerOptions{Level: slog.LevelWarn})))
	l.Debugf("d")
	l.Infof("i")
	require.Empty(t, buf.String(), "below its level")
	l.Warningf("w%d", 2)
	l.Errorf("e%d", 2)
	require.Contains(t, buf.String(), "level=WARN msg=w2\n")
	require.Contains(t, buf.String(), "level=ERROR msg=e2\n")
	for _, l := range []Logger{l, DiscardLogger()} {
		require.PanicsWithValue(t, "a1", func() { l.Panicf("a%d", 1) })
	}
}
