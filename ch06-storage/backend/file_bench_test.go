package backend

import (
	"bytes"
	"encoding/binary"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	bolt "go.etcd.io/bbolt"
)

// BenchmarkOpenParts compares the time to check a file with the time that bbolt takes to open it. bbolt
// also reads all pages, in order to find the free ones. The file has 300,000 records of 300 bytes.
func BenchmarkOpenParts(b *testing.B) {
	path := filepath.Join(b.TempDir(), "db")
	backend := openTest(b, Config{Path: path})
	backend.write(func(tx BatchTx) { tx.UnsafeCreateBucket(BucketKey) })
	value := bytes.Repeat([]byte("x"), 300)
	for i := range 30 {
		backend.write(func(tx BatchTx) {
			for j := range 10_000 {
				key := binary.BigEndian.AppendUint64([]byte("12345678_"), uint64(i*10_000+j))
				tx.UnsafeSeqPut(BucketKey, key, value)
			}
		})
	}
	require.NoError(b, backend.Close())
	stat, err := os.Stat(path)
	require.NoError(b, err)
	b.Run("check", func(b *testing.B) {
		b.SetBytes(stat.Size())
		b.ReportAllocs()
		for b.Loop() {
			f, err := OpenFile(path, 0)
			require.NoError(b, err)
			require.NoError(b, f.Close())
		}
	})
	b.Run("bbolt", func(b *testing.B) {
		b.SetBytes(stat.Size())
		b.ReportAllocs()
		for b.Loop() {
			opts, err := boltOptions(Config{Path: path})
			require.NoError(b, err)
			db, err := bolt.Open(path, 0o600, opts)
			require.NoError(b, err)
			require.NoError(b, db.Close())
		}
	})
}
