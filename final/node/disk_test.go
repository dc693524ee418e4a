package node

import (
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch05-wal-snap/sim/simdisk"
)

// What PROTOCOL.md promises of the disk, under many power failures.
func TestASyncCoversItsFileAndAllNamesAndNothingAfterIt(t *testing.T) {
	for seed := range uint64(50) {
		disk := simdisk.New(seed)
		files := &Files{FS: disk, Dir: "/node"}
		_, err := files.Load()
		require.NoError(t, err)
		for _, op := range []FileOp{
			{Op: "append", File: "new", Data: []byte("abc")}, {Op: "sync", File: "new", ID: 1},
			{Op: "rename", File: "new", To: "log"}, {Op: "write", File: "log", Data: []byte("B"), Offset: 1}, {Op: "sync", File: "log", ID: 2},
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
