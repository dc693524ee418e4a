package wal

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

var quiet = slog.New(slog.DiscardHandler)

var member = []byte("member 1 of cluster 7")

// entry returns a small entry whose data names its index and term.
func entry(index, term uint64) raftpb.Entry {
	return raftpb.Entry{Index: index, Term: term, Data: fmt.Appendf(nil, "put k%d in term %d", index, term)}
}

// bigEntry returns an entry of at least size bytes, without zeros.
func bigEntry(index, term uint64, size int) raftpb.Entry {
	return raftpb.Entry{Index: index, Term: term, Data: bytes.Repeat([]byte{byte('a' + index%26)}, size)}
}

// state returns a HardState with the given term, vote and commit index.
func state(term, vote, commit uint64) raftpb.HardState {
	return raftpb.HardState{Term: term, Vote: vote, Commit: commit}
}

// on returns a Config for the given disk. A nil disk means the real file system.
func on(disk fileutil.FS, segmentBytes int64) Config {
	return Config{Logger: quiet, FS: disk, SegmentBytes: segmentBytes}
}

// plain uses the real file system and the default segment size.
var plain = Config{Logger: quiet}

// fast uses the real file system, but does not sync.
var fast = on(noSyncFS{fileutil.OS}, 4096)

// newLog creates a log in a fresh directory. Its segments are full at segmentBytes.
func newLog(t testing.TB, segmentBytes int64) *WAL {
	t.Helper()
	w, err := on(nil, segmentBytes).Create(filepath.Join(t.TempDir(), "wal"), member)
	require.NoError(t, err)
	t.Cleanup(func() { w.Close() })
	return w
}

// smallLog writes entries 1 to n, each followed by a HardState, and returns the log's directory.
func smallLog(t testing.TB, n uint64) string {
	t.Helper()
	w := newLog(t, 4096)
	for i := uint64(1); i <= n; i++ {
		require.NoError(t, w.Save(state(1, 1, i-1), []raftpb.Entry{entry(i, 1)}))
	}
	require.NoError(t, w.Close())
	return w.dir
}

// contents is the result of ReadAll.
type contents struct {
	metadata []byte
	state    raftpb.HardState
	ents     []raftpb.Entry
}

func readAll(w *WAL) (contents, error) {
	var c contents
	var err error
	c.metadata, c.state, c.ents, err = w.ReadAll()
	return c, err
}

// reopen opens the log from its beginning, reads it, and closes it.
func reopen(dir string) (contents, error) {
	return reopenOn(fast, dir)
}

func reopenOn(where Config, dir string) (contents, error) {
	return reopenAt(where, dir, walpb.Snapshot{})
}

func reopenAt(where Config, dir string, snap walpb.Snapshot) (contents, error) {
	w, err := where.Open(dir, snap)
	if err != nil {
		return contents{}, err
	}
	c, err := readAll(w)
	return c, errors.Join(err, w.Close())
}

// peek reads the log from its beginning without locks.
func peek(dir string) (contents, error) {
	r, err := OpenForRead(quiet, dir, walpb.Snapshot{})
	if err != nil {
		return contents{}, err
	}
	defer r.Close()
	return readAll(r)
}

// start opens and reads the log as a server does. If the log is torn, it repairs it and tries once
// more.
func start(dir string) (c contents, repaired RepairReport, err error) {
	return startOn(fast, dir)
}

func startOn(where Config, dir string) (c contents, repaired RepairReport, err error) {
	c, err = reopenOn(where, dir)
	if !errors.Is(err, ErrTorn) {
		return c, RepairReport{}, err
	}
	repaired, err = where.Repair(dir)
	if err != nil {
		return contents{}, repaired, err
	}
	c, err = reopenOn(where, dir)
	return c, repaired, err
}

func indexes(ents []raftpb.Entry) (all []uint64) {
	for _, e := range ents {
		all = append(all, e.Index)
	}
	return all
}

// lastSegment returns the path of the last segment in dir.
func lastSegment(t testing.TB, dir string) string {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(dir, "*"+segmentSuffix))
	require.NoError(t, err)
	require.NotEmpty(t, paths)
	return paths[len(paths)-1]
}

// locate returns the locations of all readable records.
func locate(t testing.TB, dir string) (all []Location) {
	t.Helper()
	require.NoError(t, Scan(quiet, dir, func(l Location, _ walpb.Record) error { all = append(all, l); return nil }))
	return all
}

func readFile(t testing.TB, path string) []byte {
	t.Helper()
	b, err := os.ReadFile(path)
	require.NoError(t, err)
	return b
}
