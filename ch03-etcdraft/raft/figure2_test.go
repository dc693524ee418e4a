package raft

import (
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// This file tests those rules of the Raft paper's Figure 2 that the other tests of this package do not depend on.

// followerWith returns node 1 of three, whose log has entries of the given terms. It is in the term of its last
// entry, and its commit index is 1.
func followerWith(t *testing.T, terms ...uint64) *RawNode {
	storage := storageOf(0, 0, []uint64{1, 2, 3}, ents(1, terms...))
	require.NoError(t, storage.SetHardState(pb.HardState{Term: terms[len(terms)-1], Commit: 1}))
	return newTestRawNode(t, testConfig(storage))
}

// fromNode2 delivers m to node 1, as a message from node 2.
func fromNode2(t *testing.T, node *RawNode, m pb.Message) {
	m.From, m.To = 2, 1
	require.NoError(t, node.Step(m))
}

// An append vouches for the follower's log only up to the last entry that it covers. Entry 3 may differ from the
// leader's, so the follower must neither commit nor acknowledge it.
func TestAFollowerTrustsItsLogOnlyAsFarAsAnAppendReaches(t *testing.T) {
	follower := followerWith(t, 1, 1, 1)
	fromNode2(t, follower, pb.Message{Type: pb.MsgApp, Term: 2, Index: 2, LogTerm: 1, Commit: 3})

	rd := follower.Ready()
	require.EqualValues(t, 2, rd.Commit)
	require.Equal(t, []pb.Message{{Type: pb.MsgAppResp, From: 1, To: 2, Term: 2, Index: 2}}, rd.Messages)
}

func TestAnAppendAfterAnEntryOfAnotherTermIsRejected(t *testing.T) {
	follower := followerWith(t, 1, 1, 1)
	fromNode2(t, follower, pb.Message{Type: pb.MsgApp, Term: 2, Index: 3, LogTerm: 2, Entries: ents(4, 2)})

	rd := follower.Ready()
	require.Empty(t, rd.Entries)
	require.True(t, rd.Messages[0].Reject)
}

// A delayed append repeats entry 2. The follower must keep entry 3, which it may already have acknowledged.
func TestOnlyAConflictTruncatesTheLog(t *testing.T) {
	follower := followerWith(t, 1, 1, 1)
	fromNode2(t, follower, pb.Message{Type: pb.MsgApp, Term: 1, Index: 1, LogTerm: 1, Entries: ents(2, 1)})
	require.EqualValues(t, 3, follower.raft.raftLog.lastIndex())
}

// The voter is in term 2, and its last entry has index 3 and term 2.
func TestWhoGetsAVote(t *testing.T) {
	for _, c := range []struct {
		name      string
		request   pb.Message
		isGranted bool
	}{
		{"the same log", pb.Message{Term: 3, Index: 3, LogTerm: 2}, true},
		{"a shorter log that ends in a later term", pb.Message{Term: 4, Index: 2, LogTerm: 3}, true},
		{"a shorter log", pb.Message{Term: 3, Index: 2, LogTerm: 2}, false},
		{"a longer log that ends in an earlier term", pb.Message{Term: 3, Index: 4, LogTerm: 1}, false},
	} {
		voter := followerWith(t, 1, 2, 2)
		c.request.Type = pb.MsgVote
		fromNode2(t, voter, c.request)
		require.Equal(t, c.isGranted, voter.raft.Vote == 2, c.name)
	}
}

// The voter has reached term 3 without voting. The candidates' logs are as good as its own.
func TestOnlyACurrentCandidateGetsAVoteAndResetsTheTimer(t *testing.T) {
	voter := followerWith(t, 1)
	voter.raft.becomeFollower(3, None)
	voter.Tick()

	fromNode2(t, voter, pb.Message{Type: pb.MsgVote, Term: 2, Index: 1, LogTerm: 1})
	require.Equal(t, None, voter.raft.Vote)
	require.Equal(t, 1, voter.raft.electionElapsed)

	fromNode2(t, voter, pb.Message{Type: pb.MsgVote, Term: 3, Index: 1, LogTerm: 1})
	require.EqualValues(t, 2, voter.raft.Vote)
	require.Zero(t, voter.raft.electionElapsed)
}

// Node 1 wins term 2, loses it to a response from term 3, and wins term 4.
func TestWhatALeaderDoesAtTheStartAndTheEndOfItsTerm(t *testing.T) {
	node := followerWith(t, 1)
	win := func(term uint64) {
		node.Tick()
		require.NoError(t, node.Campaign())
		require.Zero(t, node.raft.electionElapsed, "a candidate resets its timer")

		node.raft.msgs = nil
		fromNode2(t, node, pb.Message{Type: pb.MsgVoteResp, Term: term})
		require.Len(t, node.raft.msgs, 2, "a new leader immediately sends each follower an append")
		require.Zero(t, node.raft.prs.Progress[2].Match, "a new leader knows nothing about its followers' logs")
	}

	win(2)
	fromNode2(t, node, pb.Message{Type: pb.MsgAppResp, Term: 2, Index: 2})
	fromNode2(t, node, pb.Message{Type: pb.MsgAppResp, Term: 3})
	require.Equal(t, StateFollower, node.raft.state)
	win(4)
}
