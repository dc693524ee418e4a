package e2e

import (
	"bytes"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	bolt "go.etcd.io/bbolt"

	"insideetcd/final/localcluster"
)

// With the initial corruption check, a member whose data differs from the others' must refuse to serve. The test
// changes one value in the database of a stopped member, first one of ours, then one of Debian's. It forces early
// snapshots, because Debian's etcd compares its data only with the members that are listed in its snapshot.
func TestAMemberWithChangedDataDoesNotServe(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "ood", "--snapshot-count", "2") // m1 and m2 are ours, and m3 is Debian's.
	for range 4 {
		c.put(c.Members()[0], "k")
	}
	c.requireSameData()
	for _, m := range c.Members()[1:] {
		m.Further = []string{"--experimental-initial-corrupt-check=true"}
		m.Stop()
		changeNewestValue(t, m, "v", "w")
		require.NoError(t, m.Start())
		select {
		case <-m.Done():
		case <-time.After(clusterTimeout):
		}
		require.True(t, c.logContains(m, "found data inconsistency with peers"),
			"%s serves data that differ from the others", m.Name)
		changeNewestValue(t, m, "w", "v")
		c.startAndWait(m)
	}
}

// changeNewestValue changes the newest value of a stopped member.
func changeNewestValue(t *testing.T, m *localcluster.Member, from, to string) {
	t.Helper()
	db, err := bolt.Open(filepath.Join(m.Dir, "member", "snap", "db"), 0o600, nil)
	require.NoError(t, err)
	require.NoError(t, db.Update(func(tx *bolt.Tx) error {
		keys := tx.Bucket([]byte("key"))
		revision, record := keys.Cursor().Last()
		value := bytes.LastIndex(record, []byte(from))
		require.Positive(t, value)
		return keys.Put(bytes.Clone(revision), slices.Concat(record[:value], []byte(to), record[value+len(from):]))
	}))
	require.NoError(t, db.Close())
}
