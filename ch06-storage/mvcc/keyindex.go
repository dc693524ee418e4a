package mvcc

import (
	"fmt"
	"slices"
	"sort"
)

// generation is what the next record of a key needs to know about its open generation, the one
// without a tombstone.
type generation struct {
	created int64 // main revision of its first put
	ver     int64 // number of puts
}

// keyIndex is the history of one key: the revisions of its changes, oldest first, and the open
// generation. Other generations need no structure: they end at a tombstone.
//
// One example. Key "k" is put by transactions 2 and 4, deleted by 5, put by 8, deleted and put
// again within transaction 9, deleted by 11:
//
//	revs: 2.0 4.0 5.0†   8.0 9.0†   9.1 11.0†   open: none
//	      └ generation ┘ └─ gen. ─┘ └─ gen. ─┘
//
// A read uses the newest revision whose main part is not above the requested one:
//
//	at 1: none      at 3: 2.0      at 5: 5.0†, so none      at 9: 9.1      at 20: none
//
// A compaction at C removes every revision that no read or watch from C on can need:
//
//	C = 3:  (all stay: 2.0 is what a read at 3 gets)
//	C = 4:  removes 2.0
//	C = 5:  removes 2.0 4.0            5.0† stays: it is an event of revision 5
//	C = 6:  removes 2.0 4.0 5.0†       nothing is left of the first generation
//	C = 9:  removes … 8.0              9.0† and 9.1 stay
//	C = 11: removes … 9.1              11.0† stays, until C = 12 removes it, and the key
//
// Most keys of most stores are put once. So the newest revision, which nearly every read needs,
// is in the keyIndex itself; everything else is in past, which most keys do not have. A key that
// was put once takes 24 bytes besides its name.
//
// Invariants, checked where the history grows and shrinks:
//  1. The revisions are strictly ascending.
//  2. The first revision, and each after a tombstone, is a put or, if a compaction has removed
//     the puts before it, a tombstone.
//  3. A generation is open if and only if the last revision is a put.
//  4. A key in the key index has at least one revision: newest is not zero.
//  5. past is nil if there are no older revisions and the open generation, if any, began with
//     newest.
type keyIndex struct {
	newest Revision
	past   *keyPast
}

// keyPast has the older revisions of a key.
type keyPast struct {
	open  generation // valid if the newest revision is a put
	older []Revision // all revisions but the newest, oldest first
}

// open returns the open generation, the zero value if there is none.
func (ki *keyIndex) open() generation {
	switch {
	case !ki.isLive():
		return generation{}
	case ki.past == nil:
		return generation{created: ki.newest.Main, ver: 1}
	}
	return ki.past.open
}

// isLive reports whether the key exists after all its changes.
func (ki *keyIndex) isLive() bool { return ki.newest.Main != 0 && !ki.newest.Tombstone }

// put adds a put at rev and returns its generation.
func (ki *keyIndex) put(rev Revision) generation {
	open := ki.open()
	if open.ver == 0 {
		open.created = rev.Main
	}
	open.ver++
	ki.append(rev, open)
	return open
}

// tombstone adds a deletion at rev, which ends the open generation.
func (ki *keyIndex) tombstone(rev Revision) {
	if !ki.isLive() {
		panic(fmt.Sprintf("mvcc: deletion at %v of a key that does not exist: %v", rev, ki.revs()))
	}
	ki.append(rev, generation{})
}

// append adds a revision; open is the open generation afterwards.
func (ki *keyIndex) append(rev Revision, open generation) {
	switch {
	case ki.newest.Main == 0 && (rev.Tombstone || open == generation{rev.Main, 1}):
		ki.newest = rev // newest says everything
		return
	case ki.past == nil:
		ki.past = new(keyPast)
	}
	if ki.newest.Main != 0 {
		if ki.newest.Compare(rev) >= 0 {
			panic(fmt.Sprintf("mvcc: revision %v does not come after %v (invariant 1)", rev, ki.newest))
		}
		ki.past.older = append(ki.past.older, ki.newest)
	}
	ki.newest = rev
	ki.past.open = open
}

// undo removes the newest change; before is the generation that was open before it.
func (ki *keyIndex) undo(before generation) {
	if ki.past == nil || len(ki.past.older) == 0 {
		*ki = keyIndex{}
		return
	}
	n := len(ki.past.older) - 1
	ki.newest = ki.past.older[n]
	ki.past.older = ki.past.older[:n]
	ki.past.open = before
	ki.dropEmptyPast()
}

// dropEmptyPast establishes invariant 5.
func (ki *keyIndex) dropEmptyPast() {
	if len(ki.past.older) > 0 {
		return
	}
	ki.past.older = nil
	if !ki.isLive() || ki.past.open == (generation{ki.newest.Main, 1}) {
		ki.past = nil
	}
}

// revs returns all revisions, oldest first.
func (ki *keyIndex) revs() []Revision {
	switch {
	case ki.newest.Main == 0:
		return nil
	case ki.past == nil:
		return []Revision{ki.newest}
	}
	return append(slices.Clone(ki.past.older), ki.newest)
}

// newestAt returns the newest revision whose main part is at most at, even if it is a tombstone.
func (ki *keyIndex) newestAt(at int64) (Revision, bool) {
	if ki.newest.Main <= at { // most reads need the last one
		return ki.newest, ki.newest.Main != 0
	}
	if ki.past == nil {
		return Revision{}, false
	}
	older := ki.past.older
	n := sort.Search(len(older), func(i int) bool { return older[i].Main > at })
	if n == 0 {
		return Revision{}, false
	}
	return older[n-1], true
}

// live returns the revision of the record that a read at revision at returns, if there is one:
// the newest, unless it is a tombstone.
func (ki *keyIndex) live(at int64) (Revision, bool) {
	rev, ok := ki.newestAt(at)
	return rev, ok && !rev.Tombstone
}

// needs reports whether a store compacted at revision compactRev needs the change rev of this
// key.
func (ki *keyIndex) needs(rev Revision, compactRev int64) bool {
	// Changes from compactRev on are needed, because they may be read or watched. Of the earlier
	// ones only the newest can be needed: if nothing replaced it up to compactRev and it is a put,
	// reads return it.
	//
	// The rule is about single changes, not generations. So it keeps the tombstone of compactRev
	// itself (regression S7), and a put that shares its transaction with a deletion (regression S9).
	if rev.Main >= compactRev {
		return true
	}
	newest, ok := ki.newestAt(compactRev)
	return ok && newest == rev && !rev.Tombstone
}

// forget removes a revision that is no longer needed. A compaction goes from the oldest to the
// newest. The newest is removed only if nothing older is left: a change before a tombstone is
// never needed longer than the tombstone.
func (ki *keyIndex) forget(rev Revision) {
	if ki.newest == rev && (ki.past == nil || len(ki.past.older) == 0) {
		*ki = keyIndex{}
		return
	}
	i, found := 0, false
	if ki.past != nil {
		i, found = slices.BinarySearchFunc(ki.past.older, rev, Revision.Compare)
	}
	if !found {
		panic(fmt.Sprintf("mvcc: compaction drops %v, which the index does not hold: %v", rev, ki.revs()))
	}
	ki.past.dropOlder(i)
	ki.dropEmptyPast()
}

// dropOlder removes revision i of older. Nearly always it is the first; then no other revision
// has to be moved, even if there are a million. When the number has halved, the memory is
// released.
func (p *keyPast) dropOlder(i int) {
	if i > 0 {
		p.older = slices.Delete(p.older, i, i+1)
	} else {
		p.older = p.older[1:]
	}
	if n := len(p.older); n&(n-1) == 0 {
		p.older = slices.Clone(p.older)
	}
}

// generations splits the history at its tombstones, for demonstrations and tools.
func (ki *keyIndex) generations() [][]Revision {
	var all [][]Revision
	revs := ki.revs()
	begin := 0
	for i, rev := range revs {
		if rev.Tombstone || i == len(revs)-1 {
			all = append(all, revs[begin:i+1:i+1])
			begin = i + 1
		}
	}
	return all
}
