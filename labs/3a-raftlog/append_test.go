package raftlog

import (
	"runtime"
	"slices"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// Task 3A.2: appending entries and confirming writes. In these tests, node 1 is a follower.

// Each new entry must be handed out for saving in exactly one Ready. Node 1 starts with two entries of term 1, and
// receives the entries 3 and 4, and then entry 5.
//
// The arguments of receiveAppend are the sender, its term, the index and term of the preceding entry, and the term
// of each new entry. Those of entries() are the first index and the term of each entry.
func TestEntriesAreWrittenOnce(t *testing.T) {
	n := start(t, 1, 1, 1)
	n.receiveAppend(2, 1, 2, 1, 1, 1)
	rd := n.takeReady()
	expect(n, ruleOnce, labelEntriesToSave, show(entries(3, 1, 1)), show(rd.Entries))

	// A third entry arrives while the first two are being written.
	n.receiveAppend(2, 1, 4, 1, 1)
	n.finishWrite(rd)
	rd = n.writeReady()
	expect(n, ruleOnce, labelEntriesToSave, show(entries(5, 1)), show(rd.Entries))
	expect(n, ruleOnce, labelOnDisk, show(entries(1, 1, 1, 1, 1, 1)), show(n.stored()))
	expect(n, ruleOnce, lang.Text{EN: "another Ready is pending", ZH: "是否還有待處理的Ready"}, false, n.HasReady())
}

// An append that repeats entries that the node already has must neither remove later entries nor cause any entry to
// be saved twice. Node 1 starts with an empty log, and receives the entries 1 to 4.
//
// The arguments of receiveAppend are the sender, its term, the index and term of the preceding entry, and the term
// of each new entry. Those of entries() are the first index and the term of each entry.
func TestALateAppendTruncatesNothing(t *testing.T) {
	n := start(t, 1)
	n.receiveAppend(2, 1, 0, 0, 1, 1, 1, 1)
	n.writeReady()

	// An earlier message, with only entry 1 and entry 2, arrives late. Entry 5 must still fit after entry 4.
	n.receiveAppend(2, 1, 0, 0, 1, 1)
	rd := n.writeReady()
	expect(n, ruleLate, labelEntriesToSave, "[]", show(rd.Entries))
	n.receiveAppend(2, 1, 4, 1, 1)
	n.writeReady()
	expect(n, ruleLate, labelOnDisk, show(entries(1, 1, 1, 1, 1, 1)), show(n.stored()))

	// The node already has all but the last of these entries.
	n.receiveAppend(2, 1, 1, 1, 1, 1, 1, 1, 1)
	rd = n.writeReady()
	expect(n, ruleLate, labelEntriesToSave, show(entries(6, 1)), show(rd.Entries))
}

// A new leader's entries replace the first conflicting entry and all that follow it, whether those are on disk
// (c.stored) or only in memory (c.unstable). The leader sends c.from, which follows index c.prev. Each list holds
// the terms of entries.
func TestAConflictReplacesTheTail(t *testing.T) {
	for _, c := range []struct {
		name             string
		stored, unstable []uint64
		prev, prevTerm   uint64
		from             []uint64
		want             []uint64
	}{
		{
			name:   "in Storage",
			stored: []uint64{1, 1, 1, 1},
			prev:   1, prevTerm: 1, from: []uint64{3},
			want: []uint64{1, 3},
		},
		{
			name:   "in Storage, before the unstable entries",
			stored: []uint64{1, 1, 1}, unstable: []uint64{2, 2},
			prev: 2, prevTerm: 1, from: []uint64{3, 3},
			want: []uint64{1, 1, 3, 3},
		},
		{
			name:   "at the first unstable entry",
			stored: []uint64{1, 1}, unstable: []uint64{2, 2, 2},
			prev: 2, prevTerm: 1, from: []uint64{3},
			want: []uint64{1, 1, 3},
		},
		{
			name:   "among the unstable entries",
			stored: []uint64{1, 1}, unstable: []uint64{2, 2, 2},
			prev: 3, prevTerm: 2, from: []uint64{3, 3},
			want: []uint64{1, 1, 2, 3, 3},
		},
		{
			name:   "after entries that match",
			stored: []uint64{1, 1}, unstable: []uint64{2, 2},
			prev: 1, prevTerm: 1, from: []uint64{1, 2, 3},
			want: []uint64{1, 1, 2, 3},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := start(t, 1, c.stored...)
			if len(c.unstable) > 0 {
				n.receiveAppend(2, 2, uint64(len(c.stored)), c.stored[len(c.stored)-1], c.unstable...)
			}

			n.receiveAppend(3, 3, c.prev, c.prevTerm, c.from...)
			m := n.answer(pb.MsgAppResp) // This also writes all pending entries.
			expect(n, ruleConflict, labelOnDisk, show(entries(1, c.want...)), show(n.stored()))
			expect(n, ruleConflict, labelRefused, false, m.Reject)
		})
	}
}

// Node 1 hands out a Ready with the entries 2 to 4 of term 2. While that Ready is being written, a new leader
// replaces the entries after prev. The slice in the Ready must not change.
func TestAReadyIsNotChangedLater(t *testing.T) {
	// In this log, the entries 1 and 2 have the terms 1 and 2, so prev serves as both index and term.
	for _, prev := range []uint64{2, 1} {
		n := start(t, 1, 1)
		n.receiveAppend(2, 2, 1, 1, 2, 2, 2)
		rd := n.takeReady()
		before := slices.Clone(rd.Entries)
		n.receiveAppend(3, 3, prev, prev, 3, 3)
		expect(n, ruleUnchanged, lang.Text{EN: "the Ready that is being written", ZH: "已經交出、正在落盤的Ready中的條目"},
			show(before), show(rd.Entries))
	}
}

// The entry 3/t2 is replaced by 3/t3 while it is being written to disk. When that disk write finishes, the node must
// not conclude that the replacement is on disk.
//
// The arguments of receiveAppend are the sender, its term, the index and term of the preceding entry, and the term
// of each new entry.
func TestTheWriteOfAReplacedEntryDoesNotCount(t *testing.T) {
	n := start(t, 1, 1)
	n.receiveAppend(2, 2, 1, 1, 2, 2)
	rd := n.takeReady() // This Ready holds 2/t2 and 3/t2.
	n.receiveAppend(3, 3, 2, 2, 3)
	n.finishWrite(rd) // By now, 3/t2 is no longer in the log.
	rd = n.writeReady()
	expect(n, ruleWritten, labelEntriesToSave, show(entries(3, 3)), show(rd.Entries))
	expect(n, ruleWritten, labelOnDisk, show(entries(1, 1, 2, 3)), show(n.stored()))
}

// The entry 2/t2 is replaced by 2/t3 while it is being written to disk. The leader of term 4 then brings 2/t2 back,
// followed by 3/t4. Once the original disk write finishes, 2/t2 is on disk, so only 3/t4 remains to be saved.
//
// The arguments of receiveAppend are the sender, its term, the index and term of the preceding entry, and the term
// of each new entry.
func TestAReplacedEntryMayComeBack(t *testing.T) {
	n := start(t, 1, 1)
	n.receiveAppend(2, 2, 1, 1, 2)
	rd := n.takeReady()
	n.receiveAppend(3, 3, 1, 1, 3)
	n.receiveAppend(2, 4, 1, 1, 2, 4)
	n.finishWrite(rd)

	// If invariant U5 in raft/unstable.go is broken, Ready panics because a slice bound is out of range.
	defer func() {
		found := recover()
		if err, ok := found.(runtime.Error); ok {
			expect(n, ruleOffsets, lang.Text{EN: "panic of the next Ready", ZH: "取下一個Ready時發生的panic"}, nil, err)
		} else if found != nil {
			panic(found)
		}
	}()
	expect(n, ruleOffsets, labelEntriesToSave, show(entries(3, 4)), show(n.takeReady().Entries))
}
