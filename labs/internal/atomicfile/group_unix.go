//go:build unix

package atomicfile

import (
	"io/fs"
	"syscall"
)

// groupOf returns the ID of a file's group.
func groupOf(info fs.FileInfo) int { return int(info.Sys().(*syscall.Stat_t).Gid) }
