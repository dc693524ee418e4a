package atomicfile

import (
	"io/fs"
	"os"
)

// copyPermissions gives the new file or folder f the group, the ACL and the mode of original, which info describes.
// It needs no access to original. The caller must have created f as private to its owner. The mode comes last, so
// that nobody can open f under permissions that are only partly set.
//
// Errors are ignored, because some file systems have no permissions, and users can only choose a group that they are
// in. If the rights of the original's group would go to other people, f's group gets no more than all others have.
func copyPermissions(f *os.File, original string, info fs.FileInfo) {
	_ = f.Chown(-1, groupOf(info))
	current, err := f.Stat()
	sameGroup := err == nil && groupOf(current) == groupOf(info)

	mode := info.Mode()
	others := mode & 0o007
	if !setACL(f, original, sameGroup, others) {
		deniedToOthers := 0o007 &^ others
		mode &^= deniedToOthers << 3
	}
	_ = f.Chmod(mode)
}
