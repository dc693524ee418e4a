package v2store

import (
	"path"
	"strings"
)

// descend follows a clean path from the root as far as the path exists. It returns the last node
// reached and the rest of the path, which is empty if the whole path exists.
func (s *store) descend(nodePath string) (n *node, rest string) {
	n = s.Root
	for rest = nodePath[1:]; rest != ""; {
		name, below, _ := strings.Cut(rest, "/")
		child := n.Children[name] // always nil if n is a file
		if child == nil {
			return n, rest
		}
		n, rest = child, below
	}
	return n, ""
}

// internalGet returns the node at a clean path. If it fails, the error's Cause is the shortest
// prefix of the path that either does not exist, or is a file where a directory is needed.
func (s *store) internalGet(nodePath string) (*node, error) {
	n, rest := s.descend(nodePath)
	switch {
	case rest == "":
		return n, nil
	case !n.isDir():
		return nil, NewError(EcodeNotDir, n.Path, s.CurrentIndex)
	}
	missing, _, _ := strings.Cut(rest, "/")
	return nil, NewError(EcodeKeyNotFound, path.Join(n.Path, missing), s.CurrentIndex)
}

// findWritable is like internalGet, but rejects the root and the predefined top-level directories
// (the namespaces), which cannot be modified.
func (s *store) findWritable(nodePath string) (*node, error) {
	if s.readonlySet[nodePath] {
		return nil, NewError(EcodeRootROnly, "/", s.CurrentIndex)
	}
	return s.internalGet(nodePath)
}

// makeDirs creates the missing ancestors of nodePath, and returns nodePath's parent. It starts at n,
// the deepest ancestor that exists. The last argument is the part of nodePath after n. The new
// directories' paths are substrings of nodePath, because separate copies could take gigabytes for a
// single very deep path.
func (s *store) makeDirs(n *node, nodePath, below string) *node {
	for {
		_, rest, more := strings.Cut(below, "/")
		if !more {
			return n
		}
		dir := newDir(nodePath[:len(nodePath)-len(rest)-1], s.CurrentIndex+1, n, Permanent)
		n.add(dir)
		n, below = dir, rest
	}
}

func clean(nodePath string) string {
	if !strings.HasPrefix(nodePath, "/") {
		nodePath = "/" + nodePath
	}
	return path.Clean(nodePath)
}

// isBelow reports whether the clean path nodePath is a descendant of dir.
func isBelow(nodePath, dir string) bool {
	return len(nodePath) > len(dir) && strings.HasPrefix(nodePath, dir) &&
		(dir == "/" || nodePath[len(dir)] == '/')
}

// isHidden reports whether nodePath is omitted from a listing of dir, which is the case if any element
// of nodePath after dir begins with an underscore. nodePath must be dir itself or a descendant of dir.
func isHidden(nodePath, dir string) bool {
	return strings.Contains(path.Join("/", nodePath[len(dir):]), "/_")
}
