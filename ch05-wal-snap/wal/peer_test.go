//go:build linux

package wal

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protowire"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

// Only one process at a time may use a data directory, whether that process is etcd or this program.
func TestEtcdAndThisPackageLockEachOtherOut(t *testing.T) {
	data := filepath.Join(t.TempDir(), "data")
	dir := filepath.Join(data, "member", "wal")
	etcd := testenv.NewReference(t, data)
	require.NoError(t, etcd.Launch())
	require.Eventually(t, func() bool { return hasLog(plain, dir) }, 20*time.Second, 20*time.Millisecond)
	// For a moment after its creation, etcd's log has no lock.
	var err error
	require.Eventually(t, func() bool {
		_, err = fileutil.TryLockFile(lastSegment(t, dir), os.O_RDWR, 0)
		return err != nil
	}, 20*time.Second, 20*time.Millisecond)
	require.ErrorIs(t, err, fileutil.ErrLocked)
	_, err = plain.Open(dir, walpb.Snapshot{})
	require.ErrorIs(t, err, fileutil.ErrLocked, "etcd should hold the lock")
	require.ErrorContains(t, err, lastSegment(t, dir))
	// Wait until etcd has saved term 2, the term of its first election, so that its log is not empty.
	require.Eventually(t, func() bool {
		c, err := peek(dir)
		return err == nil && c.state.Term >= 2
	}, 20*time.Second, 20*time.Millisecond)
	etcd.Kill()

	w, err := plain.Open(dir, walpb.Snapshot{})
	require.NoError(t, err)
	defer w.Close()
	c, err := readAll(w)
	require.NoError(t, err)
	require.NotEmpty(t, c.ents)

	require.NoError(t, etcd.Launch())
	require.Eventually(t, func() bool { return etcd.ExitStatus() != "" }, 20*time.Second, 20*time.Millisecond,
		"etcd should exit because the test has locked its log")
	require.Contains(t, etcd.Log(), "file already locked", "etcd should report the lock")
}

// The log that etcd wrote is read and extended here, and etcd starts on the result.
func TestEtcdStartsOnALogThatWeExtended(t *testing.T) {
	testenv.Long(t)
	data := filepath.Join(t.TempDir(), "data")
	dir := filepath.Join(data, "member", "wal")
	etcd := testenv.NewReference(t, data)
	require.NoError(t, etcd.Launch())

	// Wait until etcd has committed its cluster version, which is the last thing that it writes at startup.
	require.Eventually(t, func() bool {
		c, err := peek(dir)
		if err != nil || len(c.ents) == 0 {
			return false
		}
		last := c.ents[len(c.ents)-1]
		return c.state.Commit == last.Index && strings.Contains(string(last.Data), "/0/version")
	}, 20*time.Second, 20*time.Millisecond)
	etcd.Kill()

	w, err := plain.Open(dir, walpb.Snapshot{})
	require.NoError(t, err)
	c, err := readAll(w)
	require.NoError(t, err)
	last := c.ents[len(c.ents)-1]
	// Forty puts of 1.7 MB fill a segment and begin the next.
	for i := range uint64(40) {
		data := putX(bytes.Repeat([]byte{'v'}, 1_700_000))
		put := raftpb.Entry{Index: last.Index + 1 + i, Term: last.Term, Data: data}
		c.state.Commit = put.Index
		require.NoError(t, w.Save(c.state, []raftpb.Entry{put}))
	}
	require.NoError(t, w.Close())
	names, err := readWalNames(quiet, fileutil.OS, dir)
	require.NoError(t, err)
	require.Len(t, names, 2)

	require.NoError(t, etcd.Start())
	etcd.Kill()
	require.NotContains(t, etcd.Log(), "panic")
	after, err := reopen(dir)
	require.NoError(t, err, etcd.Log())
	require.Greater(t, after.state.Term, last.Term, "etcd was elected in a new term on our log\n%s", etcd.Log())
	require.Greater(t, len(after.ents), len(c.ents)+40) // As the new leader, etcd has added an entry.
}

// putX returns the protobuf encoding of an InternalRaftRequest with ID 1 that puts value under key "x".
func putX(value []byte) []byte {
	put := protowire.AppendString(protowire.AppendTag(nil, 1, protowire.BytesType), "x")
	put = protowire.AppendBytes(protowire.AppendTag(put, 2, protowire.BytesType), value)
	b := protowire.AppendBytes(protowire.AppendTag(nil, 4, protowire.BytesType), put)
	return protowire.AppendBytes(protowire.AppendTag(b, 100, protowire.BytesType), []byte{0x08, 1})
}
