package history

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/seeds"
)

// The numbers of the variant, see README.md. An assignment replaces the zeros.
var enoughEvents = 0
var enoughBytes = 0

// TestEventsComeInBatches begins with two histories that reach each limit exactly. In the third, each
// full batch is followed by a revision without events.
func TestEventsComeInBatches(t *testing.T) {
	expectBatches(t, slices.Repeat([][]int{{1}}, 26))
	expectBatches(t, [][]int{{max(1, enoughBytes-1)}, {1}, {1}})
	expectBatches(t, [][]int{{enoughBytes}, {}, {enoughBytes}, {}})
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
	s.Tell(lang.Text{EN: "each revision also puts z, which is not watched", ZH: "每個revision也都寫入z，但z不在監聽範圍內"})
	type batch struct{ events, size, next int }
	batches, untold := []batch{{}}, 2
	for i, lengths := range revisions {
		rev, b := i+2, &batches[len(batches)-1]
		if len(lengths) > 0 && enoughEvents > 0 && (b.events >= enoughEvents || b.size >= enoughBytes) {
			batches = append(batches, batch{})
			b = &batches[len(batches)-1]
		}
		b.next = rev + 1
		ops := []*pb.RequestOp{putOp("z", "not watched")}
		for k, n := range lengths {
			ops = append(ops, putOp(fmt.Sprint("k", k), strings.Repeat("x", n)))
			b.events, b.size = b.events+1, b.size+n
		}
		_, err := s.Do(&pb.TxnRequest{Success: ops})
		expect(s, ruleValid, lang.Text{EN: "error", ZH: "錯誤"}, nil, err)
		switch {
		case i+1 < len(revisions) && slices.Equal(lengths, revisions[i+1]):
			continue // equal revisions share a line
		case untold < rev:
			s.Tell(lang.Text{EN: "each of the revisions %d to %d: the watched values have the lengths %v", ZH: "revision %d到%d的每一個：所監聽的值，長度分別是%v"}, untold, rev, lengths)
		default:
			s.Tell(lang.Text{EN: "revision %d: the watched values have the lengths %v", ZH: "revision %d：所監聽的值，長度分別是%v"}, rev, lengths)
		}
		untold = rev + 1
	}
	w := s.watch("a", "z", 1)
	for _, b := range batches {
		expect(s, ruleBatch, lang.Text{EN: "number of events", ZH: "事件的個數"}, b.events, len(s.events(w)))
		expect(s, ruleBatch, "Next", b.next, w.Next)
	}
}
