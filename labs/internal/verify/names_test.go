package verify

import (
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"

	"github.com/stretchr/testify/require"
)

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

func TestTheCheckOfNamesCanFail(t *testing.T) {
	v, known := Verifier{Root: "../../..", Commands: []string{"check"}}, map[string]bool{"r": true, "arena": true}
	require.Empty(t, v.unknown(known, "`r.arena`, `labs/main.go`, `go run ./labs check`"))
	require.Equal(t, []string{"there is no ch05-wal-snap/gone.go", "there is no command solve", "the code has no pool"},
		v.unknown(known, "`r.pool`, `ch05-wal-snap/gone.go`, `go run ./labs solve`"))
}
