package snap

import (
	"bytes"
	"encoding/json"
	"hash/crc32"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/snap/snappb"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

var quiet = slog.New(slog.DiscardHandler)

// at returns a snapshot with the given index and term.
func at(index, term uint64) raftpb.Snapshot {
	return raftpb.Snapshot{
		Data: []byte(`{"Root":{}}`),
		Metadata: raftpb.SnapshotMetadata{
			Index: index, Term: term, ConfState: raftpb.ConfState{Voters: []uint64{1, 2, 3}},
		},
	}
}

// saved returns a snapshotter and its directory, which holds snapshots at 10, 20 and 30.
func saved(t *testing.T) (*Snapshotter, string) {
	dir := t.TempDir()
	s := New(quiet, dir)
	for _, i := range []uint64{10, 20, 30} {
		require.NoError(t, s.SaveSnap(at(i, 1)))
	}
	return s, dir
}

// Load returns the newest snapshot, and Read returns the one in the given file. Saving must leave no temporary
// file behind. The directory holds snapshots at indexes 10, 20 and 30 (0x1e), all of term 1.
func TestWhatWasSavedIsLoaded(t *testing.T) {
	s, dir := saved(t)
	got, err := s.Load()
	require.NoError(t, err)
	require.Equal(t, at(30, 1), *got)
	require.FileExists(t, filepath.Join(dir, "0000000000000001-000000000000001e.snap"))
	direct, err := Read(filepath.Join(dir, FileName(1, 20)))
	require.NoError(t, err)
	require.Equal(t, at(20, 1), *direct)
	leftovers, err := filepath.Glob(filepath.Join(dir, TempPrefix+"*"))
	require.NoError(t, err)
	require.Empty(t, leftovers)
}

// The snapshot at index 25 of term 2 counts as newer than the saved one at index 30 of term 1.
func TestHigherTermIsNewer(t *testing.T) {
	s, _ := saved(t)
	require.NoError(t, s.SaveSnap(at(25, 2)))
	got, err := s.Load()
	require.NoError(t, err)
	require.EqualValues(t, 25, got.Metadata.Index)
}

// Load must return the newest snapshot file, which is at index 30, although a directory is named like a newer
// one.
func TestADirectoryIsNotASnapshot(t *testing.T) {
	s, dir := saved(t)
	require.NoError(t, os.Mkdir(filepath.Join(dir, FileName(9, 99)), 0o700))
	got, err := s.Load()
	require.NoError(t, err, "a directory is not a snapshot, whatever its name")
	require.EqualValues(t, 30, got.Metadata.Index)
}

// Saving an empty snapshot succeeds but writes nothing. In a directory that does not exist, both loading and
// saving fail.
func TestEmptySnapshotsAndMissingDirectories(t *testing.T) {
	dir := t.TempDir()
	s := New(nil, dir)
	require.NoError(t, s.SaveSnap(raftpb.Snapshot{}))
	_, err := s.Load()
	require.ErrorIs(t, err, ErrNoSnapshot)
	_, err = New(quiet, filepath.Join(dir, "none")).Load()
	require.ErrorIs(t, err, os.ErrNotExist)
	require.ErrorContains(t, New(quiet, filepath.Join(dir, "none")).SaveSnap(at(1, 1)), FileName(1, 1))
}

// LoadNewestAvailable returns the newest snapshot whose index and term the log records. The directory holds
// snapshots at 10, 20 and 30, all of term 1. Each row gives the log's records and the index of the snapshot
// that must be loaded, or 0 for none.
func TestOnlySnapshotsRecordedInTheLogAreLoaded(t *testing.T) {
	s, _ := saved(t)
	for _, row := range []struct {
		log  []walpb.Snapshot
		want uint64
		why  string
	}{
		{[]walpb.Snapshot{{}, {Index: 10, Term: 1}, {Index: 20, Term: 1}, {Index: 30, Term: 1}}, 30,
			"the log records all snapshots"},
		{[]walpb.Snapshot{{}, {Index: 10, Term: 1}, {Index: 20, Term: 1}}, 20, "the log does not record 30"},
		{[]walpb.Snapshot{{}, {Index: 10, Term: 1}, {Index: 30, Term: 2}}, 10,
			"a snapshot with a different term does not match"},
		{[]walpb.Snapshot{{}}, 0, "the log records no snapshot"},
	} {
		got, err := s.LoadNewestAvailable(row.log)
		if row.want == 0 {
			require.ErrorIs(t, err, ErrNoSnapshot, row.why)
			continue
		}
		require.NoError(t, err)
		require.Equal(t, row.want, got.Metadata.Index, row.why)
	}
}

// Each case replaces the newest snapshot file with something invalid. Read only reports the error. Load
// renames the file to *.broken, logs the reason, and returns the previous snapshot.
func TestBrokenFileIsSetAside(t *testing.T) {
	whole := encode(at(30, 1))
	flipped := bytes.Clone(whole)
	flipped[len(flipped)/2] ^= 1
	for name, content := range map[string][]byte{
		"empty": {}, "zeros": make([]byte, 4096), "half": whole[:len(whole)/2], "a flipped byte": flipped,
		"no data": snappb.Snapshot{Crc: 7}.AppendTo(nil), "text": []byte("hello"),
		"crc 0": snappb.Snapshot{Data: []byte{1}}.AppendTo(nil),
	} {
		t.Run(name, func(t *testing.T) {
			s, dir := saved(t)
			path := filepath.Join(dir, FileName(1, 30))
			require.NoError(t, os.WriteFile(path, content, 0o600))
			_, err := Read(path)
			require.ErrorContains(t, err, path)
			require.FileExists(t, path, "Read changes nothing")

			var log bytes.Buffer
			s.lg = slog.New(slog.NewTextHandler(&log, nil))
			got, err := s.Load()
			require.NoError(t, err)
			require.EqualValues(t, 20, got.Metadata.Index)
			require.NoFileExists(t, path)
			kept, err := os.ReadFile(path + ".broken")
			require.NoError(t, err)
			require.Equal(t, content, kept)
			require.Contains(t, log.String(), "reason=")
		})
	}
}

// A flipped bit must either be detected or make no difference. Some flips make none, because protobuf
// ignores the bits beyond the 32nd in the checksum's varint.
func TestFlippedBytesAreDetected(t *testing.T) {
	whole := encode(at(30, 1))
	for i := range whole {
		for bit := range 8 {
			bad := bytes.Clone(whole)
			bad[i] ^= 1 << bit
			if got, err := decode(bad); err == nil {
				require.Equal(t, at(30, 1), *got, "bit %d of byte %d", bit, i)
			}
		}
	}

	// A file that is truncated at any byte must be detected too.
	for n := range whole {
		_, err := decode(whole[:n])
		require.Error(t, err, "cut at %d", n)
	}
}

// One snapshot in 2^32 has the checksum 0, and etcd 3.4 refuses such a file. This package never writes
// that checksum, but accepts it if it is correct.
func TestAChecksumOfZeroIsValid(t *testing.T) {
	rare := at(30, 1)
	// This data was found with toChecksumZero, which TestEtcdRejectsASnapshotWithChecksumZero uses.
	rare.Data = []byte("0000110001010100011101000111001000000000")
	require.Zero(t, crc32.Checksum(rare.AppendTo(nil), castagnoli))
	got, err := decode(snappb.Snapshot{Data: rare.AppendTo(nil)}.AppendTo(nil))
	require.NoError(t, err, "a checksum of zero is valid")
	require.Equal(t, rare, *got)

	var outer snappb.Snapshot
	require.NoError(t, outer.Unmarshal(encode(rare)))
	require.NotZero(t, outer.Crc, "a checksum of zero is not written: 3.4 would refuse the file")
	got, err = decode(encode(rare))
	require.NoError(t, err)
	require.Equal(t, rare, *got, "avoiding the zero checksum should not change the snapshot")
}

// The partial file that a crash in SaveSnap leaves behind must not be loaded as a snapshot. Load returns the
// newest complete snapshot instead, which is at index 30.
func TestAHalfWrittenSnapshotIsIgnored(t *testing.T) {
	s, dir := saved(t)
	require.NoError(t, os.WriteFile(filepath.Join(dir, TempPrefix+"."+FileName(1, 40)+".part"), []byte("half"), 0o600))
	got, err := s.Load()
	require.NoError(t, err)
	require.EqualValues(t, 30, got.Metadata.Index)
}

func TestAFailedSaveLeavesNoFile(t *testing.T) {
	dir := t.TempDir()
	s := New(quiet, dir)

	// A directory has the snapshot's name, so the final rename fails.
	require.NoError(t, os.MkdirAll(filepath.Join(dir, FileName(1, 1), "in the way"), 0o700))
	require.Error(t, s.SaveSnap(at(1, 1)))
	leftovers, err := filepath.Glob(filepath.Join(dir, TempPrefix+"*"))
	require.NoError(t, err)
	require.Empty(t, leftovers)
}

// The test reads a snapshot that etcd 3.4.23 wrote, and checks that encoding it gives the same bytes.
func TestReadsEtcdsSnapshot(t *testing.T) {
	path := filepath.Join("testdata", FileName(2, 11))
	got, err := Read(path)
	require.NoError(t, err)
	want := raftpb.SnapshotMetadata{
		Index: 11, Term: 2, ConfState: raftpb.ConfState{Voters: []uint64{13668033151171901709}},
	}
	require.Equal(t, want, got.Metadata)
	var tree struct {
		Root struct{ Children map[string]any }
	}
	require.NoError(t, json.Unmarshal(got.Data, &tree))
	require.Contains(t, tree.Root.Children, "0", "the v2 store keeps the members under /0")

	recorded, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, recorded, encode(*got))
}

// If an input can be decoded, then the resulting snapshot can be encoded and decoded again.
func FuzzDecode(f *testing.F) {
	f.Add(encode(at(30, 1)))
	f.Fuzz(func(t *testing.T, b []byte) {
		if s, err := decode(b); err == nil {
			_, err := decode(encode(*s))
			require.NoError(t, err)
		}
	})
}
