package raftexample

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// Regression R1: the response to a first ReadIndex request arrives late, after a second request has been
// sent. In between, a write was acknowledged that the first response does not cover. A read that is
// waiting for the second response must not use the first.
func TestRegression_R1_ALateResponseToAnEarlierRequestIsIgnored(t *testing.T) {
	c := newCluster(t, 1, 1, 2, 3)
	leader, follower := c.members[1], c.members[3]
	leader.elect()
	put := leader.put("a", "old")
	c.deliverAll()
	leader.tickTimes(1) // 3 receives the commit index
	c.deliverAll()

	// A PUT returns the key's previous value.
	put.requireValue(t, "", "committed")

	early := follower.getKey("a")
	late := c.answersTo(3) // they arrive late
	require.Len(t, late, 1, "the leader has answered the first request")

	put = leader.put("a", "new")
	c.take(func(m pb.Message) bool { return m.To == 3 })
	c.deliverAll()
	put.requireValue(t, "old", "the other two have committed it")

	second := follower.getKey("a") // begins AFTER the write was acknowledged
	follower.tickTimes(follower.retryTicks)
	requests := c.take(func(m pb.Message) bool { return m.Type == pb.MsgReadIndex })
	require.Len(t, requests, 1)
	require.NotEqual(t, late[0].Entries[0].Data, requests[0].Entries[0].Data, "R1: each attempt has its own ID")
	c.network = append(c.network[:0], late...)
	c.deliverAll()
	second.requireNone(t, "R1: only the first request was answered, and the value would be the old one")

	c.network = append(c.network, requests...)
	for range 3 {
		c.deliverAll()
		leader.tickTimes(1)
	}
	second.requireValue(t, "new", "R1: the second request was answered")

	// The first response was ignored, so the early read has also waited for the second one.
	early.requireValue(t, "new", "the second request is for this read, too")
}

// answersTo delivers all messages except the answers to ReadIndex requests of member id, which it
// returns.
func (c *cluster) answersTo(id uint64) (kept []pb.Message) {
	match := func(m pb.Message) bool { return m.To == id && m.Type == pb.MsgReadIndexResp }
	for len(c.network) > 0 {
		c.deliver(0)
		kept = append(kept, c.take(match)...)
	}
	return kept
}

// Regression R2: the leader changes between a ReadIndex request and its response. The old leader will
// never respond, so the request must be sent to the new one immediately.
func TestRegression_R2_ALeaderChangeWhileAReadWaitsIsNoticed(t *testing.T) {
	c := newCluster(t, 1, 1, 2, 3)
	c.members[1].elect()
	follower := c.members[3]

	get := follower.getKey("a")
	request := c.take(func(m pb.Message) bool { return m.Type == pb.MsgReadIndex })
	require.Len(t, request, 1)
	require.EqualValues(t, 1, request[0].To)
	c.isolate(1)
	c.members[2].elect()
	before := follower.now
	c.deliverAll()
	require.Equal(t, before, follower.now, "no time passes")
	require.True(t, get.done, "R2: the read still waits for a leader that was deposed")
	require.NoError(t, get.err)
}

// A leader that is reelected has forgotten the requests from its earlier term, so they must be sent
// again.
func TestRegression_R2_AReelectedLeaderIsAskedAgain(t *testing.T) {
	c := newCluster(t, 1, 1, 2, 3)
	leader, follower := c.members[1], c.members[3]
	leader.elect()
	get := follower.getKey("a")
	c.take(func(m pb.Message) bool { return m.Type == pb.MsgReadIndex })
	leader.tickTimes(3 * electionTicks) // without answers it steps down (CheckQuorum)
	c.network = nil
	leader.elect()
	c.deliverAll()
	require.True(t, get.done, "R2: the read still waits for an answer from an earlier term")
}

// Regression S13: a crash may happen between any two records of a Ready, so a member must be able to
// start from any prefix of its log.
func TestRegression_S13_AMemberStartsFromAnyPrefixOfItsLog(t *testing.T) {
	c := newCluster(t, 1, 1, 2, 3).withSmallLimits()
	leader, lagging := c.members[1], c.members[3]
	leader.elect()
	for round := range 4 { // in each round, member 3 falls behind the compacted log
		c.isolate(3)
		for i := range 30 {
			leader.put("a", fmt.Sprint(round, i))
			c.deliverAll()
		}
		c.heal()
		for range 10 {
			leader.tickTimes(1)
			c.deliverAll()
		}
		require.Equal(t, leader.appliedIndex, lagging.appliedIndex)
	}
	records := lagging.disk.records
	snapshots := 0
	for n := range len(records) + 1 {
		if n > 0 && records[n-1].snapshot != nil {
			snapshots++
		}
		crashed := &member{c: c, id: 3, disk: &MemoryLog{records: records[:n:n]}}
		require.NoError(t, crashed.start(),
			"S13: a crash after %d of %d records leaves a log that cannot be used", n, len(records))
	}
	require.GreaterOrEqual(t, snapshots, 4, "snapshots were sent")
}

// Regression S13: an acknowledged write is in the log after any later crash.
func TestRegression_S13_NothingAcknowledgedIsLost(t *testing.T) {
	c := newCluster(t, 1, 1)
	c.config.SnapCount = 7
	m := c.members[1]
	m.crash()
	require.NoError(t, m.start())
	m.elect()
	// acknowledged maps a number of log records to the value that was acknowledged at that point.
	acknowledged := map[int]string{}
	for i := range 40 {
		value := fmt.Sprint(i)
		m.do(func() {
			m.propose(kv{Key: []byte("a"), Val: []byte(value)}, func(_ Result, err error) {
				require.NoError(t, err)
				acknowledged[len(m.disk.records)] = value
			})
		})
	}
	require.Len(t, acknowledged, 40)

	// Restart from each prefix of the log. The values only grow, so the value found must be at least the last
	// one that was acknowledged within that prefix.
	records, last := m.disk.records, ""
	for n := range len(records) + 1 {
		if value, ok := acknowledged[n]; ok {
			last = value
		}
		again := &member{c: c, id: 1, disk: &MemoryLog{records: records[:n:n]}}
		require.NoError(t, again.start(),
			"S13: a crash after %d of %d records leaves a log that cannot be used", n, len(records))
		again.elect()
		if last != "" {
			got := again.kvstore.kvStore["a"]
			var gotN, lastN int
			fmt.Sscan(got, &gotN)
			fmt.Sscan(last, &lastN)
			require.GreaterOrEqual(t, gotN, lastN,
				"S13: %q was acknowledged before the crash, %q is found after it", last, got)
		}
	}
}

// An append-only log still contains entries that a snapshot has replaced, at indexes after the snapshot.
// If they were loaded, the last term would be too low, and this member might vote for a candidate that
// lacks committed entries.
func TestEntriesThatASnapshotReplacedStayGone(t *testing.T) {
	disk := NewMemoryLog()
	entries := []pb.Entry{{Term: 1, Index: 1}, {Term: 2, Index: 2}, {Term: 2, Index: 3}, {Term: 2, Index: 4}}
	require.NoError(t, disk.Save(pb.HardState{Term: 2, Commit: 1}, entries))
	snapshot := pb.Snapshot{Data: []byte(`{}`), Metadata: pb.SnapshotMetadata{Index: 3, Term: 5}}
	require.NoError(t, disk.SaveSnapshot(snapshot))
	saved, err := disk.Load()
	require.NoError(t, err)

	// Load ignores a snapshot until a saved commit index has reached it.
	require.Len(t, saved.Entries, 4, "the snapshot does not count yet")

	require.NoError(t, disk.Save(pb.HardState{Term: 5, Commit: 3}, nil))
	saved, err = disk.Load()
	require.NoError(t, err)
	ms, err := saved.storage()
	require.NoError(t, err)
	last, err := ms.LastIndex()
	require.NoError(t, err)
	require.EqualValues(t, 3, last, "entry 4 of term 2 was replaced by a snapshot of term 5")
}
