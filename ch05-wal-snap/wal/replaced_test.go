package wal

import (
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

// A snapshot that replaces the log also replaces the entries after its index. A reader that
// begins at the snapshot MUST NOT return entries of a former leader: with them the log would end
// in an older term than the member has acknowledged, and the member would vote for candidates
// that do not have all committed entries (Raft §5.4.1). etcd 3.4 does return them.
func TestEntriesReplacedByASnapshotDoNotReturn(t *testing.T) {
	entries := func(term, from, to uint64) (ents []any) {
		for i := from; i <= to; i++ {
			ents = append(ents, entry(i, term))
		}
		return ents
	}

	type skipTo uint64 // lets the next entry follow this index, which only 3.4's writer allows

	// Each row saves its records in order, and then reads the log from the snapshot at index 5. That snapshot
	// becomes valid with the HardState below, whose commit index is 5.
	at5 := walpb.Snapshot{Index: 5, Term: 3}
	covered := state(3, 0, 5)
	for _, row := range []struct {
		why     string
		records [][]any
		want    []uint64 // terms of the entries 6, 7, …
	}{
		{"a member's own snapshot: the entries after it stay",
			[][]any{entries(3, 1, 8), {covered, at5}}, []uint64{3, 3, 3}},
		{"a new leader overwrote from entry 4 on, so entries 6 to 8 are gone",
			[][]any{entries(1, 1, 8), entries(3, 4, 5), {covered, at5}}, nil},
		{"a leader's snapshot replaced a log with another entry 5",
			[][]any{entries(1, 1, 8), {at5, covered}}, nil},
		{"a leader's snapshot replaced the log, and new entries followed",
			[][]any{entries(1, 1, 8), {at5, covered}, entries(3, 6, 7)}, []uint64{3, 3}},
		{"a leader's snapshot is ahead of the log",
			[][]any{entries(1, 1, 2), {at5, covered}, entries(3, 6, 6)}, []uint64{3}},
		{"3.4 writes the entries after a leader's snapshot before the HardState that makes it valid",
			[][]any{entries(1, 1, 2), {at5}, entries(3, 6, 7), {covered}}, []uint64{3, 3}},
		{"3.4's order of writes, after a log with another entry 5",
			[][]any{entries(1, 1, 8), {at5}, entries(3, 6, 6), {covered}}, []uint64{3}},
		{"a crash before the HardState: the log continued without the snapshot, and reached its index",
			[][]any{entries(1, 1, 8), {at5}, entries(2, 9, 9), entries(3, 3, 6), {covered}}, []uint64{3}},
		{"a crash before the HardState: the log continued without the snapshot, and the leader sent it again",
			[][]any{entries(1, 1, 8), {at5}, entries(2, 9, 9), {at5, covered}}, nil},
		{"the snapshot is not valid yet: a reader that begins there anyway gets the log from there on",
			[][]any{entries(1, 1, 8), {at5}}, nil},
		{"3.4's backup records the snapshot after the committed entries that follow it",
			[][]any{{skipTo(5)}, entries(3, 6, 8), {state(3, 0, 7), at5}}, []uint64{3, 3, 3}},
		{"entries follow a leader's snapshot that the log names twice",
			[][]any{entries(1, 1, 8), {at5, covered}, entries(3, 6, 7), {at5}}, []uint64{3, 3}},
	} {
		t.Run(row.why, func(t *testing.T) {
			w := newLog(t, DefaultSegmentBytes)
			for _, step := range row.records {
				for _, r := range step {
					switch r := r.(type) {
					case raftpb.Entry:
						require.NoError(t, w.Save(raftpb.HardState{}, []raftpb.Entry{r}))
					case raftpb.HardState:
						require.NoError(t, w.Save(r, nil))
					case skipTo:
						w.enti = uint64(r)
					case walpb.Snapshot:
						require.NoError(t, w.SaveSnapshot(r))
					}
				}
			}
			require.NoError(t, w.Close())
			w, err := fast.Open(w.dir, at5)
			require.NoError(t, err)
			c, err := readAll(w)
			require.NoError(t, err)
			require.NoError(t, w.Close())
			var got []uint64
			for i, e := range c.ents {
				require.Equal(t, uint64(6+i), e.Index)
				got = append(got, e.Term)
			}
			require.Equal(t, row.want, got, "entries replaced by a snapshot do not return")
			_, err = reopenAt(fast, w.dir, at5)
			require.NoError(t, err)
		})
	}
}
