//go:build unix

package main

import (
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// A member must refuse to start in the directory of a restore that was killed before it finished. To get such a
// directory, the test uses a FIFO as the snapshot file, which blocks the restore when it opens that file.
func TestAMemberRefusesAnUnfinishedRestore(t *testing.T) {
	dir, fifo := filepath.Join(t.TempDir(), "data"), filepath.Join(t.TempDir(), "s.db")
	require.NoError(t, unix.Mkfifo(fifo, 0o600))
	var restoring sync.WaitGroup
	restoring.Go(func() { run([]string{"snapshot", "restore", fifo, "--data-dir", dir}, nil) })
	defer restoring.Wait()
	defer os.WriteFile(fifo, nil, 0) // This unblocks the restore, which then fails.
	isMarked := func() bool {
		_, err := os.Stat(filepath.Join(dir, "unfinished"))
		return err == nil
	}
	require.Eventually(t, isMarked, time.Minute, time.Millisecond)

	_, err := startIn(t, dir)
	require.ErrorContains(t, err, "was not finished")
}
