package main

import (
	"fmt"
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/labs/internal/judge"
	"insideetcd/labs/internal/track"
)

// TestMain lets the test binary double as the node, so that a bug planted in the test build is also in the node.
func TestMain(m *testing.M) {
	if os.Args[len(os.Args)-1] == "node" {
		main()
		return
	}
	m.Run()
}

// TestStages runs the judge's checks on the reference node, with a few seeds each. Unless long tests are enabled,
// it runs only the first check of each stage. To see that the test can fail, run `go run ./labs bugs "own-*"`.
func TestStages(t *testing.T) {
	self, err := os.Executable()
	require.NoError(t, err)
	for stage := 1; (judge.Judge{}).Checks(stage) != nil; stage++ {
		launch := func(string) (*exec.Cmd, error) {
			// The flag -early turns off PreVote and CheckQuorum, which students add only in stage 6.
			return exec.Command(self, fmt.Sprint("-early=", stage < 6), "node"), nil
		}

		points := 0
		for i, c := range (judge.Judge{}).Checks(stage) {
			points += c.Points
			t.Run(fmt.Sprintf("own.%d/%s", stage, c.Name), func(t *testing.T) {
				if i > 0 {
					testenv.Long(t)
				}

				runs := min(c.Runs, testenv.Size(4, 32))
				trial := track.Trial{Stage: stage, Check: c.Name, Seed: 1, Runs: runs, Workers: 2, Launch: launch}
				v, err := judge.Judge{}.Try(t.Context(), trial)
				require.NoError(t, err)
				if f := v.Failure; f != nil {
					replay := track.Replay(fmt.Sprint("own.", stage), c.Name, f.Seed)
					t.Fatalf("%s\n%s\n%s", track.Tell(f.Short()), f.Summary(0), replay)
				}
				require.Empty(t, v.Differs)
			})
		}
		require.Equal(t, 100, points, "the points of stage %d must add up to 100", stage)
	}
}
