package reads

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/raft"
	"insideetcd/labs/internal/seeds"
)

// The numbers of the variant, see README.md. An assignment replaces the zeros.
var earlyReads = 0
var readsOfAPeer = 0

func TestLimitsForWaitingReads(t *testing.T) {
	seeds.Drawn(func(rnd *rand.Rand) {
		n, count := start(t, three), 25+rnd.IntN(10)
		n.elect()
		n.readMany(3, 3)
		n.readMany(raft.None, count)
		n.commit(4)
		n.confirmAll()
		expect(n, ruleLimit, lang.Text{EN: "answered reads", ZH: "回覆的讀取數"}, cmp.Or(earlyReads, 3+count), len(n.answered))
		for range 2 {
			n.answered = nil
			for _, from := range rnd.Perm(4) {
				n.readMany(uint64(from), count)
			}
			n.confirmAll()
			got := make([]int, 4)
			for _, name := range n.answered {
				got[name[0]-'0']++
			}
			kept := cmp.Or(readsOfAPeer, count)
			expect(n, ruleLimit, lang.Text{EN: "newly answered reads with From 0, 1, 2 and 3", ZH: "這次回覆的讀取數（From依序是0、1、2、3）"}, []int{count, count, kept, kept}, got)
		}
	})
}

// readMany passes in reads whose names begin with their sender.
func (n *node) readMany(from uint64, count int) {
	n.Tell(lang.Text{EN: "%d reads arrive with From %d", ZH: "%d個讀取到達，From是%d"}, count, from)
	for i := range count {
		n.receive(request(from, fmt.Sprintf("%d.%d", from, i)))
	}
}

func (n *node) confirmAll() {
	n.tick(1)
	n.ack(slices.Max(n.rounds), 2)
}
