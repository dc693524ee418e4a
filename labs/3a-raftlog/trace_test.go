package raftlog

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/seeds"

	"github.com/stretchr/testify/require"
)

// TestTrace prints the trace that the lab's questions are about. Node 1 is elected, and then searches for the
// last entry that its log shares with the log of node 2. The last line of the output holds the answers.
func TestTrace(t *testing.T) {
	rnd := seeds.Trace(313)
	leaderTerms, followerTerms, common := randomLogPair(rnd)
	leader, follower := start(explain.Silent(t), 1, leaderTerms...), start(explain.Silent(t), 2, followerTerms...)

	var out strings.Builder
	out.WriteString(explain.Sprintf(lang.Text{
		EN: "entries as index/term\nnode 1: %s\nnode 2: %s\n",
		ZH: "7/t3表示索引為7、任期為3的條目\n節點1的日誌：%s\n節點2的日誌：%s\n",
	}, show(leader.stored()), show(follower.stored())))

	require.NoError(t, leader.Campaign())
	refusals, firstHint := 0, uint64(0)
	for range 20 {
		for _, m := range exchange(leader, follower) {
			fmt.Fprintf(&out, "%s\n", raft.DescribeMessage(m))
			if m.Type == pb.MsgAppResp && m.Reject {
				refusals++
				if refusals == 1 {
					firstHint = m.RejectHint
				}
			}
		}
	}

	require.Equal(t, show(leader.stored()), show(follower.stored()))
	explain.Ask(t, out.String(), refusals, firstHint, common, len(followerTerms)-common, len(leaderTerms)-common)
}

// randomLogPair returns the terms of two random logs that share their first common entries and no others. After the
// shared part, the leader's terms are even, and the follower's are odd and lower than the leader's last term.
func randomLogPair(rnd *rand.Rand) (leaderTerms, followerTerms []uint64, common int) {
	common = 2 + rnd.IntN(3)
	for range common {
		leaderTerms, followerTerms = append(leaderTerms, 1), append(followerTerms, 1)
	}
	for term := uint64(2); term <= 6; term += 2 {
		for range 1 + rnd.IntN(3) {
			leaderTerms = append(leaderTerms, term)
		}
	}
	for term := uint64(3); term <= 5; term += 2 {
		for range 1 + rnd.IntN(4) {
			followerTerms = append(followerTerms, term)
		}
	}
	return leaderTerms, followerTerms, common
}

// exchange delivers a's pending messages to b and then b's to a, and returns them all. Node 3 is down, so
// messages to it are dropped.
func exchange(a, b *node) (seen []pb.Message) {
	for _, from := range []*node{a, b} {
		for from.HasReady() {
			for _, m := range from.writeReady().Messages {
				to := map[uint64]*node{1: a, 2: b}[m.To]
				if to == nil {
					continue
				}
				seen = append(seen, m)
				to.receive(m)
			}
		}
	}
	return seen
}
