package history

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/labs/seeds"
)

// The numbers of the variant, see README.md. An assignment replaces the zeros.
var enoughEvents = 0
var enoughBytes = 0

// TestEventsComeInBatches begins with two histories that reach each limit exactly.
func TestEventsComeInBatches(t *testing.T) {
	expectBatches(t, slices.Repeat([][]int{{1}}, 26))
	expectBatches(t, [][]int{{max(1, enoughBytes-1)}, {1}, {1}})
	seeds.Drawn(func(rnd *rand.Rand) {
		revisions := make([][]int, 20)
		for i := range revisions {
			for range 1 + rnd.IntN(3) {
				revisions[i] = append(revisions[i], rnd.IntN(12))
			}
		}
		expectBatches(t, revisions)
	})
}

// expectBatches watches a history of transactions. Each is given by the lengths of its watched values.
func expectBatches(t *testing.T, revisions [][]int) {
	t.Helper()
	s := start(t)
	var want, got []int
	events, size := 0, 0
	for i, lengths := range revisions {
		ops := []*pb.RequestOp{putOp("z", "not watched")}
		for k, n := range lengths {
			ops = append(ops, putOp(fmt.Sprint("k", k), strings.Repeat("x", n)))
			events, size = events+1, size+n
		}
		s.do(&pb.TxnRequest{Success: ops}, "revision %d: put z, and watched values of %v bytes", i+2, lengths)
		if i == len(revisions)-1 || enoughEvents > 0 && (events >= enoughEvents || size >= enoughBytes) {
			want, events, size = append(want, events), 0, 0
		}
	}
	w := s.watch("a", "z", 1)
	for range len(want) + 1 {
		got = append(got, len(s.events(w)))
	}
	expect(s, ruleBatch, "number of events in each call", append(want, 0), got)
}
