package backend_test

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"math/rand/v2"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch06-storage/backend"
)

// limitFiles limits the size of files that this process writes, like a full disk.
func limitFiles(size int64) {
	signal.Ignore(syscall.SIGXFSZ) // so that a write fails, as on a full disk
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_FSIZE, &limit); err != nil {
		panic(err)
	}
	limit.Cur = uint64(size)
	if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &limit); err != nil {
		panic(err)
	}
}

// When the disk is full, the changes in memory cannot be committed, so the process must report the
// problem and exit. The file keeps what was committed earlier. Once there is space again, a new process
// applies the rest of the log.
func TestFullDiskCrashesTheProcess(t *testing.T) {
	if os.Getpagesize() > 16<<10 {
		t.Skip("six pages of this size would hold the whole log")
	}
	run := crashRun{t: t, seed: 3, random: rand.New(rand.NewPCG(3, 1))}
	path := filepath.Join(t.TempDir(), "db")

	// The child process applies a log of crashEntries entries, but its files cannot exceed six pages.
	command, err := json.Marshal(crashCommand{Path: path, Seed: run.seed, Disk: 6 * int64(os.Getpagesize())})
	require.NoError(t, err)
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), crashCommandVariable+"="+string(command))
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	require.Error(t, cmd.Run())
	require.Regexp(t, "^panic: backend: commit of ", stderr.String(), "the panic names the disk")
	require.NotContains(t, stderr.String(), "tx closed", "the panic names the disk, not later errors")
	require.Contains(t, stderr.String(), "file too large")
	require.Contains(t, stderr.String(), "free some space or repair the disk and restart")

	// run.check compares the file with the log, and returns the index of the last applied entry.
	index := run.check(path)
	require.Less(t, index, uint64(crashEntries))
	require.Positive(t, index)
	run.process(path, 0, 0) // This process has no size limit and is not killed.
	require.EqualValues(t, crashEntries, run.check(path))
}

// If the copy does not fit on the disk, it is removed and the old file stays in use. A child process applies a
// log of crashEntries entries, limits its files to 12 KiB, and prints the result of Defrag. Afterward, the file
// must still hold all those entries.
func TestNoSpaceForADefragmentation(t *testing.T) {
	path := filepath.Join(t.TempDir(), "db")
	command, err := json.Marshal(crashCommand{Path: path, Seed: 3, DefragIn: 12 << 10})
	require.NoError(t, err)
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), crashCommandVariable+"="+string(command))
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, string(out))
	require.Contains(t, string(out), "failed, the file is unchanged")
	require.Contains(t, string(out), "file too large")
	files, err := os.ReadDir(filepath.Dir(path))
	require.NoError(t, err)
	require.Len(t, files, 1, "the copy is removed")
	run := crashRun{t: t, seed: 3, random: rand.New(rand.NewPCG(3, 1))}
	require.EqualValues(t, crashEntries, run.check(path))
}

// A new file stays empty if the disk is full. The error must name the cause instead of calling the file damaged.
func TestAFullDiskIsNotMistakenForDamage(t *testing.T) {
	path := filepath.Join(t.TempDir(), "db")
	require.NoError(t, os.Symlink("/dev/full", path))
	_, err := backend.Open(backend.Config{Path: path, Logger: slog.New(slog.DiscardHandler)})
	require.ErrorIs(t, err, syscall.ENOSPC)
}

// asUnprivilegedUser calls fn without the rights of root.
func asUnprivilegedUser(t *testing.T, fn func()) {
	if os.Geteuid() != 0 {
		fn()
		return
	}
	const unprivilegedUID = 65534
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	setUser := func(id uintptr) {
		// The system call affects only the current thread.
		_, _, errno := syscall.RawSyscall(syscall.SYS_SETFSUID, id, 0, 0)
		require.Zero(t, errno)
	}
	setUser(unprivilegedUID)
	defer setUser(0)
	fn()
}

// Open refuses a file that it may not write, explains why, and leaves the file unchanged.
func TestAReadOnlyFileIsRefused(t *testing.T) {
	dir, err := os.MkdirTemp("", "backend") // a directory that others can enter
	require.NoError(t, err)
	defer os.RemoveAll(dir)
	path := filepath.Join(dir, "db")
	s := openCrashStore(t, path)
	s.apply(1, crashEntry{kind: "put", ops: []crashOp{{key: "a", value: "1"}}}, true)
	s.close()
	before, err := os.ReadFile(path)
	require.NoError(t, err)

	// Nobody may create a file in the directory, not even its owner.
	require.NoError(t, os.Chmod(dir, 0o555))
	defer func() { require.NoError(t, os.Chmod(dir, 0o700)) }()

	for _, c := range []struct {
		name string
		path string
		mode os.FileMode
		want string
	}{
		{"read-only file", path, 0o444, "open " + path + ": permission denied"},
		{"unreadable file", path, 0, "open " + path + ": permission denied"},
		{"file cannot be created", filepath.Join(dir, "new"), 0o444, "permission denied"},
	} {
		t.Run(c.name, func(t *testing.T) {
			require.NoError(t, os.Chmod(path, c.mode))
			asUnprivilegedUser(t, func() {
				_, err := backend.Open(backend.Config{Path: c.path, Logger: slog.New(slog.DiscardHandler)})
				require.ErrorIs(t, err, os.ErrPermission)
				require.ErrorContains(t, err, c.want)
			})
			require.NoError(t, os.Chmod(path, 0o600))
			after, err := os.ReadFile(path)
			require.NoError(t, err)
			require.True(t, bytes.Equal(before, after))
			files, err := os.ReadDir(dir)
			require.NoError(t, err)
			require.Len(t, files, 1)
		})
	}
	t.Run("tools can read it", func(t *testing.T) {
		require.NoError(t, os.Chmod(path, 0o444))
		asUnprivilegedUser(t, func() {
			f, err := backend.OpenFile(path, 0)
			require.NoError(t, err)
			require.NoError(t, f.Close())
		})
	})
}
