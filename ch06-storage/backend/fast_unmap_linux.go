package backend

import (
	bolt "go.etcd.io/bbolt"
	"golang.org/x/sys/unix"
)

// unmapPages removes the database file's pages from the process's resident memory. The pages stay in
// the operating system's cache, and are mapped again when they are next read. The transaction tx must
// still be open, because otherwise bbolt might move its memory map.
func unmapPages(tx *bolt.Tx) {
	// An error is harmless, since the pages simply stay resident.
	_, _, _ = unix.Syscall(unix.SYS_MADVISE, tx.DB().Info().Data, uintptr(tx.Size()), unix.MADV_DONTNEED)
}
