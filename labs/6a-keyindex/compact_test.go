package keyindex

import (
	"slices"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
)

// The tests in this file belong to task 6A.2, which is about reads and compaction.

var diskLabel = lang.Text{EN: "k on disk", ZH: "k在磁碟上的記錄"}

// example returns a store with the history from the doc comment of keyIndex. The key k is put at revisions 2
// and 4, deleted at 5, put at 8, deleted and put again at 9, and deleted at 11. The other revisions are puts of
// x.
func example(t *testing.T) *store {
	return stored(t,
		txn{"+k"}, txn{"+x"}, txn{"+k"}, txn{"-k"}, txn{"+x"}, txn{"+x"}, txn{"+k"},
		txn{"-k", "+k"}, txn{"+x"}, txn{"-k"}, txn{"+x"}, txn{"+x"})
}

// A read at a revision finds the newest change of the key up to that revision. It finds nothing if that change is a
// deletion, or if the key did not exist yet. The result "9.1" is the second change of revision 9.
//
// In the example, k is put at revisions 2 and 4, deleted at 5, put at 8, deleted and put again at 9, and deleted at
// 11. The key x is first put at 3, and last at 13. In a txn, "+k" puts k, and the first txn has revision 2.
func TestAReadFindsTheNewestChangeUpToItsRevision(t *testing.T) {
	s := example(t)
	for _, c := range []struct {
		at   int64
		want string
	}{
		{2, "2.0"}, {3, "2.0"}, {4, "4.0"}, {5, "nothing"}, {7, "nothing"}, {8, "8.0"},
		{9, "9.1"}, {10, "9.1"}, {11, "nothing"}, {13, "nothing"},
	} {
		label := explain.Sprintf(lang.Text{EN: "a read of k at %d", ZH: "在revision %d讀取k"}, c.at)
		expect(s, ruleRead, label, c.want, s.finds("k", c.at))
	}
	expect(s, ruleRead, lang.Text{EN: "a read of x at 2", ZH: "在revision 2讀取x"}, "nothing", s.finds("x", 2))
	expect(s, ruleRead, lang.Text{EN: "a read of x at 13", ZH: "在revision 13讀取x"}, "13.0", s.finds("x", 13))

	// In this history, k has many generations, and the last one has many changes.
	lives := slices.Repeat([]txn{{"+k"}, {"-k"}}, 20)
	m := newModel(append(lives, slices.Repeat([]txn{{"+k"}}, 40)...)...)
	storedModel(t, m).expectReads(ruleRead, m, "k", 1)
}

// expectReads checks that the store agrees with m on every read of key from the given revision on.
func (s *store) expectReads(rule string, m *model, key string, from int64) {
	s.T.Helper()
	for at := from; at <= m.rev; at++ {
		label := explain.Sprintf(lang.Text{EN: "a read of %s at %d", ZH: "在revision %[2]d讀取%[1]s"}, key, at)
		expect(s, rule, label, m.finds(key, at), s.finds(key, at))
	}
}

// A compaction removes the changes that reads at its revision or later do not need. Each case compacts the example
// at a revision, and lists the changes of k that remain on disk. A † marks a deletion.
//
// In the example, k is put at revisions 2 and 4, deleted at 5, put at 8, deleted and put again at 9, and deleted at
// 11.
func TestCompactionKeepsWhatAReadFinds(t *testing.T) {
	for _, c := range []struct {
		at   int64
		want string
	}{
		{3, "2.0 4.0 5.0† 8.0 9.0† 9.1 11.0†"},
		{4, "4.0 5.0† 8.0 9.0† 9.1 11.0†"},
		{6, "8.0 9.0† 9.1 11.0†"},
		{8, "8.0 9.0† 9.1 11.0†"},
		{10, "9.1 11.0†"},
		{12, ""},
	} {
		s := example(t)
		s.compact(c.at)
		expect(s, ruleKeep, diskLabel, c.want, s.disk("k"))
	}
}

// A compaction keeps a deletion that was made at exactly its revision, because a watch may still start there.
//
// In the example, k is put at revisions 2 and 4, deleted at 5, put at 8, deleted and put again at 9, and deleted at
// 11. In the list of changes on disk, "9.1" is the second change of revision 9, and a † marks a deletion.
func TestTheDeletionAtTheCompactRevisionStays(t *testing.T) {
	s := example(t)
	s.compact(5)
	expect(s, ruleEvent, diskLabel, "5.0† 8.0 9.0† 9.1 11.0†", s.disk("k"))

	s = example(t)
	s.compact(11)
	expect(s, ruleEvent, diskLabel, "11.0†", s.disk("k"))
}

// Revision 9 deletes k and puts it again. A read at 9 finds the put, and a compaction at 9 keeps both changes. A
// compaction after such a transaction keeps only its last put. In the expected values, "9.1" is the second change of
// revision 9, and a † marks a deletion.
func TestADeletionAndAPutInOneTransaction(t *testing.T) {
	s := example(t)
	expect(s, ruleSame, lang.Text{EN: "a read of k at 9", ZH: "在revision 9讀取k"}, "9.1", s.finds("k", 9))

	s.compact(9)
	expect(s, ruleSame, diskLabel, "9.0† 9.1 11.0†", s.disk("k"))
	expect(s, ruleSame, lang.Text{EN: "a read of k at 9", ZH: "在revision 9讀取k"}, "9.1", s.finds("k", 9))

	// Revision 2 puts k, deletes it, and puts it again. Revision 3 puts another key.
	s = stored(t, txn{"+k", "-k", "+k"}, txn{"+x"})
	s.compact(3)
	expect(s, ruleSame, diskLabel, "2.2", s.disk("k"))

	// These transactions change k several times in other ways. The store is compacted at each revision in turn.
	m := newModel(txn{"+k", "+k", "+k"}, txn{"+x"}, txn{"+k", "+k", "+k", "+k"}, txn{"+x", "+k", "-k"}, txn{"+x"},
		txn{"+k", "-k", "+k", "-k", "+k"}, txn{"+x"}, txn{"-k", "+k", "-k"}, txn{"+x", "+x", "+x", "+k"}, txn{"+k"})
	s = storedModel(t, m)
	for at := int64(2); at <= m.rev; at++ {
		s.expectReads(ruleSame, m, "k", at)
		m.compact(at)
		s.compact(at)
		expect(s, ruleSame, diskLabel, m.disk("k"), s.disk("k"))
	}
}
