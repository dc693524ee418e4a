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

// labelConfig names the node's configuration in a failure message.
var labelConfig = lang.Text{EN: "configuration", ZH: "組態"}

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
		{pb.ConfChangeTransitionAuto, "r2 l5", "voters=(1 4)&&(1 2 4) learners=(5) autoleave"},
		{pb.ConfChangeTransitionAuto, "", "voters=(1 4) learners=(5)"},
		{pb.ConfChangeTransitionJointImplicit, "v5", "voters=(1 4 5)&&(1 4) autoleave"},
		{pb.ConfChangeTransitionAuto, "", "voters=(1 4 5)"},
		{pb.ConfChangeTransitionJointExplicit, "v2 v3 r5", "voters=(1 2 3 4)&&(1 4 5)"},
		{pb.ConfChangeTransitionAuto, "", "voters=(1 2 3 4)"},
		{pb.ConfChangeTransitionJointExplicit, "", "voters=(1 2 3 4)&&(1 2 3 4)"},
	} {
		returned := n.change(c.transition, c.changes)
		expect(n, ruleChange, labelConfig, c.want, n.Status().Config)
		expect(n, ruleChange, lang.Text{EN: "returned ConfState", ZH: "傳回的ConfState"},
			n.Status().Config.ConfState(), *returned)
	}
}

// panicLogger is a logger that panics with a loggedPanic, so that a test can tell where a panic came from.
type panicLogger struct{ raft.Logger }

type loggedPanic string

func (panicLogger) Panicf(format string, v ...any) { panic(loggedPanic(fmt.Sprintf(format, v...))) }

// In each case, the first change is valid, and makes the second one impossible. An empty list of changes asks to
// leave a joint configuration, which is entered by "v4 v5" but not by "v4".
func TestAnImpossibleChangePanics(t *testing.T) {
	for _, c := range []struct{ valid, impossible, err string }{
		{"v4", "", "there is no joint configuration to leave"},
		{"v4 v5", "v6", "a simple change must wait"},
		{"v4 v5", "v6 v7", "the previous joint configuration has not ended"},
	} {
		t.Run(c.err, func(t *testing.T) {
			n := start(t, three, func(c *raft.Config) { c.Logger = panicLogger{c.Logger} })
			// Make the valid change before deferring the recover. If the function has not been written yet, its
			// panic then fails the test here instead of being caught.
			n.change(pb.ConfChangeTransitionAuto, c.valid)

			defer func() {
				found := recover()
				text := fmt.Sprint(found)
				n.Tell(lang.Text{EN: "it panics with: %s", ZH: "panic的內容：%s"}, text)
				for _, part := range []string{"cannot apply", c.err} {
					what := explain.Sprintf(lang.Text{EN: "the message contains %q", ZH: "內容是否包含%q"}, part)
					expect(n, ruleImpossible, what, true, strings.Contains(text, part))
				}
				_, logged := found.(loggedPanic)
				what := lang.Text{EN: "the panic comes from r.logger", ZH: "panic是否由r.logger引發"}
				expect(n, ruleImpossible, what, true, logged)
			}()
			n.change(pb.ConfChangeTransitionAuto, c.impossible)
		})
	}
}

// A leader steps down when it stops being a voter, whether it is removed ("r1"), becomes a learner ("l1"), or leaves
// a joint configuration in which it is only an old voter (""). A follower or a candidate must not do the same. A
// follower, for example, would forget its leader.
func TestOnlyALeaderReactsToItsRemoval(t *testing.T) {
	labelRole := lang.Text{EN: "role, with StepDownOnRemoval", ZH: "角色（已啟用StepDownOnRemoval）"}
	for _, c := range []struct {
		members pb.ConfState
		changes string
	}{{three, "r1"}, {three, "l1"}, {outgoing, ""}} {
		n := lead(t, c.members)
		n.change(pb.ConfChangeTransitionAuto, c.changes)
		expect(n, ruleAdjust, labelRole, raft.StateFollower, n.Status().RaftState)
	}

	n := start(t, three)
	n.follow()
	n.change(pb.ConfChangeTransitionAuto, "r1")
	expect(n, ruleAdjust, lang.Text{EN: "its leader", ZH: "它的Leader"}, 2, n.Status().Lead)

	n = start(t, three)
	n.Tell(lang.Text{EN: "it becomes a candidate", ZH: "它成為Candidate"})
	require.NoError(t, n.Campaign())
	n.change(pb.ConfChangeTransitionAuto, "r1")
	expect(n, ruleAdjust, labelRole, raft.StateCandidate, n.Status().RaftState)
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
	expect(n, ruleLeave, labelConfig, "voters=(1 4 5)&&(1 2 3) autoleave", n.Status().Config)

	n.commit(5)
	n.apply() // This finishes the Ready that wrote the change.
	n.commit(6)
	n.apply()
	expect(n, ruleOnce, labelLastIndex, 6, n.lastIndex())
}

// A follower never appends the entry that leaves a joint configuration, but it does so after it becomes the
// leader, even if it is only an old voter. A leader appends no such entry if its configuration is not joint, or does
// not have AutoLeave set.
//
// The log starts with 3 entries. A leader's empty entry is entry 4, and the entry that leaves the joint
// configuration is entry 5.
func TestOnlyALeaderProposesAutoLeave(t *testing.T) {
	n := start(t, outgoing)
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
