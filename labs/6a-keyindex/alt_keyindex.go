//go:build ignore

// This is an alternative solution to lab 6A, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package mvcc

// generations splits the key's revisions into generations, each of which runs from the key's creation to
// its deletion, if any. This version works backward from the newest revision.
func (ki *keyIndex) generations() [][]Revision {
	var all [][]Revision
	revs := ki.revs()
	for end := len(revs); end > 0; {
		begin := end - 1
		for begin > 0 && !revs[begin-1].Tombstone {
			begin--
		}
		all = append([][]Revision{revs[begin:end]}, all...)
		end = begin
	}
	return all
}

// open returns the key's current generation, or the zero value if the key does not exist. This version
// handles a missing key first, and only then looks at ki.past.
func (ki *keyIndex) open() generation {
	if ki.newest.Main == 0 || ki.newest.Tombstone {
		return generation{}
	}
	if ki.past != nil {
		return ki.past.open
	}
	return generation{created: ki.newest.Main, ver: 1}
}

// put records a write of the key at rev, and returns the updated generation. This version computes that
// generation from the current one before it records the revision.
func (ki *keyIndex) put(rev Revision) generation {
	before := ki.open()
	after := generation{created: rev.Main, ver: before.ver + 1}
	if before.ver > 0 {
		after.created = before.created
	}
	ki.append(rev, after)
	return after
}

// newestAt returns the key's newest change at or before revision at, and reports whether there is one.
// This version does a linear search, starting at the newest change.
func (ki *keyIndex) newestAt(at int64) (Revision, bool) {
	revs := ki.revs()
	for i := len(revs) - 1; i >= 0; i-- {
		if revs[i].Main <= at {
			return revs[i], true
		}
	}
	return Revision{}, false
}

// needs reports whether a compaction at compactRev must keep the change rev. A change before compactRev
// is kept only if it is a put that no later change up to compactRev has superseded.
func (ki *keyIndex) needs(rev Revision, compactRev int64) bool {
	if rev.Main < compactRev && rev.Tombstone {
		return false
	}
	for _, other := range ki.revs() {
		if other.Compare(rev) > 0 && other.Main <= compactRev && rev.Main < compactRev {
			return false
		}
	}
	return true
}
