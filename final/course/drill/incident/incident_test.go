package incident

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
)

var (
	// additions matches what a solution may add to a command of the runbook.
	additions = regexp.MustCompile(`^until|(; )?do sleep 1; done$| \|\| true$| --write$`)

	// ownLine matches comments, loops over the members, and the steps that the runbook describes only in words.
	ownLine = regexp.MustCompile(`^(#|for m in |done$|\. |cd |diff |sed -i|mv mnt/|(URLS?|PREFIX)=|SNAPSHOT=backups/)` +
		`|>>\$CONFIG$|^systemctl \w+ (shop|payments)$`)
)

// Each command of a model solution must be a line of the runbook, or be quoted in its text.
func TestTheSolutionsUseTheCommandsOfTheRunbook(t *testing.T) {
	page, err := os.ReadFile("../../../deploy/RUNBOOK.md")
	require.NoError(t, err)
	inRunbook := map[string]bool{}
	for line := range strings.Lines(strings.ReplaceAll(string(page), "`", "\n")) {
		inRunbook[strings.TrimSpace(line)] = true
	}

	for _, incident := range All {
		for line := range strings.Lines(incident.Solution()) {
			command := strings.TrimSpace(additions.ReplaceAllString(strings.TrimSpace(line), ""))
			if !ownLine.MatchString(command) {
				assert.True(t, inRunbook[command], "%s.sh has a line that the runbook lacks: %s", incident.Name, line)
			}
		}
	}
}

// In each language, a model solution has the same commands, and a comment in that language in the same places.
func TestTheSolutionsAreExplainedInBothLanguages(t *testing.T) {
	comment := regexp.MustCompile(`(?m)(^#.*\n)+`)
	for _, incident := range All {
		text := incident.SolutionText()
		outline := comment.ReplaceAllString(incident.Solution(), "#\n")
		assert.Equal(t, outline, comment.ReplaceAllString(text.EN, "#\n"))
		assert.Equal(t, outline, comment.ReplaceAllString(text.ZH, "#\n"))
		assert.NotRegexp(t, `\p{Han}`, text.EN)
		assert.NotRegexp(t, `(?m)^#\P{Han}*$`, text.ZH)
		assert.Empty(t, lang.Unsettled(text.ZH), incident.Name)
	}
}
