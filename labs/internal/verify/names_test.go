package verify

import (
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"

	"github.com/stretchr/testify/require"
)

// The map's keys are Chinese versions of one English list item, and its values are the problems that must be
// reported. The first translation is correct.
func TestTheComparisonOfLanguagesCanFail(t *testing.T) {
	for chinese, want := range map[string]string{
		"- 呼叫`Tick`。":    "",
		"- Call `Tick`.": "not in both languages",
		"呼叫`Tick`。":      "headings or lists differ",
		"- 呼叫它。":         "only one language has `Tick`",
		"- 呼叫: `Tick`":   "half-width punctuation: 叫:",
	} {
		require.Equal(t, want, strings.Join(disagreements(lang.Text{EN: "- Call `Tick`.", ZH: chinese}), "\n"))
	}
}

// Every identifier, file and command that a text mentions in backquotes must exist. The first text mentions only
// ones that do, and the second mentions a missing one of each kind.
func TestTheCheckOfNamesCanFail(t *testing.T) {
	v, known := Verifier{Root: "../../..", Commands: []string{"check"}}, map[string]bool{"r": true, "arena": true}
	require.Empty(t, v.unknown(known, "`r.arena`, `labs/main.go`, `go run ./labs check`"))
	require.Equal(t, []string{"there is no ch05-wal-snap/gone.go", "there is no command solve", "the code has no pool"},
		v.unknown(known, "`r.pool`, `ch05-wal-snap/gone.go`, `go run ./labs solve`"))
}
