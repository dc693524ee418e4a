package keyindex

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
)

// The tests in this file belong to task 6A.1, and check the version and the create revision.

var recordLabel = lang.Text{EN: "the record", ZH: "寫入的記錄"}

// A put of an existing key keeps its create revision, and increases its version by one.
//
// In a transaction, "+k" puts k. The first transaction has revision 2, and "5.1" is the second change of revision 5.
func TestAPutContinuesTheOpenGeneration(t *testing.T) {
	s := stored(t, txn{"+k"}, txn{"+k"})
	s.do("+k")
	expect(s, ruleVersion, recordLabel, "4.0: create revision 2, version 3", s.newestRecord("k"))

	s.do("+another", "+k")
	expect(s, ruleVersion, recordLabel, "5.1: create revision 2, version 4", s.newestRecord("k"))

	s.do("+another", "+another")
	expect(s, ruleVersion, recordLabel, "6.1: create revision 5, version 3", s.newestRecord("another"))
}

// A put of a deleted key or of a new key starts at version 1, with a new create revision. In a transaction, "+k"
// puts k and "-k" deletes it. The first transaction has revision 2.
func TestAPutBeginsAGeneration(t *testing.T) {
	s := stored(t, txn{"+k"}, txn{"+k"}, txn{"-k"})
	s.do("+k")
	expect(s, ruleVersion, recordLabel, "5.0: create revision 5, version 1", s.newestRecord("k"))

	s.do("+k")
	expect(s, ruleVersion, recordLabel, "6.0: create revision 5, version 2", s.newestRecord("k"))

	s.do("+new")
	expect(s, ruleVersion, recordLabel, "7.0: create revision 7, version 1", s.newestRecord("new"))

	s.do("+new", "-k", "+k")
	expect(s, ruleVersion, recordLabel, "8.2: create revision 8, version 1", s.newestRecord("k"))

	// A compaction has left only the tombstone of k, and another key has changed since.
	m := newModel(txn{"+k"}, txn{"-k"}, txn{"+x"})
	m.compact(3)
	s = storedModel(t, m)
	s.do("+k")
	expect(s, ruleVersion, recordLabel, "5.0: create revision 5, version 1", s.newestRecord("k"))
	expect(s, ruleGenerations, generationsLabel, "[[3.0†] [5.0]]", s.Generations([]byte("k")))
}

// The put at revision 2 has been compacted, but the record at revision 3 still says that it is version 2. The
// next put must therefore be version 3.
func TestAGenerationContinuesAfterACompaction(t *testing.T) {
	m := newModel(txn{"+k"}, txn{"+k"})
	m.compact(3)
	s := storedModel(t, m)
	s.Tell(lang.Text{
		EN: "2.0 was compacted; the record of 3.0 has create revision 2, version 2",
		ZH: "記錄2.0已被壓縮清除；記錄3.0的create_revision是2，version是2",
	})

	s.do("+k")
	expect(s, ruleCompacted, recordLabel, "4.0: create revision 2, version 3", s.newestRecord("k"))
}

// A put whose transaction is aborted must use up neither a revision nor a version. The key k is first put at
// revisions 2 and 3, and s.abort then makes such a put.
func TestAnAbortedPutChangesNothing(t *testing.T) {
	s := stored(t, txn{"+k"}, txn{"+k"})
	s.abort("k")
	s.do("+k")
	expect(s, ruleAbort, recordLabel, "4.0: create revision 2, version 3", s.newestRecord("k"))

	s.abort("new")
	s.do("+new")
	expect(s, ruleAbort, recordLabel, "5.0: create revision 5, version 1", s.newestRecord("new"))
}
