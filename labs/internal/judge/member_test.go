package judge

import (
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch02-raft/sim"
	"insideetcd/ch05-wal-snap/sim/simdisk"
)

func TestANodeDoesNotStartIfItsFilesCannotBeLoaded(t *testing.T) {
	r := &run{}
	m := &member{run: r, disk: simdisk.New(1)}
	defer m.stop()

	m.disk.Stop()
	m.start(sim.Config{})
	require.ErrorIs(t, r.err, simdisk.ErrStopped)
}
