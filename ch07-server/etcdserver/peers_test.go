package etcdserver

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch03-etcdraft/raft"
	"insideetcd/ch03-etcdraft/raftpb"
)

// The sender drops an acknowledgment if a later one in the same Ready supersedes it, and drops messages to
// removed members (9 here). It puts snapshots in a separate queue, and reports them as failed if that queue is
// full.
func TestEveryMessageOfAReadyIsSentOnce(t *testing.T) {
	var sent []raftpb.Message
	lost := map[uint64]int{}
	o := newMessageSender(func(id ids.ID) bool { return id == 9 },
		func(ms []raftpb.Message) { sent = append([]raftpb.Message(nil), ms...) },
		func(to uint64, _ raft.SnapshotStatus) { lost[to]++ })
	ready := []raftpb.Message{
		{Type: raftpb.MsgAppResp, To: 2, Index: 5},
		{Type: raftpb.MsgHeartbeatResp, To: 2},
		{Type: raftpb.MsgAppResp, To: 2, Index: 6, Reject: true},
		{Type: raftpb.MsgAppResp, To: 2, Index: 7},
		{Type: raftpb.MsgApp, To: 9},
		{Type: raftpb.MsgSnap, To: 3},
	}
	before := append([]raftpb.Message(nil), ready...)
	o.send(ready)
	require.Equal(t, before, ready, "send must not modify Raft's messages")
	require.Equal(t, []raftpb.Message{ready[1], ready[2], ready[3]}, sent,
		"superseded acknowledgments, messages to removed members and snapshots must not be sent directly")
	require.Equal(t, raftpb.MsgSnap, (<-o.snapshots).Type)

	o.send([]raftpb.Message{ready[0], ready[2]})
	require.Equal(t, []raftpb.Message{ready[0], ready[2]}, sent, "a rejection does not supersede an acknowledgment")

	for range maxInflightSnapshots + 2 {
		o.send(ready[5:])
	}
	require.Equal(t, map[uint64]int{3: 2}, lost, "excess snapshots must be reported as failed, so that Raft retries")
}

func TestAnAcknowledgmentIsRepeatedOnlyAfterAHeartbeat(t *testing.T) {
	var sent int
	o := newMessageSender(func(ids.ID) bool { return false }, func(ms []raftpb.Message) { sent = len(ms) }, nil)
	isSent := func(m raftpb.Message) bool {
		o.send([]raftpb.Message{m})
		return sent == 1
	}
	m := raftpb.Message{Type: raftpb.MsgAppResp, To: 2, Term: 3, Index: 5}
	require.True(t, isSent(m))
	require.False(t, isSent(m), "the leader already has this acknowledgment")
	require.True(t, isSent(raftpb.Message{Type: raftpb.MsgHeartbeatResp, To: 2, Term: 3}))
	require.True(t, isSent(m), "after a heartbeat it must be repeated, because the first one may have been lost")
	m.Term++
	require.True(t, isSent(m), "the leader of another term does not know it")

	// Raft responds to a stale leader's heartbeat with a MsgAppResp of index 0, to tell it the new term.
	m.Index = 0
	for range 2 {
		require.True(t, isSent(m), "a response to a heartbeat from an old term must always be sent")
	}
}

// A follower's acknowledgment promises that the entries are on its disk, so it may be sent only after they have
// been saved. A leader's MsgApp makes no such promise, so it is sent without waiting for the disk, unless the
// leader's term or vote has changed. In the table, an empty HardState means that the state has not changed.
func TestPromisesAreDurableBeforeTheyAreSent(t *testing.T) {
	for _, tc := range []struct {
		name  string
		leads bool
		state raftpb.HardState
		sent  bool // whether the message is sent even though saving fails
	}{
		{"a follower", false, raftpb.HardState{}, false},
		{"a leader", true, raftpb.HardState{}, true},
		{"a leader whose commit index moves", true, raftpb.HardState{Term: manualTerm, Commit: 1}, true},
		{"a leader of a new term", true, raftpb.HardState{Term: manualTerm + 1, Commit: 1}, false},
		{"a leader that votes", true, raftpb.HardState{Term: manualTerm, Vote: 3, Commit: 1}, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			m := newManualServer(t, quietConfig(t))
			m.commit(m.join())
			role, says := raft.StateFollower, raftpb.MsgAppResp
			if tc.leads {
				role, says = raft.StateLeader, raftpb.MsgApp
			}
			require.NoError(t, m.r.handleNow(raft.Ready{
				SoftState: &raft.SoftState{RaftState: role}, HardState: raftpb.HardState{Term: manualTerm, Commit: 1},
			}, &recordingHandler{}))
			sent := 0
			m.r.sender.deliver = func(ms []raftpb.Message) { sent += len(ms) }

			// Closing the log makes the next save fail, so only a message that does not wait for it is sent.
			require.NoError(t, m.r.log.Close())
			err := m.r.handleNow(raft.Ready{
				HardState: tc.state,
				Entries:   []raftpb.Entry{{Index: 2, Term: manualTerm}},
				Messages:  []raftpb.Message{{Type: says, To: 2}},
			}, &recordingHandler{})
			require.Error(t, err, "the log is closed")
			require.Equal(t, tc.sent, sent == 1, "invariant 3: a promise is durable before it is sent")
		})
	}
}

// Committed entries that are already on disk can be applied while the rest are being written. An entry that
// fails to be written must not be applied.
func TestEntriesThatCannotBeSavedAreNotApplied(t *testing.T) {
	m := newManualServer(t, quietConfig(t))
	m.commit(m.join())
	require.NoError(t, m.r.log.Close())
	require.Error(t, m.r.handleNow(raft.Ready{
		Entries:          []raftpb.Entry{{Index: 2, Term: manualTerm}},
		CommittedEntries: []raftpb.Entry{{Index: 1, Term: manualTerm}, {Index: 2, Term: manualTerm}},
	}, &recordingHandler{}), "the log is closed")
	require.Len(t, m.r.applyq.take().entries, 1, "invariant 1: only durable entries are applied")
}

// Heartbeats are due every 100 ms, and count as late by however much the gap between two of them exceeds 200 ms.
// Each row has the recipient, the term, the time of sending and the expected lateness.
func TestLateHeartbeatsAreNoticed(t *testing.T) {
	h := newHeartbeats(100 * time.Millisecond)
	begin := time.Now()
	for _, c := range []struct {
		to, term     uint64
		atMs, lateMs int64
		why          string
	}{
		{2, 1, 0, 0, "the first one cannot be late"},
		{2, 1, 200, 0, "a tick later than usual is fine"},
		{3, 1, 900, 0, "each member is tracked separately"},
		{2, 1, 450, 50, "more than one extra tick is late"},
		{2, 2, 5000, 0, "the gap between two terms does not count"},
	} {
		now := begin.Add(time.Duration(c.atMs) * time.Millisecond)
		late := h.sent(&raftpb.Message{Type: raftpb.MsgHeartbeat, To: c.to, Term: c.term}, now)
		require.Equal(t, c.lateMs, late.Milliseconds(), c.why)
	}
}
