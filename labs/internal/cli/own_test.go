package cli

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/track"
)

// A lenientJudge has two checks, and passes every run without starting a node.
type lenientJudge struct{ timePerRun time.Duration }

func (lenientJudge) Checks(int) []track.Check {
	return []track.Check{
		{Name: "short", Points: 50, Runs: 2, QuickRuns: 2},
		{Name: "long", Points: 50, Runs: 160, QuickRuns: 20},
	}
}

func (j lenientJudge) Try(_ context.Context, t track.Trial) (track.Verdict, error) {
	for i := range t.Runs {
		time.Sleep(j.timePerRun)
		if !t.Progress(i + 1) {
			break
		}
	}
	return track.Verdict{}, nil
}

// checkWith runs the check command with the given judge, and returns its output as one line.
func checkWith(t *testing.T, j lenientJudge, args ...string) string {
	judge = j
	t.Cleanup(func() { judge = nil })
	var out strings.Builder
	o := &own{program: &program{root: t.TempDir(), out: &out}, track: lab.Lab{Tasks: []lab.Task{{ID: "own.1"}}}}
	write(t, o.root, track.NodeFile, []byte("./node"))
	require.NoError(t, o.check(t.Context(), args))
	return strings.Join(strings.Fields(out.String()), " ")
}

func TestAPlainCheckShowsItsProgressAndSaysWhatItLeftOut(t *testing.T) {
	plain := checkWith(t, lenientJudge{})
	require.Contains(t, plain, "short .......... ✓ 2 runs")
	require.Contains(t, plain, "long .......... ✓ 20 runs")
	require.Contains(t, plain, "made 22 runs, so it can miss rare bugs.")
	require.Contains(t, plain, "Grading makes 162 runs, and -thorough up to 972.")

	thorough := checkWith(t, lenientJudge{}, "-thorough")
	require.Contains(t, thorough, "long .......... ✓ 960 runs")
	require.NotContains(t, thorough, "rare bugs")
}

func TestAThoroughCheckOfASlowNodeEndsAfterTenMinutes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		said := checkWith(t, lenientJudge{timePerRun: 2 * time.Second}, "-thorough")
		require.Equal(t, 10*time.Minute, time.Since(began))
		require.Contains(t, said, "about 10 minutes at most")
		require.Contains(t, said, "✓ 12 runs, 24.0 s long .......... ✓ 288 runs")
		require.Contains(t, said, "go run ./labs check own.1/long -thorough -seed 289")

		slower := lenientJudge{timePerRun: time.Minute}
		require.Contains(t, checkWith(t, slower, "-thorough"), "long .......... ✓ 5 runs", "each check gets its share")
		require.Contains(t, checkWith(t, slower), "✓ 20 runs", "a plain check does not depend on the machine")
		require.Contains(t, checkWith(t, slower, "-thorough", "-runs", "30"), "long .......... ✓ 30 runs")
	})
}

func TestPackWarnsOfANodeThatHasNotPassed(t *testing.T) {
	judge = lenientJudge{}
	t.Cleanup(func() { judge = nil })
	var out strings.Builder
	harmless := []string{"go", "version"}
	text := track.Language{Files: []string{".text"}, Runtime: []string{"go"}, Build: harmless, Run: harmless}
	o := &own{
		program:   &program{root: t.TempDir(), out: &out},
		track:     lab.Lab{Tasks: []lab.Task{{ID: "own.1"}, {ID: "own.2"}}},
		languages: track.Languages{"text": text},
	}
	pack := func() string {
		out.Reset()
		require.NoError(t, o.pack(t.Context(), []string{"-student", "ann"}))
		return out.String()
	}
	write(t, o.root, track.NodeFile, []byte("text"))
	write(t, o.root, "main.text", []byte("correct"))
	require.Contains(t, pack(), "not been checked yet: own.1")

	require.NoError(t, o.check(t.Context(), nil))
	require.NotContains(t, pack(), "labs check")

	write(t, o.root, "main.text", []byte("a typo"))
	require.NoError(t, o.check(t.Context(), []string{"own.1/short"}))
	require.Regexp(t, `(?s)has changed.*labs check own.1`, pack(), "one check is not the whole stage")

	write(t, o.root, "main.text", []byte("correct"))
	require.NotContains(t, pack(), "labs check")
}
