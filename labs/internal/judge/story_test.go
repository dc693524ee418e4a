package judge

import (
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/labs/own/node"
)

// The excerpt of a failure leaves out the steps that are marked Routine. The last step here responds to request
// 2, so the arrival of that request must be shown, while request 1 is left out.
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
