package judge

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"insideetcd/labs/own/node"
)

func TestAReplayEndsSoonAfterTheClusterGetsStuck(t *testing.T) {
	status := func(move, commit int) turn {
		return turn{move: move, node: 1, effects: []node.Effect{{Status: &node.Status{Role: "leader", Commit: commit}}}}
	}
	crash := turn{move: 6000, node: 2, note: &sentence{text: crashes}}
	waits := &failure{rule: liveness, detail: sentence{waited, []any{600}}}
	asks := func(move int) *failure {
		return &failure{rule: liveness, detail: sentence{unanswered, []any{&operation{move: move}}}}
	}

	for name, c := range map[string]struct {
		run  run
		last int
	}{
		"a short run":            {run{moves: recordedMoves, failure: waits}, recordedMoves},
		"a failure of safety":    {run{moves: 9000, failure: &failure{rule: majority}}, 9000},
		"a status is repeated":   {run{moves: 9000, failure: waits, story: []turn{status(50, 1), status(7000, 1)}}, 50 + stuckMoves},
		"statuses keep changing": {run{moves: 9000, failure: waits, story: []turn{status(50, 1), status(8999, 2)}}, 9000},
		"a crash comes last":     {run{moves: 9000, failure: waits, story: []turn{status(50, 1), crash}}, 6000 + stuckMoves},
		"a request comes last":   {run{moves: 9000, failure: asks(7000), story: []turn{crash}}, 7000 + stuckMoves},
		"a request comes first":  {run{moves: 9000, failure: asks(10), story: []turn{crash}}, 6000 + stuckMoves},
	} {
		assert.Equal(t, window{c.last - recordedMoves, c.last}, c.run.window(), name)
	}
}
