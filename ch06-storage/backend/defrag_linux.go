package backend

import (
	"math"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// keepBlocks opens a file that is about to be replaced, to keep the file's disk blocks allocated after
// bbolt closes the file. Otherwise the kernel would free all the blocks at once. For a 1 GB file on
// ext4, that stalls syncs of the write-ahead log for 300 ms.
//
// The returned function shrinks the file gradually and then closes it. If the file still has a name or
// is open elsewhere, the function leaves the contents alone.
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
			return // the kernel grants a write lease only if nobody else has the file open
		}

		for size := stat.Size - piece; size > 0; size -= piece {
			start := time.Now()
			_ = f.Truncate(size)          // if this fails, Close frees the rest
			time.Sleep(time.Since(start)) // leave half of the disk's time to others
		}
	}
}

// freeBytes returns the free space on the file system that holds path, or math.MaxInt64 if that is
// unknown.
func freeBytes(path string) int64 {
	var fs unix.Statfs_t
	if unix.Statfs(path, &fs) != nil || fs.Blocks == 0 {
		return math.MaxInt64
	}
	return int64(min(fs.Bavail*uint64(fs.Bsize), math.MaxInt64))
}
