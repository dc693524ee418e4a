package keyindex

import (
	"fmt"
	"testing"

	"insideetcd/ch01-intro/support/lang"
)

// The tests in this file belong to task 6A.1, which is about the generations of a key.

// expectGenerations checks the generations of k in a store with the given history.
func expectGenerations(t *testing.T, want string, history ...txn) {
	t.Helper()
	s := stored(t, history...)
	label := lang.Text{EN: `generations of "k"`, ZH: "k的generation"}
	expect(s, ruleGenerations, label, want, fmt.Sprint(s.Generations([]byte("k"))))
}

func TestATombstoneEndsAGeneration(t *testing.T) {
	expectGenerations(t, "[[2.0 3.0 4.0†] [5.0]]", txn{"+k"}, txn{"+k"}, txn{"-k"}, txn{"+k"})
	expectGenerations(t, "[[2.0 3.0†] [4.0 5.0†]]", txn{"+k"}, txn{"-k"}, txn{"+k"}, txn{"-k"})
}

func TestAnOpenGenerationIsTheLast(t *testing.T) {
	expectGenerations(t, "[[2.0]]", txn{"+k"})
	expectGenerations(t, "[[2.0 3.0 4.0]]", txn{"+k"}, txn{"+k"}, txn{"+k"})
	expectGenerations(t, "[]", txn{"+another"})
}

func TestOneTransactionMayEndAGenerationAndBeginOne(t *testing.T) {
	expectGenerations(t, "[[2.0 3.0†] [3.1 4.0]]", txn{"+k"}, txn{"-k", "+k"}, txn{"+k"})
}
