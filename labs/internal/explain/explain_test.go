package explain

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
)

func TestMain(m *testing.M) {
	language = lang.English // whatever the user's language is
	m.Run()
}

// probe is a testing.TB that records its failure message instead of failing.
type probe struct {
	testing.TB
	said string
}

func (p *probe) Helper() {}
func (p *probe) Fatalf(format string, args ...any) {
	// Package testing indents each further line of a message by eight spaces.
	message := strings.TrimSuffix(fmt.Sprintf(format, args...), "\n")
	message = strings.ReplaceAll(message, "\n", "\n        ")
	p.said = "=== RUN   TestX\n    x_test.go:1: " + message + "\n--- FAIL: TestX (0.00s)\n"
}

// Equal reports nothing for equal values. For different values, it prints a Case, which Find must be able to
// parse back out of the test's output.
func TestFindReturnsTheFailure(t *testing.T) {
	const rule = "one vote a term: (Raft Figure 2)"
	p := &probe{}
	Equal(p, 3, 3, Case{})
	require.Empty(t, p.said)
	Equal(p, "granted", "refused", Case{Given: "a follower\nin term 3", Expected: "vote ", Got: "vote ", Rule: rule})
	found, ok := Find(p.said)
	require.True(t, ok)
	want := Case{Given: "a follower\nin term 3", Expected: "vote granted", Got: "vote refused", Rule: rule}
	require.Equal(t, want, found)
	_, ok = Find("panic: no\n")
	require.False(t, ok)
}
