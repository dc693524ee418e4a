package raft

import (
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// halfStored returns a log with a snapshot at 3, stored entries 4 and 5, and unstable entries 6 and
// 7.
func halfStored(maxBytes uint64) *raftLog {
	l := newLog(storageOf(3, 1, nil, ents(4, 1, 1)), maxBytes, DiscardLogger())
	l.append(ents(6, 2, 2))
	return l
}

// The log returns a range of entries in one piece, whether they are stored, unstable or both, and cuts the range
// short at a size limit. Here it has a snapshot at index 3, stored entries 4 and 5 of term 1, and unstable
// entries 6 and 7 of term 2.
func TestRaftLogJoinsStorageAndUnstable(t *testing.T) {
	l := halfStored(noLimit)
	size := uint64(ents(4, 1)[0].Size())
	require.EqualValues(t, 4, l.firstIndex())
	require.EqualValues(t, 7, l.lastIndex())
	require.EqualValues(t, 2, l.lastTerm())
	// Each row asks for the range [lo, hi). The function ents takes the first index and then the term of each
	// entry.
	for _, row := range []struct {
		name        string
		lo, hi, max uint64
		want        []pb.Entry
		err         error
	}{
		{"stored only", 4, 6, noLimit, ents(4, 1, 1), nil},
		{"unstable only", 6, 8, noLimit, ents(6, 2, 2), nil},
		{"stored and unstable", 5, 7, noLimit, ents(5, 1, 2), nil},
		{"all", 4, 8, noLimit, ents(4, 1, 1, 2, 2), nil},
		{"limit met in Storage", 4, 8, size, ents(4, 1), nil},
		{"limit met at the end of Storage", 4, 8, 2 * size, ents(4, 1, 1), nil},
		{"limit met in unstable", 4, 8, 3 * size, ents(4, 1, 1, 2), nil},
		{"empty range", 5, 5, noLimit, nil, nil},
		{"compacted", 3, 6, noLimit, nil, ErrCompacted},
	} {
		got, err := l.slice(row.lo, row.hi, row.max)
		require.Equal(t, row.err, err, row.name)
		require.Equal(t, row.want, got, row.name)
	}
	requirePanicHas(t, func() { _, _ = l.slice(6, 9, noLimit) },
		"entries [6, 9) requested from a log that holds [4, 7]")
}

// If a stored entry does not fit into the limit, no unstable entry may follow, however small. Here the limit
// is 50 bytes. Entries 4 and 5 are stored, and only entry 5 is large. Entries 6 and 7 are unstable.
func TestRaftLogLimitLeavesNoGap(t *testing.T) {
	stored := ents(4, 1, 1)
	stored[1].Data = make([]byte, 100)
	l := newLog(storageOf(3, 1, nil, stored), 50, DiscardLogger())
	l.append(ents(6, 2, 2))
	l.commitTo(7)
	require.Equal(t, ents(4, 1), l.nextEnts(), "5 does not fit, so 6 must wait too")
}

// The log knows the term of its snapshot (index 3), of its stored entries (4 and 5) and of its unstable entries
// (6 and 7).
func TestRaftLogTerm(t *testing.T) {
	l := halfStored(noLimit)

	// The map gives the term of each index. Indexes 2 and 8 are outside the log, so their term is 0.
	for i, want := range map[uint64]uint64{2: 0, 3: 1, 4: 1, 5: 1, 6: 2, 7: 2, 8: 0} {
		got, err := l.term(i)
		require.NoError(t, err)
		require.Equal(t, want, got, "term of %d", i)
	}
	require.True(t, l.matchTerm(6, 2))
	require.False(t, l.matchTerm(6, 1))
}

// nextEnts returns the entries that are committed but not applied. The log panics on an attempt to commit beyond
// its end, to apply backward or beyond the commit index, or to replace a committed entry.
func TestRaftLogTracksCommittedAndApplied(t *testing.T) {
	// The log has a snapshot at index 3, entries 4 and 5 of term 1, and entries 6 and 7 of term 2. The function
	// ents takes the first index and then the term of each entry.
	l := halfStored(noLimit)
	require.EqualValues(t, 3, l.applied, "the entries in the snapshot were applied")
	require.Nil(t, l.nextEnts())
	l.commitTo(6)
	l.commitTo(4) // a late message
	require.EqualValues(t, 6, l.committed)
	require.Equal(t, ents(4, 1, 1, 2), l.nextEnts())
	l.appliedTo(5)
	require.Equal(t, ents(6, 2), l.nextEnts())

	requirePanicHas(t, func() { l.commitTo(8) },
		"tocommit(8) is out of range [lastIndex(7)]. Was the raft log corrupted, truncated, or lost?")
	requirePanicHas(t, func() { l.appliedTo(4) }, "applied index 4 must be between 5 and commit index 6")
	requirePanicHas(t, func() { l.appliedTo(7) }, "applied index 7 must be between")
	requirePanicHas(t, func() { l.append(ents(6, 3)) }, "invariant 2") // Entry 6 is committed.
	require.NotPanics(t, func() { l.append(ents(7, 3)) }, "7 was not committed")
}

// The log has entries 4 to 7, all of the same size. The limit is one byte more than that size, so nextEnts
// must return them one at a time.
func TestRaftLogPaginatesCommittedEntries(t *testing.T) {
	size := uint64(ents(4, 1)[0].Size())
	l := halfStored(size + 1)
	l.commitTo(7)
	for i := uint64(4); i <= 7; i++ {
		next := l.nextEnts()
		require.Len(t, next, 1)
		require.Equal(t, i, next[0].Index)
		l.appliedTo(i)
	}
	require.False(t, l.hasNextEnts())
}

// Restoring a snapshot replaces the whole log. Everything up to the snapshot's index counts as committed, and no
// entry is left to apply.
func TestRaftLogRestore(t *testing.T) {
	l := halfStored(noLimit)
	snap := pb.Snapshot{Metadata: pb.SnapshotMetadata{Index: 20, Term: 4}}
	l.restore(snap)
	require.EqualValues(t, 21, l.firstIndex())
	require.EqualValues(t, 20, l.lastIndex())
	require.EqualValues(t, 20, l.committed)
	require.False(t, l.hasNextEnts(), "the snapshot itself is not an entry")
	got, err := l.snapshot()
	require.NoError(t, err)
	require.Equal(t, snap, got)
	require.True(t, l.matchTerm(20, 4))
}

// The entries are so large that scan must read them in several chunks. It must visit them in order, and stop
// at entry 4, where the callback returns false.
func TestRaftLogScanReadsAllChunks(t *testing.T) {
	big := make([]pb.Entry, 5)
	for i := range big {
		big[i] = pb.Entry{Index: uint64(i) + 1, Term: 1, Data: make([]byte, scanBytes/2)}
	}
	l := newLog(storageOf(0, 0, nil, big), noLimit, DiscardLogger())
	var seen []uint64
	require.NoError(t, l.scan(1, 6, func(e pb.Entry) bool { seen = append(seen, e.Index); return e.Index < 4 }))
	require.Equal(t, []uint64{1, 2, 3, 4}, seen)
}
