package mvcc

import (
	"fmt"
	"slices"
	"sort"
)

// A generation is one lifetime of a key, from the key's creation to its deletion. A generation is
// called open while the key still exists. The index keeps this struct only for the open generation,
// whose create revision and version are needed to write the key's next record.
type generation struct {
	created int64 // main revision of the put that created the key
	ver     int64 // number of puts since then, including that one
}

// A keyIndex is the history of one key. It holds the revisions at which the key changed. Each lifetime
// of the key is called a generation, and ends with a deletion, called a tombstone (†). Only the open,
// or current, generation needs a structure of its own, because tombstones delimit the earlier ones.
//
// For example, suppose that a key is put at revisions 2 and 4, deleted at 5, put at 8, deleted and
// put again within transaction 9, and finally deleted at 11:
//
//	revs: 2.0 4.0 5.0†   8.0 9.0†   9.1 11.0†   open: none
//	      └ generation ┘ └─ gen. ─┘ └─ gen. ─┘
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
// In most stores, most keys are put only once, and nearly every read wants the newest revision. That
// revision is therefore stored inline, and everything else is in the past field, which is usually
// nil. A key that has been put once takes 24 bytes in addition to its name.
//
// Invariants:
//  1. The revisions are strictly ascending.
//  2. Every generation begins with a put, unless a compaction has removed all of its puts and left
//     only its tombstone.
//  3. There is an open generation if and only if the newest revision is a put.
//  4. Every key in the key index has at least one revision, so the newest field is not zero.
//  5. The past field is nil if it would add no information, that is, if there are no older revisions
//     and the open generation (if any) began with the newest revision.
type keyIndex struct {
	newest Revision
	past   *keyPast
}

// keyPast holds the part of a key's history that most keys do not have.
type keyPast struct {
	open  generation // meaningful only if the newest revision is a put
	older []Revision // all revisions except the newest, oldest first
}

// open returns the key's current [generation], or the zero value if the key does not currently exist.
func (ki *keyIndex) open() generation {
	switch {
	case !ki.isLive():
		return generation{}
	case ki.past == nil:
		return generation{created: ki.newest.Main, ver: 1}
	}
	return ki.past.open
}

// isLive reports whether the key currently exists, that is, whether its newest change is a put.
func (ki *keyIndex) isLive() bool { return ki.newest.Main != 0 && !ki.newest.Tombstone }

// put records a put at rev, and returns the key's current [generation] after the put.
func (ki *keyIndex) put(rev Revision) generation {
	open := ki.open()
	if open.ver == 0 {
		open.created = rev.Main
	}
	open.ver++
	ki.append(rev, open)
	return open
}

// tombstone records a deletion at rev, which ends the key's current [generation].
func (ki *keyIndex) tombstone(rev Revision) {
	if !ki.isLive() {
		panic(fmt.Sprintf("mvcc: deletion at %v of a key that does not exist: %v", rev, ki.revs()))
	}
	ki.append(rev, generation{})
}

// append adds rev as the key's newest revision. The open argument describes the key's [generation]
// after that change.
func (ki *keyIndex) append(rev Revision, open generation) {
	switch {
	case ki.newest.Main == 0 && (rev.Tombstone || open == generation{rev.Main, 1}):
		ki.newest = rev // ki.past can stay nil (invariant 5)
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

// undo removes the key's newest change. The argument is the [generation] that the key had before that
// change, which undo restores.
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

// dropEmptyPast frees ki.past if it no longer adds any information (invariant 5 of [keyIndex]).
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

// newestAt returns the key's newest revision as of the given main revision. The result may be a
// tombstone. newestAt reports false if the key has no revision that old.
func (ki *keyIndex) newestAt(at int64) (Revision, bool) {
	if ki.newest.Main <= at { // the common case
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

// live returns the revision of the record that a read at the given main revision should see. It
// reports false if the key did not exist at that time.
func (ki *keyIndex) live(at int64) (Revision, bool) {
	rev, ok := ki.newestAt(at)
	return rev, ok && !rev.Tombstone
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
	newest, ok := ki.newestAt(compactRev)
	return ok && newest == rev && !rev.Tombstone
}

// forget removes a revision that is no longer needed. The newest revision can be removed only when no
// older ones are left. Compaction meets this requirement, because it removes revisions from oldest to
// newest, and once a tombstone is no longer needed, neither is any change before it.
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

// dropOlder removes p.older[i]. That is almost always the first element, in which case dropOlder just
// reslices, to avoid moving what may be millions of revisions. To release the unused memory, the slice
// is reallocated whenever its length falls to a power of two.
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

// generations returns the key's revisions, grouped by [generation]. It is used by demos and tools.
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
