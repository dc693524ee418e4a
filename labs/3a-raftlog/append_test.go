package raftlog

import (
	"runtime"
	"slices"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	pb "insideetcd/ch03-etcdraft/raftpb"

	"github.com/stretchr/testify/require"
)

// Task 3A.2: appending entries and confirming writes. In these tests, node 1 is a follower.

// Each new entry must be handed out for saving in exactly one Ready. Node 1 starts with two entries of term 1, and
// receives the entries 3 and 4, and then entry 5. Entries that would leave a gap must not be accepted at all.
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

	// Only a faulty application can cause a gap. This one adds entry 6 to Storage without telling the node.
	require.NoError(t, n.disk.Append(entries(6, 1)))
	n.Tell(lang.Text{
		EN: "truncateAndAppend is called with entry 7, although offset is 6 and unstable has no entries",
		ZH: "offset是6，unstable中沒有條目，傳給truncateAndAppend的卻是條目7",
	})
	defer func() {
		expect(n, ruleGap, "panic", "invariant U1: append at index 7 leaves a gap after 5", recover())
	}()
	m := pb.Message{Type: pb.MsgApp, From: 2, Term: 1, Index: 6, LogTerm: 1, Entries: entries(7, 1)}
	require.NoError(t, n.Step(m))
}

// An append that repeats entries that the node already has must neither remove later entries nor cause any entry to
// be saved twice. Node 1 starts with an empty log, and receives the entries 1 to 4.
//
// The arguments of receiveAppend are the sender, its term, the index and term of the preceding entry, and the term
// of each new entry. Those of entries() are the first index and the term of each entry.
func TestALateAppendTruncatesNothing(t *testing.T) {
	n := start(t, 1)
	n.receiveAppend(2, 1, 0, 0, 1, 1, 1, 1)
	rd := n.takeReady()

	// An earlier message, with only entry 1 and entry 2, arrives during the write and again after it. Entry 5 must
	// still fit after entry 4.
	n.receiveAppend(2, 1, 0, 0, 1, 1)
	n.finishWrite(rd)
	n.receiveAppend(2, 1, 0, 0, 1, 1)
	rd = n.writeReady()
	expect(n, ruleLate, labelEntriesToSave, "[]", show(rd.Entries))
	n.receiveAppend(2, 1, 4, 1, 1)
	n.writeReady()
	expect(n, ruleLate, labelOnDisk, show(entries(1, 1, 1, 1, 1, 1)), show(n.stored()))
}

// A conflict describes how a new leader's log differs from that of node 1. Each list holds the terms of a whole log.
type conflict struct {
	stored []uint64 // what node 1 has on disk
	old    []uint64 // its log after it has heard from the old leader
	new    []uint64 // the new leader's log
	first  uint64   // the first index at which old and new differ
}

var conflicts = []conflict{
	// The conflict is in Storage, first without and then with unstable entries after it.
	{[]uint64{1, 1, 1, 1}, []uint64{1, 1, 1, 1}, []uint64{1, 3}, 2},
	{[]uint64{1, 1, 1}, []uint64{1, 1, 1, 2, 2}, []uint64{1, 1, 3, 3}, 3},
	// The conflict is at the first, a middle, or the last unstable entry.
	{[]uint64{1, 1}, []uint64{1, 1, 2, 2, 2}, []uint64{1, 1, 3}, 3},
	{[]uint64{1, 1}, []uint64{1, 1, 2, 2, 2}, []uint64{1, 1, 2, 3}, 4},
	{[]uint64{1}, []uint64{1, 2, 2, 2}, []uint64{1, 2, 2, 3}, 4},
	// The new log is longer, and its entries have an earlier term than those that they replace.
	{[]uint64{1}, []uint64{1, 2, 4, 4}, []uint64{1, 2, 3, 3, 3}, 3},
	// The new leader brings back stored entries that the old leader has replaced.
	{[]uint64{1, 1, 1}, []uint64{1, 2}, []uint64{1, 1, 1, 3}, 2},
}

// start returns a node that has received the old leader's log, but has not handed out a Ready yet.
func (c conflict) start(t *testing.T) *node {
	n := start(t, 1, c.stored...)
	n.receiveAppend(2, 5, 0, 0, c.old...)
	return n
}

// replace has the new leader send n its entries after index prev.
func (c conflict) replace(n *node, prev uint64) {
	n.receiveAppend(3, 6, prev, c.new[prev-1], c.new[prev:]...)
}

// expectSaved saves the next Ready, which must hold exactly the new leader's entries from index first on.
func (c conflict) expectSaved(n *node, rule string, first uint64) {
	rd := n.takeReady()
	expect(n, rule, labelEntriesToSave, show(entries(first, c.new[first-1:]...)), show(rd.Entries))
	n.finishWrite(rd)
	expect(n, rule, labelOnDisk, show(entries(1, c.new...)), show(n.stored()))
}

// A new leader's entries replace the first conflicting entry and all that follow it, whether those are on disk or
// only in memory. The leader's message may begin with entries that match.
func TestAConflictReplacesTheTail(t *testing.T) {
	for _, c := range conflicts {
		for prev := uint64(1); prev < c.first; prev++ {
			n := c.start(t)
			unsaved := n.LogStatus().Unstable
			c.replace(n, prev)
			c.expectSaved(n, ruleConflict, min(unsaved, c.first))
		}
	}
}

// The slice of entries in a Ready must never change, even if a new leader replaces those entries during the write.
// The same goes for the entries in a message.
func TestAReadyIsNotChangedLater(t *testing.T) {
	label := lang.Text{EN: "entries that were handed out", ZH: "已經透過Ready交出的條目"}
	for _, c := range conflicts {
		n := c.start(t)
		rd := n.takeReady()
		before := show(rd.Entries)
		c.replace(n, c.first-1)
		expect(n, ruleUnchanged, label, before, show(rd.Entries))
	}

	// The array must not be reused after the write either, whether or not other entries remain in unstable.
	n := start(t, 1, 1)
	n.receiveAppend(2, 1, 1, 1, 1, 1)
	first := n.takeReady()
	n.receiveAppend(2, 1, 3, 1, 1)
	n.finishWrite(first)
	second := n.takeReady()
	n.receiveAppend(2, 1, 4, 1, 1)
	n.finishWrite(second)
	third := n.writeReady()
	n.receiveAppend(2, 1, 5, 1, 1)
	all := slices.Concat(first.Entries, second.Entries, third.Entries)
	expect(n, ruleUnchanged, label, show(entries(2, 1, 1, 1, 1)), show(all))

	// Node 1 is deposed before any Ready has handed out its entries 2 and 3, but it has already put them in a MsgApp.
	for _, terms := range [][]uint64{{3}, {2, 3}} {
		n := start(t, 1, 1)
		require.NoError(t, n.Campaign())
		n.receive(pb.Message{Type: pb.MsgVoteResp, From: 2, Term: 2})
		require.NoError(t, n.Propose([]byte("x")))
		n.receive(pb.Message{Type: pb.MsgHeartbeatResp, From: 2, Term: 2})
		n.Tell(lang.Text{EN: "as the leader, it puts 2/t2 and 3/t2 in a MsgApp", ZH: "它作為Leader，把2/t2和3/t2放進了一個MsgApp"})
		n.receiveAppend(3, 3, 1, 1, terms...)
		label := lang.Text{EN: "entries in that MsgApp", ZH: "這個MsgApp中的條目"}
		expect(n, ruleUnchanged, label, "[2/t2 3/t2]", show(n.answer(pb.MsgApp).Entries))
	}
}

// Entries are replaced while they are being written to disk. When that disk write finishes, the node must not
// conclude that their replacements are on disk, nor hand out the other entries again.
func TestTheWriteOfAReplacedEntryDoesNotCount(t *testing.T) {
	for _, c := range conflicts {
		// Before the new leader takes over, the old one sends another message, with or without an entry.
		for _, extra := range [][]uint64{nil, {5}} {
			n := c.start(t)
			rd := n.takeReady()
			n.receiveAppend(2, 5, uint64(len(c.old)), slices.Max(c.old), extra...)
			c.replace(n, 1)
			defer n.explainPanic(ruleWritten)
			n.finishWrite(rd)
			c.expectSaved(n, ruleWritten, c.first)
		}
	}

	// A snapshot can also replace an entry that is being written. The entry after the snapshot is then replaced
	// too, which must not discard the unsaved snapshot.
	n := start(t, 1, 1)
	n.receiveAppend(2, 2, 1, 1, 2)
	rd := n.takeReady()
	snapshot := pb.Snapshot{Metadata: pb.SnapshotMetadata{Index: 7, Term: 3, ConfState: n.Status().Config.ConfState()}}
	n.receive(pb.Message{Type: pb.MsgSnap, From: 3, Term: 3, Snapshot: snapshot})
	n.receiveAppend(3, 3, 7, 3, 3)
	n.receiveAppend(2, 4, 7, 3, 4)
	defer n.explainPanic(ruleWritten)
	n.finishWrite(rd)
	expect(n, ruleWritten, labelEntriesToSave, "[8/t4]", show(n.takeReady().Entries))
}

// The entries 2/t2 and 3/t2 are replaced by 2/t3 while they are being written to disk. The leader of term 4 then
// brings them back, with or without 4/t4. Once the original disk write finishes, only 4/t4 can remain to be saved.
//
// The arguments of receiveAppend are the sender, its term, the index and term of the preceding entry, and the term
// of each new entry.
func TestAReplacedEntryMayComeBack(t *testing.T) {
	for _, terms := range [][]uint64{{2, 2, 4}, {2, 2}} {
		n := start(t, 1, 1)
		n.receiveAppend(2, 2, 1, 1, 2, 2)
		rd := n.takeReady()
		n.receiveAppend(3, 3, 1, 1, 3)
		n.receiveAppend(2, 4, 1, 1, terms...)
		n.finishWrite(rd)

		// If invariant U5 in raft/unstable.go is broken, Ready panics because a slice bound is out of range.
		defer n.explainPanic(ruleOffsets)
		expect(n, ruleOffsets, labelEntriesToSave, show(entries(4, terms[2:]...)), show(n.takeReady().Entries))
	}
}

// explainPanic must be deferred. It turns a runtime error, such as an index out of range, into a failure that cites
// the given rule.
func (n *node) explainPanic(rule string) {
	found := recover()
	if err, ok := found.(runtime.Error); ok {
		expect(n, rule, lang.Text{EN: "panic of the next Advance or Ready", ZH: "接著呼叫Advance或Ready時發生的panic"}, nil, err)
	} else if found != nil {
		panic(found)
	}
}
