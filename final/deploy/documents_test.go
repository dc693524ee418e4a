package deploy

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAllLanguagesHaveTheSameCommands(t *testing.T) {
	const block = "(?ms)^(```.*?^```)"
	for _, name := range []string{"README", "RUNBOOK", "KUBERNETES"} {
		for _, translation := range []string{name + ".zh-TW.md", name + ".zh-CN.md"} {
			assert.Equal(t, findIn(t, name+".md", block), findIn(t, translation, block), translation)
		}
	}
}

func TestTheReleaseArchiveHasEveryFileThatThePagesLinkTo(t *testing.T) {
	var archived []string
	for _, pattern := range findIn(t, "goreleaser.yml", `src: final/deploy/(\S+),`) {
		files, err := filepath.Glob(pattern)
		require.NoError(t, err)
		require.NotEmpty(t, files, pattern)
		archived = append(archived, files...)
	}
	for _, name := range []string{"README.md", "RUNBOOK.md", "KUBERNETES.md"} {
		assert.Subset(t, archived, findIn(t, name, `\]\(([^#:)]+)[#)]`), name)
	}
}

func TestEveryConfigurationChecksForCorruption(t *testing.T) {
	for _, name := range []string{"etcd.yml", "compose.yml", "kubernetes.yml"} {
		assert.Regexp(t, `(?mi)initial.corrupt.check(: "?true"?)?$`, textOf(t, name), name)
		assert.Regexp(t, `(?i)corrupt.check.time(: |=)[1-9]`, textOf(t, name), name)
	}
}

func TestEveryConfigurationTurnsOnPreVote(t *testing.T) {
	for _, name := range []string{"etcd.yml", "compose.yml", "kubernetes.yml"} {
		assert.Regexp(t, `(?mi)pre.vote(: "?true"?)?$`, textOf(t, name), name)
	}
}

func TestEveryAlertIsExplainedAndTested(t *testing.T) {
	for _, name := range []string{"RUNBOOK.md", "RUNBOOK.zh-TW.md"} {
		assert.ElementsMatch(t, alertNames(t), findIn(t, name, `\b(Etcd[A-Z]\w+)`), name)
	}
	assert.Subset(t, findIn(t, "alerts_test.yml", `alertname="(\w+)"`), alertNames(t))
}

func alertNames(t *testing.T) []string { return findIn(t, "alerts.yml", `alert: (\w+)`) }

// findIn returns the first capture group of each match in a file. It fails the test if there is no match.
func findIn(t *testing.T, name, pattern string) (found []string) {
	t.Helper()
	for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(textOf(t, name), -1) {
		found = append(found, m[1])
	}
	require.NotEmpty(t, found, "%s has no %s", name, pattern)
	return found
}

func textOf(t *testing.T, name string) string {
	text, err := os.ReadFile(name)
	require.NoError(t, err)
	return string(text)
}
