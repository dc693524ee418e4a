package ready

import (
	"testing"

	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// TestMutant is the test that you write. It must pass on the reference solution, and must fail an assertion
// on each mutant that README.md lists. The README also describes the helpers that you can use.
func TestMutant(t *testing.T) {
	// The acknowledgment must wait for the save, and so must entry 2, which is not on disk yet.
	p := newPlanner(t, raft.StateFollower)
	plan := p.plan(raft.Ready{
		Entries: entries(2, 3), CommittedEntries: entries(1, 2), Messages: messages(pb.MsgAppResp),
	})
	expect(p, rulePromise, "SendNow", "[]", types(plan.SendNow))
	expect(p, ruleApply, "ApplyNow", "[1]", indexes(plan.ApplyNow))

	// The window holds two messages of two entries each.
	n := probing(t, 15, 2)
	n.expectSent(ruleWindow, "[[4 5] [6 7]]", n.acknowledge(2, 3))

	// A second change is replaced with an empty entry while the first is pending.
	n = alone(t)
	n.propose("add node 2", n.add(2))
	expect(n, ruleOneChange, "entries", "[empty]", n.propose("add node 3", n.add(3)))
}
