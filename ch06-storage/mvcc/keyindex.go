package mvcc

import (
	"fmt"
	"slices"
	"sort"
)

// A keyIndex is the history of one key (book §6.2.1). It lists the revisions at which the key changed,
// grouped into generations. A generation is one lifetime of the key. It begins with a put, and ends
// with a deletion, which is called a tombstone (†).
//
// For example, suppose that the key k is put at revisions 2 and 4, deleted at 5, put at 8, deleted and
// put again within transaction 9, and finally deleted at 11:
//
//	key:          k
//	modified:     11.0†
//	generations:  [2.0 4.0 5.0†]  [8.0 9.0†]  [9.1 11.0†]
//
// A read uses the newest revision whose main part is not above the requested one:
//
//	at 1: none      at 3: 2.0      at 5: 5.0†, so none      at 9: 9.1      at 20: none
//
// A compaction at revision C removes every revision that no read or watch at C or later can need:
//
//	C = 3:  removes nothing            2.0 stays, because a read at 3 returns it
//	C = 4:  removes 2.0
//	C = 5:  removes 2.0 4.0            5.0† stays, because a watch from 5 needs it
//	C = 6:  removes 2.0 4.0 5.0†       nothing is left of the first generation
//	C = 9:  removes … 8.0              9.0† and 9.1 stay
//	C = 11: removes … 9.1              11.0† stays until C = 12, which removes the whole key
//
// Invariants:
//  1. The revisions are strictly ascending, and modified is the last of them.
//  2. No generation is empty. Each begins with a put, unless a compaction has left only its tombstone.
//  3. Only the last generation may lack a tombstone. It is then called open, and the key exists.
type keyIndex struct {
	key         []byte
	modified    Revision
	generations []generation // oldest first

	// leased says that the key's newest record may have a lease. The flag is never cleared, so that undo
	// need not restore it. Only fast_keys_only.go depends on it.
	leased bool
}

// A generation is one lifetime of a key. Its create revision and version go into the key's next record.
// They cannot be derived from revs, because a compaction may have removed the first puts.
type generation struct {
	created int64      // main revision of the put that created the key
	ver     int64      // number of puts since then, including that one
	revs    []Revision // oldest first
}

// isLive reports whether the key currently exists, that is, whether its newest change is a put.
func (ki *keyIndex) isLive() bool { return len(ki.generations) > 0 && !ki.modified.Tombstone }

// lastGeneration returns the key's newest generation, of which there must be at least one.
func (ki *keyIndex) lastGeneration() *generation { return &ki.generations[len(ki.generations)-1] }

// put records a put at rev, and returns the key's create revision and version after the put.
func (ki *keyIndex) put(rev Revision) (created, ver int64) {
	if !ki.isLive() {
		ki.generations = append(ki.generations, generation{created: rev.Main})
	}
	ki.add(rev)

	g := ki.lastGeneration()
	g.ver++
	return g.created, g.ver
}

// tombstone records a deletion at rev, which ends the open generation.
func (ki *keyIndex) tombstone(rev Revision) {
	if !ki.isLive() {
		panic(fmt.Sprintf("mvcc: deletion at %v of key %q, which does not exist", rev, ki.key))
	}
	ki.add(rev)
}

// restore records a change that was read from disk. A compaction may have removed the earlier changes of
// its generation, so the create revision and the version come from the record, and even a tombstone may
// begin a generation.
func (ki *keyIndex) restore(rev Revision, created, ver int64) {
	if !ki.isLive() {
		ki.generations = append(ki.generations, generation{})
	}
	ki.add(rev)

	if !rev.Tombstone {
		g := ki.lastGeneration()
		g.created, g.ver = created, ver
	}
}

// add appends rev to the last generation, and makes it the key's newest revision.
func (ki *keyIndex) add(rev Revision) {
	if rev.Compare(ki.modified) <= 0 {
		panic(fmt.Sprintf("mvcc: revision %v does not come after %v (invariant 1)", rev, ki.modified))
	}
	g := ki.lastGeneration()
	g.revs = append(g.revs, rev)
	ki.modified = rev
}

// get returns the revision of the record that a read at main revision at should see. It reports false
// if the key did not exist at that time.
func (ki *keyIndex) get(at int64) (Revision, bool) {
	if ki.modified.Main <= at { // The key has not changed since, which is true for most reads.
		return ki.modified, ki.isLive()
	}

	g := ki.findGeneration(at)
	if g == nil {
		return Revision{}, false
	}
	rev := g.newestAt(at)
	return rev, !rev.Tombstone
}

// findGeneration returns the newest generation whose first revision is not above main revision at, or
// nil if there is none.
func (ki *keyIndex) findGeneration(at int64) *generation {
	begun := sort.Search(len(ki.generations), func(i int) bool { return ki.generations[i].revs[0].Main > at })
	if begun == 0 {
		return nil
	}
	return &ki.generations[begun-1]
}

// newestAt returns the newest of g's revisions that is not above main revision at. There must be one.
// The result may be a tombstone.
func (g *generation) newestAt(at int64) Revision {
	firstAbove := sort.Search(len(g.revs), func(i int) bool { return g.revs[i].Main > at })
	return g.revs[firstAbove-1]
}

// needs reports whether the key's change at rev must be kept when the store is compacted at compactRev.
func (ki *keyIndex) needs(rev Revision, compactRev int64) bool {
	// Changes at or after compactRev can still be read or watched. An earlier change is needed only
	// if it is the put that a read at compactRev returns.
	//
	// The rule looks at single changes rather than whole generations, so it also keeps a tombstone at
	// compactRev itself, which a watch from that revision must report.
	if rev.Main >= compactRev {
		return true
	}
	current, exists := ki.get(compactRev)
	return exists && current == rev
}

// forget removes a revision that is no longer needed. The search is short, because a compaction
// removes revisions from oldest to newest.
func (ki *keyIndex) forget(rev Revision) {
	for n, g := range ki.generations {
		if i := slices.Index(g.revs, rev); i >= 0 {
			ki.remove(n, i)
			return
		}
	}
	panic(fmt.Sprintf("mvcc: compaction drops %v, which the index of key %q does not hold", rev, ki.key))
}

// undo reverts the key's newest change.
func (ki *keyIndex) undo() {
	g := ki.lastGeneration()
	if !ki.modified.Tombstone {
		g.ver--
	}
	ki.remove(len(ki.generations)-1, len(g.revs)-1)
}

// remove removes the i'th revision of the n'th generation, and the generation too if it is then empty.
func (ki *keyIndex) remove(n, i int) {
	g := &ki.generations[n]
	g.revs = deleteAt(g.revs, i)
	if len(g.revs) == 0 {
		ki.generations = deleteAt(ki.generations, n)
	}

	if len(ki.generations) > 0 {
		revs := ki.lastGeneration().revs
		ki.modified = revs[len(revs)-1]
	}
}

// deleteAt returns s without s[i].
func deleteAt[T any](s []T, i int) []T {
	if i > 0 {
		return slices.Delete(s, i, i+1)
	}

	// A compaction may remove the first element a million times, so removing it must be cheap. To
	// release the unused memory, the remaining elements are copied when their number falls to a power of two.
	s = s[1:]
	if n := len(s); n&(n-1) == 0 {
		return slices.Clone(s)
	}
	return s
}
