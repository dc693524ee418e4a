// Package clusters runs the last test of the labs about Raft: whole clusters in the simulator of
// chapter 2, which checks its invariants after every event.
package clusters

import (
	"fmt"
	"strings"
	"testing"

	"insideetcd/ch01-intro/lang"
	"insideetcd/ch02-raft/sim"
	"insideetcd/ch02-raft/trace"
	"insideetcd/labs/explain"
	"insideetcd/labs/runner"
	"insideetcd/labs/seeds"

	"github.com/stretchr/testify/require"
)

// lastEvents is how many events of a failed run are printed.
const lastEvents = 60

var rule = explain.Rule(lang.Text{
	EN: "%v: ch02-raft/sim/invariant.go says what it demands (Raft Figure 3; book §%s)",
	ZH: "%v：這個不變量的定義在ch02-raft/sim/invariant.go（Raft論文圖3；書中§%s）",
})

// Legend explains the lines of trace.Narrate. They are always English, so the Chinese legend also has their words.
func Legend() string {
	return explain.Phrase("S1 is server 1; → sends to, ← receives from, ✗ does not receive from\n")
}

// Plain returns the case without leadership transfers and snapshots, which are no part of these labs.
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

// Play runs a case. If an invariant is broken, the test fails with the last events. tried is the number of
// seeds so far; section is that of the book.
func Play(t *testing.T, engine sim.Engine, c sim.Case, tried int, section string) {
	t.Helper()
	result, err := sim.Run(engine, c)
	require.NoError(t, err)
	failure := result.Failure
	if failure == nil {
		return
	}
	if at := strings.Index(failure.Message, runner.TodoMark); at >= 0 {
		line, _, _ := strings.Cut(failure.Message[at:], "\n")
		t.Fatal(line)
	}
	var events trace.Log
	_, err = sim.Run(engine, c, sim.To(&events))
	require.NoError(t, err)
	var last strings.Builder
	require.NoError(t, trace.Narrate(&last, events[max(0, len(events)-lastEvents):]))
	t.Log(explain.Sprintf("the last %d events of %d:\n%s", min(lastEvents, len(events)), len(events), Legend()+last.String()))
	t.Logf("seeds tried: %d", tried)
	explain.That(t, false, explain.Case{
		Given:    explain.Sprintf("%d servers, %s", c.Nodes, seeds.Replay(c.Seed)),
		Expected: explain.Phrase("every invariant of the simulator holds, and when all faults end a leader is elected"),
		Got:      failure.Error(),
		Rule:     fmt.Sprintf(rule, failure.Invariant, section),
	})
}
