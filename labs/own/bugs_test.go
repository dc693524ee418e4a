package main

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/overlay"
	"insideetcd/labs/internal/bugs"
	"insideetcd/labs/internal/judge"
	"insideetcd/labs/internal/track"
)

var (
	clone, _ = filepath.Abs("../..")
	allBugs  = flag.Bool("own.all", false, "plant the bugs of all stages in the reference node, not only three")
)

// TestTheJudgeFindsClassicBugs plants the bugs that track.json lists in the reference node, one at a time, and
// expects the checks of each bug's stage to catch it. The flag -own.all selects all of the bugs, and INSIDEETCD_ALL
// selects only the three that are listed below. With neither, no bug is planted.
func TestTheJudgeFindsClassicBugs(t *testing.T) {
	l, err := track.Load(clone)
	require.NoError(t, err)
	all, err := bugs.All(clone)
	require.NoError(t, err)

	always := []string{"ch02-commits-old-term-by-count", "ch02-stale-reply-in-new-term", "ch02-reply-before-save"}
	for i, task := range l.Tasks {
		planted, err := bugs.Select(all, task.Bugs)
		require.NoError(t, err)
		for _, b := range planted {
			if *allBugs || os.Getenv("INSIDEETCD_ALL") != "" && slices.Contains(always, b.ID) {
				t.Run(b.ID, func(t *testing.T) { find(t, i+1, build(t, b)) })
			}
		}
	}
}

// build builds the reference node with the bug b planted in it, and returns the path of the executable.
func build(t *testing.T, b bugs.Bug) string {
	o, dir := overlay.New(clone), t.TempDir()
	require.NoError(t, o.Replace(b.Package+"/"+b.File, b.Find, b.Replace))
	flags, err := o.Write(dir)
	require.NoError(t, err)

	program := filepath.Join(dir, "node.exe")
	args := slices.Concat([]string{"build", "-o", program}, flags, []string{"./reference"})
	output, err := exec.Command("go", args...).CombinedOutput()
	require.NoError(t, err, "%s", output)
	return program
}

// find runs the checks of a stage on program until one of them fails, first with the usual number of runs and then
// with the thorough number. The test fails if all checks pass.
func find(t *testing.T, stage int, program string) {
	began := time.Now()
	launch := func(string) (*exec.Cmd, error) {
		return exec.Command(program, fmt.Sprint("-early=", stage < 6)), nil
	}

	for _, times := range []int{1, track.Thorough} {
		for _, c := range (judge.Judge{}).Checks(stage) {
			trial := track.Trial{Stage: stage, Check: c.Name, Seed: 1, Runs: c.Runs * times, Workers: 2, Launch: launch}
			v, err := judge.Judge{}.Try(t.Context(), trial)
			require.NoError(t, err)
			if f := v.Failure; f != nil {
				t.Logf("own.%d/%s, seed %d, %.1f s: %s: %.90q",
					stage, c.Name, f.Seed, time.Since(began).Seconds(), f.Rule, f.Detail)
				return
			}
		}
	}
	t.Fatal("expected a check to catch the planted bug, but even the thorough checks passed")
}
