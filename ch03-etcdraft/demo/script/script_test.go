package script

import (
	"regexp"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/demo/scenario"
)

// Every script in testdata must print the output that is recorded in it. If the output changes, read the
// difference before you accept it with -rewrite.
func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		p := newPlayer()
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			output, err := p.play(d.FullCmd() + "\n" + d.Input)
			require.NoError(t, err, d.Pos)
			return output
		})
	})
}

// Play must print each script as it is recorded in testdata, in English and in Chinese. The two versions may
// differ in the text of their comments, but must have comments at the same steps.
func TestPlayGivesTheRecordedScriptInBothLanguages(t *testing.T) {
	comment := regexp.MustCompile(`(?m)(^#.*\n)+`)
	scripts, err := files.ReadDir("testdata")
	require.NoError(t, err)
	for _, file := range scripts {
		name := strings.TrimSuffix(file.Name(), ".txt")
		var steps []string
		for _, l := range []lang.Language{lang.English, lang.Traditional} {
			var output strings.Builder
			require.NoError(t, Play(lang.Story{Out: &output, In: l}, name), name)

			// Play wraps long lines, so white space is ignored. It also drops the "~ " that marks a line as a detail.
			withoutMarks := strings.ReplaceAll(scriptText(t, name, l), "\n~ ", "\n")
			want := strings.Join(strings.Fields(withoutMarks), "")
			got := strings.Join(strings.Fields(output.String()), "")
			require.Equal(t, want, got, name)
			steps = append(steps, comment.ReplaceAllString(withoutMarks, "#\n"))
		}
		require.Equal(t, steps[0], steps[1], name)
	}
}

// scriptText returns a script as it is recorded, with the comments of one language.
func scriptText(t *testing.T, name string, language lang.Language) string {
	text, err := files.ReadFile("testdata/" + name + ".txt")
	require.NoError(t, err)
	return scenario.In(string(text), language)
}

func TestWrongScriptsAreRefused(t *testing.T) {
	// Each key is a script, and its value is a part of the expected error. The last script fails because
	// the output that it expects, after "----", is not what its command prints.
	for text, want := range map[string]string{
		"campaign":                   "not running",
		"start\ndance":               "no such command",
		"start\ntick":                "an argument is missing",
		"cluster three":              "not a number",
		"cluster 3 fast":             "no option fast",
		"cluster 3\nelect 4":         "no such member",
		"cluster 3\ndrop via=2":      "no option via",
		"cluster 3\n----\n1 leads\n": "instead of",
	} {
		_, err := scenario.Replay(text, newPlayer().play)
		require.ErrorContains(t, err, want, text)
	}
}

// The candidate sends four vote requests, but "drop n=1" must drop only the first.
func TestAFilterTakesAtMostNMessages(t *testing.T) {
	output, err := newPlayer().play("cluster 5\ncampaign 1 quietly\ndrop n=1")
	require.NoError(t, err)
	require.Equal(t, "✗ S1 → S2 MsgVote Term:2 Log:1/t1\n", output)
}
