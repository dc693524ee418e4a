package demo

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
)

// The lesson says that etcd repairs a log whose last entry is torn, and refuses a log with a changed byte. The
// test gives Debian's etcd the damaged logs that the lesson draws, in which the damage is at offset f.At.
// A repair truncates the file after its last intact record (at offset f.Read), and keeps the original as a
// .broken file.
func TestRealEtcdJudgesTheLogsOfTheLessonAsWeDo(t *testing.T) {
	testenv.Long(t)
	frames := statesOf[logFrame](t, playRead)

	t.Run("a torn entry is cut off", func(t *testing.T) {
		f := frames["cut"]
		torn := undamagedMember().segment().Seen
		clear(torn[f.At:])

		log, file := runRealEtcdOn(t, torn)

		require.Equal(t, repairs, f.Restart.Verdict)
		require.Contains(t, log, "repaired WAL")
		require.Equal(t, torn[:f.Read], contentsOf(t, file))
		require.Equal(t, torn, contentsOf(t, file+".broken"))
	})

	t.Run("an entry without its middle sector is cut off", func(t *testing.T) {
		f := frames["sectors"]
		_, damaged := lostSector()

		_, file := runRealEtcdOn(t, damaged)

		require.Equal(t, repairs, f.Restart.Verdict)
		require.Equal(t, damaged[:f.Read], contentsOf(t, file))
	})

	t.Run("a changed byte is refused", func(t *testing.T) {
		f := frames["changed"]
		changed := memberWith(damage{at: f.At, bytes: []byte("X")}).segment().Seen

		log, file := runRealEtcdOn(t, changed)

		require.Equal(t, refuses, f.Restart.Verdict)
		require.Contains(t, log, "crc mismatch")
		require.Equal(t, changed, contentsOf(t, file))
	})
}

// runRealEtcdOn starts Debian's etcd on a data directory that holds only the given segment. It returns
// what etcd logged, and the path of the segment. etcd exits even if it has repaired the segment, because
// the segment's metadata is the name "S1" instead of the IDs of a member and its cluster.
func runRealEtcdOn(t *testing.T, segment []byte) (log, file string) {
	dir := t.TempDir()
	file = filepath.Join(dir, firstSegment)
	require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o700))
	require.NoError(t, os.WriteFile(file, segment, 0o600))

	etcd := testenv.NewReference(t, dir)
	require.Error(t, etcd.Start())
	return etcd.Log(), file
}

func contentsOf(t *testing.T, file string) []byte {
	contents, err := os.ReadFile(file)
	require.NoError(t, err)
	return contents
}
