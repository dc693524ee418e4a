package reads

import (
	"fmt"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/labs/internal/explain"

	"github.com/stretchr/testify/require"
)

// change applies a configuration change. For example, the text "v4 l5 r3" adds voter 4, adds learner 5 and
// removes node 3. An empty text leaves the joint configuration.
func (n *node) change(transition pb.ConfChangeTransition, text string) *pb.ConfState {
	changes, err := pb.ConfChangesFromString(text)
	require.NoError(n.T, err)
	n.Tell(lang.Text{EN: "it applies the changes [%s] with %s", ZH: "它套用變更[%s]，Transition欄位是%s"}, text, transition)
	return n.ApplyConfChange(pb.ConfChangeV2{Transition: transition, Changes: changes})
}

// Each membership change builds on the previous one, and must result in the configuration shown and return it. The
// change "v4" adds voter 4, "l4" adds learner 4, "r3" removes node 3, and "" exits the joint configuration. In a
// joint configuration, "&&" separates the new voters from the old ones.
func TestChangesAreApplied(t *testing.T) {
	n := start(t, three)
	for _, c := range []struct {
		transition    pb.ConfChangeTransition
		changes, want string
	}{
		{pb.ConfChangeTransitionAuto, "l4", "voters=(1 2 3) learners=(4)"},
		{pb.ConfChangeTransitionAuto, "v4 r3", "voters=(1 2 4)&&(1 2 3) autoleave"},
		{pb.ConfChangeTransitionAuto, "", "voters=(1 2 4)"},
		{pb.ConfChangeTransitionJointExplicit, "r2", "voters=(1 4)&&(1 2 4)"},
		{pb.ConfChangeTransitionAuto, "", "voters=(1 4)"},
	} {
		returned := n.change(c.transition, c.changes)
		expect(n, ruleChange, lang.Text{EN: "configuration", ZH: "組態"}, c.want, n.Status().Config)
		expect(n, ruleChange, lang.Text{EN: "returned ConfState", ZH: "傳回的ConfState"},
			n.Status().Config.ConfState(), *returned)
	}
}

// An empty list of changes asks to leave a joint configuration. That is impossible here, because adding the single
// voter 4 does not enter one.
func TestAnImpossibleChangePanics(t *testing.T) {
	n := start(t, three)
	// Make a valid change before deferring the recover. If the function has not been written yet, its panic
	// then fails the test here instead of being caught.
	n.change(pb.ConfChangeTransitionAuto, "v4")

	defer func() {
		text := fmt.Sprint(recover())
		n.Tell(lang.Text{EN: "it panics with: %s", ZH: "panic的內容：%s"}, text)
		for _, part := range []string{"cannot apply", "there is no joint configuration to leave"} {
			what := explain.Sprintf(lang.Text{EN: "the message contains %q", ZH: "內容是否包含%q"}, part)
			expect(n, ruleImpossible, what, true, strings.Contains(text, part))
		}
	}()
	n.change(pb.ConfChangeTransitionAuto, "")
}

// A leader that removes itself steps down. A follower that is removed must not do the same, because it would forget
// its leader. The change "r1" removes node 1, the node under test. As a follower, it follows node 2.
func TestOnlyALeaderReactsToItsRemoval(t *testing.T) {
	n := lead(t, three)
	n.change(pb.ConfChangeTransitionAuto, "r1")
	expect(n, ruleAdjust, lang.Text{EN: "role, with StepDownOnRemoval", ZH: "角色（已啟用StepDownOnRemoval）"},
		raft.StateFollower, n.Status().RaftState)

	n = start(t, three)
	n.follow()
	n.change(pb.ConfChangeTransitionAuto, "r1")
	expect(n, ruleAdjust, lang.Text{EN: "its leader", ZH: "它的Leader"}, 2, n.Status().Lead)
}

// leavesSent looks through the entries sent to node 2, and returns the indexes of those that leave a joint
// configuration.
func (n *node) leavesSent() (indexes []uint64) {
	for _, m := range n.sent {
		for _, e := range m.Entries {
			var cc pb.ConfChangeV2
			if m.To == 2 && e.Type == pb.EntryConfChangeV2 && cc.Unmarshal(e.Data) == nil && cc.LeaveJoint() {
				indexes = append(indexes, e.Index)
			}
		}
	}
	return indexes
}

// Once the leader has applied its empty entry, it appends and sends entry 6, which leaves the joint
// configuration. Applying entry 5 while entry 6 is still pending must not make it append another such entry.
func TestAutoLeaveIsProposedOnce(t *testing.T) {
	// The leader's empty entry is entry 4, and a proposal adds entry 5. The first call to apply finishes a Ready
	// from before the election, and the second applies the empty entry.
	n := lead(t, joint)
	n.propose(5)
	n.apply()
	expect(n, ruleLeave, labelLastIndex, 5, n.lastIndex())

	n.apply()
	expect(n, ruleLeave, lang.Text{EN: "indexes of the empty changes that it has sent", ZH: "已發出的空變更的索引"},
		"[6]", n.leavesSent())
	expect(n, ruleLeave, lang.Text{EN: "still joint", ZH: "是否仍處於聯合組態"}, true, n.Status().Config.Joint())

	n.commit(5)
	n.apply() // This finishes the Ready that wrote the change.
	n.commit(6)
	n.apply()
	expect(n, ruleOnce, labelLastIndex, 6, n.lastIndex())
}

// A follower never appends the entry that leaves a joint configuration, but it does so after it becomes the
// leader. A leader appends no such entry if its configuration is not joint, or does not have AutoLeave set.
//
// The log starts with 3 entries. A leader's empty entry is entry 4, and the entry that leaves the joint
// configuration is entry 5.
func TestOnlyALeaderProposesAutoLeave(t *testing.T) {
	n := start(t, joint)
	n.apply()
	expect(n, ruleLeave, labelLastIndex, 3, n.lastIndex())

	n.follow()
	n.elect()
	n.apply() // The applied index now equals pendingConfIndex.
	expect(n, ruleLeave, labelLastIndex, 5, n.lastIndex())

	explicit := joint
	explicit.AutoLeave = false
	for _, members := range []pb.ConfState{three, explicit} {
		n = lead(t, members)
		n.apply()
		n.apply()
		expect(n, ruleLeave, labelLastIndex, 4, n.lastIndex())
	}
}
