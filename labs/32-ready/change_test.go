package ready

import (
	"testing"

	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// Task 3.2.4: one change of the configuration at a time.

var write = pb.Entry{Data: []byte("x")}

func TestAChangeWaitsUntilTheLastOneIsApplied(t *testing.T) {
	n := alone(t)
	expect(n, ruleOneChange, "entries", "[kept]", n.propose("add node 2", n.add(2)))
	n.Tell("it is committed, but not applied")
	expect(n, ruleOneChange, "entries", "[empty]", n.propose("add node 3", n.add(3)))
	expect(n, rulePending, "entries", "[kept]", n.propose("a write", write))
	n.applyNext()
	expect(n, rulePending, "entries", "[kept]", n.propose("add node 3", n.add(3)))

	n = elect(t, []uint64{1}, 3)
	expect(n, ruleOneChange, "entries", "[empty]", n.propose("add node 2", n.add(2)))
}

func TestTwoChangesInOneProposal(t *testing.T) {
	n := alone(t)
	expect(n, rulePending, "entries", "[kept kept empty]", n.propose("a write, add node 2, add node 3", write, n.add(2), n.add(3)))
	n.applyNext()
	expect(n, rulePending, "entries", "[empty]", n.propose("add node 3", n.add(3)))
}

func TestAnImpossibleChangeIsRefused(t *testing.T) {
	n := alone(t)
	expect(n, rulePossible, "entries", "[empty]", n.propose("remove the only voter", n.change(pb.ConfChangeRemoveNode, 1)))
	expect(n, rulePossible, "entries", "[empty]", n.propose("a damaged change", pb.Entry{Type: pb.EntryConfChange, Data: []byte{0xff}}))
	expect(n, rulePossible, "entries", "[empty]", n.propose("an EntryConfChangeV2 leaves a joint configuration, but there is none", pb.Entry{Type: pb.EntryConfChangeV2}))
}

func TestTheValidationCanBeTurnedOff(t *testing.T) {
	n := alone(t, func(c *raft.Config) { c.DisableConfChangeValidation = true })
	n.Tell("DisableConfChangeValidation is set")
	expect(n, ruleDisabled, "entries", "[kept kept]", n.propose("add node 2, remove node 1", n.add(2), n.change(pb.ConfChangeRemoveNode, 1)))
}
