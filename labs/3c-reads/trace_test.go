package reads

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/seeds"
)

// TestTrace prints the trace that the lab's questions are about, in which a new leader serves reads in a joint
// configuration.
func TestTrace(t *testing.T) {
	rnd := seeds.Trace(33)
	n := start(explain.Silent(t), joint)
	n.elect()
	n.read("a")
	n.propose(30)
	n.commit(5 + rnd.Uint64N(7))
	n.commit(12 + rnd.Uint64N(7))
	for i := range 2 + rnd.IntN(4) {
		n.read(fmt.Sprint("b", i+1))
	}

	n.commit(20 + rnd.Uint64N(7))
	order := [][]uint64{{2, 3, 4, 5}, {3, 2, 5, 4}, {4, 5, 2, 3}, {5, 4, 3, 2}}[rnd.IntN(4)]
	var deciding uint64
	for _, from := range order {
		if len(n.answered) == 0 {
			deciding = from
		}
		n.ack(1, from)
	}

	for i := range 1 + rnd.IntN(3) {
		n.read(fmt.Sprint("c", i+1))
	}
	n.ack(2, 4+rnd.Uint64N(2))
	before := len(n.answered)

	n.commit(27)
	for n.unapplied != nil {
		n.apply()
	}

	n.commit(31)
	n.Tell(lang.Text{
		EN: "entry 31 is an empty ConfChangeV2, which leaves the joint configuration",
		ZH: "條目31是空的ConfChangeV2，表示退出聯合組態",
	})
	n.change(pb.ConfChangeTransitionAuto, "")
	n.settle()
	heartbeats := slices.DeleteFunc(n.sent, func(m pb.Message) bool { return m.Type != pb.MsgHeartbeat })
	explain.Ask(t, n.Text(), strings.TrimPrefix(n.answered[0], "a@"), deciding,
		strings.TrimPrefix(n.answered[1], "b1@"), len(n.answered)-before, len(heartbeats))
}
