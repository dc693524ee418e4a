//go:build ignore

// Another solution of lab 6A. `go run ./labs verify` proves that it passes, too.
package mvcc

// generations goes backwards: what it meets first is the open generation, or the last end.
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

// open handles the two simple cases first.
func (ki *keyIndex) open() generation {
	if ki.newest.Main == 0 || ki.newest.Tombstone {
		return generation{}
	}
	if ki.past != nil {
		return ki.past.open
	}
	return generation{created: ki.newest.Main, ver: 1}
}

// put makes the generation that the key has afterwards in one go.
func (ki *keyIndex) put(rev Revision) generation {
	before := ki.open()
	after := generation{created: rev.Main, ver: before.ver + 1}
	if before.ver > 0 {
		after.created = before.created
	}
	ki.append(rev, after)
	return after
}

// newestAt looks at one revision after the other, from the newest on.
func (ki *keyIndex) newestAt(at int64) (Revision, bool) {
	revs := ki.revs()
	for i := len(revs) - 1; i >= 0; i-- {
		if revs[i].Main <= at {
			return revs[i], true
		}
	}
	return Revision{}, false
}

// needs checks whether anything up to the compact revision has replaced the change.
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
