package wal

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/sim/simdisk"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

// segmentPaths returns the paths of the segments.
func segmentPaths(t *testing.T, dir string) []string {
	paths, err := filepath.Glob(filepath.Join(dir, "*"+segmentSuffix))
	require.NoError(t, err)
	return paths
}

// Each case removes, renames or replaces files in a log directory. Every way of reading the log must
// return an error that names the cause and the file.
func TestErrorsNameTheCause(t *testing.T) {
	for _, row := range []struct {
		name    string
		prepare func(t *testing.T, dir string, segments []string)
		is      error
		says    []string
	}{
		{"a segment is missing", func(t *testing.T, dir string, s []string) {
			require.NoError(t, os.Remove(s[2]))
		}, ErrFileNotFound, []string{"0000000000000001-0000000000000003.wal is followed by 0000000000000003-0000000000000007.wal"}},
		{"the first segment is missing", func(t *testing.T, dir string, s []string) {
			require.NoError(t, os.Remove(s[0]))
		}, ErrFileNotFound, []string{"begins at index 3, but index 0 is needed"}},
		{"two segments have each other's name", func(t *testing.T, dir string, s []string) {
			require.NoError(t, os.Rename(s[1], s[1]+".x"))
			require.NoError(t, os.Rename(s[2], s[1]))
			require.NoError(t, os.Rename(s[1]+".x", s[2]))
		}, ErrCRCMismatch, []string{"0000000000000001-0000000000000003.wal", "byte 0"}},
		{"the last segment took the place of the first", func(t *testing.T, dir string, s []string) {
			require.NoError(t, os.Rename(s[4], s[0]))
			for _, other := range s[1:4] {
				require.NoError(t, os.Remove(other))
			}
			require.NoError(t, os.Remove(s[5]))
		}, ErrSliceOutOfRange, []string{"entry 9 follows entry 0", "byte"}},
		{"a segment of another log", func(t *testing.T, dir string, s []string) {
			other := segmentPaths(t, otherMembersLog(t))
			require.NoError(t, os.WriteFile(s[2], readFile(t, other[2]), 0o600))
		}, ErrCRCMismatch, []string{"0000000000000002-0000000000000005.wal", "byte 0"}},
		{"a directory instead of a segment", func(t *testing.T, dir string, s []string) {
			require.NoError(t, os.Remove(s[2]))
			require.NoError(t, os.Mkdir(s[2], 0o700))
		}, syscall.EISDIR, []string{"0000000000000002-0000000000000005.wal", "directory"}},
		{"an empty file", func(t *testing.T, dir string, s []string) {
			require.NoError(t, os.Truncate(s[5], 0))
		}, nil, []string{"0000000000000005-000000000000000b.wal", "byte 0", "before its crc and metadata"}},
		{"a text file", func(t *testing.T, dir string, s []string) {
			require.NoError(t, os.WriteFile(s[5], []byte("This is not a log.\n"), 0o600))
		}, nil, []string{"0000000000000005-000000000000000b.wal", "byte 0", "not a length field"}},
	} {
		t.Run(row.name, func(t *testing.T) {
			w := cutLog(t)
			require.NoError(t, w.Close())
			row.prepare(t, w.dir, segmentPaths(t, w.dir))
			_, _, opened := start(w.dir)
			_, peeked := peek(w.dir)
			for how, err := range map[string]error{"Open": opened, "OpenForRead": peeked} {
				require.Error(t, err, how)
				require.NotErrorIs(t, err, ErrTorn, how)
				if row.is != nil {
					require.ErrorIs(t, err, row.is, how)
				}
				for _, words := range row.says {
					require.ErrorContains(t, err, words, how)
				}
			}
		})
	}
}

// otherMembersLog is the log of a member of another cluster.
func otherMembersLog(t *testing.T) string {
	w, err := on(nil, 2048).Create(filepath.Join(t.TempDir(), "wal"), []byte("member 2 of cluster 8"))
	require.NoError(t, err)
	for i := uint64(1); i <= 10; i++ {
		require.NoError(t, w.Save(state(1, 1, i-1), []raftpb.Entry{bigEntry(i, 1, 950)}))
	}
	require.NoError(t, w.Close())
	return w.dir
}

// The metadata changes in the middle of the log although the checksums are correct. This can happen
// only if someone has copied records by hand.
func TestForeignMetadataIsRefused(t *testing.T) {
	w := newLog(t, 4096)
	require.NoError(t, w.encoder.data(MetadataType, bytesMessage("member 1 of cluster 8")))
	require.NoError(t, w.Close())
	_, _, err := start(w.dir)
	require.ErrorIs(t, err, ErrMetadataConflict)
	require.ErrorContains(t, err, `"member 1 of cluster 8" after "member 1 of cluster 7"`)
	require.ErrorContains(t, err, lastSegment(t, w.dir))
}

// The log's path is a regular file, or a directory that contains no log.
func TestAPathWithoutALogIsAnError(t *testing.T) {
	file := filepath.Join(t.TempDir(), "wal")
	require.NoError(t, os.WriteFile(file, []byte("notes"), 0o600))
	_, err := plain.Open(file, walpb.Snapshot{})
	require.ErrorContains(t, err, file)
	made, err := Create(quiet, file, member)
	if err == nil {
		made.Close()
	}
	require.ErrorContains(t, err, file, "Create should refuse to replace a regular file")
	require.Equal(t, "notes", string(readFile(t, file)), "the file should be unchanged")
	_, err = plain.Open(t.TempDir(), walpb.Snapshot{})
	require.ErrorIs(t, err, ErrFileNotFound)
}

// When the disk is full, Save returns an error and so does every later Save (invariant 2 of WAL). Once space has
// been freed, a restarted member must find everything that was acknowledged.
func TestAFullDiskLosesNothingAcknowledged(t *testing.T) {
	for capacity := int64(2000); capacity <= 20_000; capacity += 500 {
		disk := steadyDisk()
		disk.SetCapacity(capacity)
		w, err := on(disk, 2048).Create(testDir, member)
		saved := uint64(0)
		for i := uint64(1); err == nil; i++ {
			if err = w.Save(state(1, 1, i-1), []raftpb.Entry{bigEntry(i, 1, 800)}); err == nil {
				saved = i
			}
		}
		require.ErrorIs(t, err, syscall.ENOSPC)
		require.ErrorContains(t, err, filepath.FromSlash(testDir))
		if w != nil {
			require.ErrorIs(t, w.Save(raftpb.HardState{}, []raftpb.Entry{entry(99, 1)}), syscall.ENOSPC,
				"invariant 2: the sync is not repeated")
			w.Close()
		}
		disk.SetCapacity(0) // A capacity of 0 removes the limit.
		if w == nil {
			w, err := on(disk, 2048).Create(testDir, member)
			require.NoError(t, err, "Create should succeed once space has been freed")
			require.NoError(t, w.Close())
			continue
		}
		c, _, err := startOn(on(disk, 2048), testDir)
		require.NoError(t, err)
		require.GreaterOrEqual(t, len(c.ents), int(saved), "%d bytes", capacity)
	}
}

// The next segment is preallocated while the current one fills up. If that fails, the operator still
// has time to free some space, because the cut tries again. A partly preallocated file is removed so
// that it does not use up the remaining space.
func TestFreedSpaceIsUsedByTheNextCut(t *testing.T) {
	const segment = 4096
	disk := simdisk.New(1)
	require.NoError(t, disk.MkdirAll("/member"))
	disk.SetCapacity(segment * 3 / 2)
	w, err := on(disk, segment).Create(testDir, member)
	require.NoError(t, err)
	require.ErrorIs(t, w.Prepare(), syscall.ENOSPC)
	left, err := disk.ReadDir(testDir)
	require.NoError(t, err)
	require.Len(t, left, 1, "the partly preallocated file should have been removed")
	disk.SetCapacity(0) // A capacity of 0 removes the limit.
	for i := uint64(1); i <= 8; i++ {
		require.NoError(t, w.Save(state(1, 1, i-1), []raftpb.Entry{bigEntry(i, 1, 1000)}),
			"Save should succeed once space has been freed")
	}
	require.Greater(t, len(w.locks), 1)
	require.NoError(t, w.Close())
}
