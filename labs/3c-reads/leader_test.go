package reads

import (
	"math"
	"slices"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"

	"github.com/stretchr/testify/require"
)

// A new leader starts no round of heartbeats for its reads until its empty entry is committed. Even then, the
// reads are answered only after a quorum has responded.
//
// The call ack(round, nodes...) has those nodes respond to a round. The arguments of expectAnswered list all reads
// answered so far. For example, "a@4" is read a with index 4, which is the leader's empty entry.
func TestANewLeaderWaitsForItsCommit(t *testing.T) {
	// All entries of the earlier term are committed here, but that is not enough.
	n := start(t, three)
	n.follow()
	n.elect()
	n.read("a")
	n.read("a")
	n.read("b")
	n.readFrom(3, "c")
	n.expectRounds(ruleCommit)
	n.commit(4)
	n.expectAnswered(ruleCommit)

	n.tick(1)
	n.ack(5, 2)
	n.expectAnswered(ruleCommit, "a@4", "a@4", "b@4", "c@4→3")

	// The rule also holds for a leader that already has a lease.
	n = start(t, three, withLease)
	n.elect()
	n.tick(1)
	n.ack(1, 2)
	n.read("a")
	n.expectAnswered(ruleCommit)
}

// Read a starts round 1, and ticks start the rounds up to 300. Read b and two reads with the ID c then start the
// rounds 301, 302 and 303. A quorum for a round answers only the reads that arrived before that round began. Each
// read gets the commit index from the time at which it arrived.
//
// The call ack(round, nodes...) has those nodes respond to a round. The arguments of expectAnswered list all reads
// answered so far. For example, "a@4" is read a with index 4, which is the leader's empty entry.
func TestAReadWaitsForItsOwnRound(t *testing.T) {
	// Without validation, proposing a membership change does not need the functions of task 3C.3.
	n := lead(t, five, func(c *raft.Config) { c.DisableConfChangeValidation = true })
	n.read("a")
	n.tick(299)

	// Entries that are not committed yet do not delay a read, even if one of them is a membership change.
	n.Tell(lang.Text{EN: "it appends a membership change at index 5", ZH: "它在索引5追加一個成員變更"})
	require.NoError(t, n.ProposeConfChange(pb.ConfChange{NodeID: 6}))
	n.propose(6)
	n.read("b")
	n.commit(5)
	n.read("c")
	n.readFrom(3, "c")
	n.Tell(lang.Text{EN: "the last three reads began the rounds 301 to 303", ZH: "最後三個讀請求分別發起了第301到303輪"})

	n.ack(302, 2)
	n.expectAnswered(ruleRound)
	n.ack(300, 3, 4, 5)
	n.expectAnswered(ruleRound, "a@4")
	n.ack(303, 3)
	n.expectAnswered(ruleRound, "a@4", "b@4", "c@5")
	n.ack(303, 4, 5)
	n.expectAnswered(ruleRound, "a@4", "b@4", "c@5", "c@5→3")
}

// A response whose context has the wrong length, a repeated response and a response from the learner, node 6, do not
// count toward the quorum. A late response to an earlier round does not undo a node's response to a later one.
//
// The call ack(round, nodes...) has those nodes respond to a round. The arguments of expectAnswered list all reads
// answered so far. For example, "a@4" is read a with index 4, which is the leader's empty entry.
func TestAReadNeedsAQuorumOfVoters(t *testing.T) {
	n := lead(t, five)
	n.read("a")
	for _, size := range []int{0, 7, 9, 16} {
		n.Tell(lang.Text{EN: "node 3 answers with a context of %d bytes", ZH: "節點3發來心跳回應，context有%d位元組"}, size)
		n.receive(pb.Message{Type: pb.MsgHeartbeatResp, From: 3, Term: 2, Context: slices.Repeat([]byte{1}, size)})
	}
	n.ack(1, 2, 2, 6)
	n.expectAnswered(ruleQuorum)

	n.ack(math.MaxUint64, 3) // That round has not started, so this counts as round 1.
	n.read("b")
	n.ack(2, 2)
	n.expectAnswered(ruleQuorum, "a@4")

	n.ack(1, 2)
	n.ack(2, 4)
	n.expectAnswered(ruleQuorum, "a@4", "b@4")

	// In a joint configuration, the first two responses make a majority of only one group of voters. The leader
	// counts only in the groups that it belongs to, and always for the latest round.
	for _, c := range []struct {
		members pb.ConfState
		order   []uint64
	}{{joint, []uint64{4, 5, 2}}, {joint, []uint64{2, 3, 4}}, {outgoing, []uint64{2, 3, 4}}} {
		n = lead(t, c.members)
		n.read("a")
		n.ack(1, c.order[:2]...)
		n.read("b")
		n.ack(2, c.order[:2]...)
		n.expectAnswered(ruleQuorum)
		n.ack(2, c.order[2])
		n.expectAnswered(ruleQuorum, "a@4", "b@4")
	}
}

// Node 2 responds to the listed rounds at tick 15, which confirms read a. The lease counts from the start of the
// latest of those rounds, not from the response. Read b arrives in the lease's last tick and is answered, but read c
// is one tick too late. The lease of round 1 has already expired when that round is confirmed.
func TestALeaseBeginsWithItsRound(t *testing.T) {
	for _, rounds := range [][]uint64{{2}, {2, 4}, {3, 3, 1}, {1, 3, 16}} {
		n := lead(t, three, withLease)
		n.Tell(lang.Text{
			EN: "leaseTicks is 15; the rounds 1 to 16 begin at the ticks 0 to 15; with a lease, reads do not wait",
			ZH: "leaseTicks是15；第1到16輪分別在第0到15個tick發起；租約有效時，讀請求立即得到結果",
		})
		n.read("a")
		n.tick(15)
		for _, round := range rounds {
			n.ack(round, 2)
		}

		lastTick := int(slices.Max(rounds)) + 13 // Round r began at tick r-1, and a lease lasts 15 ticks.
		n.tick(lastTick - 15)
		n.read("b")
		n.tick(1)
		n.read("c")
		n.expectAnswered(ruleLease, "a@4", "b@4")
	}

	// A read that is already in the queue waits for its own round, even after a lease has begun.
	n := lead(t, three, withLease)
	n.read("a")
	n.read("b")
	n.ack(1, 2)
	n.expectAnswered(ruleRound, "a@4")

	// A leadership transfer turns leases off, so the start times of later rounds are not recorded.
	n.Tell(lang.Text{EN: "a leadership transfer sets leaseTicks to 0", ZH: "它開始Leader轉移，leaseTicks變成0"})
	n.TransferLeader(2)
	n.read("c")
	n.ack(3, 2)
	n.expectAnswered(ruleLease, "a@4", "b@4", "c@4")
}
