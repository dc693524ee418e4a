package ready

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// Task 3B.4: allowing only one configuration change at a time.

// write is an ordinary entry, which does not change the configuration.
var write = pb.Entry{Data: []byte("x")}

// leave is the empty change, which leaves a joint configuration.
var leave = pb.Entry{Type: pb.EntryConfChangeV2}

// These texts describe the proposals that several tests make.
var (
	addNode2 = lang.Text{EN: "add node 2", ZH: "加入節點2"}
	addNode3 = lang.Text{EN: "add node 3", ZH: "加入節點3"}
)

// damaged is a change that cannot be decoded.
var damaged = pb.Entry{Type: pb.EntryConfChange, Data: []byte{0xff}}

// labelOutcomes names the result of propose in a failure message.
var labelOutcomes = lang.Text{EN: "entries", ZH: "各條目的結果（kept是原樣保留，empty是變成了空條目）"}

// The leader refuses a membership change while an earlier one has not been applied, but still accepts ordinary
// entries. It is the only voter here, so it commits without waiting for other nodes.
//
// An outcome is "kept" if the leader appends the proposed entry, and "empty" if it refuses the entry and appends an
// empty one instead.
func TestAChangeWaitsUntilTheLastOneIsApplied(t *testing.T) {
	n := alone(t)
	outcomes := n.propose(addNode2, n.add(2))
	expect(n, ruleOneChange, labelOutcomes, "[kept]", outcomes)

	n.Tell(lang.Text{EN: "it is committed, but not applied", ZH: "這個變更已經提交，但還沒有套用"})
	outcomes = n.propose(addNode3, n.add(3))
	expect(n, ruleOneChange, labelOutcomes, "[empty]", outcomes)
	outcomes = n.propose(lang.Text{EN: "a write", ZH: "普通寫入"}, write)
	expect(n, rulePending, labelOutcomes, "[kept]", outcomes)

	n.applyNext()
	outcomes = n.propose(addNode3, n.add(3))
	expect(n, rulePending, labelOutcomes, "[kept]", outcomes)

	// A new leader has to assume that any entry that it has not applied yet may be a change. This one has applied
	// only entry 1 of 3.
	n = elect(t, []uint64{1}, 3)
	outcomes = n.propose(addNode2, n.add(2))
	expect(n, ruleOneChange, labelOutcomes, "[empty]", outcomes)
}

// Only the first membership change in a proposal is kept. The next Ready applies just the ordinary entry that
// precedes that change, so the change is still pending, and another one is refused.
//
// An outcome is "kept" if the leader appends the proposed entry, and "empty" if it refuses the entry and appends an
// empty one instead.
func TestTwoChangesInOneProposal(t *testing.T) {
	n := alone(t)
	what := lang.Text{EN: "a write, add node 2, add node 3", ZH: "普通寫入、加入節點2、加入節點3"}
	outcomes := n.propose(what, write, n.add(2), n.add(3))
	expect(n, rulePending, labelOutcomes, "[kept kept empty]", outcomes)

	n.applyNext()
	outcomes = n.propose(addNode3, n.add(3))
	expect(n, rulePending, labelOutcomes, "[empty]", outcomes)
}

// The leader refuses a membership change that could not be applied. The outcome "empty" means that it appends an
// empty entry instead of the proposed one. A refused change does not hold up the next one.
func TestAnImpossibleChangeIsRefused(t *testing.T) {
	n := alone(t)
	what := lang.Text{EN: "remove the only voter", ZH: "移除唯一的投票者"}
	outcomes := n.propose(what, n.change(pb.ConfChangeRemoveNode, 1))
	expect(n, rulePossible, labelOutcomes, "[empty]", outcomes)

	what = lang.Text{EN: "a damaged change", ZH: "內容損壞的變更"}
	outcomes = n.propose(what, damaged)
	expect(n, rulePossible, labelOutcomes, "[empty]", outcomes)

	what = lang.Text{
		EN: "an EntryConfChangeV2 leaves a joint configuration, but there is none",
		ZH: "空的EntryConfChangeV2（它表示退出聯合組態，但叢集並不處於聯合組態，所以nextConfig會出錯）",
	}
	outcomes = n.propose(what, leave)
	expect(n, rulePossible, labelOutcomes, "[empty]", outcomes)

	// In a joint configuration, the only possible change is to leave it, and that change must not be repeated.
	n.enterJoint(pb.ConfChangeTransitionJointExplicit)
	outcomes = n.propose(addNode2, n.add(2))
	expect(n, rulePossible, labelOutcomes, "[empty]", outcomes)
	what = lang.Text{EN: "leave the joint configuration", ZH: "退出聯合組態"}
	expect(n, rulePending, labelOutcomes, "[kept]", n.propose(what, leave))
	expect(n, ruleOneChange, labelOutcomes, "[empty]", n.propose(what, leave))
}

// enterJoint puts the leader in a joint configuration whose old and new voters are the same.
func (n *node) enterJoint(transition pb.ConfChangeTransition) {
	n.ApplyConfChange(pb.ConfChangeV2{Transition: transition})
	n.Tell(lang.Text{EN: "it enters the joint configuration %s", ZH: "進入聯合組態%s"}, n.Status().Config)
}

// With validation, each of these changes would be refused. Without it, the leader appends them as they were
// proposed. They still count as pending, so the leader does not append a change of its own to leave the joint
// configuration.
func TestTheValidationCanBeTurnedOff(t *testing.T) {
	n := alone(t, func(c *raft.Config) { c.DisableConfChangeValidation = true })
	n.Tell(lang.Text{EN: "DisableConfChangeValidation is set", ZH: "DisableConfChangeValidation為true"})
	n.enterJoint(pb.ConfChangeTransitionJointImplicit)

	what := lang.Text{EN: "add node 2, remove node 1, a damaged change", ZH: "加入節點2、移除節點1、內容損壞的變更"}
	outcomes := n.propose(what, n.add(2), n.change(pb.ConfChangeRemoveNode, 1), damaged)
	expect(n, ruleDisabled, labelOutcomes, "[kept kept kept]", outcomes)

	n.applyNext()
	what = lang.Text{
		EN: "last index (the leader appends a change of its own if none is pending)",
		ZH: "最後索引（如果沒有待套用的變更，Leader會自己追加一個）",
	}
	expect(n, ruleDisabled, what, 5, n.LogStatus().Last)
}
