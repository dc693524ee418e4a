package interop

import (
	"maps"
	"path"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// Programs import these packages too. Each must have the names that its counterparts in etcd 3.3 and 3.7 export,
// apart from those that are listed as missing. Types are not compared, because etcd's versions disagree on them.
func TestOtherPackagesHaveEtcdsNames(t *testing.T) {
	for _, p := range []struct{ ours, in33, in37 string }{
		{"ch08-client/v3rpc/rpctypes", "etcdserver/api/v3rpc/rpctypes", "etcd/api/v3/v3rpc/rpctypes"},
		{"ch03-etcdraft/raft", "raft", "raft/v3"},
		{"ch05-wal-snap/wal", "wal", "etcd/server/v3/storage/wal"},
		{"ch05-wal-snap/snap", "snap", "etcd/server/v3/etcdserver/api/snap"},
		{"final/embed", "embed", "etcd/server/v3/embed"},
	} {
		t.Run(path.Base(p.ours), func(t *testing.T) {
			load := func(dir, importPath string) Names {
				names := Load(t, dir, nil, importPath)[importPath]
				require.NotEmpty(t, names, importPath)
				return names
			}
			ours := load("../../..", "insideetcd/"+p.ours)
			official := load("etcd33", "github.com/coreos/etcd/"+p.in33)
			maps.Copy(official, load("etcd37", "go.etcd.io/"+p.in37))

			isPresent := func(name string) bool { return ours[name] != "" }
			found := slices.DeleteFunc(slices.Sorted(maps.Keys(official)), isPresent)
			requireListed(t, missing[path.Base(p.ours)], found)
			t.Logf("%d names, fields and methods are present, %d are missing", len(official)-len(found), len(found))
		})
	}
}
