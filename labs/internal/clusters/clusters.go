// Package clusters provides the final test of each Raft lab. The test runs whole clusters in the simulator of
// chapter 2, which checks Raft's invariants after every event.
package clusters

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/trace"
	"insideetcd/ch02-raft/sim"
	"insideetcd/ch02-raft/sim/record"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/runner"
	"insideetcd/labs/internal/seeds"

	"github.com/stretchr/testify/require"
)

// lastEvents is the number of events to print from the end of a failed run.
const lastEvents = 60

var rule = explain.Rule(lang.Text{
	EN: "%v: this invariant is defined in ch02-raft/sim/check.go (Raft Figure 3; book §%s)",
	ZH: "%v：這個不變量的定義見ch02-raft/sim/check.go（Raft論文圖3；書中§%s）",
})

// Legend returns a legend for the output of [trace.Narrate]. That output is always in English, so the
// Chinese legend also translates its vocabulary.
func Legend() string {
	return explain.Phrase(lang.Text{
		EN: "S1 is server 1; → sends to, ← receives from, ✗ does not receive from\n",
		ZH: `S1是節點1；→：發給對方；←：收到對方的訊息；✗：沒收到（loss：訊息遺失；cut：網路斷開；down：節點當機）
term：任期；votes for：投給；granted：同意；refused：拒絕；IS LEADER：當選；follower of：跟隨
starts：啟動；crashes：當機；fault：故障；all faults end：所有故障結束；VIOLATION：違反不變量
log up to、last：日誌的最後一個條目；appends：追加；writes：開始寫磁碟；has it on disk：已落盤
commits：提交；applies、applied：套用；snapshot：快照；is asked：收到請求；answers：回應客戶端；rule：規則
`,
	})
}

// Plain returns a copy of the simulation c without leadership transfers or snapshots. The copy is for
// the labs that do not cover those features.
func Plain(c sim.Case) sim.Case {
	c.Rates.CompactEvery = 0
	var actions []sim.Action
	for _, a := range c.Actions {
		if a.Kind != sim.Transfer && a.Kind != sim.CompactLog {
			actions = append(actions, a)
		}
	}
	c.Actions = actions
	return c
}

// Play runs one simulation. If the simulation violates an invariant, Play logs the last events and fails
// the test with a message that cites the given section of the book. The tried argument, which is also
// logged, is the number of seeds that the caller has tried so far.
func Play(t *testing.T, engine sim.Engine, c sim.Case, tried int, section string) {
	t.Helper()
	result, err := sim.Run(engine, c)
	require.NoError(t, err)
	failure := result.Failure
	if failure == nil {
		return
	}

	// If the run reached a function that is not written yet, there is nothing to explain.
	if at := strings.Index(failure.Message, runner.TodoMark); at >= 0 {
		line, _, _ := strings.Cut(failure.Message[at:], "\n")
		t.Fatal(line)
	}

	// Repeat the run to record its events. The simulator is deterministic.
	var events trace.Log
	_, err = sim.Run(engine, c, sim.To(&events))
	require.NoError(t, err)
	var last strings.Builder
	require.NoError(t, trace.Narrate(&last, events[max(0, len(events)-lastEvents):]))
	heading := lang.Text{EN: "the last %d of %d events:\n%s", ZH: "最後%d個事件（共%d個）：\n%s"}
	t.Log(explain.Sprintf(heading, min(lastEvents, len(events)), len(events), Legend()+last.String()))

	// Save the run for viewing in a browser. This may fail in a sandbox, which has little disk space.
	file := filepath.Join(os.TempDir(), fmt.Sprintf("labs-%d-%s.steps.json", os.Getuid(), section))
	if command, err := record.WriteCase(file, engine, c); err == nil {
		t.Log("watch:", command)
	}

	t.Logf("seeds tried: %d", tried)
	explain.That(t, false, explain.Case{
		Given: explain.Sprintf(lang.Text{EN: "%d servers, %s", ZH: "%d個節點，%s"}, c.Nodes, seeds.Replay(c.Seed)),
		Expected: explain.Phrase(lang.Text{
			EN: "all of the simulator's invariants hold, and a leader is elected once the faults stop",
			ZH: "模擬器檢查的不變量始終成立，而且故障全部結束後能選出Leader",
		}),
		Got:  failure.Error(),
		Rule: fmt.Sprintf(rule, failure.Invariant, section),
	})
}
