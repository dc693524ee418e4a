// Package simdisk provides an in-memory file system that fails in the ways that real ones do. It can
// lose unsynced data, tear sectors, forget file names, fail to sync, and run out of space. It
// implements fileutil.FS, so the log and the snapshots run on it unchanged. A seed determines the
// outcome of every fault.
//
// # Cache and disk
//
// Every file and directory has two versions: the one in the operating system's cache, which
// processes see, and the one on disk. A change goes to the cache, and is called pending until a
// sync copies it to the disk. Writes and length changes are pending until Sync or Datasync is
// called on the file. Creating, renaming or removing a name is pending until SyncDir is called on
// its directory.
//
// Stop simulates a crash, after which all calls fail. There are two ways to continue. Restart assumes
// that only the processes died, so old handles and locks are gone but the cache is intact. PowerCut
// assumes that the machine lost power, so only some of the pending changes survive. A [Loss] value
// selects whether a file's writes survive in order or sector by sector. Pending name changes always
// survive independently of one another. A part of a file that did not survive reads as zeros, or as
// its older contents.
//
// # Injecting faults
//
// The function passed to [Disk.SetBefore] runs before every call that opens, changes or syncs
// something. It can sleep to simulate a slow disk, stop the disk, or return an error. If it makes a
// sync fail, the disk behaves like Linux: some of the pending sectors are written, all of them are
// marked as clean, and the next sync succeeds. A program that trusts that second sync loses data in
// a power failure.
//
// # Determinism
//
// Each sector and each name gets its own random numbers, derived from the seed, the path and a
// counter. A file that another goroutine creates at an unpredictable moment, such as the log's next
// segment, therefore does not affect what happens to other files.
//
// Start reading with disk.go. Then file.go and content.go keep track of pending writes, directory.go
// does the same for names, and powercut.go decides what survives.
package simdisk
