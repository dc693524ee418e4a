package raft

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// FuzzMessages sends random messages, most of which no real node would send, to a member of a three-node
// cluster in every possible state. The node must keep running, and its invariants are checked after
// every step. The only exception is a message from the current leader that contradicts the node's log,
// which makes the node panic with a *Contradiction.
//
//	go test ./ch03-etcdraft/raft -fuzz FuzzMessages -fuzztime 1m
func FuzzMessages(f *testing.F) {
	for seed := range uint64(20) {
		f.Add(seed, []byte{byte(seed), 3, 200, 17, 90, 4, 4, 8})
	}
	f.Fuzz(func(t *testing.T, seed uint64, script []byte) { handleRandomMessages(t, seed, script) })
}

// This test runs the check of FuzzMessages on 600 random scripts. A node may panic only with a *Contradiction,
// which has two causes: the leader contradicts a committed entry, or its commit index is beyond the node's
// log. Some runs must end that way, but not nearly all.
func TestNoMessageMakesANodePanic(t *testing.T) {
	contradictions := 0
	for seed := range uint64(600) {
		rnd := rand.New(rand.NewPCG(seed, 7))
		script := make([]byte, 120)
		for i := range script {
			script[i] = byte(rnd.Uint32())
		}
		if handleRandomMessages(t, seed, script) {
			contradictions++
		}
	}
	require.Positive(t, contradictions, "the messages reach the two allowed panics")
	require.Less(t, contradictions, 500, "the messages reach other states, too")
}

// handleRandomMessages performs one step for each byte of script, and reports whether the node panicked
// with a contradiction.
func handleRandomMessages(t *testing.T, seed uint64, script []byte) (contradiction bool) {
	t.Helper()
	rnd := rand.New(rand.NewPCG(seed, 1))
	m := randomNode(t, rnd)
	at := "before the first step"
	defer func() {
		if v := recover(); v != nil {
			var c *Contradiction
			if err, ok := v.(error); !ok || !errors.As(err, &c) {
				t.Fatalf("seed %d, script %v, %s: panic: %v", seed, script, at, v)
			}
			contradiction = true
		}
	}()
	for i, b := range script {
		r := m.rn.raft
		switch b % 8 {
		case 0:
			m.rn.Tick()
		case 1:
			_ = m.rn.Campaign()
		case 2:
			_ = m.rn.Propose([]byte{b})
		case 3:
			m.settle()
		case 4:
			m.rn.ReadIndex([]byte{b, byte(i)})
		default:
			msg := anyMessage(rnd, r)
			at = fmt.Sprintf("step %d: %s at %s of term %d, %s", i, DescribeMessage(msg), r.state, r.Term, r.raftLog)
			_ = r.Step(msg)
		}
	}
	return false
}

// An entry of term 0 must not match an empty log, where the term is 0 as well.
func TestAnEntryWithoutATermIsRejected(t *testing.T) {
	rn := newTestRawNode(t, testConfig(NewMemoryStorage()))
	require.NoError(t, rn.Step(pb.Message{
		Type: pb.MsgApp, From: 2, To: 1, Term: 5, Commit: 1, Entries: []pb.Entry{{Index: 1}},
	}))
	require.Zero(t, rn.raft.raftLog.lastIndex())
	require.Empty(t, rn.Ready().Messages, "and nothing is acknowledged")
}

// randomNode returns a member of a three-node cluster with random options. Sometimes it instead returns
// a node that has just started with an empty disk and does not belong to a cluster yet.
func randomNode(t *testing.T, rnd *rand.Rand) *member {
	if rnd.IntN(5) == 0 {
		m := &member{t: t, acked: map[string]bool{}, store: NewMemoryStorage()}
		m.c = *testConfig(m.store)
		m.rn = newTestRawNode(t, &m.c)
		return m
	}
	c := newTestCluster(t, 3, func(c *Config) {
		c.CheckQuorum, c.PreVote = rnd.IntN(2) == 0, rnd.IntN(2) == 0
		if c.CheckQuorum && rnd.IntN(2) == 0 {
			c.ReadOnlyOption = ReadOnlyLeaseBased
		}
		c.MaxInflightMsgs = 1 + rnd.IntN(3)
		c.MaxSizePerMsg = uint64(rnd.IntN(40))
	})
	return c.members[1]
}

// anyMessage returns a message that is similar to a valid one, so that many are accepted.
func anyMessage(rnd *rand.Rand, r *raft) pb.Message {
	near := func(x uint64) uint64 {
		if rnd.IntN(40) == 0 {
			return rnd.Uint64()
		}
		return x + uint64(rnd.IntN(5)) - min(x, 2)
	}
	m := pb.Message{
		Type: pb.MessageType(rnd.IntN(numMessageTypes)), From: uint64(1 + rnd.IntN(4)), To: 1,
		Term: near(r.Term), Index: near(r.raftLog.lastIndex()), LogTerm: near(r.raftLog.lastTerm()),
		Commit: near(r.raftLog.committed), Reject: rnd.IntN(3) == 0, RejectHint: near(r.raftLog.lastIndex()),
	}
	if rnd.IntN(8) == 0 { // use a change that is always valid, because a leader appends no other kind
		learner := pb.ConfChangeV2{Changes: []pb.ConfChangeSingle{{Type: pb.ConfChangeAddLearnerNode, NodeID: 9}}}
		data, _ := learner.Marshal()
		m.Entries = []pb.Entry{{Index: m.Index + 1, Term: m.Term, Type: pb.EntryConfChangeV2, Data: data}}
	}
	for i := range rnd.IntN(4) {
		index := m.Index + 1 + uint64(len(m.Entries))
		m.Entries = append(m.Entries, pb.Entry{Index: index, Term: near(m.Term), Data: []byte{byte(i)}})
	}
	if rnd.IntN(4) == 0 {
		m.Context = []byte(campaignTransfer)
	} else if rnd.IntN(2) == 0 {
		m.Context = []byte{0, 0, 0, 0, 0, 0, 0, byte(rnd.IntN(4))}
	}
	if m.Type == pb.MsgSnap {
		m.Snapshot = pb.Snapshot{Metadata: pb.SnapshotMetadata{
			Index: near(r.raftLog.committed + 1), Term: near(r.Term),
			ConfState: pb.ConfState{
				Voters:   []uint64{uint64(rnd.IntN(3)), 1, 2},
				Learners: []uint64{uint64(rnd.IntN(9))},
			},
		}}
	}
	return m
}
