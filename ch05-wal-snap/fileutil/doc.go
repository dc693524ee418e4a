// Package fileutil provides portable versions of the file operations that the write-ahead log and the
// snapshots depend on.
//
// Locking a file keeps other processes from using it. Preallocating it reserves its disk blocks, so
// that a full disk is noticed early and a sync does not have to update the file's size. Syncing it
// makes its contents survive a power failure. That does not cover the file's name, which is durable
// only once the directory has been synced too. Purging deletes the oldest files of a series.
//
// Each operating system has its own calls for these operations:
//
//	operation             Linux                macOS               Windows
//	lock                  OFD lock             flock               LockFileEx
//	preallocate           fallocate            F_PREALLOCATE       set the end of the file
//	sync data only        fdatasync            F_FULLFSYNC         FlushFileBuffers
//	sync a directory      fsync                F_FULLFSYNC         not needed (NTFS journals names)
//
// A lock belongs to the open file rather than to the process, so two handles in one process exclude
// each other just as two processes do. Purging relies on this to detect files that are still in use.
//
// The interfaces that callers use are in fs.go, and the operations are in file.go, dir.go and
// purge.go. The remaining files contain the system calls for each platform.
package fileutil
