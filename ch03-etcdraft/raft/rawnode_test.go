package raft

import (
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// Bootstrap turns each peer into a committed configuration change, which the first Ready contains. It refuses
// an empty list of peers, and a storage that already has a log.
func TestBootstrapFirstReady(t *testing.T) {
	rn := newTestRawNode(t, testConfig(NewMemoryStorage()))
	require.EqualError(t, rn.Bootstrap(nil), "a new cluster needs at least one member")
	require.NoError(t, rn.Bootstrap([]Peer{{ID: 1, Context: []byte("urls")}}))

	data, err := pb.ConfChange{Type: pb.ConfChangeAddNode, NodeID: 1, Context: []byte("urls")}.Marshal()
	require.NoError(t, err)
	entry := pb.Entry{Type: pb.EntryConfChange, Term: 1, Index: 1, Data: data}
	require.Equal(t, Ready{
		HardState:        pb.HardState{Term: 1, Commit: 1},
		Entries:          []pb.Entry{entry},
		CommittedEntries: []pb.Entry{entry},
		MustSync:         true,
	}, rn.Ready())

	used := newTestRawNode(t, testConfig(storageOf(3, 1, []uint64{1}, nil)))
	require.EqualError(t, used.Bootstrap([]Peer{{ID: 1}}),
		"the Storage already has a log, so this is not a new cluster")
}

// The storage has a snapshot at 3 and entries 4 and 5, of which 4 is committed. The first Ready contains only
// entry 4, to be applied. If Config.Applied is already 4, there is nothing to apply.
func TestRestartFirstReady(t *testing.T) {
	s := storageOf(3, 1, []uint64{1}, ents(4, 1, 1))
	require.NoError(t, s.SetHardState(pb.HardState{Term: 1, Commit: 4}))
	rn := newTestRawNode(t, testConfig(s))
	rd := rn.Ready()
	require.Equal(t, Ready{CommittedEntries: ents(4, 1)}, rd, "what is on disk is not handed out to be written again")
	rn.Advance(rd)
	require.False(t, rn.HasReady())

	c := testConfig(s)
	c.Applied = 4
	require.Empty(t, newTestRawNode(t, c).Ready().CommittedEntries, "each entry is applied once")
}

// A node without a configuration waits until a leader sends it one.
func TestNodeWithoutClusterNeverCampaigns(t *testing.T) {
	rn := newTestRawNode(t, testConfig(NewMemoryStorage()))
	for range 100 {
		rn.Tick()
	}
	require.NoError(t, rn.Campaign())
	require.Equal(t, StateFollower, rn.BasicStatus().RaftState)
	require.ErrorIs(t, rn.Propose([]byte("x")), ErrProposalDropped)
	require.False(t, rn.HasReady())
}

// Node 1 is a learner, and node 2 is the only voter. Neither an election timeout nor a call to Campaign may
// make node 1 a candidate.
func TestLearnerNeverCampaigns(t *testing.T) {
	s := storageOf(3, 1, []uint64{2}, nil)
	s.snapshot.Metadata.ConfState.Learners = []uint64{1}
	rn := newTestRawNode(t, testConfig(s))
	for range 100 {
		rn.Tick()
	}
	require.NoError(t, rn.Campaign())
	require.Equal(t, StateFollower, rn.BasicStatus().RaftState)
}

// Calls to Ready and Advance must alternate (invariant N1), so calling either of them twice in a row panics.
func TestReadyMustBeAdvanced(t *testing.T) {
	m := startMember(t)
	m.propose("a")
	rd := m.rn.Ready()
	requirePanicHas(t, func() { m.rn.Ready() }, "invariant N1")
	m.handle(rd, rightOrder)
	requirePanicHas(t, func() { m.rn.Advance(rd) }, "invariant N1")
}

// The proposal becomes entry 3. The application calls Advance without storing that entry, which must panic.
func TestAdvanceChecksThatEntriesAreStored(t *testing.T) {
	m := startMember(t)
	m.propose("a")
	requirePanicHas(t, func() { m.handle(m.rn.Ready(), []part{advance}) },
		"invariant U2: Advance before the entries of the Ready, up to index 3, are in Storage, whose last index is 2")
}

// TickQuiesced counts toward the election timeout of ten ticks. After nine such ticks, one normal tick makes
// the restarted single voter elect itself.
func TestTickQuiesced(t *testing.T) {
	m := startMember(t)
	m.crash()
	m.settle()
	for range 9 {
		m.rn.TickQuiesced()
	}
	require.Equal(t, StateFollower, m.rn.BasicStatus().RaftState)
	m.rn.Tick()
	require.Equal(t, StateLeader, m.rn.BasicStatus().RaftState, "quiesced ticks count")
}

// A removed member, or a member of another cluster, may send vote requests with a high term. With CheckQuorum,
// a leader ignores them. It stays in term 2, in which it was elected.
func TestNonMembersCannotDeposeALeaderWithCheckQuorum(t *testing.T) {
	for _, typ := range []pb.MessageType{pb.MsgVote, pb.MsgPreVote} {
		m := startMember(t, func(c *Config) { c.CheckQuorum = true })
		for range 5 * m.c.ElectionTick {
			m.rn.Tick()
			require.NoError(t, m.rn.Step(pb.Message{Type: typ, From: 9, To: 1, Term: 99, Index: 77, LogTerm: 98}))
		}
		m.settle()
		require.Equal(t, StateLeader, m.rn.BasicStatus().RaftState, typ)
		require.EqualValues(t, 2, m.rn.BasicStatus().Term, typ)
	}
}

// Node 9, which is not a member, sends a message of each type with a huge term and an invalid entry. The
// result of Step depends on the type, but the node's state must never change.
func TestMalformedMessagesAreIgnored(t *testing.T) {
	for typ := pb.MsgHup; typ <= pb.MsgPreVoteResp; typ++ {
		m := startMember(t)
		before := m.rn.BasicStatus()
		// The entry has index 0, which is invalid because it must follow the message's Index of 77.
		err := m.rn.Step(pb.Message{
			Type: typ, From: 9, To: 1, Term: 1 << 63, Index: 77, LogTerm: 98, Entries: []pb.Entry{{}},
		})
		switch {
		case IsLocalMsg(typ):
			require.Equal(t, ErrStepLocalMsg, err)
		case IsResponseMsg(typ):
			require.Equal(t, ErrStepPeerNotFound, err)
		case typ == pb.MsgProp:
			require.Equal(t, ErrProposalDropped, err)
		default:
			require.NoError(t, err)
		}
		require.Equal(t, before, m.rn.BasicStatus(), typ)
		require.False(t, m.rn.HasReady(), typ)
	}
	m := startMember(t)
	require.NoError(t, m.rn.Step(pb.Message{Type: 99, From: 9}), "an unknown type is ignored")
	require.NoError(t, m.rn.Step(pb.Message{Type: -1, From: 9}))
}

func TestReportsAndTransferWithoutPeersChangeNothing(t *testing.T) {
	m := startMember(t)
	before := m.rn.BasicStatus()
	m.rn.ReportUnreachable(2)
	m.rn.ReportSnapshot(2, SnapshotFailure)
	m.rn.TransferLeader(2)
	m.rn.TransferLeader(1)
	require.Equal(t, before, m.rn.BasicStatus())
	require.False(t, m.rn.HasReady())
}

func TestProposalWithoutEntriesIsDropped(t *testing.T) {
	require.Equal(t, ErrProposalDropped, startMember(t).rn.Step(pb.Message{Type: pb.MsgProp}))
}

// Raft keeps a proposal's data but copies its entries, so the caller may reuse the slice.
func TestTheCallerMayReuseTheProposalSlice(t *testing.T) {
	m := startMember(t)
	es := []pb.Entry{{Data: []byte("a")}, {Data: []byte("b")}}
	require.NoError(t, m.rn.Step(pb.Message{Type: pb.MsgProp, Entries: es}))
	clear(es)
	m.settle()
	require.Equal(t, []string{"a", "b"}, m.applied)
}

// Entries of an earlier term are committed together with one of the new term, never alone.
func TestOnlyEntriesOfTheCurrentTermAreCounted(t *testing.T) {
	c := newTestCluster(t, 3)
	c.elect(1)
	committed := c.raft(1).raftLog.committed
	c.isolated[1] = true
	c.propose(1, "old")
	c.settle()
	r := c.raft(1)
	r.becomeFollower(r.Term, None)
	r.becomeCandidate()
	r.becomeLeader()

	// hold pretends that members 1 and 2 have the log up to index. The entry "old" is at committed+1, and the
	// empty entry of the new term is at committed+2.
	hold := func(index uint64) {
		r.prs.Progress[1].Match, r.prs.Progress[2].Match = index, index
		r.maybeCommit()
	}
	hold(committed + 1) // a majority is known to have entries of the old term only
	require.Equal(t, committed, r.raftLog.committed,
		"Raft §5.4.2: an entry of an earlier term must not be committed by counting")
	hold(committed + 2)
	require.Equal(t, committed+2, r.raftLog.committed)
}

// A vote is for one term (Raft §5.2).
func TestNewTermForgetsTheVote(t *testing.T) {
	r := startMember(t).rn.raft
	require.EqualValues(t, 1, r.Vote)
	r.becomeFollower(r.Term, None)
	require.EqualValues(t, 1, r.Vote, "still the same term")
	r.becomeFollower(r.Term+1, None)
	require.Equal(t, None, r.Vote)
}

// A Ready needs an fsync if it has a new term, a new vote or new entries. Each row gives the new HardState and
// the number of new entries.
func TestMustSync(t *testing.T) {
	prev := pb.HardState{Term: 1, Vote: 1, Commit: 1}
	for _, row := range []struct {
		name string
		st   pb.HardState
		n    int
		want bool
	}{
		{"nothing new", prev, 0, false},
		{"the commit index can be recovered", pb.HardState{Term: 1, Vote: 1, Commit: 2}, 0, false},
		{"term", pb.HardState{Term: 2, Vote: 1, Commit: 1}, 0, true},
		{"vote", pb.HardState{Term: 1, Vote: 2, Commit: 1}, 0, true},
		{"entries", prev, 1, true},
	} {
		require.Equal(t, row.want, MustSync(row.st, prev, row.n), row.name)
	}
}

// The comment on the raft type lists the invariants I1 to I7, and raft.check asserts all but I5. Each row
// breaks one of them in a leader of term 2 that has committed and applied its two entries, and expects a
// panic.
func TestInvariantsAreAsserted(t *testing.T) {
	for name, row := range map[string]struct {
		corrupt func(*raft)
		text    string
	}{
		"I1": {
			func(r *raft) { r.raftLog.committed = 99 },
			"broken invariant I1: applied 2 ≤ committed 99 ≤ last index 2",
		},
		// The term goes back.
		"I2": {func(r *raft) { r.Term = 1 }, "broken invariant I2"},
		"I3": {func(r *raft) { r.Vote = 7 }, "broken invariant I3: vote of term 2 changed from 1 to 7"},
		"I4": {func(r *raft) { r.lead = 7 }, "broken invariant I4: StateLeader of term 2 believes that 7 leads"},
		// A configuration change is pending beyond the end of the log.
		"I6": {func(r *raft) { r.pendingConfIndex = 99 }, "broken invariant I6"},
		// A candidate's commit index has changed since the last check.
		"I7": {func(r *raft) {
			r.state, r.lead, r.checked.state, r.checked.committed = StateCandidate, None, StateCandidate, 1
		}, "broken invariant I7"},
	} {
		t.Run(name, func(t *testing.T) {
			r := startMember(t).rn.raft
			row.corrupt(r)
			requirePanicHas(t, r.check, row.text)
		})
	}
}

// etcd's Advance ignores its argument, so some callers pass an empty Ready.
func TestAdvanceIgnoresItsArgument(t *testing.T) {
	c := newTestCluster(t, 3)
	c.elect(1)
	c.propose(1, "a", "b")
	handleAll := func() {
		for _, id := range c.ids() {
			for m := c.members[id]; m.rn.HasReady(); m.rn.Advance(Ready{}) {
				rd := m.rn.Ready()
				m.handle(rd, rightOrder[:4]) // all but advance
				c.network = append(c.network, rd.Messages...)
			}
		}
	}
	for handleAll(); len(c.network) > 0; handleAll() {
		c.deliver(func(pb.Message) bool { return true })
	}
	for _, id := range c.ids() {
		c.requireApplied(id, "a", "b")

		// Entries 3 and 4 are "a" and "b". They follow the initial snapshot and the leader's empty entry.
		require.EqualValues(t, 4, c.raft(id).raftLog.applied, "handed out: member %d", id)
	}
}
