package reads

import (
	"slices"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// A new leader starts no round of heartbeats for its reads until its empty entry is committed. Even then, the
// reads are answered only after a quorum has responded.
//
// The call ack(round, nodes...) has those nodes respond to a round. The arguments of expectAnswered list all reads
// answered so far. For example, "a@4" is read a with index 4, which is the leader's empty entry.
func TestANewLeaderWaitsForItsCommit(t *testing.T) {
	n := start(t, three)
	n.elect()
	n.read("a")
	n.read("b")
	n.expectRounds(ruleCommit)
	n.commit(4)
	n.expectAnswered(ruleCommit)

	n.tick(1)
	n.ack(3, 2)
	n.expectAnswered(ruleCommit, "a@4", "b@4")
}

// The reads a, b and c start the rounds 1, 2 and 3. A quorum for round 1 answers only a, and a quorum for round 3
// answers the other two. Each read gets the commit index from the time at which it arrived.
//
// The call ack(round, nodes...) has those nodes respond to a round. The arguments of expectAnswered list all reads
// answered so far. For example, "a@4" is read a with index 4, which is the leader's empty entry.
func TestAReadWaitsForItsOwnRound(t *testing.T) {
	n := lead(t, five)
	n.read("a")
	n.read("b")

	n.propose(5)
	n.commit(5)
	n.read("c")

	n.ack(1, 2)
	n.expectAnswered(ruleRound)
	n.ack(1, 3, 4, 5)
	n.expectAnswered(ruleRound, "a@4")
	n.ack(3, 2, 3, 4)
	n.expectAnswered(ruleRound, "a@4", "b@4", "c@5")
}

// A response without a round, a repeated response and a response from the learner, node 6, do not count toward
// the quorum. A late response to an earlier round does not undo a node's response to a later one.
//
// The call ack(round, nodes...) has those nodes respond to a round. The arguments of expectAnswered list all reads
// answered so far. For example, "a@4" is read a with index 4, which is the leader's empty entry.
func TestAReadNeedsAQuorumOfVoters(t *testing.T) {
	n := lead(t, five)
	n.read("a")
	n.Tell(lang.Text{EN: "node 3 answers a heartbeat without a context", ZH: "節點3發來心跳回應，其中沒有context"})
	n.receive(pb.Message{Type: pb.MsgHeartbeatResp, From: 3, Term: 2})
	n.ack(1, 2, 2, 6)
	n.expectAnswered(ruleQuorum)

	n.ack(9, 3) // Round 9 has not started, so this counts as round 1.
	n.read("b")
	n.ack(2, 2)
	n.expectAnswered(ruleQuorum, "a@4")

	n.ack(1, 2)
	n.ack(2, 4)
	n.expectAnswered(ruleQuorum, "a@4", "b@4")

	// In the joint configuration, the new voters are 1, 4 and 5, and the old ones are 1, 2 and 3. The first two
	// responses make a majority of only one of these groups.
	for _, order := range [][]uint64{{4, 5, 2}, {2, 3, 4}} {
		n = lead(t, joint)
		n.read("a")
		n.ack(1, order[:2]...)
		n.expectAnswered(ruleQuorum)
		n.ack(1, order[2])
		n.expectAnswered(ruleQuorum, "a@4")
	}
}

// Node 2 responds to the listed rounds at tick 5. The lease counts from the start of the latest of those rounds, not
// from the response. Read a arrives in the lease's last tick and is answered, but read b is one tick too late.
func TestALeaseBeginsWithItsRound(t *testing.T) {
	for _, rounds := range [][]int{{2}, {2, 4}, {3, 3, 1}} {
		n := lead(t, three, withLease)
		n.Tell(lang.Text{
			EN: "leaseTicks is 15; round n begins at tick n; with a lease, reads do not wait",
			ZH: "leaseTicks是15；第n輪在第n個tick發起；租約有效時，讀請求立即得到結果",
		})
		n.tick(5)
		for _, round := range rounds {
			n.ack(uint64(round), 2)
		}

		lastTick := slices.Max(rounds) + 14 // Round r began at tick r, and a lease lasts 15 ticks.
		n.tick(lastTick - 5)
		n.read("a")
		n.tick(1)
		n.read("b")
		n.expectAnswered(ruleLease, "a@4")
	}
}
