//go:build !unix

package atomicfile

import "io/fs"

// groupOf returns -1, which means no change to [os.Chown], because only Unix has such groups.
func groupOf(fs.FileInfo) int { return -1 }
