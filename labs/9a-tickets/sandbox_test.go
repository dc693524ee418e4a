package tickets

import (
	"testing"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/final/course/overlay"
	"insideetcd/labs/internal/module"
	"insideetcd/labs/internal/runner"
	"insideetcd/labs/internal/sandbox"

	"github.com/stretchr/testify/require"
)

// TestTheClusterFitsIntoTheSandbox runs the checkpoint in the sandbox, as a teacher's grader does.
func TestTheClusterFitsIntoTheSandbox(t *testing.T) {
	testenv.Long(t)
	err := sandbox.Full.Check(t.Context())
	if err != nil || testing.Short() {
		t.Skip("this test needs a sandbox, and does not run with -short: ", err)
	}
	t.Parallel()

	root, err := module.Find(".")
	require.NoError(t, err)
	options := runner.Options{Sandbox: sandbox.Full}
	binary, err := runner.Build(t.Context(), overlay.New(root), "labs/9a-tickets", options)
	require.NoError(t, err)
	defer binary.Close()

	result, err := binary.Run(t.Context(), "TestSalesSurviveCrashes", runner.Limits{})
	require.NoError(t, err)
	require.Equal(t, runner.Passed, result.Status, result.Output)
}
