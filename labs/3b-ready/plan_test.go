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
// in SendNow. Otherwise it expects them all in SendAfterSave. If rd already has messages, those come last.
func (p *planner) expectSend(rule string, early bool, rd raft.Ready, sent ...pb.MessageType) {
	p.T.Helper()
	rd.Messages = append(messages(sent...), rd.Messages...)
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
// and the others in ApplyAfterSave. Entry 5 is a configuration change, which follows the same rules.
func (p *planner) expectApply(rule string, n int, rd raft.Ready) {
	p.T.Helper()
	rd.CommittedEntries = entries(4, 6)
	rd.CommittedEntries[1].Type = pb.EntryConfChange
	plan, all := p.plan(rd), []uint64{4, 5, 6}
	expect(p, rule, "ApplyNow", all[:n], indexes(plan.ApplyNow))
	expect(p, rule, "ApplyAfterSave", all[n:], indexes(plan.ApplyAfterSave))
	expect(p, ruleLastChange, lang.Text{EN: "ConfChange, if entry 5 is a change", ZH: "ConfChange（條目5是成員變更）"},
		5, plan.ConfChange)
}

// If a Ready changes the term or the vote, no message may be sent and no entry applied until it has been saved. A new
// planner has saved term 2, and has voted only if it is the leader. Each HardState in the loop differs from the
// previous one in its term, its vote, or both.
func TestANewTermOrVoteMakesEverythingWait(t *testing.T) {
	for _, role := range []raft.StateType{raft.StateFollower, raft.StateLeader} {
		// Both planners see the same HardStates, one with messages and the other with committed entries.
		sender, applier := newPlanner(t, role), newPlanner(t, role)
		for _, state := range []pb.HardState{
			{Term: 2, Vote: 3},
			{Term: 3, Vote: 3, Commit: 6},
			{Term: 5, Commit: 6},
			{Term: 5, Vote: 2, Commit: 6},
		} {
			sender.expectSend(ruleTerm, afterSave, raft.Ready{HardState: state}, pb.MsgHeartbeatResp)
			applier.expectApply(ruleTerm, 0, raft.Ready{HardState: state})

			// A Ready that changes nothing, or only the commit index, delays nothing.
			state.Commit++
			sender.expectSend(ruleTerm, now, raft.Ready{}, pb.MsgHeartbeatResp)
			sender.expectSend(ruleTerm, now, raft.Ready{HardState: state}, pb.MsgHeartbeatResp)
			applier.expectApply(ruleTerm, 3, raft.Ready{HardState: state})
		}

		// The rule also holds for a planner's very first Ready, which reports the role as well.
		first := raft.Ready{SoftState: &raft.SoftState{RaftState: role}, HardState: pb.HardState{Term: 1}}
		p := &planner{Story: explain.Begin(t)}
		p.expectSend(ruleTerm, afterSave, first, pb.MsgApp)
	}
}

// writes lists Readies that have different things to save, but no new term or vote. These differences have no effect
// on when a message is sent.
var writes = []raft.Ready{
	{Entries: entries(1, 2), MustSync: true},
	{Entries: entries(3, 4), CommittedEntries: entries(2, 3)},
	{Snapshot: snapshot(5)},
	{},
}

// otherRoles lists all roles except that of the leader.
var otherRoles = []raft.StateType{raft.StateFollower, raft.StateCandidate, raft.StatePreCandidate}

// A promise is a message that depends on what the node has saved. If a Ready contains one, all of its messages
// wait for the save. Without one, they are all sent immediately.
func TestVotesAndAcksWaitForTheSave(t *testing.T) {
	for _, role := range otherRoles {
		for _, promise := range []pb.MessageType{pb.MsgAppResp, pb.MsgVote, pb.MsgVoteResp, pb.MsgPreVoteResp} {
			for _, rd := range writes {
				p := newPlanner(t, role)
				p.expectSend(rulePromise, afterSave, rd, promise)
				p.expectSend(rulePromise, afterSave, rd, pb.MsgHeartbeatResp, promise, pb.MsgProp)
				p.expectSend(rulePromise, now, rd, pb.MsgHeartbeatResp, pb.MsgProp, pb.MsgPreVote, pb.MsgReadIndex)

				p.Tell(lang.Text{EN: "the next promise has Reject set", ZH: "下一個承諾的Reject為true"})
				rd.Messages = []pb.Message{{Type: promise, Reject: true}}
				p.expectSend(rulePromise, afterSave, rd, pb.MsgHeartbeatResp, pb.MsgProp)
			}
		}
	}
}

// A leader's messages are sent immediately, without waiting for its new entries to be written to disk.
func TestALeaderSendsWhileItWrites(t *testing.T) {
	p := newPlanner(t, raft.StateLeader)
	for _, rd := range writes {
		p.expectSend(ruleLeader, now, rd, pb.MsgApp, pb.MsgVoteResp, pb.MsgAppResp)
	}

	// After the leader steps down, its acknowledgments wait again, even in a later Ready that has no SoftState. It
	// may step down with or without a new term. As soon as it is the leader again, nothing waits.
	for _, role := range otherRoles {
		for _, state := range []pb.HardState{{}, {Term: 3}} {
			p = newPlanner(t, raft.StateLeader)
			stepDown := raft.Ready{SoftState: &raft.SoftState{RaftState: role, Lead: 2}, HardState: state}
			p.expectSend(ruleLeader, afterSave, stepDown, pb.MsgAppResp)
			p.expectSend(ruleLeader, afterSave, raft.Ready{}, pb.MsgAppResp)

			elected := raft.Ready{SoftState: &raft.SoftState{RaftState: raft.StateLeader, Lead: 1}}
			p.expectSend(ruleLeader, now, elected, pb.MsgVoteResp, pb.MsgApp)
		}
	}
}

// Of the committed entries 4 to 6, only those that are already on disk may be applied before the save. If the Ready
// has a snapshot, none of them may. The number in expectApply says how many are applied before the save.
func TestOnlyStoredEntriesAreAppliedEarly(t *testing.T) {
	for _, role := range []raft.StateType{raft.StateFollower, raft.StateLeader} {
		p := newPlanner(t, role)
		p.expectApply(ruleApply, 3, raft.Ready{})
		p.expectApply(ruleApply, 0, raft.Ready{Snapshot: snapshot(3)})
		p.expectApply(ruleApply, 0, raft.Ready{Snapshot: snapshot(3), Entries: entries(6, 9)})
		p.expectApply(ruleApply, 2, raft.Ready{Entries: entries(6, 6), Messages: messages(pb.MsgAppResp)})
		// The entries to save begin at index 3, 4 and so on, and stored counts the committed entries before them.
		for i, stored := range []int{0, 0, 1, 2, 3, 3} {
			p.expectApply(ruleApply, stored, raft.Ready{Entries: entries(3+uint64(i), 9)})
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
