package etcdserver

import (
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/membershippb"
	"insideetcd/ch01-intro/hop"
	"insideetcd/ch03-etcdraft/raft"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/snap"
	"insideetcd/ch07-server/apply"
	"insideetcd/ch07-server/membership"
)

// Every kind of entry must advance the consistent index. Otherwise, entries whose changes are already in
// the database would be applied again after a crash.
func TestEveryKindOfEntryMovesTheConsistentIndex(t *testing.T) {
	m := newManualServer(t, quietConfig(t))
	for i, e := range []struct {
		kind  string
		entry raftpb.Entry
	}{
		{"conf change", m.join()},
		{"empty entry of a new leader", raftpb.Entry{}},
		{"v2", m.publish()},
		{"v3 write", entryPut(t, 0, "k", "v")},
		{"v3 write that is refused",
			entryV3(t, &pb.InternalRaftRequest{Put: &pb.PutRequest{Key: []byte("none"), IgnoreValue: true}})},
		{"v3 read", entryV3(t, &pb.InternalRaftRequest{Range: &pb.RangeRequest{Key: []byte("k")}})},
		{"v3 compaction", entryV3(t, &pb.InternalRaftRequest{Compaction: &pb.CompactionRequest{Revision: 2}})},
		{"conf change that is refused", m.join()},
	} {
		m.commit(e.entry)
		require.EqualValues(t, i+1, m.AppliedIndex(), e.kind)
		require.EqualValues(t, i+1, m.KV().ConsistentIndex(), e.kind)
		require.EqualValues(t, i+1, m.Backend().ConsistentIndex(), e.kind)
	}
}

// An entry whose changes are in the database is not executed again, but counts
// as applied.
func TestAnEntryInTheDatabaseIsNotExecutedAgain(t *testing.T) {
	m := newManualServer(t, quietConfig(t))
	m.commit(m.join())

	// Pretend that entry 2 is in the database. Its key must then stay absent, because the put is skipped.
	m.KV().SetConsistentIndex(2)
	m.commit(entryPut(t, 0, "k", "in the database already"))
	require.Equal(t, "<none>", valueOf(t, m.EtcdServer, "k"))
	require.EqualValues(t, 2, m.AppliedIndex())
	m.commit(entryPut(t, 0, "k", "new"))
	require.Equal(t, "new", valueOf(t, m.EtcdServer, "k"))
}

func TestEntriesAreAppliedOnceAndWithoutAGap(t *testing.T) {
	m := newManualServer(t, quietConfig(t))
	all := m.save(append([]raftpb.Entry{m.join()}, puts(t, 4)...)...)
	m.apply(all[:3]...)
	rev := m.KV().Rev()
	m.apply(all[:3]...)
	require.Equal(t, rev, m.KV().Rev(), "entries that are passed in twice must be applied only once")
	require.EqualValues(t, 3, m.AppliedIndex())
	require.PanicsWithValue(t, "statemachine: entry 5 follows applied entry 3", func() { m.apply(all[4]) })
	require.EqualValues(t, 3, m.AppliedIndex())
	m.apply(all[1:]...)
	require.EqualValues(t, 5, m.AppliedIndex(), "a batch may overlap the one before")
}

// If a member skipped an entry that it cannot execute, its data would diverge from that of the other members.
func TestAnEntryThatCannotBeExecutedStopsTheMember(t *testing.T) {
	for name, e := range map[string]raftpb.Entry{
		"a joint configuration": {Type: raftpb.EntryConfChangeV2},
		"a downgrade": entryV3(t, &pb.InternalRaftRequest{
			DowngradeInfoSet: &membershippb.DowngradeInfoSetRequest{},
		}),
	} {
		t.Run(name, func(t *testing.T) {
			m := newManualServer(t, quietConfig(t))
			m.commit(m.join())
			err := m.EtcdServer.apply(m.save(e, entryPut(t, 0, "behind", "v")))
			require.ErrorIs(t, err, apply.ErrUnsupported)
			require.ErrorContains(t, err, "raft entry 2")
			require.EqualValues(t, 1, m.AppliedIndex())
			require.EqualValues(t, 1, m.KV().ConsistentIndex())
			require.Equal(t, "<none>", valueOf(t, m.EtcdServer, "behind"))
		})
	}
}

// By the time a caller gets a result, the entry must count as applied. The test closes the caller's channel
// so that sending the result panics, which freezes the state as it was just before the send.
func TestAResponseIsSentOnlyAfterItsEntryIsApplied(t *testing.T) {
	m := newManualServer(t, quietConfig(t))
	m.commit(m.join())
	close(m.callers.register(77))
	require.Panics(t, func() { m.apply(m.save(entryPut(t, 77, "k", "v"))...) }, "applying the entry must send a result")
	require.EqualValues(t, 2, m.AppliedIndex())
	require.EqualValues(t, 2, m.KV().ConsistentIndex())
}

// A snapshot takes its voters from the applied ConfState, so the test checks that state. Adding the member makes it
// a voter. Adding it again is refused, and the error goes to the caller that waits for request ID 5.
func TestAnAppliedConfChangeUpdatesTheVoters(t *testing.T) {
	m := newManualServer(t, quietConfig(t))
	m.commit(m.join())
	voters := []uint64{uint64(m.ID())}
	require.Equal(t, voters, m.machine.Applied().ConfState.Voters)
	response := m.callers.register(5)
	again := m.join()
	var cc raftpb.ConfChange
	require.NoError(t, cc.Unmarshal(again.Data))
	cc.ID = 5
	m.commit(confChange(t, cc))
	require.ErrorIs(t, (<-response).Err, membership.ErrIDExists, "the proposer gets the refusal")
	require.Equal(t, voters, m.machine.Applied().ConfState.Voters, "a refused change must not affect the voters")
}

// recordingHandler stands in for the server behind a Raft loop. Whenever the Raft loop waits for entries to
// be applied, it records what has been passed on to the apply loop.
type recordingHandler struct {
	r      *raftNode
	waited []string
}

func (h *recordingHandler) updateLeadership(uint64, bool) {}
func (h *recordingHandler) fail(error)                    {}
func (h *recordingHandler) waitApplied(index uint64) error {
	passedOn, committed := len(h.r.applyq.take().entries), h.r.committedIndex.Load()
	h.waited = append(h.waited, fmt.Sprintf("%d entries up to %d passed on, wait for %d", passedOn, committed, index))
	return ErrStopped
}

// Regression R4: a node must not campaign while a conf change is committed but not yet applied, so the Raft
// loop waits for the apply loop before it continues.
func TestTheRaftLoopWaitsForConfChanges(t *testing.T) {
	m := newManualServer(t, quietConfig(t))

	// Entry 1 is a conf change. The Raft loop must pass on all three entries, and then wait for entry 1.
	// The fake handler records that wait, and ends it with ErrStopped.
	entries := m.save(m.join(), raftpb.Entry{}, m.publish())
	h := &recordingHandler{r: m.r}
	require.ErrorIs(t, m.r.handleNow(raft.Ready{CommittedEntries: entries}, h), ErrStopped,
		"the error of the wait ends the loop")
	require.Equal(t, []string{"3 entries up to 3 passed on, wait for 1"}, h.waited)

	h = &recordingHandler{r: m.r}
	entries = append(entries, m.save(raftpb.Entry{}, raftpb.Entry{})...)
	require.NoError(t, m.r.handleNow(raft.Ready{CommittedEntries: entries[2:]}, h))
	require.Len(t, m.r.applyq.take().entries, 2, "entry 3 is not passed on twice")
	require.Empty(t, h.waited, "no entry changes the members")

	require.NoError(t, m.r.handleNow(raft.Ready{}, h))
	require.Empty(t, m.r.applyq.take().entries)
	require.Empty(t, h.waited)
}

// Invariant 8 of raftNode: the followers can commit entries while the leader is still saving them. The leader passes
// those entries to the apply loop as soon as it has saved them, but it stops before a conf change. The Raft loop
// waits only for the conf changes that a Ready lists as committed (invariant 2).
func TestEntriesThatWereCommittedDuringTheSaveAreApplied(t *testing.T) {
	for _, tc := range []struct {
		name      string
		committed uint64 // the commit index that the leader has sent to a follower
		passedOn  int
	}{
		{"none is committed", 1, 0},
		{"the first put is committed", 2, 1},
		{"the conf change and the put after it are committed", 5, 2},
	} {
		t.Run(tc.name, func(t *testing.T) {
			m := newManualServer(t, quietConfig(t))
			m.commit(m.join())
			m.r.updateCommittedIndex(1)
			m.r.sender.deliver = func([]raftpb.Message) {}
			m.r.send([]raftpb.Message{{Type: raftpb.MsgHeartbeat, To: 2, Commit: tc.committed}})

			// Entry 4 is a conf change, and entries 2, 3 and 5 are puts.
			entries := append(puts(t, 2), m.join(), entryPut(t, 0, "k", "v"))
			for i := range entries {
				entries[i].Index, entries[i].Term = uint64(2+i), manualTerm
			}
			require.NoError(t, m.r.handleNow(raft.Ready{Entries: entries}, &recordingHandler{r: m.r}))
			require.Len(t, m.r.applyq.take().entries, tc.passedOn)
			require.EqualValues(t, 1+tc.passedOn, m.CommittedIndex(), "invariant 5")
		})
	}
}

// The committed index is never less than the applied index, and never decreases.
func TestTheCommittedIndexIsNeverBehindTheAppliedOne(t *testing.T) {
	s := started(t, config(t.TempDir()))
	for range 10 {
		put(t, s, "k", "v")
		applied := s.AppliedIndex() // read this first, because both indexes can grow in the meantime
		require.GreaterOrEqual(t, s.CommittedIndex(), applied)
	}
	committed := s.CommittedIndex()
	s.r.updateCommittedIndex(committed - 1)
	require.GreaterOrEqual(t, s.CommittedIndex(), committed, "it never decreases")
}

func TestASlowEntryIsLogged(t *testing.T) {
	for _, limit := range []time.Duration{time.Nanosecond, time.Hour} {
		t.Run(limit.String(), func(t *testing.T) {
			var log strings.Builder
			cfg := config(t.TempDir())
			cfg.WarningApplyDuration = limit
			cfg.Logger = slog.New(slog.NewTextHandler(&log, nil))

			// Slow the put down. The clock of Windows is coarse, so a fast entry can seem to take no time.
			cfg.Hop = func(step hop.Step, _ hop.IDs) {
				if step == hop.Stored {
					time.Sleep(time.Millisecond)
				}
			}

			s := started(t, cfg)
			put(t, s, "a", "1")
			s.Stop() // so that nothing writes to the log while the test reads it
			require.Equal(t, limit == time.Nanosecond, strings.Contains(log.String(), "apply request took too long"))
		})
	}
}

// A stallFunc blocks the apply loop of a member until resume is called. It also shrinks the member's apply
// queue, so that five puts of the value large fill it.
type stallFunc func(*EtcdServer) (resume func())

// withStallingApply runs fn with three members whose apply loops it can stall.
func withStallingApply(
	t *testing.T, fn func(t *testing.T, leader *EtcdServer, followers []*EtcdServer, stall stallFunc),
) {
	stalls := map[string]*atomic.Pointer[chan struct{}]{}
	stalling := func(cfg ServerConfig) ServerConfig {
		stalled := new(atomic.Pointer[chan struct{}])
		stalls[cfg.Name] = stalled
		cfg.SnapshotCount, cfg.SnapshotCatchUpEntries = 0, 0
		cfg.Hop = func(step hop.Step, _ hop.IDs) {
			if until := stalled.Load(); step == hop.Applying && until != nil {
				<-*until
			}
		}
		return cfg
	}
	inClusterOf(t, 3, stalling, func(t *testing.T, _ *testCluster, members []*EtcdServer) {
		time.Sleep(5 * time.Second)
		leader, followers := leaderOf(members)
		resume := func() {}
		defer func() { resume() }() // resume even after a failure, because Stop waits for the apply loop
		fn(t, leader, followers, func(s *EtcdServer) func() {
			s.r.applyq.mu.Lock()
			s.r.applyq.maxBytes = 5 * len(large)
			s.r.applyq.mu.Unlock()
			until := make(chan struct{})
			stalls[s.Cfg.Name].Store(&until)
			resume = sync.OnceFunc(func() { close(until) })
			return resume
		})
	})
}

var large = strings.Repeat("v", 10_000)

func backlog(s *EtcdServer) int { return int(s.CommittedIndex() - s.AppliedIndex()) }

// The follower's apply loop stalls, and its queue has room for only five large values. Its backlog of committed but
// unapplied entries must stay small, while the leader completes all 30 puts. Afterward, the follower must catch up.
func TestTheLeaderContinuesWithoutAFollowerWhoseDatabaseStalls(t *testing.T) {
	withStallingApply(t, func(t *testing.T, leader *EtcdServer, followers []*EtcdServer, stall stallFunc) {
		slow, term := followers[0], leader.Term()
		resume := stall(slow)
		for range 30 {
			put(t, leader, "k", large)
			time.Sleep(time.Second)
		}
		require.Less(t, backlog(slow), 10, "a member that does not apply accepts no more entries")
		_, err := slow.DoV2(t.Context(), &pb.Request{Method: "PUT", Path: "/1/k"})
		require.ErrorIs(t, err, ErrTooManyRequests)

		resume()
		time.Sleep(time.Second)
		put(t, slow, "k", "after")
		time.Sleep(time.Second)
		requireSameHash(t, leader, slow)
		require.Equal(t, term, leader.Term(), "the follower kept receiving heartbeats, so there must be no election")
	})
}

// The leader's apply loop stalls for three seconds, so its queue fills up. The puts must wait instead of
// failing.
func TestProposalsWaitForALeaderWhoseDatabaseIsSlow(t *testing.T) {
	withStallingApply(t, func(t *testing.T, leader *EtcdServer, followers []*EtcdServer, stall stallFunc) {
		began := time.Now()
		time.AfterFunc(3*time.Second, stall(leader))
		for range 30 {
			put(t, followers[0], "k", large)
			time.Sleep(time.Millisecond)
		}
		require.GreaterOrEqual(t, time.Since(began), 3*time.Second, "the writers are slowed down, and none fails")
	})
}

// The leader's apply loop stalls, and its queue has room for only five large values. Its backlog of committed but
// unapplied entries must stay small, and another member must take over so that puts succeed again.
func TestALeaderWhoseDatabaseStallsTransfersLeadership(t *testing.T) {
	withStallingApply(t, func(t *testing.T, leader *EtcdServer, followers []*EtcdServer, stall stallFunc) {
		stall(leader)
		for range 30 {
			// Some of these puts time out.
			_, _ = followers[0].Put(t.Context(), &pb.PutRequest{Key: []byte("k"), Value: []byte(large)})
			time.Sleep(time.Second)
		}
		require.Less(t, backlog(leader), 10, "a member that does not apply accepts no more entries")
		require.NotEqual(t, leader.ID(), followers[0].Leader())
		put(t, followers[0], "k", "after")
	})
}

// A second snapshot arrives while the first is still in the queue. The first one's database must be unlocked, or
// its file could not be removed.
func TestTheApplyQueueReleasesASupersededSnapshot(t *testing.T) {
	dir := t.TempDir()
	snapshots := snap.New(slog.New(slog.DiscardHandler), dir)
	q := newApplyQueue(maxWaitingBytes, time.Second)
	for _, index := range []uint64{10, 20} {
		_, err := snapshots.SaveDBFrom(strings.NewReader("database"), index)
		require.NoError(t, err)
		database, err := snapshots.HoldDB(index)
		require.NoError(t, err)
		defer database.Close()

		q.replaceWith(receivedSnapshot{database: database})
	}

	require.NoError(t, snapshots.ReleaseSnapDBs(30))
	require.NoFileExists(t, filepath.Join(dir, snap.DBFileName(10)))
	require.FileExists(t, filepath.Join(dir, snap.DBFileName(20)), "the snapshot in the queue stays locked")
}

// A Raft node that has stopped reports a configuration without voters. No member could start from a snapshot
// with that configuration, so the apply loop must not adopt it.
func TestAMembershipChangeIsNotReportedAfterRaftHasStopped(t *testing.T) {
	s := started(t, config(t.TempDir()))
	s.Stop()
	require.ErrorIs(t, s.reportConfChange(raftpb.ConfChange{}), ErrStopped)
}
