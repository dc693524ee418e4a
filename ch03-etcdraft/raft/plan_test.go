package raft

import (
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// Invariant P1: committed entries that are already on disk may be applied while the others are being saved. The
// last column is the number of entries that may be applied before the save.
func TestOnlyStoredEntriesAreAppliedBeforeTheSave(t *testing.T) {
	committed := []pb.Entry{{Index: 3}, {Index: 4}, {Index: 5}}
	for _, row := range []struct {
		name string
		rd   Ready
		now  int
	}{
		{"nothing new", Ready{CommittedEntries: committed}, 3},
		{"new entries follow", Ready{CommittedEntries: committed, Entries: []pb.Entry{{Index: 6}}}, 3},
		{"some are new", Ready{CommittedEntries: committed, Entries: []pb.Entry{{Index: 4}, {Index: 5}}}, 1},
		{"all are new", Ready{CommittedEntries: committed, Entries: []pb.Entry{{Index: 3}}}, 0},
		{"more are new than are committed", Ready{CommittedEntries: committed, Entries: []pb.Entry{{Index: 2}}}, 0},
		{"after a snapshot",
			Ready{CommittedEntries: committed, Snapshot: pb.Snapshot{Metadata: pb.SnapshotMetadata{Index: 2}}}, 0},
		{"none", Ready{Entries: []pb.Entry{{Index: 6}}}, 0},
	} {
		plan := new(Planner).Plan(row.rd)
		require.Len(t, plan.ApplyNow, row.now, "invariant P1: an entry is applied after it is in the log; %s", row.name)
		all := append(plan.ApplyNow[:row.now:row.now], plan.ApplyAfterSave...)
		require.Equal(t, row.rd.CommittedEntries, all, "invariant P3: nothing is left out; %s", row.name)
	}
}

// Invariant P2 says that a promise, such as a vote or an acknowledgment, is saved before it is sent. Two kinds
// of message need not wait: those of a leader whose term and vote are already saved, and responses to
// heartbeats. The steps are successive Readies of one node. Those marked "now: true" may send before the save.
func TestOnlyALeaderSendsBeforeTheSave(t *testing.T) {
	var p Planner
	becomes := func(role StateType) *SoftState { return &SoftState{RaftState: role} }
	for _, step := range []struct {
		name  string
		ss    *SoftState
		hs    pb.HardState
		sends pb.MessageType
		now   bool
	}{
		{name: "a follower acknowledges", sends: pb.MsgAppResp},
		{name: "it answers a heartbeat", sends: pb.MsgHeartbeatResp, now: true},
		{name: "it campaigns", ss: becomes(StateCandidate), hs: pb.HardState{Term: 2, Vote: 1}, sends: pb.MsgVote},
		{name: "it is elected, its vote is saved", ss: becomes(StateLeader), now: true},
		{name: "it sends entries", now: true},
		{name: "its commit index moves", hs: pb.HardState{Term: 2, Vote: 1, Commit: 7}, now: true},
		{name: "a new term, and elected in the same Ready", hs: pb.HardState{Term: 3, Vote: 1, Commit: 7}},
		{name: "another vote", hs: pb.HardState{Term: 3, Vote: 2, Commit: 7}},
		{name: "the vote has been saved", now: true},
		{name: "it steps down in its term", ss: becomes(StateFollower), sends: pb.MsgVoteResp},
		{name: "it acknowledges again", sends: pb.MsgAppResp},
	} {
		rd := Ready{
			SoftState: step.ss,
			HardState: step.hs,
			Messages:  []pb.Message{{To: 2, Type: step.sends}, {To: 3, Type: step.sends}},
		}
		plan := p.Plan(rd)
		want := Plan{SendAfterSave: rd.Messages}
		if step.now {
			want = Plan{SendNow: rd.Messages}
		}
		require.Equal(t, want, plan, "invariant P2: a promise is saved before it is sent; %s", step.name)
	}
}

// Regression R4: if a Ready has several configuration changes, the plan names the last one.
func TestAPlanNamesTheLastConfChange(t *testing.T) {
	committed := []pb.Entry{
		{Index: 7, Type: pb.EntryConfChange}, {Index: 8}, {Index: 9, Type: pb.EntryConfChangeV2}, {Index: 10},
	}

	// Each round drops one more entry from the front. The index 0 means that no change is left.
	for first, want := range []uint64{9, 9, 9, 0, 0} {
		plan := new(Planner).Plan(Ready{CommittedEntries: committed[first:]})
		require.Equal(t, want, plan.ConfChange, "R4: a change is applied before Advance; entries from %d on", 7+first)
	}
}
