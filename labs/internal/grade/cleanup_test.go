package grade

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/report"
	"insideetcd/labs/internal/runner"
)

// stopsAtTheEnd is an own test of lab 4A that closes its stream and stops its members without defer.
const stopsAtTheEnd = `package traffic

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

func TestMutant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := startPair(t)
		stream := b.dial("msgapp")
		for range pipelineHolds + 1 {
			a.Tr.Send([]pb.Message{{Type: pb.MsgSnap, To: uint64(other)}})
			synctest.Wait()
		}
		unreachable, _ := a.Reports()
		require.Equal(t, 1, unreachable)
		stream.Close()
		stopPair(a, b)
	})
}
`

// A failed assertion skips the rest of a test. If that left goroutines behind, synctest would panic, and a mutant
// that the test has caught would count as a crash.
func TestAnAssertionBeforeStopPairCatchesAMutant(t *testing.T) {
	testenv.Long(t)
	root, err := filepath.Abs("../../..")
	require.NoError(t, err)
	l, err := lab.Find(root, "4A")
	require.NoError(t, err)
	l.Mutants.Bugs = []string{"lab4a-a-lost-message-is-not-told"}
	g := Grader{Root: root, Lab: l, Limits: runner.Limits{Time: time.Minute}}
	submitted := files{l.Folder + "/" + l.Mutants.File: stopsAtTheEnd}

	var r report.Report
	require.NoError(t, g.mutants(t.Context(), Submission{Files: submitted.tree()}, &r))
	require.Len(t, r.Items, 1)
	require.EqualValues(t, l.Mutants.Points, r.Items[0].Points, r.Items[0].Output)
}
