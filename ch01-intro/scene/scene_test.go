package scene

import (
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/lang"
)

func TestTheCommandLine(t *testing.T) {
	t.Setenv("LC_ALL", "en")
	vote := lang.Text{EN: "a vote", ZH: "投票"}
	scenes := []Scene{
		{"vote", "2.1", vote, func(s lang.Story) error { s.Explain(vote); return nil }},
		{"broken", "2.5.1", vote, func(lang.Story) error { return errors.New("two leaders") }},
	}
	const listed = "vote    §2.1    a vote\n   broken  §2.5.1"
	for _, c := range []struct {
		args           string
		status         int
		stdout, stderr string
	}{
		{"", 0, listed, ""},
		{"-h", 0, listed, "-lang"},
		{"vote", 0, "a vote", ""},
		{"-lang zh vote", 0, "投票", ""},
		{"vote -lang zh", 0, "投票", ""},
		{"vote broken", 1, "a vote", "error: two leaders"},
		{"veto", 2, "", listed},
		{"vote -lang fr", 2, "", "neither en nor zh"},
	} {
		var stdout, stderr strings.Builder
		require.Equal(t, c.status, run(scenes, strings.Fields(c.args), &stdout, &stderr), c.args)
		require.Contains(t, stdout.String(), c.stdout, c.args)
		require.Contains(t, stderr.String(), c.stderr, c.args)
		require.Equal(t, c.stdout == "", stdout.Len() == 0, c.args)
		require.Equal(t, c.stderr == "", stderr.Len() == 0, c.args)
	}
}
