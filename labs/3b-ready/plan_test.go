package ready

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/labs/internal/explain"
)

// Task 3B.2: deciding what does not have to wait for the disk.

// These are the values for the early argument of expectSend.
const now, afterSave = true, false

// expectSend adds messages of the given types to rd and plans it. If early is true, it expects all the messages
// in SendNow. Otherwise it expects them all in SendAfterSave.
func (p *planner) expectSend(rule string, early bool, rd raft.Ready, sent ...pb.MessageType) {
	p.T.Helper()
	rd.Messages = messages(sent...)
	plan, want := p.plan(rd), raft.Plan{SendAfterSave: rd.Messages}
	if early {
		want = raft.Plan{SendNow: rd.Messages}
	}

	expect(p, rule, "SendNow", types(want.SendNow), types(plan.SendNow))
	expect(p, rule, "SendAfterSave", types(want.SendAfterSave), types(plan.SendAfterSave))
	expect(p, rulePromise, lang.Text{EN: "SendNow or SendAfterSave is nil", ZH: "SendNow和SendAfterSave中是否有一個為nil"},
		true, plan.SendNow == nil || plan.SendAfterSave == nil)
}

// expectApply adds the committed entries 4 to 6 to rd and plans it. It expects the first n of them in ApplyNow,
// and the others in ApplyAfterSave.
func (p *planner) expectApply(rule string, n int, rd raft.Ready) {
	p.T.Helper()
	rd.CommittedEntries = entries(4, 6)
	plan, all := p.plan(rd), []uint64{4, 5, 6}
	expect(p, rule, "ApplyNow", all[:n], indexes(plan.ApplyNow))
	expect(p, rule, "ApplyAfterSave", all[n:], indexes(plan.ApplyAfterSave))
}

// If a Ready changes the term or the vote, no message may be sent and no entry applied until it has been saved. Each
// HardState in the loop makes such a change, because a new planner has saved term 2, and has voted only if it is the
// leader.
func TestANewTermOrVoteMakesEverythingWait(t *testing.T) {
	for _, role := range []raft.StateType{raft.StateFollower, raft.StateLeader} {
		for _, state := range []pb.HardState{
			{Term: 3, Commit: 6},
			{Term: 3, Vote: 1, Commit: 6},
			{Term: 2, Vote: 3, Commit: 6},
		} {
			newPlanner(t, role).expectSend(ruleTerm, afterSave, raft.Ready{HardState: state}, pb.MsgHeartbeatResp)
			newPlanner(t, role).expectApply(ruleTerm, 0, raft.Ready{HardState: state})
		}
	}

	// A Ready that changes nothing, or only the commit index, delays nothing.
	p := newPlanner(t, raft.StateFollower)
	p.expectSend(ruleTerm, now, raft.Ready{}, pb.MsgHeartbeatResp)
	p.expectSend(ruleTerm, now, raft.Ready{HardState: pb.HardState{Term: 2, Commit: 3}}, pb.MsgHeartbeatResp)
}

// A promise is a message that depends on what the node has saved. If a Ready contains one, all of its messages
// wait for the save. Without one, they are all sent immediately.
func TestVotesAndAcksWaitForTheSave(t *testing.T) {
	for _, role := range []raft.StateType{raft.StateFollower, raft.StateCandidate} {
		for _, promise := range []pb.MessageType{pb.MsgAppResp, pb.MsgVote, pb.MsgVoteResp, pb.MsgPreVoteResp} {
			p := newPlanner(t, role)
			rd := raft.Ready{Entries: entries(1, 2)}
			p.expectSend(rulePromise, afterSave, rd, pb.MsgHeartbeatResp, promise, pb.MsgProp)
			p.expectSend(rulePromise, now, raft.Ready{Entries: entries(3, 4)}, pb.MsgHeartbeatResp, pb.MsgProp)
		}
	}
}

// A leader's messages are sent immediately, without waiting for its new entries to be written to disk.
func TestALeaderSendsWhileItWrites(t *testing.T) {
	p := newPlanner(t, raft.StateLeader)
	p.expectSend(ruleLeader, now, raft.Ready{Entries: entries(1, 2)}, pb.MsgApp, pb.MsgVoteResp)

	// After the leader steps down, its acknowledgments wait again, even in a later Ready that has no SoftState.
	stepDown := raft.Ready{SoftState: &raft.SoftState{RaftState: raft.StateFollower}}
	p.expectSend(ruleLeader, afterSave, stepDown, pb.MsgAppResp)
	p.expectSend(ruleLeader, afterSave, raft.Ready{}, pb.MsgAppResp)
}

// Of the committed entries 4 to 6, only those that are already on disk may be applied before the save. If the Ready
// has a snapshot, none of them may. The number in expectApply says how many are applied before the save.
func TestOnlyStoredEntriesAreAppliedEarly(t *testing.T) {
	for _, role := range []raft.StateType{raft.StateFollower, raft.StateLeader} {
		newPlanner(t, role).expectApply(ruleApply, 3, raft.Ready{})
		newPlanner(t, role).expectApply(ruleApply, 0, raft.Ready{Snapshot: snapshot(3)})
		// The entries to save begin at index 3, 4 and so on, and stored counts the committed entries before them.
		for i, stored := range []int{0, 0, 1, 2, 3, 3} {
			newPlanner(t, role).expectApply(ruleApply, stored, raft.Ready{Entries: entries(3+uint64(i), 9)})
		}
	}
}

func TestAPlanReportsTheLastConfChange(t *testing.T) {
	p := newPlanner(t, raft.StateFollower)
	p.Tell(lang.Text{EN: "the entries 2, 4 and 6 change the configuration", ZH: "條目2、4、6是成員變更"})
	log := entries(1, 6)
	log[1].Type, log[3].Type, log[5].Type = pb.EntryConfChange, pb.EntryConfChangeV2, pb.EntryConfChange

	// With 0 to 5 entries committed, want is the index of the last change among them, or 0 if there is none.
	for committed, want := range []int{0, 0, 2, 2, 4, 4} {
		plan := p.Plan(raft.Ready{Entries: log[3:], CommittedEntries: log[:committed]})
		what := lang.Text{
			EN: "ConfChange for Entries [4 5 6], CommittedEntries %v",
			ZH: "ConfChange（Entries是[4 5 6]，CommittedEntries是%v）",
		}
		expect(p, ruleLastChange, explain.Sprintf(what, indexes(log[:committed])), want, plan.ConfChange)
	}
}
