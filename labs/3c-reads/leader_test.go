package reads

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"

	"github.com/stretchr/testify/require"
)

// The call ack(round, nodes...) has those nodes respond to a round. The arguments of expectAnswered list all reads
// answered so far. For example, "a@4" is read a with index 4, which is the leader's empty entry.

// A new leader starts no round of heartbeats for its reads until its empty entry is committed. Even then, the
// reads are answered only after a quorum has responded.
func TestANewLeaderWaitsForItsCommit(t *testing.T) {
	t.Run("all entries of the earlier term are committed", func(t *testing.T) {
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
	})

	t.Run("the leader already has a lease", func(t *testing.T) {
		n := start(t, three, withLease)
		n.elect()
		n.tick(1)
		n.ack(1, 2)
		n.read("a")
		n.expectAnswered(ruleCommit)
	})
}

// A quorum for a round answers all the reads that arrived before that round began, and no others. Each read gets the
// commit index from the time at which it arrived.
func TestAReadWaitsForItsOwnRound(t *testing.T) {
	t.Run("one round confirms several forwarded reads", func(t *testing.T) {
		n := lead(t, three)
		n.readFrom(2, "a")
		n.readFrom(2, "b")
		n.readFrom(3, "c")
		n.ack(3, 2)
		n.expectAnswered(ruleRound, "a@4→2", "b@4→2", "c@4→3")
	})

	t.Run("rounds are confirmed one after another", func(t *testing.T) {
		// Without validation, proposing a membership change does not need the functions of task 3C.3.
		n := lead(t, five, func(c *raft.Config) { c.DisableConfChangeValidation = true })
		n.read("a") // This starts round 1, and each tick starts another.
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
	})
}

// A read is answered once a majority of the voters, including the leader, have responded to its round.
func TestAReadNeedsAQuorumOfVoters(t *testing.T) {
	t.Run("a context of the wrong length does not count", func(t *testing.T) {
		n := lead(t, three)
		n.read("a")
		for _, size := range []int{0, 7, 9, 16} {
			n.Tell(lang.Text{EN: "node 3 answers with a context of %d bytes", ZH: "節點3發來心跳回應，context有%d位元組"}, size)
			n.receive(pb.Message{Type: pb.MsgHeartbeatResp, From: 3, Term: 2, Context: slices.Repeat([]byte{1}, size)})
		}
		n.expectAnswered(ruleQuorum)
	})

	t.Run("neither a repeated response nor learner 6 counts", func(t *testing.T) {
		n := lead(t, five)
		n.read("a")
		n.ack(1, 2, 2, 6)
		n.expectAnswered(ruleQuorum)
	})

	t.Run("a round that has not begun counts as the latest", func(t *testing.T) {
		n := lead(t, five)
		n.read("a")
		n.ack(math.MaxUint64, 3)
		n.read("b")
		n.ack(2, 2)
		n.expectAnswered(ruleQuorum, "a@4")
	})

	t.Run("a late response does not undo a newer one", func(t *testing.T) {
		n := lead(t, five)
		n.read("a")
		n.read("b")
		n.ack(2, 2)
		n.ack(1, 2)
		n.ack(2, 4)
		n.expectAnswered(ruleQuorum, "a@4", "b@4")
	})

	// The leader counts only in the groups that it belongs to, and always for the latest round.
	for _, c := range []struct {
		name    string
		members pb.ConfState
		order   []uint64
	}{
		{"the new voters alone are not enough", joint, []uint64{4, 5, 2}},
		{"the old voters alone are not enough", joint, []uint64{2, 3, 4}},
		{"the leader is only an old voter", outgoing, []uint64{2, 3, 4}},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := lead(t, c.members)
			n.read("a")
			n.ack(1, c.order[:2]...)
			n.read("b")
			n.ack(2, c.order[:2]...)
			n.expectAnswered(ruleQuorum)
			n.ack(2, c.order[2])
			n.expectAnswered(ruleQuorum, "a@4", "b@4")
		})
	}
}

// Node 2 responds to the listed rounds at tick 15, which confirms read a. The lease counts from the start of the
// latest of those rounds, not from the response. Read b arrives in the lease's last tick and is answered, but read c
// is one tick too late. The lease of round 1 has already expired when that round is confirmed.
func TestALeaseBeginsWithItsRound(t *testing.T) {
	for _, rounds := range [][]uint64{{2}, {2, 4}, {3, 3, 1}, {1, 3, 16}} {
		t.Run("rounds "+strings.Trim(fmt.Sprint(rounds), "[]"), func(t *testing.T) {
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

			began := int(slices.Max(rounds)) - 1
			n.Tell(lang.Text{
				EN: "the last confirmed round began at tick %d, so leaseUntil should be %d",
				ZH: "最新確認的一輪是在第%d個tick發起的，所以leaseUntil應該是%d",
			}, began, began+15)
			if began > 1 {
				n.tick(began - 1)
			}
			n.read("b")
			n.tick(1)
			n.read("c")
			n.expectAnswered(ruleLease, "a@4", "b@4")
		})
	}

	t.Run("a queued read still waits for its own round", func(t *testing.T) {
		n := lead(t, three, withLease)
		n.read("a")
		n.read("b")
		n.ack(1, 2)
		n.expectAnswered(ruleRound, "a@4")
	})

	// The start times of later rounds are then not recorded.
	t.Run("a transfer turns leases off", func(t *testing.T) {
		n := lead(t, three, withLease)
		n.read("a")
		n.Tell(lang.Text{EN: "a leadership transfer sets leaseTicks to 0", ZH: "它開始Leader轉移，leaseTicks變成0"})
		n.TransferLeader(2)
		n.read("b")
		n.ack(2, 2)
		n.expectAnswered(ruleLease, "a@4", "b@4")
	})
}
