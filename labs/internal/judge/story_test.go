package judge

import (
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/final/node"
)

func TestTheExcerptIncludesTheRequestThatGotAWrongResponse(t *testing.T) {
	r := &run{failure: &failure{rule: protocol}, story: []turn{
		{event: node.Event{Request: &node.Request{ID: 1, Op: "range"}}},
		{event: node.Event{Request: &node.Request{ID: 2, Op: "range"}}},
		{event: node.Event{Tick: true}, effects: []node.Effect{{Respond: &node.Response{ID: 2}}}},
	}}

	steps := r.steps()
	require.True(t, steps[0].Routine)
	require.False(t, steps[1].Routine)
}
