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
	leads, follows, common := drawPair(rnd)
	leader, follower := start(explain.Silent(t), 1, leads...), start(explain.Silent(t), 2, follows...)
	var told strings.Builder
	told.WriteString(explain.Sprintf(lang.Text{EN: "entries as index/term\nnode 1: %s\nnode 2: %s\n", ZH: "7/t3表示索引為7、任期為3的條目\n節點1的日誌：%s\n節點2的日誌：%s\n"}, show(leader.stored()), show(follower.stored())))
	require.NoError(t, leader.Campaign())
	refusals, firstHint := 0, uint64(0)
	for range 20 {
		for _, m := range exchange(leader, follower) {
			fmt.Fprintf(&told, "%s\n", raft.DescribeMessage(m))
			if m.Type == pb.MsgAppResp && m.Reject {
				if refusals++; refusals == 1 {
					firstHint = m.RejectHint
				}
			}
		}
	}
	require.Equal(t, show(leader.stored()), show(follower.stored()))
	explain.Ask(t, told.String(), refusals, firstHint, common, len(follows)-common, len(leads)-common)
}

// drawPair returns the terms of two random logs that share their first common entries and no others. After the
// shared part, the leader's terms are even, and the follower's are odd and lower than the leader's last term.
func drawPair(rnd *rand.Rand) (leads, follows []uint64, common int) {
	common = 2 + rnd.IntN(3)
	for range common {
		leads, follows = append(leads, 1), append(follows, 1)
	}
	for term := uint64(2); term <= 6; term += 2 {
		for range 1 + rnd.IntN(3) {
			leads = append(leads, term)
		}
	}
	for term := uint64(3); term <= 5; term += 2 {
		for range 1 + rnd.IntN(4) {
			follows = append(follows, term)
		}
	}
	return leads, follows, common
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
