package appendlog

import (
	"testing"

	"insideetcd/ch05-wal-snap/snap"
)

// TestMutant is the test that you write. It must pass on the reference solution, and must fail an assertion
// on each mutant that README.md lists. The README also describes the helpers that you can use.
func TestMutant(t *testing.T) {
	m := begin(t, 512)
	// A new vote in the same term must be synced.
	m.save(state(1, 0, 0))
	expect(m, ruleSync, "calls", "[write 0-0.wal, datasync 0-0.wal]", m.save(state(1, 2, 0)))
	// These entries fill the segment. The next segment must begin with the last HardState.
	m.save(unchanged, entries(1, 1, 31)...)
	m.expectRecords(ruleHead, "1-20.wal", "[term 1 vote 2 commit 0]")
	// A snapshot of term 1 at index 40 is saved but not committed, so it must not count as valid. A request
	// for a snapshot of term 2 at that index must not load it either.
	m.must(m.saveFile(at(1, 40)))
	m.must(m.saveRecord(at(1, 40)))
	expect(m, ruleValid, "valid", "[snapshot 0/t0]", m.valid())
	expect(m, ruleNamed, "loaded", snap.ErrNoSnapshot, m.load(at(2, 40)))
}
