//go:build ignore

// This is an alternative solution to lab 6A, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package mvcc

// generations splits the revisions from newest to oldest, so it finds the last generation first.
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

// open first handles a key that does not exist, and then looks at whether the key has a past.
func (ki *keyIndex) open() generation {
	if ki.newest.Main == 0 || ki.newest.Tombstone {
		return generation{}
	}
	if ki.past != nil {
		return ki.past.open
	}
	return generation{created: ki.newest.Main, ver: 1}
}

// put computes the key's new generation from the open one, and then records the revision.
func (ki *keyIndex) put(rev Revision) generation {
	before := ki.open()
	after := generation{created: rev.Main, ver: before.ver + 1}
	if before.ver > 0 {
		after.created = before.created
	}
	ki.append(rev, after)
	return after
}

// newestAt does a linear search, starting at the newest revision.
func (ki *keyIndex) newestAt(at int64) (Revision, bool) {
	revs := ki.revs()
	for i := len(revs) - 1; i >= 0; i-- {
		if revs[i].Main <= at {
			return revs[i], true
		}
	}
	return Revision{}, false
}

// needs keeps a change below the compact revision only if it is a put that no other change up to that
// revision has superseded.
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
