package backend

import (
	"math"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// keepBlocks opens a file that is about to lose its name, so that bbolt's Close does not free all
// its blocks at once: with 1 GB on ext4, that stops the syncs of the log for 300 ms. free gives
// them back in pieces. It changes nothing if the file still has a name, or is open elsewhere.
func keepBlocks(path string) (free func()) {
	const piece = 1 << 20
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return func() {}
	}
	return func() {
		defer f.Close()
		var stat unix.Stat_t
		if unix.Fstat(int(f.Fd()), &stat) != nil || stat.Nlink > 0 {
			return
		}
		if _, err := unix.FcntlInt(f.Fd(), unix.F_SETLEASE, unix.F_WRLCK); err != nil {
			return // only the one user of a file gets this lease
		}
		for size := stat.Size - piece; size > 0; size -= piece {
			start := time.Now()
			_ = f.Truncate(size) // Close frees what is left
			time.Sleep(time.Since(start))
		}
	}
}

// freeBytes returns the space that is left on the disk of path.
func freeBytes(path string) int64 {
	var fs unix.Statfs_t
	if unix.Statfs(path, &fs) != nil || fs.Blocks == 0 { // not known
		return math.MaxInt64
	}
	return int64(min(fs.Bavail*uint64(fs.Bsize), math.MaxInt64))
}
