package explain

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// probe is a testing.TB that records its failure message instead of failing.
type probe struct {
	testing.TB
	said string
}

func (p *probe) Helper() {}
func (p *probe) Fatalf(format string, args ...any) {
	p.said = "    election_test.go:12: \n        " + args[0].(Case).String() + "--- FAIL: TestX (0.00s)\n"
}

func TestFindReturnsTheFailure(t *testing.T) {
	const rule = "one vote a term: (Raft Figure 2)"
	p := &probe{}
	Equal(p, 3, 3, Case{})
	require.Empty(t, p.said)
	Equal(p, "granted", "refused", Case{Given: "a follower\nin term 3", Expected: "vote ", Got: "vote ", Rule: rule})
	// Package testing indents each line of a message by eight spaces.
	p.said = "=== RUN   TestX\n    x_test.go:1: \n        given     a follower\n                  in term 3\n        expected  vote granted\n        got       vote refused\n        rule      one vote a term: (Raft Figure 2)\n--- FAIL: TestX (0.00s)\n"
	found, ok := Find(p.said)
	require.True(t, ok)
	want := Case{Given: "a follower\nin term 3", Expected: "vote granted", Got: "vote refused", Rule: rule}
	require.Equal(t, want, found)
	_, ok = Find("panic: no\n")
	require.False(t, ok)
}
