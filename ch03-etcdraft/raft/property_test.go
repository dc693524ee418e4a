package raft

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// The test performs random proposals, reads, membership changes and snapshots, and crashes at random
// points while handling a Ready. After each crash, all acknowledged proposals must still be there in
// their original order. A broken invariant makes the package panic. On failure, rapid prints its seed.
func TestCrashesLoseNoAcknowledgedProposal(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		page := rapid.SampledFrom([]uint64{1, 40, 200, noLimit}).Draw(rt, "bytes a page")
		m := startMember(t, func(c *Config) {
			c.MaxCommittedSizePerReady = page
			c.MaxUncommittedEntriesSize = 200
		})
		l := &randomMember{member: m, rt: rt}
		rt.Repeat(map[string]func(*rapid.T){
			"propose":  l.proposeSome,
			"member":   l.proposeMember,
			"read":     func(*rapid.T) { m.rn.ReadIndex([]byte("ctx")) },
			"tick":     func(*rapid.T) { m.rn.Tick() },
			"handle":   func(*rapid.T) { l.handleOne(rightOrder) },
			"crash":    l.crashInside,
			"snapshot": l.takeSnapshot,
		})
		l.recover()
	})
}

// randomMember is the member in a random run. Its snapshots record how many proposals it has applied.
type randomMember struct {
	*member
	rt    *rapid.T
	count int
	order []string // acknowledged proposals, in their original order
}

func (l *randomMember) proposeSome(rt *rapid.T) {
	for range rapid.IntRange(1, 5).Draw(rt, "proposals") {
		l.count++
		if err := l.rn.Propose(fmt.Appendf(nil, "p%d", l.count)); err != nil {
			require.ErrorIs(rt, err, ErrProposalDropped)
		}
	}
}

func (l *randomMember) proposeMember(rt *rapid.T) {
	text := rapid.SampledFrom([]string{"l2", "l3", "r2", "r3", "u1", "v1", "r1", "l1"}).Draw(rt, "change")
	cs, err := pb.ConfChangesFromString(text)
	require.NoError(rt, err)
	_ = l.rn.ProposeConfChange(pb.ConfChangeV2{Changes: cs}) // dropped if there is no leader
}

// handleOne does the given parts of handling a Ready.
func (l *randomMember) handleOne(parts []part) {
	if !l.rn.HasReady() {
		return
	}
	known := len(l.applied)
	l.handle(l.rn.Ready(), parts)
	for _, a := range l.applied[known:] {
		if !slices.Contains(l.order, a) {
			l.order = append(l.order, a)
		}
	}
}

func (l *randomMember) crashInside(rt *rapid.T) {
	done := rapid.IntRange(0, len(rightOrder)).Draw(rt, "parts done before the crash")
	l.handleOne(rightOrder[:done])
	l.recover()
}

// recover crashes and restarts the member, and compares its state with the acknowledged proposals.
func (l *randomMember) recover() {
	saved := l.fromSnapshot()
	l.crash()
	l.applied = saved
	for l.rn.HasReady() {
		l.handleOne(rightOrder)
	}
	require.NoError(l.rt, l.rn.Campaign())
	for l.rn.HasReady() {
		l.handleOne(rightOrder)
	}
	require.Equal(l.rt, StateLeader, l.rn.BasicStatus().RaftState)
	require.Equal(l.rt, l.order, l.applied, "acknowledged before the crash, and applied after it")
}

func (l *randomMember) takeSnapshot(rt *rapid.T) {
	if l.cursor <= l.disk.snap.Metadata.Index {
		return
	}
	cs := l.rn.Status().Config.ConfState()
	snap, err := l.store.CreateSnapshot(l.cursor, &cs, []byte(fmt.Sprint(len(l.applied))))
	require.NoError(rt, err)
	l.disk.snap = snap
	if rapid.Bool().Draw(rt, "compact") {
		// Do not compact beyond the applied index, because raft may still read those entries.
		if applied := l.rn.BasicStatus().Applied; applied > 0 {
			_ = l.store.Compact(min(l.cursor, applied)) // ErrCompacted: nothing to do
		}
	}
}

// fromSnapshot returns the state machine's contents as of the latest snapshot.
func (l *randomMember) fromSnapshot() []string {
	var n int
	if !IsEmptySnap(l.disk.snap) {
		_, err := fmt.Sscan(string(l.disk.snap.Data), &n)
		require.NoError(l.rt, err)
	}
	return slices.Clone(l.applied[:n])
}
