package raft

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// cluster is a cluster whose network the test controls: it decides which messages are delivered,
// when, and which are lost.
type cluster struct {
	t        testing.TB
	members  map[uint64]*member
	network  []pb.Message // sent and not delivered, in order
	isolated map[uint64]bool
	reads    map[uint64][]ReadState

	onMessage func(pb.Message) // called for each message that is delivered or lost; may be nil
}

// newTestCluster starts a cluster of n voters. The edit functions are applied to each voter's Config.
func newTestCluster(t testing.TB, n int, edit ...func(*Config)) *cluster {
	c := &cluster{t: t, members: map[uint64]*member{}, isolated: map[uint64]bool{},
		reads: map[uint64][]ReadState{}}
	voters := make([]uint64, n)
	for i := range voters {
		voters[i] = uint64(i) + 1
	}
	for _, id := range voters {
		c.add(id, voters, edit...)
	}
	return c
}

// add starts a member whose storage has a snapshot at index 1, with these voters.
func (c *cluster) add(id uint64, voters []uint64, edit ...func(*Config)) {
	m := &member{t: c.t, acked: map[string]bool{}, store: storageOf(1, 1, voters, nil)}
	m.disk.snap = m.store.snapshot
	m.store.hardState = pb.HardState{Term: 1, Commit: 1}
	m.disk.hs = m.store.hardState
	m.c = *testConfig(m.store)
	m.c.ID, m.cursor = id, 1
	for _, f := range edit {
		f(&m.c)
	}
	m.rn = newTestRawNode(c.t, &m.c)
	c.members[id] = m
}

func (c *cluster) ids() []uint64 {
	ids := make([]uint64, 0, len(c.members))
	for id := range c.members {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return ids
}

func (c *cluster) node(id uint64) *RawNode { return c.members[id].rn }
func (c *cluster) raft(id uint64) *raft    { return c.members[id].rn.raft }

// settle handles all Readies and delivers all messages, until there are none.
func (c *cluster) settle() {
	c.t.Helper()
	for range 1000 {
		c.handleReady()
		if len(c.network) == 0 {
			return
		}
		c.deliver(func(pb.Message) bool { return true })
	}
	c.t.Fatal("the members do not stop sending messages")
}

// handleReady handles all Readies. The messages that members send are then in the network.
func (c *cluster) handleReady() {
	c.t.Helper()
	c.handleMembers(c.ids()...)
}

func (c *cluster) handleMembers(ids ...uint64) {
	c.t.Helper()
	for _, id := range ids {
		m := c.members[id]
		for m.rn.HasReady() {
			rd := m.rn.Ready()
			c.reads[id] = append(c.reads[id], rd.ReadStates...)
			c.network = append(c.network, rd.Messages...)
			m.handle(rd, rightOrder)
		}
	}
}

// deliver delivers the messages for which the function returns true; the others stay in the
// network.
func (c *cluster) deliver(which func(pb.Message) bool) {
	sent := c.network
	c.network = nil
	for _, msg := range sent {
		if !which(msg) {
			c.network = append(c.network, msg)
			continue
		}
		if c.onMessage != nil {
			c.onMessage(msg)
		}
		if c.members[msg.To] != nil && !c.isolated[msg.To] && !c.isolated[msg.From] {
			_ = c.node(msg.To).Step(msg) // Step fails only if the sender is not a member
		}
	}
}

// take removes the messages for which the function returns true from the network.
func (c *cluster) take(which func(pb.Message) bool) (taken []pb.Message) {
	c.network = slices.DeleteFunc(c.network, func(m pb.Message) bool {
		if which(m) {
			taken = append(taken, m)
			return true
		}
		return false
	})
	return taken
}

// tick advances the clock of each of the given members by the given number of ticks.
func (c *cluster) tick(ticks int, ids ...uint64) {
	for range ticks {
		for _, id := range ids {
			c.node(id).Tick()
		}
	}
}

// elect makes id the leader.
func (c *cluster) elect(id uint64) {
	c.t.Helper()
	require.NoError(c.t, c.node(id).Campaign())
	c.settle()
	c.requireLeader(id)
}

func (c *cluster) requireLeader(id uint64) {
	c.t.Helper()
	require.Equal(c.t, StateLeader, c.node(id).BasicStatus().RaftState, "leader %d", id)
}

func (c *cluster) propose(id uint64, data ...string) {
	c.t.Helper()
	for _, d := range data {
		require.NoError(c.t, c.node(id).Propose([]byte(d)))
	}
}

// change proposes a configuration change at a member. For example, "v4 l5 r3" adds voter 4, adds learner 5
// and removes member 3.
func (c *cluster) change(id uint64, words string) {
	c.t.Helper()
	require.NoError(c.t, c.node(id).ProposeConfChange(changes(c.t, words)))
}

// requireApplied checks that a member has applied exactly the given proposals, or none if want is empty.
func (c *cluster) requireApplied(id uint64, want ...string) {
	c.t.Helper()
	require.Equal(c.t, want, c.members[id].applied, "applied by %d", id)
}

func ofType(types ...pb.MessageType) func(pb.Message) bool {
	return func(m pb.Message) bool { return slices.Contains(types, m.Type) }
}

func changes(t testing.TB, s string) pb.ConfChangeV2 {
	t.Helper()
	cs, err := pb.ConfChangesFromString(s)
	require.NoError(t, err)
	return pb.ConfChangeV2{Changes: cs}
}

func TestThreeMembersReplicate(t *testing.T) {
	c := newTestCluster(t, 3)
	c.elect(1)
	c.propose(1, "a", "b")
	c.propose(2, "passed on")
	c.settle()
	for id := range c.members {
		c.tick(1, 1)
		c.settle()
		c.requireApplied(id, "a", "b", "passed on")
	}
}

// A leader that is cut off commits nothing. When it rejoins, the new leader replaces its 50 uncommitted
// entries (Raft §5.3). That takes a single rejection, and not one for each entry.
func TestAnIsolatedLeaderAcceptsTheNewLeadersLog(t *testing.T) {
	c := newTestCluster(t, 3)
	c.elect(1)
	c.isolated[1] = true
	for i := range 50 {
		c.propose(1, fmt.Sprintf("lost %d", i))
	}
	c.settle()
	c.elect(2)
	kept := slices.Repeat([]string{"kept"}, 50)
	c.propose(2, kept...)
	c.settle()

	// A new leader first tries to append at the end of its own log. Member 3 therefore starts 50 entries
	// past the point where the logs diverge, and has to find its way back.
	c.elect(3)
	rejections := 0
	c.onMessage = func(m pb.Message) {
		if m.Type == pb.MsgAppResp && m.Reject {
			rejections++
		}
	}
	c.isolated[1] = false
	for range 2 { // one heartbeat starts the repair, and the next carries the commit index
		c.tick(1, 3)
		c.settle()
	}
	c.requireApplied(1, kept...)
	require.Equal(t, 1, rejections)
}

// Invariant I7: members 1 and 3 campaign in the same term, and member 1 wins. Whichever message member 3 gets from the
// winner first, it must become a follower before it learns what is committed (Raft §5.2).
func TestACandidateFollowsTheWinnerOfItsTerm(t *testing.T) {
	for _, first := range []pb.MessageType{pb.MsgApp, pb.MsgHeartbeat, pb.MsgSnap} {
		c := newTestCluster(t, 3)
		c.isolated[3] = true
		require.NoError(t, c.node(3).Campaign())
		c.elect(1)
		require.Equal(t, StateCandidate, c.raft(3).state)

		m := pb.Message{Type: first, From: 1, To: 3, Term: c.raft(3).Term}
		if first == pb.MsgSnap {
			m.Snapshot.Metadata = pb.SnapshotMetadata{Index: 2, Term: m.Term, ConfState: pb.ConfState{Voters: c.ids()}}
		}
		require.NoError(t, c.node(3).Step(m))
		require.Equal(t, SoftState{Lead: 1, RaftState: StateFollower}, c.raft(3).softState(), "after %s", first)
	}
}

// Invariant I6: a leader that is cut off appends a configuration change, which the next leader's shorter log
// replaces. The old leader must then forget that the change was pending.
func TestAReplacedConfChangeIsNoLongerPending(t *testing.T) {
	c := newTestCluster(t, 3)
	c.elect(1)
	c.isolated[1] = true
	c.propose(1, "a", "b")
	c.change(1, "l4")
	c.settle()
	c.elect(2)

	c.isolated[1] = false
	c.tick(1, 2)
	c.settle()
	require.Equal(t, c.raft(2).raftLog.lastIndex(), c.raft(1).raftLog.lastIndex())
	require.Zero(t, c.raft(1).pendingConfIndex)
}

func TestAFollowerGetsASnapshotAfterALongOutage(t *testing.T) {
	c := newTestCluster(t, 3)
	c.elect(1)
	c.isolated[3] = true
	c.propose(1, "a", "b", "c")
	c.settle()
	c.members[1].snapshot(c.raft(1).raftLog.applied)
	c.isolated[3] = false
	for range 3 { // it answers a heartbeat, gets the snapshot, then the entries
		c.tick(1, 1)
		c.settle()
	}
	require.Equal(t, c.raft(1).raftLog.committed, c.raft(3).raftLog.committed)
	require.Equal(t, "StateReplicate", c.raft(1).prs.Progress[3].State.String())
	c.propose(1, "d")
	c.settle()
	c.tick(1, 1)
	c.settle()

	// Member 3 got "a", "b" and "c" in the snapshot, so "d" is the only proposal that it applies.
	c.requireApplied(3, "d")
}

// Member 2 has missed an entry, so the leader must bring it up to date before handing over. The leader
// refuses proposals during the transfer.
func TestTransferGoesToAMemberThatIsUpToDate(t *testing.T) {
	c := newTestCluster(t, 3, func(c *Config) { c.CheckQuorum = true })
	c.elect(1)
	c.isolated[2] = true
	c.propose(1, "a")
	c.settle()
	c.isolated[2] = false
	c.node(1).TransferLeader(2)
	require.ErrorIs(t, c.node(1).Propose([]byte("b")), ErrProposalDropped)
	c.settle()
	c.requireLeader(2)
	require.Equal(t, StateFollower, c.node(1).BasicStatus().RaftState)
}

func TestAFailedTransferEndsAfterAnElectionTimeout(t *testing.T) {
	c := newTestCluster(t, 3)
	c.elect(1)
	c.isolated[2] = true
	c.node(1).TransferLeader(2)
	require.EqualValues(t, 2, c.node(1).BasicStatus().LeadTransferee)
	for range 10 {
		c.tick(1, 1)
		c.settle()
	}
	require.Equal(t, None, c.node(1).BasicStatus().LeadTransferee)

	// The leader accepts proposals again. Otherwise propose would fail the test.
	c.propose(1, "continues")
}

// Members 4 and 5 start out knowing only the voters 1, 2 and 3. A single change then adds both as voters ("v4
// v5") and removes members 2 and 3 ("r2 r3").
func TestJointChangeReplacesTwoOfThree(t *testing.T) {
	c := newTestCluster(t, 3)
	c.elect(1)
	c.add(4, []uint64{1, 2, 3})
	c.add(5, []uint64{1, 2, 3})
	c.change(1, "v4 v5 r2 r3")
	for range 3 {
		c.tick(1, 1)
		c.settle()
	}
	require.Equal(t, "voters=(1 4 5)", c.raft(1).prs.Config.String(), "raft ends the joint configuration by itself")
	require.Equal(t, "voters=(1 4 5)", c.raft(4).prs.Config.String())

	// The new voters must be able to commit without the two that were removed.
	c.isolated[2], c.isolated[3] = true, true
	c.propose(1, "a")
	c.settle()
	c.requireApplied(1, "a")
}

// A leader that has removed itself stays the leader, unless StepDownOnRemoval is set. In both cases it
// refuses new proposals.
func TestARemovedLeaderRefusesProposals(t *testing.T) {
	for _, stepDown := range []bool{false, true} {
		c := newTestCluster(t, 3, func(c *Config) { c.StepDownOnRemoval = stepDown })
		c.elect(1)
		c.change(1, "r1")
		c.settle()
		require.Equal(t, "voters=(2 3)", c.raft(1).prs.Config.String())
		require.Equal(t, stepDown, c.node(1).BasicStatus().RaftState == StateFollower)
		require.ErrorIs(t, c.node(1).Propose([]byte("x")), ErrProposalDropped)
	}
}

// A read cannot use a round of heartbeats that began before it arrived. It does not wait for that
// round to end either, because that would cost it up to another round trip.
func TestEachReadBeginsItsOwnRound(t *testing.T) {
	c := newTestCluster(t, 3)
	c.elect(1)
	c.node(1).ReadIndex([]byte("first"))
	c.handleReady()
	c.deliver(ofType(pb.MsgHeartbeat))
	c.node(1).ReadIndex([]byte("second"))
	c.handleReady()

	c.deliver(ofType(pb.MsgHeartbeatResp))
	require.Len(t, c.network, 2, "the second read has sent a heartbeat to each follower")
	c.handleReady()
	require.Len(t, c.reads[1], 1, "invariant 1 of readOnly: the second read arrived during the first round")
	require.Equal(t, "first", string(c.reads[1][0].RequestCtx))

	c.settle()
	require.Len(t, c.reads[1], 2)
}

func TestFollowersReadThroughTheirLeader(t *testing.T) {
	c := newTestCluster(t, 3)
	c.elect(1)
	c.propose(1, "a")
	c.settle()
	c.node(2).ReadIndex([]byte("r"))
	c.settle()
	require.Equal(t, []ReadState{{Index: c.raft(1).raftLog.committed, RequestCtx: []byte("r")}}, c.reads[2])
}

// A leader that is cut off does not know that another one has been elected. It must not answer reads,
// and it cannot, because its heartbeats get no responses.
func TestACutOffLeaderAnswersNoRead(t *testing.T) {
	c := newTestCluster(t, 3)
	c.elect(1)
	c.isolated[1] = true
	c.elect(2)
	c.node(1).ReadIndex([]byte("stale"))
	c.tick(30, 1)
	c.settle()
	require.Empty(t, c.reads[1])
}

// Member 2 acknowledges an entry while the leader's own disk is still writing it. The leader must not count
// itself toward the quorum until that write has finished.
func TestALeaderCountsItselfOnceItsDiskHasTheEntry(t *testing.T) {
	c := newTestCluster(t, 3)
	c.elect(1)
	before := c.raft(1).raftLog.committed
	c.propose(1, "a")
	m := c.members[1]
	rd := m.rn.Ready() // its disk begins to write
	c.network = append(c.network, rd.Messages...)
	c.deliver(func(m pb.Message) bool { return m.To == 2 })
	c.handleMembers(2)
	c.deliver(ofType(pb.MsgAppResp))
	require.Equal(t, before, c.raft(1).raftLog.committed, "Raft §5.3: one disk of three has the entry")
	m.handle(rd, rightOrder)
	require.Equal(t, before+1, c.raft(1).raftLog.committed)
}

// Only two of the five members confirm the round. The other three may have elected another leader.
func TestAMinorityConfirmsNoRead(t *testing.T) {
	c := newTestCluster(t, 5)
	c.elect(1)
	for id := uint64(3); id <= 5; id++ {
		c.isolated[id] = true
	}
	c.node(1).ReadIndex([]byte("stale"))
	for range 5 {
		c.tick(1, 1)
		c.settle()
	}
	require.Empty(t, c.reads[1], "a quorum has to answer a round that began after the read arrived")
}

// A lease must expire before the followers that granted it would vote for another node. (In etcd, it may last
// for up to two election timeouts.) The election timeout is 10 ticks here, and the lease lasts for 6. The
// bounds at the end leave some room around that length.
func TestALeaseEndsBeforeAnotherNodeCanBeElected(t *testing.T) {
	c := newTestCluster(t, 3, func(c *Config) { c.CheckQuorum, c.ReadOnlyOption = true, ReadOnlyLeaseBased })
	c.tick(10, 1, 2, 3) // after a start, every node refuses votes for one election timeout
	c.take(func(pb.Message) bool { return true })
	for range 30 {
		if c.node(1).BasicStatus().RaftState == StateLeader {
			break
		}
		c.tick(1, 1)
		c.settle()
	}
	c.requireLeader(1)
	c.tick(1, 1)
	c.settle()
	c.isolated[1] = true

	// Find the last tick at which the isolated leader still answers a read.
	answered := 0
	for tick := range 25 {
		c.reads[1] = nil
		c.node(1).ReadIndex([]byte("r"))
		c.handleReady()
		c.network = nil
		if len(c.reads[1]) > 0 {
			answered = tick
		}
		c.tick(1, 1)
	}
	require.Greater(t, answered, 3, "with a lease, reads are answered immediately")
	require.Less(t, answered, 9, "lease: it ends before the followers, after 10 ticks, vote for a candidate")
}

// The other members' clocks run a third faster than the leader's, with every possible offset. Even then,
// no other leader may be elected while the lease is valid.
func TestNoOtherLeaderIsElectedWhileALeaseHolds(t *testing.T) {
	const slow, fast = 4, 3 // the length of a tick of the leader, and of the others
	for _, electionTicks := range []int{2, 3, 4, 5, 6, 7, 10, 11} {
		for cutOff := range slow * fast { // every offset of the clocks
			c := newTestCluster(t, 3, func(c *Config) {
				c.ElectionTick, c.CheckQuorum, c.ReadOnlyOption = electionTicks, true, ReadOnlyLeaseBased
				if c.ID == 3 {
					c.RandIntn = func(n int) int { return n - 1 } // so that 2 campaigns first
				}
			})
			for _, id := range c.ids() {
				c.raft(id).ticksUp = electionTicks // as if they had been started long ago
			}
			c.elect(1)
			for time := range cutOff + slow*(electionTicks+2) {
				c.isolated[1] = time > cutOff
				if time%slow == 0 {
					c.tick(1, 1)
				}
				if time%fast == 0 {
					c.tick(1, 3, 2)
				}
				c.settle()
				leased := c.raft(1).state == StateLeader && c.raft(1).readOnly.holdsLease()
				require.False(t, leased && c.raft(2).state == StateLeader,
					"lease: another node leads before it ends; election timeout %d, cut off at %d", electionTicks, cutOff)
			}
			require.Equal(t, StateLeader, c.raft(2).state, "the others elect a new leader")
		}
	}
}

// With PreVote and CheckQuorum, a member that was cut off does not depose the leader when it is connected again.
// Without them, the same steps raise the term.
func TestPreVoteKeepsTheTerm(t *testing.T) {
	for _, preVote := range []bool{true, false} {
		c := newTestCluster(t, 3, func(c *Config) { c.PreVote, c.CheckQuorum = preVote, preVote })
		c.elect(1)
		term := c.node(1).BasicStatus().Term
		c.isolated[3] = true
		for range 100 {
			c.tick(1, 1, 3)
			c.settle()
		}
		c.isolated[3] = false
		for range 30 {
			c.tick(1, 1, 2, 3)
			c.settle()
		}
		require.Equal(t, preVote, term == c.node(1).BasicStatus().Term,
			"pre-vote: a request changes neither term nor vote")
	}
}

// While the leader is probing a follower, it sends one append message and waits for the response, however many
// proposals arrive.
func TestAProbeIsOneMessageAtATime(t *testing.T) {
	c := newTestCluster(t, 3)
	c.elect(1)
	c.node(1).ReportUnreachable(3)
	require.Equal(t, "StateProbe", c.raft(1).prs.Progress[3].State.String())
	c.isolated[3] = true
	for range 50 {
		c.propose(1, "x")
	}
	c.handleReady()
	toThree := c.take(func(m pb.Message) bool { return m.To == 3 && m.Type == pb.MsgApp })
	require.Len(t, toThree, 1, "StateProbe: one message, then wait for the answer")
}

// Probing ends when the response to the probe arrives, even if Match does not change. A response to an
// earlier message does not end it.
func TestAResponseEndsProbing(t *testing.T) {
	c := newTestCluster(t, 3)
	c.elect(1)
	c.propose(1, "a", "b")
	c.settle()

	// sent makes three proposals, and returns how many append messages the leader sends to member 3.
	sent := func() int {
		c.propose(1, "x", "y", "z")
		c.handleReady()
		return len(c.take(func(m pb.Message) bool { return m.To == 3 && m.Type == pb.MsgApp }))
	}
	match := c.raft(1).prs.Progress[3].Match
	answer := pb.Message{Type: pb.MsgAppResp, From: 3, To: 1, Term: c.raft(1).Term}

	c.node(1).ReportUnreachable(3)
	require.Equal(t, 1, sent(), "the probe")
	answer.Index = match - 1
	require.NoError(t, c.node(1).Step(answer))
	require.Zero(t, sent(), "probe: an old answer does not show that the member is reachable now")
	answer.Index = match
	require.NoError(t, c.node(1).Step(answer))
	require.Positive(t, sent(), "probe: the member is reachable; entries need not wait for a heartbeat")
}

// Member 1 has reached a new term when it is granted a pre-vote for that term. The pre-vote is left over from an
// earlier campaign, so it must not start an election for the next term.
func TestAPreVoteFromAnEarlierCampaignDoesNotCount(t *testing.T) {
	c := newTestCluster(t, 3, func(c *Config) { c.PreVote = true })
	c.elect(2)
	require.NoError(t, c.node(1).Campaign())

	granted := pb.Message{Type: pb.MsgPreVoteResp, From: 3, To: 1, Term: c.raft(1).Term}
	require.NoError(t, c.node(1).Step(granted))
	require.Equal(t, StatePreCandidate, c.raft(1).state)

	granted.Term++
	require.NoError(t, c.node(1).Step(granted))
	require.Equal(t, StateCandidate, c.raft(1).state)
}

// Unlike a granted pre-vote, a refused one carries its sender's real term. The candidate has to adopt that term,
// or it would keep asking for a term that is over.
func TestARefusedPreVoteRevealsTheCurrentTerm(t *testing.T) {
	c := newTestCluster(t, 3, func(c *Config) { c.PreVote = true })
	require.NoError(t, c.node(1).Campaign())
	require.NoError(t, c.node(1).Step(pb.Message{Type: pb.MsgPreVoteResp, From: 3, To: 1, Term: 9, Reject: true}))
	require.Equal(t, StateFollower, c.raft(1).state)
	require.EqualValues(t, 9, c.raft(1).Term)
}

func TestALeaderSendsHeartbeatsOncePerHeartbeatTick(t *testing.T) {
	c := newTestCluster(t, 2, func(c *Config) { c.HeartbeatTick = 3 })
	c.elect(1)
	for range 8 {
		c.node(1).Tick()
	}
	require.Len(t, c.node(1).Ready().Messages, 2)
}

func TestAForwardedProposalDoesNotShareTheCallersSlice(t *testing.T) {
	c := newTestCluster(t, 2)
	c.elect(1)
	entries := []pb.Entry{{Data: []byte("a")}}
	require.NoError(t, c.node(2).Step(pb.Message{Type: pb.MsgProp, From: 2, Entries: entries}))
	entries[0] = pb.Entry{}
	require.Equal(t, "a", string(c.node(2).Ready().Messages[0].Entries[0].Data))
}

// The node has committed the entries 1 to 3 of term 1. An append may contradict them in its own entries, or just
// in the term of the entry before those.
func TestAnAppendThatContradictsACommittedEntryStopsTheNode(t *testing.T) {
	for _, m := range []pb.Message{{Index: 2, LogTerm: 2}, {Index: 1, LogTerm: 1, Entries: ents(2, 1, 2)}} {
		storage := storageOf(1, 1, []uint64{1, 2}, ents(2, 1, 1))
		require.NoError(t, storage.SetHardState(pb.HardState{Term: 2, Commit: 3}))
		node := newTestRawNode(t, testConfig(storage))
		m.Type, m.From, m.To, m.Term = pb.MsgApp, 2, 1, 2
		require.Panics(t, func() { _ = node.Step(m) }, DescribeMessage(m))
	}
}
