//go:build !linux

package atomicfile

import (
	"io/fs"
	"os"
)

// setACL copies no ACL on this system. It reports whether a file may take the group's bits of the original's mode.
func setACL(_ *os.File, _ string, sameGroup bool, _ fs.FileMode) bool { return sameGroup }
