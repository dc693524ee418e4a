package verify

import (
	"go/token"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/labs/internal/lab"

	"github.com/stretchr/testify/assert"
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

// A lab's handout, rules and answers must not mention a name that is left only in a solution, such as a former
// parameter. The test ignores exported names, because the answers also discuss other packages and etcd.
func TestTheTextsNameOnlyWhatStudentsCanSee(t *testing.T) {
	testenv.Long(t)
	const root = "../../.."
	labs, err := lab.Load(root)
	require.NoError(t, err)
	allAnswers, err := os.ReadFile(filepath.Join(root, "labs/ANSWERS.md"))
	require.NoError(t, err)

	for _, l := range labs {
		known, err := Verifier{Root: root, Lab: l}.identifiers()
		require.NoError(t, err)
		rules, err := os.ReadFile(filepath.Join(root, l.Folder, "rules.go"))
		require.NoError(t, err)
		_, answers, _ := strings.Cut(string(allAnswers), "\n## ["+l.ID)
		answers, _, _ = strings.Cut(answers, "\n## ")

		for _, name := range quotedNames(l.Readme.EN + answers + string(rules)) {
			assert.True(t, known[name] || token.IsExported(name), "the starter code of lab %s has no %s", l.ID, name)
		}
	}
}
