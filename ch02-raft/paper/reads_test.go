package paper

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func (c *cluster) Read(server, id uint64) {
	c.t.Helper()
	require.NoError(c.t, c.servers[server].Read(id))
	c.Deliver()
}

// A leader confirms a read only after a majority has replied to it. Read 100 is confirmed, but read 101
// arrives after the leader has been cut off, so c.reads[1] must never get a second element.
func TestAReadAsksAMajority(t *testing.T) {
	c := newCluster(t, 3)
	c.Elect(1)
	c.Propose(1, "a")
	c.Read(1, 100)
	// The read index is 2, because "a" follows the leader's empty entry.
	require.Equal(t, []ReadState{{ID: 100, Index: 2}}, c.reads[1])
	c.Isolate(1)
	c.Read(1, 101)
	require.Len(t, c.reads[1], 1, "no server confirms that it is still the leader (ReadIndex step 3, §8)")
	c.Elect(2)
	c.Propose(2, "b")
	c.Tick(4)
	require.Len(t, c.reads[1], 1,
		"an old leader must not answer: \"b\" is acknowledged elsewhere (ReadIndex step 3, §8)")
	c.Heal()
	c.Tick(4)
	require.Len(t, c.reads[1], 1, "the old leader drops the read that was waiting")
	require.Equal(t, Follower, c.servers[1].role)
}

// A follower refuses a read while it knows no leader, and otherwise asks the leader for the read index. The
// test keeps a copy of the leader's reply and delivers it a second time, which must have no effect.
func TestAFollowerAsksTheLeader(t *testing.T) {
	c := newCluster(t, 3)
	require.ErrorIs(t, c.servers[2].Read(1), ErrNoLeader)
	c.Elect(1)
	c.Propose(1, "a")
	c.hold = func(m Message) bool { return m.Body.Kind() == KindReadIndexReply }
	c.Read(2, 7)
	again := c.held[0]
	c.Release()
	// The read index is 2, because "a" follows the leader's empty entry.
	require.Equal(t, []ReadState{{ID: 7, Index: 2}}, c.reads[2])
	c.deliver(again)
	c.Deliver()
	require.Len(t, c.reads[2], 1, "a duplicate reply must not answer the read twice")
}

// A new leader holds all committed entries, but may not know that they are committed. It must therefore delay
// reads until it has committed the empty entry of its own term, which the test holds back at first.
func TestANewLeaderReadsOnlyAfterCommittingItsEmptyEntry(t *testing.T) {
	c := newCluster(t, 3)
	c.Elect(1)
	c.Propose(1, "a")
	require.EqualValues(t, 1, c.servers[2].commitIndex,
		"\"a\" is acknowledged; server 2 has it and does not know that it is committed")
	c.Crash(1)
	c.hold = func(m Message) bool { a, ok := m.Body.(*AppendEntries); return ok && len(a.Entries) > 0 }
	c.Elect(2)
	require.NoError(t, c.servers[2].Read(5))
	c.TickOnly(2, 4)
	require.Empty(t, c.reads[2],
		"the leader's commitIndex is 1, \"a\" is entry 2 (ReadIndex step 1: a commit in its own term first, §8)")
	c.Release()
	c.TickOnly(2, 4)
	require.Equal(t, []ReadState{{ID: 5, Index: 3}}, c.reads[2], "the empty entry is committed (§8)")
}

// The replies to a round of heartbeats are delayed. In that time the others could have elected a new
// leader and acknowledged a write, so these replies must not confirm a read that arrived later.
func TestAnOldReplyDoesNotConfirmANewRead(t *testing.T) {
	c := newCluster(t, 3)
	s := c.Elect(1)
	c.hold = func(m Message) bool { return m.To == 1 }
	c.TickOnly(1, 2) // start a round, whose replies are held back
	old := c.held
	require.NotEmpty(t, old)
	c.held = nil
	require.NoError(t, s.Read(9))
	c.Deliver()
	for _, m := range old {
		s.Step(m)
	}
	c.Deliver()
	require.Empty(t, c.reads[1],
		"the answers were sent before the read arrived (ReadIndex: one number for each attempt, §8)")
	c.Release()
	require.Equal(t, []ReadState{{ID: 9, Index: 1}}, c.reads[1])
}

func TestOneRoundServesAllWaitingReads(t *testing.T) {
	c := newCluster(t, 3)
	s := c.Elect(1)
	c.delivered = 0
	for id := uint64(1); id <= 100; id++ {
		require.NoError(t, s.Read(id))
	}
	c.Deliver()
	require.Len(t, c.reads[1], 100)
	// A round takes four messages: a heartbeat to each follower, and the two replies.
	require.LessOrEqual(t, c.delivered, 8, "the first read needs one round, and all the others share a second one")
}

// The heartbeats that should confirm a read are lost. The next regular heartbeats must confirm the read
// instead.
func TestALostRoundIsFollowedByAnother(t *testing.T) {
	c := newCluster(t, 3)
	c.Elect(1)
	c.Isolate(1)
	c.Read(1, 1) // Server 1 starts a read with the ID 1.
	c.Heal()
	c.Tick(2)
	// The read index is 1, because the log holds only the leader's empty entry.
	require.Equal(t, []ReadState{{ID: 1, Index: 1}}, c.reads[1])
}

// A leader that is cut off refuses further reads once maxReads are waiting. A follower accepts any number of
// reads, but remembers only maxReads of them.
func TestWaitingReadsAreBounded(t *testing.T) {
	c := newCluster(t, 3)
	s := c.Elect(1)
	c.Isolate(1)
	for id := uint64(1); id <= maxReads; id++ {
		require.NoError(t, s.Read(id))
	}
	require.ErrorIs(t, s.Read(maxReads+1), ErrBusy)
	for id := uint64(1); id <= 2*maxReads; id++ {
		require.NoError(t, c.servers[2].Read(id))
	}
	require.Len(t, c.servers[2].reading.asked, maxReads)
}

func TestASingleServerReadsAlone(t *testing.T) {
	c := newCluster(t, 1)
	c.Elect(1)
	c.Propose(1, "a")
	c.Read(1, 1) // Server 1 starts a read with the ID 1.
	// The read index is 2, because "a" follows the leader's empty entry.
	require.Equal(t, []ReadState{{ID: 1, Index: 2}}, c.reads[1])
}

// While its lease lasts, a leader confirms a read without asking the others, even if it is cut off. After the
// lease has run out, a read must wait.
func TestALeaseReadIsServedImmediately(t *testing.T) {
	c := newCluster(t, 3, withLease)
	s := c.Elect(1)
	c.Tick(2)
	c.Isolate(1)
	// The election timeout is 10 ticks, and each clock may be up to 10% slow or fast.
	require.EqualValues(t, 7, s.leaseTicks(), "(10-1) * 90/110: one tick for counting, the rest for drift")
	c.Read(1, 1)
	require.Len(t, c.reads[1], 1, "a majority answered just now")
	require.Contains(t, c.rules, RuleLease)
	c.TickOnly(1, 7)
	c.Read(1, 2)
	require.Len(t, c.reads[1], 1, "the lease is over: 7 ticks after the last answered message was sent (§6.4.1)")
}

// No other leader may be elected while a lease may be valid. Server 2 must therefore withhold its vote for an
// election timeout (10 ticks) after it has heard from the leader or has restarted, even in a later term.
func TestVotersHonorTheLease(t *testing.T) {
	c := newCluster(t, 3, withLease)
	c.Elect(1)
	c.Tick(2)
	c.Isolate(1)
	vote := Message{From: 3, To: 2, Term: 9, Body: &RequestVote{LastLogIndex: 9, LastLogTerm: 8}}
	// Server 2 ignores the request completely, so there is no reply.
	require.Nil(t, c.Ask(vote), "server 2 heard the leader just now: no vote, and no new term (dissertation §4.2.3)")
	require.EqualValues(t, 1, c.servers[2].currentTerm)

	// The server learns of term 9 through a different kind of message.
	c.servers[2].Step(Message{From: 3, To: 2, Term: 9, Body: &ReadIndexReply{}})
	require.EqualValues(t, 9, c.servers[2].currentTerm)
	// Now server 2 replies, but an empty RequestVoteReply is a refusal.
	require.Equal(t, &RequestVoteReply{}, c.Ask(vote), "the promise holds in every term (dissertation §6.4.1)")

	c.Restart(2)
	require.Equal(t, &RequestVoteReply{}, c.Ask(vote),
		"after a restart it does not know which leader it has answered, so it waits (dissertation §6.4.1)")
	for range 10 {
		c.servers[2].Tick()
		c.servers[2].resetElectionTimer() // Keep server 2 from campaigning itself.
	}
	require.Equal(t, &RequestVoteReply{VoteGranted: true}, c.Ask(vote))
}

// TimeoutNow tells a server to start an election in which the voters disregard the lease. Here the message is
// held back, and the leader abandons the transfer after an election timeout (10 ticks). It must still not rely
// on a lease, because the message may yet arrive.
func TestALeadershipTransferEndsTheLease(t *testing.T) {
	c := newCluster(t, 3, withLease)
	s := c.Elect(1)
	c.Tick(2)
	c.hold = func(m Message) bool { return m.Body.Kind() == KindTimeoutNow }
	s.Transfer(2)
	c.Tick(12)
	require.Zero(t, s.transfer.to, "the transfer should have been abandoned")
	require.False(t, s.holdsLease(),
		"TimeoutNow may still arrive: no lease in this term any more (dissertation §6.4.1)")
	c.hold = nil
	c.Read(1, 3)
	require.Len(t, c.reads[1], 1, "the read is confirmed by a majority instead")
}
