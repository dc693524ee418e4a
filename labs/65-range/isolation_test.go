package ranges

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/labs/internal/seeds"
)

// TestIsolation is the lab's last test: readers stay open across writes, aborts and compactions, and every
// read equals a copy of the state at its revision.
func TestIsolation(t *testing.T) {
	// No seed counts without the central rule of the lab.
	TestTheOrderOfEnd(t)

	seeds.Each(10, 5, func(seed uint64, _ int) {
		s, rnd := stored(t), rand.New(rand.NewPCG(seed, 65))
		s.Tell("%s", seeds.Replay(seed))
		states := []state{nil, {}} // by revision
		var readers []mvcc.TxnRead
		for range 25 {
			rev, changes := s.Rev(), drawChanges(rnd)
			w := s.writer(changes)
			next, records := states[rev].after(rev+1, changes)
			expect(s, ruleOwn, lang.Text{EN: "result", ZH: "結果"}, next.listed(w.Rev()), s.list(w, options{}))
			readers = append(readers, s.reader())
			if rnd.IntN(4) == 0 {
				s.abort(w)
			} else if s.end(w); len(records) > 0 {
				states = append(states, next)
			}
			expect(s, ruleEmpty, lang.Text{EN: "revision of the store", ZH: "store的revision"}, len(states)-1, s.Rev())
			if rnd.IntN(5) == 0 && s.Rev() > s.FirstRev() {
				s.compact(s.Rev())
			}
			s.CompactStep()
			// A reader ends after its first read: from then on a commit might have to wait for it.
			for ; len(readers) > rnd.IntN(5); readers = readers[1:] {
				r := readers[0]
				at := max(1, r.FirstRev(), r.Rev()-rnd.Int64N(3))
				expect(s, ruleRevision, lang.Text{EN: "result", ZH: "結果"}, states[at].listed(r.Rev()), s.list(r, options{Rev: at}))
				r.End()
			}
		}
	})
}

// drawChanges uses four keys, so that no variant shortens a list.
func drawChanges(rnd *rand.Rand) string {
	var changes []string
	for range 1 + rnd.IntN(4) {
		changes = append(changes, fmt.Sprintf("%c%c", "++-"[rnd.IntN(3)], 'a'+rnd.IntN(4)))
	}
	return strings.Join(changes, " ")
}

// listed prints the state as store.list does.
func (s state) listed(rev int64) string {
	var pairs []string
	for _, key := range slices.Sorted(maps.Keys(s)) {
		pairs = append(pairs, pair(s[key].Key, s[key].Value, s[key].Version))
	}
	return fmt.Sprintf("%v Count %d, Rev %d", pairs, len(s), rev)
}
