package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/final/course/overlay"
	"insideetcd/final/course/planted"
	"insideetcd/labs/internal/bugs"
	"insideetcd/labs/internal/judge"
	"insideetcd/labs/internal/track"
)

var clone, _ = filepath.Abs("../..")

// A classicBug is a planted bug that track.json lists for a stage.
type classicBug struct {
	planted.Bug
	stage int
}

// classicBugs returns the bugs of all stages.
func classicBugs(t testing.TB) (classic []classicBug) {
	l, err := track.Load(clone)
	require.NoError(t, err)
	all, err := planted.All(os.DirFS(clone))
	require.NoError(t, err)

	for i, task := range l.Tasks {
		selected, err := bugs.Select(all, task.Bugs)
		require.NoError(t, err)
		for _, b := range selected {
			classic = append(classic, classicBug{Bug: b, stage: i + 1})
		}
	}
	return classic
}

// TestTheJudgeFindsClassicBugs plants bugs that show only after several coincidences. The check with random faults
// must find each of them without the help of a schedule. Except for the bug in Figure 8 of the Raft paper, it must do
// so in as many runs as grading makes.
func TestTheJudgeFindsClassicBugs(t *testing.T) {
	testenv.Long(t)
	const figure8 = "ch02-commits-old-term-by-count"
	ids := []string{
		"own-vote-lost-in-a-snapshot", "own-snapshot-behind-the-commit-index", "own-leader-keeps-old-deadlines",
	}
	if testenv.All() {
		ids = append(ids, figure8, "ch02-stale-reply-in-new-term", "ch02-reply-before-save")
	}

	classic := classicBugs(t)
	for _, id := range ids {
		t.Run(id, func(t *testing.T) {
			i := slices.IndexFunc(classic, func(b classicBug) bool { return b.ID == id })
			require.NotEqual(t, -1, i, "track.json does not list the bug")
			b := classic[i]

			checks := judge.Judge{}.Checks(b.stage)
			chaos := checks[len(checks)-1]
			if id == figure8 { // only about one run in a hundred finds it
				chaos.Runs *= track.Thorough
			}

			f := try(t, build(t, b), b.stage, chaos)
			require.NotNil(t, f, "the node passed all %d runs", chaos.Runs)
			require.True(t, f.Safety, "expected a safety violation, but got: %s", f.Detail)
		})
	}
}

// BenchmarkClassicBugs plants each classic bug, and reports how many runs the judge needs to find it. It tries the
// checks of the bug's stage as grading does, and then as -thorough does. Run it with -benchtime 1x.
func BenchmarkClassicBugs(b *testing.B) {
	for _, bug := range classicBugs(b) {
		b.Run(bug.ID, func(b *testing.B) {
			program := build(b, bug)
			b.ResetTimer()
			for _, times := range []int{1, track.Thorough} {
				for _, c := range (judge.Judge{}).Checks(bug.stage) {
					c.Runs *= times
					if f := try(b, program, bug.stage, c); f != nil {
						b.ReportMetric(float64(f.Seed), "runs")
						b.Logf("own.%d/%s: %s: %.90q", bug.stage, c.Name, f.Rule, f.Detail)
						return
					}
				}
			}
			b.Fatal("expected a check to catch the planted bug, but even the thorough checks passed")
		})
	}
}

// build builds the reference node with the given bugs planted in it, and returns the path of the executable.
func build(t testing.TB, mistakes ...classicBug) string {
	o, dir := overlay.New(clone), t.TempDir()
	for _, b := range mistakes {
		require.NoError(t, b.Plant(o))
	}
	flags, err := o.Write(dir)
	require.NoError(t, err)

	program := filepath.Join(dir, "node.exe")
	args := slices.Concat([]string{"build", "-buildvcs=false", "-o", program}, flags, []string{"./reference"})
	output, err := exec.Command("go", args...).CombinedOutput()
	require.NoError(t, err, "%s", output)
	return program
}

// try runs one check on program, starting with seed 1. It returns nil if all runs pass.
func try(t testing.TB, program string, stage int, c track.Check) *track.Failure {
	launch := func(string) (*exec.Cmd, error) {
		return exec.Command(program, fmt.Sprint("-early=", stage < 6)), nil
	}
	trial := track.Trial{Stage: stage, Check: c.Name, Seed: 1, Runs: c.Runs, Workers: 2, Launch: launch}
	v, err := judge.Judge{}.Try(t.Context(), trial)
	require.NoError(t, err)
	return v.Failure
}
