package keyindex

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/seeds"
)

// drawnKeys are the keys that the random histories use.
var drawnKeys = []string{"a", "b", "c", "d"}

// TestHistories applies random transactions, compactions and restarts to a store, and compares it with a model.
// After each step, it reads every key at every revision that has not been compacted.
func TestHistories(t *testing.T) {
	// The seeds earn no points unless the lab's central rules hold, so check those first.
	TestAReadFindsTheNewestChangeUpToItsRevision(t)
	TestCompactionKeepsWhatAReadFinds(t)
	TestTheDeletionAtTheCompactRevisionStays(t)
	TestADeletionAndAPutInOneTransaction(t)

	seeds.Each(20, 1, func(seed uint64, _ int) { history(t, seed) })
}

// history runs the 60 random steps for one seed.
func history(t *testing.T, seed uint64) {
	rnd := rand.New(rand.NewPCG(seed, 62))
	s, m := stored(t), newModel()
	s.Story = explain.Begin(t)
	s.Tell("%s", seeds.Replay(seed))

	compacted := int64(1)
	for range 60 {
		switch draw := rnd.IntN(20); {
		case draw == 0:
			s.restart()
		case draw <= 2 && m.rev > compacted:
			compacted += 1 + rnd.Int64N(m.rev-compacted)
			m.compact(compacted)
			s.compact(compacted)
		default:
			changes := drawTxn(rnd, m)
			m.apply(changes)
			s.do(changes...)
		}
		compare(s, m, compacted)
	}
}

// drawTxn returns a random transaction with one to three changes. It only deletes keys that exist.
func drawTxn(rnd *rand.Rand, m *model) (changes txn) {
	live := map[string]bool{}
	for _, key := range drawnKeys {
		live[key] = m.finds(key, m.rev) != "nothing"
	}

	for range 1 + rnd.IntN(3) {
		key := drawnKeys[rnd.IntN(len(drawnKeys))]
		op := "+"
		if live[key] && rnd.IntN(2) == 0 {
			op = "-"
		}
		live[key] = op == "+"
		changes = append(changes, op+key)
	}
	return changes
}

// compare checks that the store agrees with the model on every key. The argument compacted is the revision of
// the last compaction.
func compare(s *store, m *model, compacted int64) {
	s.T.Helper()
	for _, key := range drawnKeys {
		label := explain.Sprintf(lang.Text{EN: "%s on disk", ZH: "%s在磁碟上的記錄"}, key)
		expect(s, ruleKeep, label, m.disk(key), s.disk(key))

		label = explain.Sprintf(lang.Text{EN: "the newest record of %s", ZH: "%s最新的記錄"}, key)
		expect(s, ruleVersion, label, m.newestRecord(key), s.newestRecord(key))

		label = explain.Sprintf(lang.Text{EN: "generations of %s", ZH: "%s的generation"}, key)
		expect(s, ruleGenerations, label, fmt.Sprint(m.generations(key)), fmt.Sprint(s.Generations([]byte(key))))

		s.expectReads(ruleRead, m, key, max(2, compacted))
	}
}
