package raftexample

import (
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// A PUT is neither applied nor answered until two of the three members have its entry on disk. The response
// holds the key's previous value, which is empty for the first PUT.
func TestPutIsAnsweredAfterCommitAndApply(t *testing.T) {
	c := newCluster(t, 1, 1, 2, 3)
	leader := c.members[1]
	leader.elect()

	put := leader.put("book", "raft")
	put.requireNone(t, "commit first: the entry is on one disk of three")
	require.Empty(t, leader.kvstore.kvStore, "commit first: an entry that is not committed is not applied")
	appends := c.take(func(m pb.Message) bool { return m.Type == pb.MsgApp })
	require.Len(t, appends, 2)
	c.network = append(c.network, appends[0])
	c.deliverAll()
	put.requireValue(t, "", "commit first: two of three have it on disk")

	put = leader.put("book", "etcd")
	c.deliverAll()
	put.requireValue(t, "raft", "a PUT returns the previous value")
}

// Member 1 leads, but the PUT goes to member 2 and the GET to member 3. A PUT returns the key's previous
// value, which is empty here.
func TestAnyMemberAcceptsRequests(t *testing.T) {
	c := newCluster(t, 1, 1, 2, 3)
	c.members[1].elect()
	put := c.members[2].put("a", "1")
	c.deliverAll()
	put.requireValue(t, "", "the leader has committed it")
	get := c.members[3].getKey("a")
	get.requireNone(t, "the leader was not asked yet")
	c.deliverAll()
	get.requireValue(t, "1", "a read on any member includes acknowledged writes")
}

// A compare-and-swap stores the new value only if the key has the expected one. Either way, the reply holds
// the value that the key had before. The calls read swap(key, expected, new).
func TestCompareAndSwap(t *testing.T) {
	c := newCluster(t, 1, 1)
	m := c.members[1]
	m.elect()
	m.swap("a", "", "1").requireValue(t, "", "a key that was never written has the empty value")
	refused := m.swap("a", "0", "2")
	refused.requireValue(t, "1", "the present value")
	require.True(t, refused.Refused)
	m.getKey("a").requireValue(t, "1", "nothing was stored")
	require.False(t, m.swap("a", "1", "2").Refused)
	m.getKey("a").requireValue(t, "2", "swapped")
}

// Keys and values that are not valid UTF-8 pass through the log and a snapshot unchanged. The PUT returns an
// empty value because the key is new.
func TestKeysAndValuesAreBytes(t *testing.T) {
	c := newCluster(t, 1, 1)
	m := c.members[1]
	m.elect()
	m.put("\xff/\x00", "\xfe").requireValue(t, "", "stored")
	require.NoError(t, m.kvstore.recoverFromSnapshot(m.kvstore.getSnapshot()))
	m.getKey("\xff/\x00").requireValue(t, "\xfe", "neither an entry nor a snapshot changes a byte")
}

func TestARequestWithoutALeaderIsRefusedImmediately(t *testing.T) {
	c := newCluster(t, 1, 1, 2, 3)
	put := c.members[1].put("a", "1")
	require.True(t, put.done)
	require.ErrorIs(t, put.err, ErrNotTaken)
}

func TestRequestsTimeOut(t *testing.T) {
	c := newCluster(t, 1, 1, 2, 3).withSmallLimits()
	m := c.members[1]
	m.elect()
	put, get := m.put("a", "1"), m.getKey("a")
	c.network = nil // all messages are lost
	c.isolate(1)
	m.tickTimes(59)
	put.requireNone(t, "the timeout is 60 ticks")
	get.requireNone(t, "the timeout is 60 ticks")
	m.tickTimes(1)
	require.ErrorIs(t, put.err, ErrTimeout)
	require.ErrorIs(t, get.err, ErrTimeout)

	// The member must also forget both requests, so all its lists of reads must be empty.
	require.Empty(t, m.proposals)
	noReads := reads{
		leadership:  m.reads.leadership,
		requestedAt: m.reads.requestedAt,
		waiting:     m.reads.waiting[:0],
		confirmed:   m.reads.confirmed[:0],
		requested:   m.reads.requested[:0],
	}
	require.Equal(t, noReads, m.reads)
}

// A leader that was deposed may not know it yet, and its own store may have old values. It must hold a read
// back until it is reconnected and can ask the new leader. Each PUT returns the key's previous value.
func TestADeposedLeaderAnswersNoReads(t *testing.T) {
	c := newCluster(t, 1, 1, 2, 3)
	old := c.members[1]
	old.elect()
	put := old.put("a", "old")
	c.deliverAll()
	put.requireValue(t, "", "committed")

	c.isolate(1)
	c.members[2].elect()
	put = c.members[2].put("a", "new")
	c.deliverAll()
	put.requireValue(t, "old", "two of three are enough")

	get := old.getKey("a")
	c.deliverAll()
	get.requireNone(t, "no stale read: no quorum confirms that it still leads")
	c.heal()
	for !get.done {
		for _, id := range c.ids() {
			c.members[id].tickTimes(1)
		}
		c.deliverAll()
	}
	get.requireValue(t, "new", "no stale read: the new leader was asked")
}

// A member keeps asking for votes while it is cut off. When it reconnects, the leader must stay in
// place.
func TestAReturningMemberDoesNotDeposeTheLeader(t *testing.T) {
	c := newCluster(t, 1, 1, 2, 3)
	leader := c.members[1]
	leader.elect()
	before := leader.leadership()
	c.isolate(3)
	for range 10 * electionTicks {
		for _, id := range c.ids() {
			c.members[id].tickTimes(1)
		}
		c.deliverAll()
	}
	c.heal()
	c.members[3].tickTimes(2 * electionTicks)
	for range 3 {
		c.deliverAll()
		leader.tickTimes(1)
	}
	for _, id := range c.ids() {
		require.Equal(t, before, c.members[id].leadership(), "PreVote: leader and term have not changed")
	}
}

// A follower may not yet have applied the read index that it gets from the leader.
func TestAReadWaitsUntilItsIndexIsApplied(t *testing.T) {
	c := newCluster(t, 1, 1, 2, 3)
	c.members[1].elect()
	follower := c.members[3]
	appends := func(m pb.Message) bool { return m.To == 3 && m.Type == pb.MsgApp }

	put := c.members[1].put("a", "1")

	// Hold back all append messages to the follower, so that the write is committed without it.
	late := c.take(appends)
	for !put.done {
		require.NotEmpty(t, c.network)
		c.deliver(0)
		late = append(late, c.take(appends)...)
	}
	get := follower.getKey("a")
	for len(c.network) > 0 {
		c.deliver(0)
		late = append(late, c.take(appends)...)
	}
	get.requireNone(t, "applied first: the entry has not arrived here")
	require.Len(t, follower.reads.confirmed, 1, "the leader has answered with its commit index")
	for len(late) > 0 {
		c.network = append(c.network, late...)
		late = nil
		c.deliverAll()
	}
	get.requireValue(t, "1", "applied first: the entry has now been applied")
}

// A member that needs compacted entries gets a snapshot, and can later restart from that snapshot.
func TestALaggingMemberCatchesUpBySnapshot(t *testing.T) {
	c := newCluster(t, 1, 1, 2, 3).withSmallLimits()
	c.members[1].elect()
	c.isolate(3)
	for range 40 {
		c.members[1].put("a", "1")
		c.deliverAll()
	}
	lagging := c.members[3]
	require.Less(t, lagging.appliedIndex, c.members[1].snapshotIndex)
	c.heal()
	for range 10 { // enough for a heartbeat, a rejection, the snapshot, its acknowledgment and the rest
		c.members[1].tickTimes(1)
		c.deliverAll()
	}
	require.Equal(t, c.members[1].appliedIndex, lagging.appliedIndex)
	require.Equal(t, string(c.members[1].kvstore.getSnapshot()), string(lagging.kvstore.getSnapshot()))
	require.Positive(t, lagging.snapshotIndex)

	lagging.crash()
	require.NoError(t, lagging.start(), "it starts from the snapshot that it has received")
	require.Equal(t, "1", lagging.kvstore.kvStore["a"])
}

// Member 4 joins as a learner, catches up and is promoted, and then member 3 is removed. The ID of member 3
// cannot be added again, and its messages are refused. The list of members survives a restart.
func TestMembersAreAddedAndRemoved(t *testing.T) {
	c := newCluster(t, 1, 1, 2, 3).withSmallLimits()
	leader := c.members[1]
	leader.elect()
	for range 20 {
		leader.put("a", "1")
		c.deliverAll()
	}

	add := leader.change(pb.ConfChangeAddLearnerNode, 4)
	add.requireNone(t, "a change of members needs a majority, too")
	c.deliverAll()
	add.requireValue(t, "", "the change has taken effect")
	c.config.Join = true
	c.config.Peers[4] = "member-4"
	joined := c.add(4)
	for range 10 {
		leader.tickTimes(1)
		c.deliverAll()
	}
	require.Equal(t, "1", joined.kvstore.kvStore["a"])
	require.Equal(t, []uint64{4}, joined.confState.Learners)
	get := joined.getKey("a")
	c.deliverAll()
	get.requireValue(t, "1", "a learner serves reads")

	promoted := leader.change(pb.ConfChangeAddNode, 4)
	c.deliverAll()
	promoted.requireValue(t, "", "promoted")
	require.Equal(t, []uint64{1, 2, 3, 4}, leader.confState.Voters)

	gone := c.members[2].change(pb.ConfChangeRemoveNode, 3)
	c.deliverAll()
	gone.requireValue(t, "", "removed")
	require.Equal(t, []uint64{1, 2, 4}, leader.confState.Voters)
	require.NotContains(t, leader.addresses(), uint64(3))
	back := leader.change(pb.ConfChangeAddNode, 3)
	require.ErrorIs(t, back.err, ErrIDRemoved)
	require.ErrorIs(t, leader.change(pb.ConfChangeRemoveNode, 9).err, ErrNotMember)
	require.ErrorIs(t, leader.process(pb.Message{Type: pb.MsgHeartbeatResp, From: 3, To: 1, Term: 1}), ErrIDRemoved)

	leader.crash()
	require.NoError(t, leader.start())
	require.Equal(t, joined.kvstore.members, leader.kvstore.members, "members outlive a restart")
}

func TestTheLastMemberCannotBeRemoved(t *testing.T) {
	c := newCluster(t, 1, 1)
	c.members[1].elect()
	require.ErrorIs(t, c.members[1].change(pb.ConfChangeRemoveNode, 1).err, ErrLastMember)
}

// Member 1 receives a message that is addressed to member 3.
func TestMixedUpAddressesAreReported(t *testing.T) {
	c := newCluster(t, 1, 1, 2, 3)
	require.ErrorContains(t, c.members[1].process(pb.Message{Type: pb.MsgHeartbeat, From: 2, To: 3, Term: 9}),
		"mixed up")
}

// A member does not acknowledge an entry that it could not save (invariant N3 of raftNode). Here the next disk
// write fails on both the leader and a follower. The leader may send its append messages, which go out before
// it saves the entry, but must not respond to the client. The follower must send nothing.
func TestAMemberWhoseDiskFailsSendsNothing(t *testing.T) {
	c := newCluster(t, 1, 1, 2, 3)
	leader, follower := c.members[1], c.members[2]
	leader.elect()
	leader.crashAtWrite(0)
	follower.crashAtWrite(0)
	var r reply
	leader.propose(kv{Key: []byte("a")}, r.set)
	require.ErrorIs(t, leader.settle(), errCrashed)
	r.requireNone(t, "save before answer: the disk does not have the entry")

	entries := c.take(func(m pb.Message) bool { return m.Type == pb.MsgApp })
	require.Len(t, entries, 2, "a leader sends entries while its disk writes")
	require.Empty(t, c.network, "save before send: the disk does not have the entry")
	require.NoError(t, follower.process(entries[0]))
	require.ErrorIs(t, follower.settle(), errCrashed)
	require.Empty(t, c.network, "save before send: the disk does not have the entry")
}
