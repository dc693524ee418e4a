package wal

import (
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/sim/simdisk"
)

// Invariant 1: Save does not return before its sync has returned, however long that takes. If the
// power fails in the meantime, Save returns an error, and nothing was acknowledged.
func TestSaveWaitsForASlowDisk(t *testing.T) {
	for _, row := range []struct {
		name  string
		power bool // whether the power stays on during the sync
	}{{"a slow sync", true}, {"a sync during which the power fails", false}} {
		t.Run(row.name, func(t *testing.T) {
			disk := simdisk.New(1)
			require.NoError(t, disk.MkdirAll("/member"))
			require.NoError(t, disk.SyncDir("/"))
			w, err := on(disk, 4096).Create(testDir, member)
			require.NoError(t, err)
			require.NoError(t, w.Save(state(1, 1, 0), []raftpb.Entry{entry(1, 1)}))

			begun, resume, saved := make(chan bool), make(chan bool), make(chan error, 1)
			disk.SetBefore(func(c simdisk.Call) error {
				if c.Op == simdisk.Datasync {
					begun <- true
					<-resume
				}
				return nil
			})
			go func() { saved <- w.Save(state(1, 1, 1), []raftpb.Entry{entry(2, 1)}) }()
			<-begun
			require.Empty(t, saved, "invariant 1: Save returned before its sync")
			if !row.power {
				disk.Stop()
			}
			close(resume)
			err = <-saved
			disk.SetBefore(nil)
			disk.Stop()
			w.Close()
			disk.PowerCut(simdisk.InOrder)
			c, _, startErr := startOn(on(disk, 4096), testDir)
			require.NoError(t, startErr)
			if !row.power {
				require.ErrorIs(t, err, simdisk.ErrStopped, "invariant 1: nothing was acknowledged")
				require.Equal(t, entry(1, 1), c.ents[0])
				return
			}
			require.NoError(t, err)
			require.Equal(t, []uint64{1, 2}, indexes(c.ents), "invariant 1")
		})
	}
}
