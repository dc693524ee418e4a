//go:build ignore

// This is an alternative solution to lab 6A, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package mvcc

import "slices"

// add makes rev the key's newest revision, and returns its generation. This version creates a new
// generation with rev already in it.
func (ki *keyIndex) add(rev Revision) *generation {
	if ki.isLive() {
		open := ki.lastGeneration()
		open.revs = append(open.revs, rev)
	} else {
		ki.generations = append(ki.generations, generation{revs: []Revision{rev}})
	}
	ki.setModified(rev)
	return ki.lastGeneration()
}

// put records a put at rev, and returns the create revision and the version. This version computes them
// before it adds the revision.
func (ki *keyIndex) put(rev Revision) (created, ver int64) {
	created, ver = rev.Main, 1
	if ki.isLive() {
		open := ki.lastGeneration()
		created, ver = open.created, open.ver+1
	}
	g := ki.add(rev)
	g.created, g.ver = created, ver
	return created, ver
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
