//go:build ignore

// This is an alternative solution to lab 6A, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package mvcc

import "slices"

// put records a put at rev, and returns the create revision and the version. This version counts the put
// before it records it.
func (ki *keyIndex) put(rev Revision) (created, ver int64) {
	if ki.isLive() {
		ki.lastGeneration().ver++
	} else {
		ki.generations = append(ki.generations, generation{created: rev.Main, ver: 1})
	}
	ki.add(rev)
	return ki.lastGeneration().created, ki.lastGeneration().ver
}

// findGeneration returns the newest generation that had begun by revision at, or nil. This version
// searches backward from the newest generation.
func (ki *keyIndex) findGeneration(at int64) *generation {
	for n, g := range slices.Backward(ki.generations) {
		if g.revs[0].Main <= at {
			return &ki.generations[n]
		}
	}
	return nil
}

// newestAt returns g's newest change at or before revision at. This version looks at every change.
func (g *generation) newestAt(at int64) Revision {
	var newest Revision
	for _, rev := range g.revs {
		if rev.Main <= at {
			newest = rev
		}
	}
	return newest
}

// needs reports whether a compaction at compactRev must keep the change rev. This version does not use get.
func (ki *keyIndex) needs(rev Revision, compactRev int64) bool {
	switch {
	case rev.Main >= compactRev:
		return true
	case rev.Tombstone:
		return false
	}
	return ki.findGeneration(compactRev).newestAt(compactRev) == rev
}
