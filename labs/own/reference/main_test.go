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

// The test binary is the node too, so a planted bug is in it.
func TestMain(m *testing.M) {
	if os.Args[len(os.Args)-1] == "node" {
		main()
		return
	}
	m.Run()
}

// TestStages has a few seeds of each check. `go run ./labs bugs "own-*"` shows that it can fail.
// Unless long tests are asked for, it runs only the first check of each stage.
func TestStages(t *testing.T) {
	self, err := os.Executable()
	require.NoError(t, err)
	for stage := 1; (judge.Judge{}).Checks(stage) != nil; stage++ {
		launch := func(string) (*exec.Cmd, error) {
			return exec.Command(self, fmt.Sprint("-early=", stage < 6), "node"), nil
		}
		points := 0
		for i, c := range (judge.Judge{}).Checks(stage) {
			points += c.Points
			t.Run(fmt.Sprintf("own.%d/%s", stage, c.Name), func(t *testing.T) {
				if i > 0 {
					testenv.Long(t)
				}
				v, err := judge.Judge{}.Try(t.Context(), track.Trial{Stage: stage, Check: c.Name, Seed: 1, Runs: min(c.Runs, testenv.Size(4, 32)), Workers: 2, Launch: launch})
				require.NoError(t, err)
				if f := v.Failure; f != nil {
					t.Fatalf("%s\n%s\n%s", track.Tell(f.Short()), f.Summary(0), track.Replay(fmt.Sprint("own.", stage), c.Name, f.Seed))
				}
				require.Empty(t, v.Differs)
			})
		}
		require.Equal(t, 100, points, "stage %d", stage)
	}
}
