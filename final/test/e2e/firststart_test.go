package e2e

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
	bolt "go.etcd.io/bbolt"

	"insideetcd/ch01-intro/support/testenv"
)

// firstSegment is the first file of a member's log.
const firstSegment = "member/wal/0000000000000000-0000000000000000.wal"

// TestRegression_J4_KilledAtTheFirstStart kills a member with SIGKILL during its first start, each time just after
// a different file has appeared. The next start must either create the member again or continue with what is there,
// without any help from the operator. See J4 in final/test/REGRESSIONS.md.
func TestRegression_J4_KilledAtTheFirstStart(t *testing.T) {
	own := ours(t)
	nonEmpty := func(info fs.FileInfo) bool { return info.Size() > 0 }
	exists := func(fs.FileInfo) bool { return true }
	for _, moment := range []struct {
		path string
		then func(fs.FileInfo) bool
	}{
		{"member", exists},
		{"member/snap", exists},
		{"member/snap/db", exists},
		{"member/snap/db", nonEmpty},
		{"member/wal.tmp", exists},
		{"member/wal.tmp/" + filepath.Base(firstSegment), nonEmpty},
		{"member/wal", exists},
		{"member/wal/0.tmp", exists},
	} {
		t.Run(moment.path, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "data")
			killWhen(t, own, dir, func() bool {
				info, err := os.Stat(filepath.Join(dir, moment.path))
				return err == nil && moment.then(info)
			})
			requireNewMember(t, own, dir)
		})
	}
}

// killWhen starts binary on dir and kills it when reason returns true. In case that moment is too
// short to be seen, it kills the process at the latest when the spare segment of the log exists.
func killWhen(t *testing.T, binary, dir string, reason func() bool) {
	t.Helper()
	// The advertised URLs are the fixed ones that exchangeOptions uses.
	args := serverArgs(dir, "--advertise-client-urls", "http://127.0.0.1:2379",
		"--initial-advertise-peer-urls", "http://127.0.0.1:2380", "--initial-cluster", "default=http://127.0.0.1:2380")
	p := testenv.Launch(t, &testenv.Process{Binary: binary, Args: args, WorkDir: t.TempDir()})
	late := func() bool {
		_, err := os.Stat(filepath.Join(dir, "member/wal/0.tmp"))
		return err == nil
	}
	for !reason() && !late() {
		if status := p.ExitStatus(); status != "" {
			t.Fatalf("the server exited: %s", status)
		}
		runtime.Gosched()
	}
	p.Kill()
}

// requireNewMember starts the member, puts a key, and requires that it is there after a restart.
func requireNewMember(t *testing.T, binary, dir string) {
	t.Helper()
	s := open(t, binary, dir, Options{FixedIdentity: true})
	require.EqualValues(t, 2, put(t, s, "first", "1"), "J4: a member whose first start failed has no history")
	s.Kill()
	s = open(t, binary, dir, Options{FixedIdentity: true})
	kvs, revision := readAll(t, s)
	require.Len(t, kvs, 1)
	require.EqualValues(t, 2, revision)
	s.Kill()
}

// A power failure during the first start can leave an incomplete database and an incomplete log. With every
// combination of the two, our server must start as a new member. In contrast, etcd 3.4 does not start with an
// incomplete database. See J4 in final/test/REGRESSIONS.md.
func TestRegression_J4_PowerCutAtTheFirstStart(t *testing.T) {
	own := ours(t)
	made := filepath.Join(t.TempDir(), "data")

	// Get a complete first log. It exists once the server prepares 0.tmp, the spare file for the next segment.
	killWhen(t, own, made, func() bool {
		_, err := os.Stat(filepath.Join(made, "member/wal/0.tmp"))
		return err == nil
	})
	log, err := os.ReadFile(filepath.Join(made, firstSegment))
	require.NoError(t, err)
	page := os.Getpagesize()
	db := newDatabase(t)
	torn := func(lost ...int) []byte {
		b := bytes.Clone(db)
		for _, p := range lost {
			clear(b[p*page : (p+1)*page])
		}
		return b
	}
	databases := map[string][]byte{
		"none": nil, "empty": {}, "zeros": torn(0, 1, 2, 3), "no meta": torn(0, 1), "only the last page": torn(0, 1, 2),
		"first page only, cut off": db[:page], "half a page": torn(0)[:page/2],
	}
	logs := map[string]map[string][]byte{
		"no log":              {},
		"unfinished log":      {"member/wal.tmp/" + filepath.Base(firstSegment): log[:40]},
		"log not renamed yet": {"member/wal.tmp/" + filepath.Base(firstSegment): log},
	}
	for dbName, db := range databases {
		for logName, files := range logs {
			t.Run(dbName+", "+logName, func(t *testing.T) {
				t.Parallel()
				dir := filepath.Join(t.TempDir(), "data")
				if db != nil {
					writeFile(t, dir, "member/snap/db", db)
				}
				for name, b := range files {
					writeFile(t, dir, name, b)
				}
				requireNewMember(t, own, dir)
			})
		}
	}
}

func writeFile(t *testing.T, dir, name string, b []byte) {
	t.Helper()
	path := filepath.Join(dir, filepath.FromSlash(name))
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
	require.NoError(t, os.WriteFile(path, b, 0o600))
}

// newDatabase returns an empty bbolt database: two meta pages, a list of free pages and an empty
// leaf.
func newDatabase(t *testing.T) []byte {
	t.Helper()
	path := filepath.Join(t.TempDir(), "db")
	db, err := bolt.Open(path, 0o600, nil)
	require.NoError(t, err)
	require.NoError(t, db.Close())
	b, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Len(t, b, 4*os.Getpagesize())
	return b
}
