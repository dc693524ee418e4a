package e2e

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	bolt "go.etcd.io/bbolt"
)

// The server refuses to start with a database that is damaged or was written by a later version. The
// error names the directory and the problem, and no file in the directory changes.
func TestDatabasesThatAreRefused(t *testing.T) {
	program := ours(t)
	change := func(fn func(tx *bolt.Tx) error) func(t *testing.T, path string) {
		return func(t *testing.T, path string) {
			db, err := bolt.Open(path, 0o600, nil)
			require.NoError(t, err)
			require.NoError(t, db.Update(fn))
			require.NoError(t, db.Close())
		}
	}
	put := func(bucket, key, value string) func(t *testing.T, path string) {
		return change(func(tx *bolt.Tx) error { return tx.Bucket([]byte(bucket)).Put([]byte(key), []byte(value)) })
	}
	patch := func(at int64, with string) func(t *testing.T, path string) {
		return func(t *testing.T, path string) {
			f, err := os.OpenFile(path, os.O_WRONLY, 0)
			require.NoError(t, err)
			_, err = f.WriteAt([]byte(with), at)
			require.NoError(t, err)
			require.NoError(t, f.Close())
		}
	}
	header := 2 * int64(os.Getpagesize()) // the size of bbolt's two meta pages
	rows := []struct {
		name   string
		damage func(t *testing.T, path string)
		want   string
	}{
		{"written by 3.6", put("meta", "storageVersion", "3.6.0"), "written by a later version of etcd: meta/storageVersion"},
		{"written by 3.5", put("cluster", "downgrade", `{"target-version":"","enabled":false}`), "written by a later version of etcd: cluster/downgrade"},
		{"of a cluster of 3.6", put("cluster", "clusterVersion", "3.6.0"), "agreed on version 3.6.0"},
		{"empty header", patch(0, string(make([]byte, header))), "the database file is damaged"},
		{"truncated", func(t *testing.T, path string) { require.NoError(t, os.Truncate(path, header)) }, "its end is missing"},
		{"empty pages", patch(header, string(make([]byte, 1<<16))), "says that it is page 0"},
		{"without a bucket", change(func(tx *bolt.Tx) error { return tx.DeleteBucket([]byte("key")) }), "not the bucket key"},
		{"an invalid record", put("key", "\x00\x00\x00\x00\x00\x00\x00\x09_\x00\x00\x00\x00\x00\x00\x00\x63", "\x0a\x09k"), "record 9.99 is not a key-value"},
		{"a key that is not a revision", put("key", "k", "v"), "is not a revision"},
		{"an index of three bytes", put("meta", "consistent_index", "abc"), "consistent index"},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()
			dir, _ := stoppedDataDir(t, program)
			path := filepath.Join(dir, "member", "snap", "db")
			row.damage(t, path)
			before := fingerprint(t, dir)
			requireRefused(t, program, serverArgs(dir), row.want, "data directory "+dir)
			require.Equal(t, before, fingerprint(t, dir), "nothing was written")
		})
	}
}
