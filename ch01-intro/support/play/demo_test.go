package play

import (
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
)

// A chapter's program plays the overview if it has no arguments, and otherwise lists the demos or plays the named
// one. It exits with status 1 if a demo fails, and with status 2 if the command line is wrong. An empty stdout
// or stderr in the table means that nothing may be written to that stream.
func TestTheCommandLine(t *testing.T) {
	t.Setenv("LC_ALL", "en")
	vote := lang.Text{EN: "a vote", ZH: "投票"}
	overview := Demo{Play: func(s lang.Story) error { s.Show("the overview"); return nil }}
	step := func(seen string, err error) Step {
		return Step{vote, func() ([]string, error) { return strings.Fields(seen), err }}
	}
	// The demo "rainy" fails at its second step, and "silent" fails because its step shows nothing. The tool
	// "sim" exits with the number of its arguments.
	demos := []Demo{
		{Name: "vote", Section: "2.1", About: vote, Play: func(s lang.Story) error { s.Explain(vote); return nil }},
		{Name: "broken", Section: "2.5.1", Play: func(lang.Story) error { Check(false, "one leader"); return nil }},
		{
			Name: "rainy",
			Play: Steps([]Step{step("this", nil), step("that", errors.New("it rains")), step("never", nil)}, vote),
		},
		{Name: "steps", Play: Steps([]Step{step("one", nil), step("two", nil), step("three", nil)}, vote)},
		{Name: "silent", Play: Steps([]Step{step("", nil)}, vote)},
		{Name: "sim", Tool: func(args []string) int { return len(args) }},
	}
	const listed = "vote    §2.1    a vote\n   broken  §2.5.1"
	for _, c := range []struct {
		args           string
		status         int
		stdout, stderr string
	}{
		{"", 0, "the overview", ""},
		{"list", 0, listed, ""},
		{"-h", 0, listed, ""},
		{"-lang zh-TW vote", 0, "投票", ""},
		{"vote -lang zh-TW", 0, "投票", ""},
		// Numbers select paragraphs. The demo "steps" has one for each step, and one for its closing text.
		{"steps 3 1 -lang en", 0, "\n3. a vote\n   three\n\n1. a vote\n   one\n", ""},
		{"steps 5", 1, "", "there is no paragraph 5: the demo has 4"},
		{"broken", 1, "", "error: does not hold: one leader"},
		{"rainy", 1, "1. a vote\n   this\n\n2. a vote\n   that\n", "step 2 does not hold: it rains"},
		{"silent", 1, "1.", "nothing was seen"},
		{"sim -a -b -c", 3, "", ""},
		{"veto", 2, "", "Did you mean vote?"},
		{"vote broken", 2, "", listed},
		{"-scenario vote", 2, "", listed},
		{"vote -lang fr", 2, "", "not one of en, zh-CN and zh-TW"},
	} {
		var stdout, stderr strings.Builder
		require.Equal(t, c.status, run(overview, demos, strings.Fields(c.args), &stdout, &stderr), c.args)
		require.Contains(t, stdout.String(), c.stdout, c.args)
		require.Contains(t, stderr.String(), c.stderr, c.args)
		require.Equal(t, c.stdout == "", stdout.Len() == 0, c.args)
		require.Equal(t, c.stderr == "", stderr.Len() == 0, c.args)
	}
}
