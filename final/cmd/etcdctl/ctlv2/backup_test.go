package ctlv2

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	bolt "go.etcd.io/bbolt"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/durable"
	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

// memberDir creates a data directory. Its log has four entries, which add a member, publish that member's
// attributes, write a v2 key and write a v3 key.
func memberDir(t *testing.T) (dir string, entries []raftpb.Entry) {
	t.Helper()
	dir = t.TempDir()
	v2 := func(key string) []byte {
		data, err := (&pb.Request{Method: "PUT", Path: key, Val: "v"}).Marshal()
		require.NoError(t, err)
		return data
	}
	v3, err := (&pb.InternalRaftRequest{ID: 1, Put: &pb.PutRequest{Key: []byte("k")}}).MarshalVT()
	require.NoError(t, err)
	entries = []raftpb.Entry{
		{Index: 1, Term: 1, Type: raftpb.EntryConfChange, Data: []byte{0x18, 1}},
		{Index: 2, Term: 1, Data: v2("/0/members/1/attributes")},
		{Index: 3, Term: 1, Data: v2("/1/members/1/attributes")}, // a client's key with a similar name
		{Index: 4, Term: 1, Data: v3},
	}
	require.NoError(t, fileutil.TouchDirAll(snapDir(dir)))
	log, err := wal.Create(quiet, logDir(dir, ""), nil)
	require.NoError(t, err)
	require.NoError(t, log.Save(raftpb.HardState{Term: 1, Commit: 4}, entries))
	require.NoError(t, log.Close())
	return dir, entries
}

func readLog(t *testing.T, dir string) []raftpb.Entry {
	t.Helper()
	log, err := wal.OpenForRead(quiet, logDir(dir, ""), walpb.Snapshot{})
	require.NoError(t, err)
	defer log.Close()
	_, _, entries, err := log.ReadAll()
	require.NoError(t, err)
	return entries
}

// A backup replaces the two entries about the member with empty entries. It does the same to the v3 write,
// because withV3 is not set. Only the third entry, which writes a v2 key, stays as it was.
func TestABackupHasNoMembers(t *testing.T) {
	dir, entries := memberDir(t)
	b := backup{dataDir: dir, backupDir: filepath.Join(t.TempDir(), "copy")}
	require.NoError(t, b.run())
	copied := readLog(t, b.backupDir)
	require.Len(t, copied, len(entries), "entries keep their index")
	for i, stays := range []bool{false, false, true, false} {
		want := raftpb.Entry{Index: entries[i].Index, Term: 1}
		if stays {
			want = entries[i]
		}
		require.Equal(t, want, copied[i], "a backup has no members, and all keys")
	}

	again := backup{dataDir: dir, backupDir: b.backupDir}
	require.ErrorContains(t, again.run(), "to be empty", "a backup does not overwrite files")
	require.Equal(t, copied, readLog(t, b.backupDir))
}

// If the v3 database is a file of zero bytes, the backup must fail with an error that says so.
func TestABackupNamesAnEmptyDatabase(t *testing.T) {
	dir, _ := memberDir(t)
	require.NoError(t, os.WriteFile(filepath.Join(snapDir(dir), "db"), nil, 0o600))
	b := backup{dataDir: dir, backupDir: filepath.Join(t.TempDir(), "copy"), withV3: true}
	require.ErrorContains(t, b.run(), "the file is empty")
}

func TestABackupRebuildsADamagedFreelist(t *testing.T) {
	dir, _ := memberDir(t)
	path := filepath.Join(snapDir(dir), "db")
	db, err := bolt.Open(path, 0o600, nil)
	require.NoError(t, err)
	require.NoError(t, db.Close())
	image, err := os.ReadFile(path)
	require.NoError(t, err)
	clear(image[2*os.Getpagesize() : 3*os.Getpagesize()]) // a new file has its freelist on page 2
	require.NoError(t, os.WriteFile(path, image, 0o600))

	b := backup{dataDir: dir, backupDir: filepath.Join(t.TempDir(), "copy"), withV3: true}
	require.NoError(t, b.run())
}

// A member may record its own snapshot after a newer one from the leader. The backup must begin at the newer one.
func TestABackupBeginsAtTheNewestSnapshot(t *testing.T) {
	dir := t.TempDir()
	log, err := durable.New(durable.Config{Logger: quiet, Dir: filepath.Join(dir, "member")})
	require.NoError(t, err)
	require.NoError(t, log.Create(nil))
	require.NoError(t, log.Save(raftpb.HardState{Term: 2, Commit: 1}, []raftpb.Entry{{Term: 2, Index: 1}}))
	for _, index := range []uint64{72, 1} {
		require.NoError(t, log.SaveSnapshot(raftpb.Snapshot{Metadata: raftpb.SnapshotMetadata{Index: index, Term: 2}}))
	}
	require.NoError(t, log.Save(raftpb.HardState{Term: 2, Commit: 72}, nil))
	require.NoError(t, log.Close())

	b := backup{dataDir: dir}
	require.NoError(t, b.read())
	require.EqualValues(t, 72, b.snapshot.Metadata.Index)
}
