package reads

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/sim"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch03-etcdraft/sim/raftengine"
	"insideetcd/labs/internal/clusters"
	"insideetcd/labs/internal/seeds"

	"github.com/stretchr/testify/require"
)

// TestReadsInClusters is the lab's checkpoint. It runs whole clusters in virtual time, with reads, faults and
// membership changes.
func TestReadsInClusters(t *testing.T) {
	engine := raftengine.Engine{}
	seeds.Each(12, 8, func(seed uint64, tried int) {
		// The last argument is the section of the book that a failure message cites.
		clusters.Play(t, engine, sim.DrawFor(engine, 3+int(seed%3), seed), tried, "3.1.5")
	})

	// Random runs may miss a bug that loses data or breaks a central rule, so also test for those directly.
	TestAFollowerReportsTheAnswers(t)
	TestANewLeaderWaitsForItsCommit(t)
	TestAReadWaitsForItsOwnRound(t)
	TestAReadNeedsAQuorumOfVoters(t)
	TestALeaseBeginsWithItsRound(t)
	TestChangesAreApplied(t)
	TestAnImpossibleChangePanics(t)
	TestAutoLeaveIsProposedOnce(t)
	checkChangesAtTheLeader(t)
}

// checkChangesAtTheLeader covers the situations that need the functions of several tasks.
func checkChangesAtTheLeader(t *testing.T) {
	// Checking a proposal changes nothing. A change takes effect when it is applied, and the leader then contacts
	// the new member. It must not start to leave a joint configuration before Advance is called.
	transitions := []pb.ConfChangeTransition{pb.ConfChangeTransitionAuto, pb.ConfChangeTransitionJointImplicit}
	for _, transition := range transitions {
		n := lead(t, three)
		n.apply()
		n.apply()
		n.Tell(lang.Text{
			EN: "it calls nextConfig to check a proposal to add node 4 with %s, and appends it at index 5",
			ZH: "它呼叫nextConfig，檢查加入節點4的提案（Transition欄位是%s），然後追加到索引5",
		}, transition)
		cc := pb.ConfChangeV2{Transition: transition, Changes: []pb.ConfChangeSingle{{NodeID: 4}}}
		require.NoError(t, n.ProposeConfChange(cc))
		expect(n, ruleChange, labelConfig, "voters=(1 2 3)", n.Status().Config)

		n.change(transition, "v4")
		what := lang.Text{EN: "node 4 has been sent a probe", ZH: "是否已給節點4發出探測訊息"}
		expect(n, ruleAdjust, what, true, n.Status().Progress[4].ProbeSent)
		n.Tell(lang.Text{EN: "the applied index is still 4", ZH: "已套用的索引仍然是4"})
		expect(n, ruleLeave, labelLastIndex, 5, n.lastIndex())
	}

	// A leader that becomes the only voter confirms a waiting read by itself, and also a learner's read.
	n := lead(t, three)
	n.read("a")
	n.change(pb.ConfChangeTransitionAuto, "r2")
	n.change(pb.ConfChangeTransitionAuto, "l3")
	n.readFrom(3, "b")
	n.apply() // The only voter sends nothing while it saves a Ready.
	n.apply()
	n.expectAnswered(ruleQuorum, "a@4", "b@4→3")

	// Responses from before a change still count after it, including that of a learner that becomes a voter.
	n = lead(t, five)
	n.read("a")
	n.ack(1, 2, 6)
	n.change(pb.ConfChangeTransitionAuto, "v6")
	n.ack(1, 3)
	n.expectAnswered(ruleQuorum, "a@4")
}
