package keyindex

import (
	"fmt"
	"testing"

	"insideetcd/ch01-intro/support/lang"
)

// The tests in this file belong to task 6A.1, which is about the generations of a key.

var generationsLabel = lang.Text{EN: `generations of "k"`, ZH: "k的generation"}

// expectGenerations checks the generations of k in a store with the given history.
func expectGenerations(t *testing.T, want string, history ...txn) {
	t.Helper()
	s := stored(t, history...)
	expect(s, ruleGenerations, generationsLabel, want, fmt.Sprint(s.Generations([]byte("k"))))
}

// Deleting a key ends its generation, and the next put begins a new one.
//
// In a transaction, "+k" puts k and "-k" deletes it. The first transaction has revision 2. Each inner list is a
// generation, in which "3.0" is the first change of revision 3, and a † marks a tombstone.
func TestATombstoneEndsAGeneration(t *testing.T) {
	expectGenerations(t, "[[2.0 3.0 4.0†] [5.0]]", txn{"+k"}, txn{"+k"}, txn{"-k"}, txn{"+k"})
	expectGenerations(t, "[[2.0 3.0†] [4.0 5.0†]]", txn{"+k"}, txn{"-k"}, txn{"+k"}, txn{"-k"})
}

// A generation is open until its key is deleted. Each txn here puts one key, starting at revision 2, and "2.0" is
// the first change of revision 2. A key that was never put has no generations.
func TestAnOpenGenerationIsTheLast(t *testing.T) {
	expectGenerations(t, "[[2.0]]", txn{"+k"})
	expectGenerations(t, "[[2.0 3.0 4.0]]", txn{"+k"}, txn{"+k"}, txn{"+k"})
	expectGenerations(t, "[]", txn{"+another"})
}

// If one transaction deletes k and puts it again, the two changes belong to different generations.
//
// In a transaction, "+k" puts k and "-k" deletes it. The first transaction has revision 2. Each inner list is a
// generation, in which "3.0" is the first change of revision 3, and a † marks a tombstone.
func TestOneTransactionMayEndAGenerationAndBeginOne(t *testing.T) {
	expectGenerations(t, "[[2.0 3.0†] [3.1 4.0]]", txn{"+k"}, txn{"-k", "+k"}, txn{"+k"})
}

// A compaction at revision 3 removes the put at 2, but keeps the deletion at 3. A restart then finds a tombstone
// as the first record of k. That tombstone is all that is left of the first generation.
func TestATombstoneMayBeAWholeGeneration(t *testing.T) {
	m := newModel()
	m.apply(txn{"+k"})
	m.apply(txn{"-k"})
	m.apply(txn{"+k"})
	m.compact(3)
	s := storedModel(t, m)
	expect(s, ruleGenerations, generationsLabel, "[[3.0†] [4.0]]", fmt.Sprint(s.Generations([]byte("k"))))
}
