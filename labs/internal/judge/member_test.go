package judge

import (
	"errors"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch02-raft/sim"
	"insideetcd/ch05-wal-snap/sim/simdisk"
)

func TestANodeIsNotLaunchedIfItsFilesCannotBeLoaded(t *testing.T) {
	r := &run{}
	r.Launch = func(string) (*exec.Cmd, error) {
		t.Error("the node was launched without its files")
		return nil, errors.New("unexpected launch")
	}
	m := &member{run: r, disk: simdisk.New(1)}
	defer m.stop()

	m.disk.Stop()
	m.start(sim.Config{})
	require.ErrorIs(t, r.err, simdisk.ErrStopped)
}
