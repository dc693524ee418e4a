package raftlog

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	pb "insideetcd/ch03-etcdraft/raftpb"

	"github.com/stretchr/testify/require"
)

// Task 3A.3: refusing an append. In these tests, node 1 does not have the entry that precedes the new ones.

// expectedHint computes the expected hint by brute force. It returns the last entry whose index is at most index
// and whose term is at most term.
func expectedHint(terms []uint64, index, term uint64) (hint, hintTerm uint64) {
	for i, at := range terms {
		if uint64(i)+1 <= index && at <= term {
			hint, hintTerm = uint64(i)+1, at
		}
	}
	return hint, hintTerm
}

// showHint formats the hint in a refusal as its index and term.
func showHint(m pb.Message) string { return fmt.Sprintf("%d/t%d", m.RejectHint, m.LogTerm) }

// When a node refuses an append, its hint must name its last entry that could still match the leader's log. Each
// case gives the terms of the node's entries, and then the index and term of the entry that precedes the append.
func TestARefusalHintsWhereLogsMayMatch(t *testing.T) {
	for _, c := range []struct {
		name        string
		mine        []uint64
		index, term uint64
		want        string // the hint's index and term
	}{
		{"the log is too short", []uint64{1, 1}, 7, 1, "2/t1"},
		{"the log is too short and ends in an earlier term", []uint64{1, 1}, 7, 4, "2/t1"},
		{"the log is empty", nil, 7, 4, "0/t0"},
		{"one whole term is skipped", []uint64{1, 3, 3, 3, 5, 5, 5, 5, 5}, 8, 4, "4/t3"},
		{"two whole terms are skipped", []uint64{1, 3, 3, 3, 5, 5, 5, 5, 5}, 8, 2, "1/t1"},
		{"an earlier entry has the requested term", []uint64{2, 2, 5, 5}, 4, 2, "2/t2"},
		{"no entry can match", []uint64{5, 5, 5}, 3, 2, "0/t0"},
		{"the log is too short and ends in a later term", []uint64{1, 6, 6}, 9, 5, "1/t1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := start(t, 1, c.mine...)
			expect(n, ruleHint, labelHint, c.want, showHint(n.refuses(c.index, c.term)))
		})
	}

	// In a compacted log, the search ends at the last compacted entry, which is 3/t2 here. If the search starts
	// below that entry, the result is the index at which it starts, and l.term reports 0 for that index.
	for _, c := range []struct {
		index, term uint64
		want        string
	}{{5, 4, "3/t2"}, {5, 1, "3/t2"}, {2, 1, "2/t0"}} {
		n := start(t, 1, 1, 2, 2, 5, 5)
		require.NoError(t, n.disk.Compact(3))
		n.Tell(lang.Text{EN: "its log is compacted up to 3, so firstIndex is 4", ZH: "日誌壓縮到條目3，firstIndex變成4"})
		expect(n, ruleCompacted, labelHint, c.want, showHint(n.refuses(c.index, c.term)))
	}
}

// Node 1 refuses an append from node 3 that follows an entry of term 2, which may lie within its log or beyond the
// end. It must take neither the entry nor the commit index from that append.
func TestARefusalChangesNothing(t *testing.T) {
	for _, prev := range []uint64{2, 4, 7} {
		n := start(t, 1, 1, 4, 4, 4)
		m := n.refuses(prev, 2)
		expect(n, ruleRefuse, lang.Text{EN: "recipient", ZH: "回應的接收方"}, 3, m.To)
		expect(n, ruleRefuse, lang.Text{EN: "Index of the response", ZH: "回應中的Index"}, prev, m.Index)
		expect(n, ruleRefuse, lang.Text{EN: "commit", ZH: "提交索引"}, 0, n.Status().Commit)
		expect(n, ruleRefuse, labelOnDisk, show(entries(1, 1, 4, 4, 4)), show(n.stored()))
	}
}

// randomLog returns the terms of a random log of n entries. The terms never decrease.
func randomLog(rnd *rand.Rand, n int) (terms []uint64) {
	term := uint64(1)
	for range n {
		if rnd.IntN(3) == 0 {
			term += rnd.Uint64N(3)
		}
		terms = append(terms, term)
	}
	return terms
}

// checkRandomHints sends appends that do not match to nodes with random logs, and checks the hint in each refusal.
// Half of the nodes have not saved their logs yet.
func checkRandomHints(t *testing.T, seed uint64) {
	rnd := rand.New(rand.NewPCG(seed, 31))
	for _, startFollower := range slices.Repeat([]starter{inStorage, inUnstable}, 10) {
		mine := randomLog(rnd, 1+rnd.IntN(12))
		index, term := 1+rnd.Uint64N(15), 1+rnd.Uint64N(9)
		if index <= uint64(len(mine)) && mine[index-1] == term {
			continue // The node has that entry, so it would not refuse.
		}

		n := startFollower(t, mine)
		m := n.refuses(index, term)
		hint, hintTerm := expectedHint(mine, index, term)
		want := fmt.Sprintf("%d/t%d", hint, hintTerm)
		expect(n, ruleHint, labelHint, want, showHint(m))
	}
}
