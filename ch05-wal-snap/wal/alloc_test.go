package wal

import (
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch03-etcdraft/raftpb"
)

// A member saves thousands of entries a second for months. Once the buffer is large enough, Save allocates
// nothing.
func TestSavingAllocatesNothing(t *testing.T) {
	for _, n := range []int{1, 64, 1000} {
		w := newLog(t, DefaultSegmentBytes)
		w.SetUnsafeNoFsync()
		batch := newBatch(n)
		batch.save(t, w) // makes the buffer large enough
		require.Zero(t, testing.AllocsPerRun(100, func() { batch.save(t, w) }), "%d entries per Save", n)
	}
}

// The buffer that one large batch needs must be released afterward.
func TestALargeBatchDoesNotKeepItsMemory(t *testing.T) {
	w := newLog(t, DefaultSegmentBytes)
	w.SetUnsafeNoFsync()
	require.NoError(t, w.Save(state(1, 1, 0), []raftpb.Entry{bigEntry(1, 1, 4*keepBytes)}))
	require.LessOrEqual(t, cap(w.encoder.buf), keepBytes, "a large batch does not keep its memory")
	require.NoError(t, w.Save(state(1, 1, 1), []raftpb.Entry{entry(2, 1)}))
	require.NoError(t, w.Close())
	c, err := reopen(w.dir)
	require.NoError(t, err)
	require.Len(t, c.ents, 2)
}

// Each entry that ReadAll returns has its own memory, so appending to one must not change the next. Nil
// data stays nil and empty data stays empty, so that the entry is unchanged when it is sent to another
// member.
func TestEntriesThatWereReadAreIndependent(t *testing.T) {
	w := newLog(t, DefaultSegmentBytes)
	saved := []raftpb.Entry{
		{Index: 1, Term: 1}, {Index: 2, Term: 1, Data: []byte{}}, {Index: 3, Term: 1, Data: []byte("three")},
		{Index: 4, Term: 1, Data: []byte("four")}, bigEntry(5, 1, 64<<10), {Index: 6, Term: 1, Data: []byte("six")},
		{Index: 7, Term: 1, Data: []byte{}}, bigEntry(8, 1, 3*readBytes), {Index: 9, Term: 1},
	}
	require.NoError(t, w.Save(state(1, 1, 9), saved))
	c, err := peek(w.dir)
	require.NoError(t, err)
	require.Equal(t, saved, c.ents)
	for _, e := range c.ents {
		_ = append(e.Data, "overwrites what follows"...)
	}
	require.Equal(t, saved, c.ents)
}
