package wal

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

const unprivilegedUID = 65534

// asChild runs the calling test again in a child process. In the child, it calls restrict to lower the
// process's privileges or limits, and returns true. In the parent, it returns false.
func asChild(t *testing.T, dir string, restrict func() error) bool {
	if os.Getenv("WAL_TEST_DIR") != "" {
		require.NoError(t, restrict())
		return true
	}
	cmd := exec.Command(os.Args[0], "-test.run=^"+strings.ReplaceAll(t.Name(), "/", "$/^")+"$", "-test.v")
	cmd.Env = append(os.Environ(), "WAL_TEST_DIR="+dir)
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, string(out))
	require.Contains(t, string(out), "--- PASS: "+t.Name(), "the test should pass in the child process")
	return false
}

func childDir(t *testing.T) string {
	if dir := os.Getenv("WAL_TEST_DIR"); dir != "" {
		return dir
	}
	// t.TempDir would not work here, because other users cannot enter that directory.
	dir, err := os.MkdirTemp("", "wal-obstacle-")
	require.NoError(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	return filepath.Join(dir, "wal")
}

// dropPrivileges changes to an unprivileged user, because root may do everything. On Linux this
// affects all threads of the process.
func dropPrivileges() error {
	if os.Geteuid() != 0 {
		return nil
	}
	if err := syscall.Setgroups(nil); err != nil {
		return err
	}
	if err := syscall.Setgid(unprivilegedUID); err != nil {
		return err
	}
	return syscall.Setuid(unprivilegedUID)
}

// The member was started as the wrong user and cannot access the log. Each error must name the path. The parent
// process creates the log and removes the permissions. Then asChild runs the test again in an unprivileged child
// process, and returns true only there.
func TestPermissionErrorsNameThePath(t *testing.T) {
	dir := childDir(t)
	if os.Getenv("WAL_TEST_DIR") == "" {
		w, err := Create(quiet, dir, member)
		require.NoError(t, err)
		require.NoError(t, w.Save(state(1, 1, 0), []raftpb.Entry{entry(1, 1)}))
		require.NoError(t, w.Close())
		require.NoError(t, os.Chmod(lastSegment(t, dir), 0))
		require.NoError(t, os.Chmod(dir, 0o555))
		require.NoError(t, os.Chmod(filepath.Dir(dir), 0o555))
		defer os.Chmod(filepath.Dir(dir), 0o700)
		defer os.Chmod(dir, 0o700)
	}
	if !asChild(t, dir, dropPrivileges) {
		return
	}
	_, opened := plain.Open(dir, walpb.Snapshot{})
	_, repaired := plain.Repair(dir)
	_, read := OpenForRead(quiet, dir, walpb.Snapshot{})
	_, created := Create(quiet, filepath.Join(filepath.Dir(dir), "other"), member)
	for what, err := range map[string]error{
		"Open": opened, "Repair": repaired, "OpenForRead": read, "Create": created,
	} {
		require.ErrorIs(t, err, os.ErrPermission, what)
		require.ErrorContains(t, err, filepath.Dir(dir), what)
	}
}

// A limit on file sizes prevents the first segment from being preallocated, so no log may be created. With
// smaller segments Create succeeds, but a Save that exceeds the limit fails, and the next start repairs the
// partial record.
func TestNoSpaceForASegment(t *testing.T) {
	dir := childDir(t)
	limit := func() error {
		return syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Cur: 1 << 20, Max: 1 << 20})
	}
	if !asChild(t, dir, limit) {
		return
	}
	_, err := Create(quiet, dir, member)
	require.ErrorIs(t, err, syscall.EFBIG)
	require.ErrorContains(t, err, dir)
	require.False(t, hasLog(plain, dir))
	w, err := on(nil, 1<<19).Create(dir, member) // small segments fit
	require.NoError(t, err)
	require.NoError(t, w.Save(state(1, 1, 0), []raftpb.Entry{entry(1, 1)}))
	err = w.Save(raftpb.HardState{}, []raftpb.Entry{bigEntry(2, 1, 2<<20)})
	require.ErrorIs(t, err, syscall.EFBIG, "a Save that exceeds the limit should fail")
	w.Close()
	c, repaired, err := start(dir)
	require.NoError(t, err)
	require.True(t, repaired.Repaired, "the partly written record should have been repaired")
	require.Equal(t, []uint64{1}, indexes(c.ents))
}
