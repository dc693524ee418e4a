package node

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch05-wal-snap/sim/simdisk"
)

// PROTOCOL.md guarantees that a sync persists the data of its file, and all earlier changes to file names. A sync
// holds back all later operations until EndSync completes it. The power fails after two of the three syncs, so the
// rename and both writes must survive, and the removal must not have happened.
func TestSyncPersistsItsFileAndAllEarlierNames(t *testing.T) {
	for seed := range uint64(50) {
		disk := simdisk.New(seed)
		files := &Files{FS: disk, Dir: "/node"}
		_, err := files.Load()
		require.NoError(t, err)
		for _, op := range []FileOp{
			{Op: "append", File: "new", Data: []byte("abc")}, {Op: "sync", File: "new", ID: 1},
			{Op: "rename", File: "new", To: "log"},
			{Op: "write", File: "log", Data: []byte("B"), Offset: 1},
			{Op: "sync", File: "log", ID: 2},
			{Op: "sync", File: "log", ID: 3}, {Op: "remove", File: "log"},
		} {
			require.NoError(t, files.Add(op))
		}
		for want := 1; want <= 2; want++ {
			id, err := files.EndSync()
			require.NoError(t, err)
			require.Equal(t, want, id)
		}
		disk.PowerCut(simdisk.AnyOrder)
		found, err := (&Files{FS: disk, Dir: "/node"}).Load()
		require.NoError(t, err)
		require.Equal(t, map[string][]byte{"log": []byte("aBc")}, found, "seed %d", seed)
	}
}

func TestLoadStopsAtTheFirstError(t *testing.T) {
	disk := simdisk.New(1)
	files := &Files{FS: disk, Dir: "/node"}
	_, err := files.Load()
	require.NoError(t, err)
	require.NoError(t, files.Add(FileOp{Op: "append", File: "log", Data: []byte("entries")}))
	require.NoError(t, files.Add(FileOp{Op: "append", File: "vote", Data: []byte("2")}))

	// The disk breaks at the first sync. From then on, every call is recorded and fails.
	errBroken := errors.New("the disk is broken")
	var failed []simdisk.Call
	disk.SetBefore(func(c simdisk.Call) error {
		if len(failed) == 0 && c.Op != simdisk.Sync {
			return nil
		}
		failed = append(failed, c)
		return errBroken
	})

	contents, err := files.Load()
	require.ErrorIs(t, err, errBroken)
	require.Len(t, failed, 1, "Load continued to use the disk after the error")
	require.Nil(t, contents, "Load returned data that may not be durable")
}
