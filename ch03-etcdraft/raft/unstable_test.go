package raft

import (
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// An entry stays unstable until the application confirms that it is on disk. Here entry 9 arrives while the
// application is saving entries 6 to 8, so only entry 9 is unstable afterward. The helper ents takes the first
// index and then the term of each entry.
func TestUnstableWorkedExample(t *testing.T) {
	u := newUnstable(6, DiscardLogger())
	u.truncateAndAppend(ents(6, 1, 1, 1))
	handedOut := u.nextEntries()
	require.Equal(t, ents(6, 1, 1, 1), handedOut)

	u.truncateAndAppend(ents(9, 1)) // while the application writes 6 to 8
	u.stableTo(8, 1)
	require.EqualValues(t, 9, u.offset)
	require.Equal(t, ents(9, 1), u.entries)
	require.Equal(t, ents(6, 1, 1, 1), handedOut, "U4: entries that were handed out do not change")
}

// New entries replace everything from their first index on, and an append that would leave a gap panics. Each
// row starts with the unstable entries 5 to 7 of term 1. The helper ents takes the first index and then the
// term of each entry.
func TestUnstableReplacesFromTheFirstIndexOn(t *testing.T) {
	for _, row := range []struct {
		name       string
		ents, want []pb.Entry
		wantOffset uint64
	}{
		{"after the end", ents(8, 2), ents(5, 1, 1, 1, 2), 5},
		{"in the middle", ents(6, 2), ents(5, 1, 2), 5},
		{"at the offset", ents(5, 2, 2), ents(5, 2, 2), 5},
		{"below the offset, replacing stored entries", ents(3, 2, 2), ents(3, 2, 2), 3},
	} {
		t.Run(row.name, func(t *testing.T) {
			u := newUnstable(5, DiscardLogger())
			u.truncateAndAppend(ents(5, 1, 1, 1))
			handedOut := u.nextEntries()
			u.truncateAndAppend(row.ents)
			require.Equal(t, row.want, u.entries)
			require.Equal(t, row.wantOffset, u.offset)
			require.Equal(t, ents(5, 1, 1, 1), handedOut, "U4: entries that were handed out do not change")
		})
	}
	u := newUnstable(5, DiscardLogger())
	requirePanicHas(t, func() { u.truncateAndAppend(ents(7, 1)) },
		"invariant U1: append at index 7 leaves a gap after 4")
}

// The unstable entries are 5 and 6 of term 1. stableTo drops the entries up to the given index, but only if
// an unstable entry has exactly that index and term.
func TestUnstableStableTo(t *testing.T) {
	for _, row := range []struct {
		name        string
		index, term uint64
		wantOffset  uint64
		wantLen     int
	}{
		{"the first", 5, 1, 6, 1},
		{"both", 6, 1, 7, 0},
		{"another term is another entry", 5, 2, 5, 2},
		{"below: known already", 4, 1, 5, 2},
		{"beyond the end", 7, 1, 5, 2},
	} {
		t.Run(row.name, func(t *testing.T) {
			u := newUnstable(5, DiscardLogger())
			u.truncateAndAppend(ents(5, 1, 1))
			u.stableTo(row.index, row.term)
			require.Equal(t, row.wantOffset, u.offset)
			require.Len(t, u.entries, row.wantLen)
		})
	}
}

// A restored snapshot replaces the unstable entries, and provides the first index, the last index and the
// last term. The snapshot is kept until stableSnapTo confirms that this very snapshot has been written.
func TestUnstableSnapshot(t *testing.T) {
	u := newUnstable(5, DiscardLogger())
	u.truncateAndAppend(ents(5, 1, 1))
	_, ok := u.maybeFirstIndex()
	require.False(t, ok, "without a snapshot, Storage knows where the log starts")

	u.restore(pb.Snapshot{Metadata: pb.SnapshotMetadata{Index: 20, Term: 3}})
	first, ok := u.maybeFirstIndex()
	require.True(t, ok)
	require.EqualValues(t, 21, first)
	last, _ := u.maybeLastIndex()
	require.EqualValues(t, 20, last)
	term, _ := u.maybeTerm(20)
	require.EqualValues(t, 3, term)

	u.stableTo(20, 3) // an entry that the snapshot has replaced
	require.EqualValues(t, 21, u.offset)
	u.stableSnapTo(19)
	require.NotNil(t, u.snapshot, "an older snapshot was written")
	u.stableSnapTo(20)
	require.Nil(t, u.snapshot)
}

// After a burst of entries has been saved, the large array that held them is released.
func TestUnstableReleasesALargeArray(t *testing.T) {
	u := newUnstable(1, DiscardLogger())
	for i := range uint64(600) { // its array has a capacity of 1024
		u.truncateAndAppend(ents(i+1, 1))
	}
	u.stableTo(600, 1)
	require.Nil(t, u.entries)
}
