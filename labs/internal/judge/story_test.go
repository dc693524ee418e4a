package judge

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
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

// Two padded values are longer than a line may be. The second line has a value of the wrong length.
func TestAFailureCountsTheDotsOfAPaddedValue(t *testing.T) {
	const text = "expected %s\ngot %s"
	padded := "v1" + strings.Repeat(".", 1100)
	f := failure{detail: sentence{lang.Text{EN: text, ZH: text}, []any{padded + " " + padded, padded[:514] + " v2..."}}}

	require.Equal(t, "expected v1(1100 dots) v1(1100 dots)\ngot v1(512 dots) v2...", f.explain(lang.English))
	require.Equal(t, "expected v1（1100个点） v1（1100个点）\ngot v1（512个点） v2...", f.explain(lang.Simplified))
}

// A message about invalid output quotes only the start of the line, so it cannot tell how long a value was.
func TestAFailureDoesNotCountDotsThatWereCutOff(t *testing.T) {
	output := `{"` + strings.Repeat(".", 1100)
	f := failure{detail: sentence{lang.Text{EN: "The node wrote %.300s."}, []any{output}}}

	require.NotContains(t, f.explain(lang.English), "dots")
}
