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

func TestAChangeWaitsUntilTheLastOneIsApplied(t *testing.T) {
	n := alone(t)
	expect(n, ruleOneChange, lang.Text{EN: "entries", ZH: "各條目的結果（kept是原樣保留，empty是變成了空條目）"}, "[kept]", n.propose(lang.Text{EN: "add node 2", ZH: "加入節點2"}, n.add(2)))
	n.Tell(lang.Text{EN: "it is committed, but not applied", ZH: "這個變更已經提交，但還沒有套用"})
	expect(n, ruleOneChange, lang.Text{EN: "entries", ZH: "各條目的結果（kept是原樣保留，empty是變成了空條目）"}, "[empty]", n.propose(lang.Text{EN: "add node 3", ZH: "加入節點3"}, n.add(3)))
	expect(n, rulePending, lang.Text{EN: "entries", ZH: "各條目的結果（kept是原樣保留，empty是變成了空條目）"}, "[kept]", n.propose(lang.Text{EN: "a write", ZH: "普通寫入"}, write))
	n.applyNext()
	expect(n, rulePending, lang.Text{EN: "entries", ZH: "各條目的結果（kept是原樣保留，empty是變成了空條目）"}, "[kept]", n.propose(lang.Text{EN: "add node 3", ZH: "加入節點3"}, n.add(3)))

	n = elect(t, []uint64{1}, 3)
	expect(n, ruleOneChange, lang.Text{EN: "entries", ZH: "各條目的結果（kept是原樣保留，empty是變成了空條目）"}, "[empty]", n.propose(lang.Text{EN: "add node 2", ZH: "加入節點2"}, n.add(2)))
}

func TestTwoChangesInOneProposal(t *testing.T) {
	n := alone(t)
	expect(n, rulePending, lang.Text{EN: "entries", ZH: "各條目的結果（kept是原樣保留，empty是變成了空條目）"}, "[kept kept empty]", n.propose(lang.Text{EN: "a write, add node 2, add node 3", ZH: "普通寫入、加入節點2、加入節點3"}, write, n.add(2), n.add(3)))
	n.applyNext()
	expect(n, rulePending, lang.Text{EN: "entries", ZH: "各條目的結果（kept是原樣保留，empty是變成了空條目）"}, "[empty]", n.propose(lang.Text{EN: "add node 3", ZH: "加入節點3"}, n.add(3)))
}

func TestAnImpossibleChangeIsRefused(t *testing.T) {
	n := alone(t)
	expect(n, rulePossible, lang.Text{EN: "entries", ZH: "各條目的結果（kept是原樣保留，empty是變成了空條目）"}, "[empty]", n.propose(lang.Text{EN: "remove the only voter", ZH: "移除唯一的投票者"}, n.change(pb.ConfChangeRemoveNode, 1)))
	expect(n, rulePossible, lang.Text{EN: "entries", ZH: "各條目的結果（kept是原樣保留，empty是變成了空條目）"}, "[empty]", n.propose(lang.Text{EN: "a damaged change", ZH: "內容損壞的變更"}, pb.Entry{Type: pb.EntryConfChange, Data: []byte{0xff}}))
	expect(n, rulePossible, lang.Text{EN: "entries", ZH: "各條目的結果（kept是原樣保留，empty是變成了空條目）"}, "[empty]", n.propose(lang.Text{EN: "an EntryConfChangeV2 leaves a joint configuration, but there is none", ZH: "空的EntryConfChangeV2（它表示退出聯合組態，但叢集並不處於聯合組態，所以nextConfig會出錯）"}, pb.Entry{Type: pb.EntryConfChangeV2}))
}

func TestTheValidationCanBeTurnedOff(t *testing.T) {
	n := alone(t, func(c *raft.Config) { c.DisableConfChangeValidation = true })
	n.Tell(lang.Text{EN: "DisableConfChangeValidation is set", ZH: "DisableConfChangeValidation為true"})
	expect(n, ruleDisabled, lang.Text{EN: "entries", ZH: "各條目的結果（kept是原樣保留，empty是變成了空條目）"}, "[kept kept]", n.propose(lang.Text{EN: "add node 2, remove node 1", ZH: "加入節點2、移除節點1"}, n.add(2), n.change(pb.ConfChangeRemoveNode, 1)))
}
