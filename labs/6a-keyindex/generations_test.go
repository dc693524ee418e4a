package keyindex

import (
	"fmt"
	"slices"
	"testing"

	"insideetcd/ch01-intro/support/lang"
)

// The tests in this file belong to task 6A.1, and check the generations of a key.

var generationsLabel = lang.Text{EN: `generations of "k"`, ZH: "k的generation"}

// expectGenerations runs the given transactions on an empty store, and checks the generations of k.
func expectGenerations(t *testing.T, want string, history ...txn) {
	t.Helper()
	s := newStore(t)
	for _, changes := range history {
		s.do(changes...)
	}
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

	// A put never removes a revision, however many there are.
	many := slices.Repeat(txn{"+k"}, 40)
	expectGenerations(t, fmt.Sprint(newModel(many).generations("k")), many)
}

// If one transaction deletes k and puts it again, the two changes belong to different generations.
//
// In a transaction, "+k" puts k and "-k" deletes it. The first transaction has revision 2. Each inner list is a
// generation, in which "3.0" is the first change of revision 3, and a † marks a tombstone.
func TestOneTransactionMayEndAGenerationAndBeginOne(t *testing.T) {
	expectGenerations(t, "[[2.0 3.0†] [3.1 4.0]]", txn{"+k"}, txn{"-k", "+k"}, txn{"+k"})
	expectGenerations(t, "[[2.0 2.1 2.2†] [2.3 2.4†] [2.5]]", txn{"+k", "+k", "-k", "+k", "-k", "+k"})
}
