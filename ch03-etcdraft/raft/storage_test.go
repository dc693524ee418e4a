package raft

import (
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// threeToFive returns the storage from the worked example, which has entries 1 to 5 and is compacted at
// 3.
func threeToFive(t *testing.T) *MemoryStorage {
	s := NewMemoryStorage()
	require.NoError(t, s.Append(ents(1, 1, 2, 3, 4, 5)))
	require.NoError(t, s.Compact(3))
	return s
}

// After entries 1 to 5 are compacted at 3, the log runs from 4 to 5. Entry 3 remains as a dummy entry, which
// keeps its term but does not count as part of the log.
func TestMemoryStorageWorkedExample(t *testing.T) {
	s := threeToFive(t)
	first, _ := s.FirstIndex()
	last, _ := s.LastIndex()
	require.EqualValues(t, 4, first)
	require.EqualValues(t, 5, last)
	require.Equal(t, pb.Entry{Index: 3, Term: 3}, s.ents[0], "the dummy keeps index and term, and has no data")
}

// The storage knows the terms from the last compacted entry to the last entry, and returns an error for any
// other index. Here entries 1 to 5 are compacted at 3, and each has a term equal to its index.
func TestMemoryStorageTerm(t *testing.T) {
	s := threeToFive(t)
	for _, row := range []struct {
		index, want uint64
		err         error
	}{
		{2, 0, ErrCompacted},
		{3, 3, nil}, // just before the first entry: an append message needs it
		{5, 5, nil},
		{6, 0, ErrUnavailable},
	} {
		term, err := s.Term(row.index)
		require.Equal(t, row.want, term, "term of %d", row.index)
		require.Equal(t, row.err, err, "term of %d", row.index)
	}
}

// The method Entries returns the range [lo, hi), shortened to fit a size limit but never to less than one
// entry. It refuses a range that begins with a compacted entry.
//
// The storage is compacted at 3 and holds entries 4 to 6, each with a term equal to its index. The helper ents
// takes the first index and then the term of each entry.
func TestMemoryStorageEntries(t *testing.T) {
	s := threeToFive(t)
	require.NoError(t, s.Append(ents(6, 6)))
	size := uint64(ents(4, 4)[0].Size())
	for _, row := range []struct {
		name        string
		lo, hi, max uint64
		want        []pb.Entry
		err         error
	}{
		{"compacted", 2, 6, noLimit, nil, ErrCompacted},
		{"the dummy", 3, 6, noLimit, nil, ErrCompacted},
		{"all", 4, 7, noLimit, ents(4, 4, 5, 6), nil},
		{"a part", 5, 6, noLimit, ents(5, 5), nil},
		{"at least one", 4, 7, 0, ents(4, 4), nil},
		{"two fit exactly", 4, 7, 2 * size, ents(4, 4, 5), nil},
		{"two fit, the third not quite", 4, 7, 3*size - 1, ents(4, 4, 5), nil},
	} {
		got, err := s.Entries(row.lo, row.hi, row.max)
		require.Equal(t, row.err, err, row.name)
		require.Equal(t, row.want, got, row.name)
	}
	require.Panics(t, func() { _, _ = s.Entries(4, 8, noLimit) }, "beyond the last index")

	require.NoError(t, s.Compact(6))
	_, err := s.Entries(7, 7, noLimit)
	require.Equal(t, ErrUnavailable, err, "only the dummy is left")
}

// EntriesAfter(i) returns all entries after index i. If the log has been truncated to i or below, the result
// is empty instead of an error. The call fails only if entry i+1 has been compacted.
func TestMemoryStorageEntriesAfter(t *testing.T) {
	ms := NewMemoryStorage()
	require.NoError(t, ms.ApplySnapshot(pb.Snapshot{Metadata: pb.SnapshotMetadata{Index: 3, Term: 1}}))
	require.NoError(t, ms.Append([]pb.Entry{{Index: 4, Term: 1}, {Index: 5, Term: 1}, {Index: 6, Term: 1}}))
	after := func(i uint64) []pb.Entry {
		ents, err := ms.EntriesAfter(i)
		require.NoError(t, err)
		return ents
	}
	require.Len(t, after(3), 3)
	require.Equal(t, []pb.Entry{{Index: 6, Term: 1}}, after(5))
	// An entry from a new leader replaces entry 4 and removes the later ones.
	require.NoError(t, ms.Append([]pb.Entry{{Index: 4, Term: 2}}))
	require.Empty(t, after(5))
	require.Empty(t, after(4))
	_, err := ms.EntriesAfter(2)
	require.ErrorIs(t, err, ErrCompacted)
}

// Appended entries replace the stored ones from their first index on, except that compacted indexes are
// ignored. An append that would leave a gap panics.
//
// Each row starts with entries 4 and 5, of terms 4 and 5, after a dummy entry for the compacted index 3. The
// expected log includes that dummy. The helper ents takes the first index and then the term of each entry.
func TestMemoryStorageAppend(t *testing.T) {
	for _, row := range []struct {
		name       string
		ents, want []pb.Entry
	}{
		{"nothing", nil, ents(3, 3, 4, 5)},
		{"all compacted", ents(1, 1, 2), ents(3, 3, 4, 5)},
		{"the same again", ents(3, 3, 4, 5), ents(3, 3, 4, 5)},
		{"another term from 4 on", ents(4, 6), ents(3, 3, 6)},
		{"partly compacted", ents(2, 3, 3, 7), ents(3, 3, 7)},
		{"after the end", ents(6, 5), ents(3, 3, 4, 5, 5)},
	} {
		t.Run(row.name, func(t *testing.T) {
			s := threeToFive(t)
			before, err := s.Entries(4, 6, noLimit)
			require.NoError(t, err)
			require.NoError(t, s.Append(row.ents))
			row.want[0].Data = nil // the dummy
			require.Equal(t, row.want, s.ents)
			require.Equal(t, ents(4, 4, 5), before, "a returned slice does not change")
		})
	}
	require.Panics(t, func() { _ = threeToFive(t).Append(ents(7, 5)) }, "a gap")
}

// CreateSnapshot records a snapshot and leaves the log as it is, whereas ApplySnapshot replaces the whole
// log. Both refuse a snapshot that is not newer than the current one.
func TestMemoryStorageSnapshots(t *testing.T) {
	s := NewMemoryStorage()
	require.NoError(t, s.Append(ents(1, 1, 2, 3, 4, 5))) // These are entries 1 to 5, of terms 1 to 5.
	cs := &pb.ConfState{Voters: []uint64{1}}

	snap, err := s.CreateSnapshot(4, cs, []byte("state"))
	require.NoError(t, err)
	require.Equal(t, pb.SnapshotMetadata{ConfState: *cs, Index: 4, Term: 4}, snap.Metadata,
		"the term is that of the entry in the log")
	_, err = s.CreateSnapshot(4, cs, nil)
	require.Equal(t, ErrSnapOutOfDate, err)
	snap, err = s.CreateSnapshot(5, nil, nil)
	require.NoError(t, err)
	require.Equal(t, *cs, snap.Metadata.ConfState, "nil keeps the configuration")
	require.Panics(t, func() { _, _ = s.CreateSnapshot(6, nil, nil) }, "beyond the last index")
	first, _ := s.FirstIndex()
	require.EqualValues(t, 1, first, "a snapshot does not compact")

	require.Equal(t, ErrSnapOutOfDate, s.ApplySnapshot(pb.Snapshot{Metadata: pb.SnapshotMetadata{Index: 5}}))
	require.NoError(t, s.ApplySnapshot(pb.Snapshot{Metadata: pb.SnapshotMetadata{Index: 9, Term: 7}}))
	require.Equal(t, []pb.Entry{{Index: 9, Term: 7}}, s.ents, "the log starts again after the snapshot")
}

// Compact refuses an index that is already compacted, leaves only a dummy entry when it compacts everything,
// and panics beyond the last index. No snapshot can be created below the compacted index. At the start, the
// storage is compacted at 3 and ends at 5.
func TestMemoryStorageCompact(t *testing.T) {
	s := threeToFive(t)
	require.Equal(t, ErrCompacted, s.Compact(2))
	require.Equal(t, ErrCompacted, s.Compact(3))
	require.NoError(t, s.Compact(5))
	require.Equal(t, []pb.Entry{{Index: 5, Term: 5}}, s.ents)
	require.Panics(t, func() { _ = s.Compact(6) })
	_, err := s.CreateSnapshot(4, nil, nil)
	require.Equal(t, ErrCompacted, err, "the term of entry 4 is no longer known")
}
