package ready

import (
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/seeds"
)

// TestTrace prints the input of a planner and of two leaders. The questions in lab.json ask about the marks A to E.
func TestTrace(t *testing.T) {
	rnd, silent := seeds.Trace(32), explain.Silent(t)

	p := newPlanner(silent, raft.StateFollower)
	commit := 5 + rnd.Uint64N(4)
	plan := p.plan(raft.Ready{
		HardState: pb.HardState{Term: 2, Commit: commit}, Entries: entries(2+rnd.Uint64N(commit-1), 9),
		CommittedEntries: entries(1, commit), Messages: messages(pb.MsgAppResp),
	})
	p.Tell("-- A --")
	answers := []any{len(plan.ApplyNow)}

	window := 3 + rnd.IntN(7)
	n := probing(silent, 60, window)
	n.acknowledge(2, 3)
	n.Tell("-- B --")
	answers = append(answers, n.Status().Progress[2].Next)

	match := uint64(5 + 2*rnd.IntN(window))
	answers = append(answers, len(n.acknowledge(2, match)))
	n.Tell("-- C --")

	n.acknowledge(2, match+uint64(2+2*rnd.IntN(window)))
	n.Tell(lang.Text{EN: "node 2 is reported as unreachable", ZH: "上層程式報告節點2連不上"})
	n.ReportUnreachable(2)
	n.answerHeartbeat()
	n.Tell("-- D --")
	answers = append(answers, n.Status().Progress[2].Next)

	single, kept := alone(silent), uint64(0)
	single.Tell(lang.Text{
		EN: "its application declines each change when it applies it, so node 1 stays the only voter",
		ZH: "上層程式套用到成員變更的條目時，不會真的修改成員，所以節點1始終是唯一的投票者",
	})

	for id := uint64(2); id <= 8; id++ {
		what := explain.Sprintf(lang.Text{EN: "add node %d", ZH: "加入節點%d"}, id)
		if single.propose(what, single.add(id))[0] == "kept" {
			kept = single.LogStatus().Last
		}
		if rnd.IntN(3) > 0 {
			single.applyNext()
		}
	}
	single.Tell("-- E --")

	separator := explain.Phrase(lang.Text{EN: "\n\nanother cluster:\n", ZH: "\n\n另一個叢集：\n"})
	text := strings.Join([]string{p.Text(), n.Text(), single.Text()}, separator)
	explain.Ask(t, text, append(answers, kept)...)
}
