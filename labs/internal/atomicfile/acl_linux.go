package atomicfile

import (
	"fmt"
	"io/fs"
	"os"
	"slices"
	"syscall"
)

// Linux keeps a file's ACL in an extended attribute. After a header of 4 bytes, each entry has 8 bytes. The first of
// them is the entry's tag, and the third holds its rights. See linux/posix_acl_xattr.h.
const (
	aclAttribute = "system.posix_acl_access"
	aclGroupTag  = 4 // marks the entry for the file's own group
)

// setACL gives f the ACL of original, if there is one and both have the same group. Otherwise f keeps any ACL that it
// has inherited from its folder, in which a different group gets at most the rights of others.
//
// It reports whether f may take the group's bits of the original's mode. In a file with an ACL, those bits are the
// limit for all users and groups that the ACL names. In any other file, they are the rights of its group.
func setACL(f *os.File, original string, sameGroup bool, others fs.FileMode) bool {
	// Package syscall has these calls only for paths. Unlike f's name, this path cannot be replaced by a link.
	target := fmt.Sprint("/proc/self/fd/", f.Fd())
	source := original
	if !sameGroup {
		source = target
	}

	acl := make([]byte, 64<<10) // no attribute is larger
	size, err := syscall.Getxattr(source, aclAttribute, acl)
	if err != nil {
		return sameGroup
	}

	for entry := range slices.Chunk(acl[4:size], 8) {
		if !sameGroup && entry[0] == aclGroupTag {
			entry[2] &= byte(others)
		}
	}
	return syscall.Setxattr(target, aclAttribute, acl[:size], 0) == nil
}
