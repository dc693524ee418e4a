package fileutil_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/sim/simdisk"
)

// The first start creates the data directory and all its parents. Files that are synced there later
// survive a power failure only if the entries for those directories have been synced too.
func TestCreatedDirectoriesSurviveAPowerCut(t *testing.T) {
	for seed := uint64(1); seed <= 50; seed++ {
		disk := simdisk.New(seed)
		require.NoError(t, fileutil.TouchDirAllIn(disk, "/var/lib/etcd/member/snap"))
		require.NoError(t, fileutil.TouchDirAllIn(disk, "/var/lib/etcd/member/snap"), "the directory may already exist")
		require.NoError(t, fileutil.TouchDirAllIn(disk, "/var/lib/etcd/member/wal"))
		disk.PowerCut(simdisk.AnyOrder)
		for _, dir := range []string{"/var/lib/etcd/member/snap", "/var/lib/etcd/member/wal"} {
			_, err := disk.ReadDir(dir)
			require.NoError(t, err, "created directories survive a power cut: seed %d", seed)
		}
	}
}
