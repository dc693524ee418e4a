package etcdserver

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/memnet"
	"insideetcd/ch03-etcdraft/raft"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/snap"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch07-server/membership"
)

// InProcess is the interface of servertest.Cluster. The tests in this package cannot import servertest, because
// that would be an import cycle. Instead, the external test file servertest_test.go sets NewInProcess.
type InProcess interface {
	Network() *memnet.Network
	Config(dir, name string, all ...string) ServerConfig
	Start(ServerConfig) (*EtcdServer, error)
	Stop(name string)
	Cut(name string)
	Heal(name string)
	Close()
}

var NewInProcess func() InProcess

// testCluster is the cluster of one test.
type testCluster struct {
	InProcess
	t       *testing.T
	network *memnet.Network
}

func host(i int) string { return fmt.Sprintf("m%d", i) }

// memberConfig returns the configuration of member i in a cluster of n, with an empty data directory.
func (c *testCluster) memberConfig(i, n int) ServerConfig {
	var all []string
	for j := range n {
		all = append(all, host(j))
	}
	cfg := c.Config(c.t.TempDir(), host(i), all...)
	cfg.SnapshotCount, cfg.SnapshotCatchUpEntries = 10, 5
	return cfg
}

// withoutSnapshots restores the default snapshot count, which no test reaches.
func withoutSnapshots(cfg ServerConfig) ServerConfig {
	cfg.SnapshotCount, cfg.SnapshotCatchUpEntries = 0, 0
	return cfg
}

// start runs a member. It does not wait until the member is ready.
func (c *testCluster) start(cfg ServerConfig) *EtcdServer {
	c.t.Helper()
	s, err := c.Start(cfg)
	require.NoError(c.t, err)
	return s
}

func (c *testCluster) stop(name string)   { c.Stop(name) }
func (c *testCluster) cut(s *EtcdServer)  { c.Cut(s.Cfg.Name) }
func (c *testCluster) heal(s *EtcdServer) { c.Heal(s.Cfg.Name) }

// inCluster runs fn with a cluster of n members, in virtual time.
func inCluster(t *testing.T, n int, fn func(t *testing.T, c *testCluster, members []*EtcdServer)) {
	inClusterOf(t, n, func(cfg ServerConfig) ServerConfig { return cfg }, fn)
}

// inClusterOf is like inCluster, but passes each member's configuration through configure first.
func inClusterOf(
	t *testing.T, n int, configure func(ServerConfig) ServerConfig,
	fn func(t *testing.T, c *testCluster, members []*EtcdServer),
) {
	synctest.Test(t, func(t *testing.T) {
		cluster := NewInProcess()
		c := &testCluster{cluster, t, cluster.Network()}
		defer time.Sleep(5 * time.Second) // see servertest.Cluster.Close
		defer c.Close()
		var members []*EtcdServer
		for i := range n {
			members = append(members, c.start(configure(c.memberConfig(i, n))))
		}
		for _, s := range members {
			<-s.ReadyNotify()
		}
		synctest.Wait() // the members may still be replicating and applying their first entries
		fn(t, c, members)
	})
}

// After a put through each member, all members have the same data, cluster version and leader, and list three
// members.
func TestThreeMembersAgree(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		for i, s := range members {
			put(t, s, fmt.Sprint("k", i), "v")
		}
		time.Sleep(5 * time.Second)
		for _, s := range members {
			for i := range members {
				require.Equal(t, "v", valueOf(t, s, fmt.Sprint("k", i)))
			}
			require.Equal(t, "3.4.0", s.ClusterVersion().String())
			require.Equal(t, members[0].Leader(), s.Leader())
			require.Len(t, s.Cluster().Members(), 3)
		}
		requireSameHash(t, members...)
	})
}

func requireSameHash(t testing.TB, members ...*EtcdServer) {
	t.Helper()
	hash, rev, _, err := members[0].KV().HashByRev(0)
	require.NoError(t, err)
	for _, s := range members[1:] {
		h, r, _, err := s.KV().HashByRev(0)
		require.NoError(t, err)
		require.Equal(t, rev, r)
		require.Equal(t, hash, h)
	}
}

// leaderOf splits members into the leader and the followers, according to the first member.
func leaderOf(members []*EtcdServer) (leader *EtcdServer, followers []*EtcdServer) {
	for _, s := range members {
		if s.ID() == members[0].Leader() {
			leader = s
		} else {
			followers = append(followers, s)
		}
	}
	return leader, followers
}

// putUntilLogIsCut puts k0, k1 and so on until each of the members has discarded its log past index. It
// does at least 40 puts, and pauses after each one so that snapshots can be saved.
func putUntilLogIsCut(t testing.TB, index uint64, members ...*EtcdServer) {
	t.Helper()
	for i := 0; ; i++ {
		put(t, members[0], fmt.Sprint("k", i), "v")
		time.Sleep(time.Millisecond)
		behind := slices.ContainsFunc(members, func(s *EtcdServer) bool {
			first, err := s.r.raftStorage.FirstIndex()
			require.NoError(t, err)
			return first <= index+1
		})
		if i >= 40 && !behind {
			return
		}
		require.Less(t, i, 200, "the logs must have been cut by now")
	}
}

// Clients see the term of the last applied entry, which a member's own campaigns do not change.
func TestCampaignsDoNotChangeTheAppliedTerm(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		term := members[0].Term()
		c.cut(members[0])
		time.Sleep(20 * time.Second)
		require.Greater(t, members[0].Term(), term, "the member has campaigned")
		require.Equal(t, term, members[0].AppliedTerm())
	})
}

// A member that has installed a snapshot, or starts from one, shows its term until it applies another entry.
func TestASnapshotSetsTheAppliedTerm(t *testing.T) {
	withPreVote := func(cfg ServerConfig) ServerConfig { // so that a member's return causes no election
		cfg.PreVote = true
		return cfg
	}
	inClusterOf(t, 3, withPreVote, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		first, followers := leaderOf(members)
		lagging, second := followers[0], followers[1]
		c.cut(lagging)
		time.Sleep(20 * time.Second)
		require.NoError(t, first.MoveLeader(t.Context(), second.ID()))
		putUntilLogIsCut(t, lagging.AppliedIndex(), second, first)
		c.heal(lagging)
		time.Sleep(10 * time.Second)
		snapshotTerm := second.Term()
		require.Equal(t, snapshotTerm, lagging.AppliedTerm())

		// After one more election, the member's HardState has a higher term than its snapshot.
		require.NoError(t, second.MoveLeader(t.Context(), first.ID()))
		time.Sleep(time.Second)
		c.stop(lagging.Cfg.Name)
		restarted, err := NewServer(lagging.Cfg)
		require.NoError(t, err)
		defer restarted.Stop()
		require.Equal(t, snapshotTerm, restarted.AppliedTerm())
	})
}

func TestAFollowerThatFellFarBehindGetsASnapshot(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		leader, followers := leaderOf(members)
		lagging := followers[0]
		c.cut(lagging)
		time.Sleep(20 * time.Second) // all members notice the partition
		behind := lagging.AppliedIndex()
		putUntilLogIsCut(t, behind, leader, followers[1]) // This writes at least the keys k0 to k39.
		c.heal(lagging)
		time.Sleep(10 * time.Second)
		first, err := lagging.r.raftStorage.FirstIndex()
		require.NoError(t, err)
		require.Greater(t, first, behind+1, "the member must have installed a snapshot")
		put(t, lagging, "after", "v")
		time.Sleep(time.Second)
		require.Equal(t, "v", valueOf(t, lagging, "k39"))
		requireSameHash(t, members...)
	})
}

// A member that is added receives the existing data and accepts writes. When it is removed, it stops with
// ErrRemoved, and the others continue.
func TestAMemberJoinsAndLeaves(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		put(t, members[0], "before", "v")
		time.Sleep(5 * time.Second)
		cfg := c.memberConfig(3, 4) // the last of four members, counting from 0
		cfg.NewCluster = false
		now := time.Now()
		all, err := members[1].AddMember(t.Context(), *membership.NewMember("", cfg.PeerURLs, "", &now))
		require.NoError(t, err)
		require.Len(t, all, 4)
		s := c.start(cfg)
		<-s.ReadyNotify()
		put(t, s, "after", "v")
		require.Equal(t, "v", valueOf(t, s, "before"))
		time.Sleep(time.Second)
		requireSameHash(t, append(members, s)...)

		left, err := members[2].RemoveMember(t.Context(), s.ID())
		require.NoError(t, err)
		require.Len(t, left, 3)
		<-s.StoppingNotify()
		require.ErrorIs(t, s.Err(), ErrRemoved)
		put(t, members[0], "still", "v")
		_, err = s.Put(t.Context(), &pb.PutRequest{Key: []byte("gone")})
		require.ErrorIs(t, err, ErrStopped)
	})
}

// A member can lose its leadership after it has checked that it leads, but before it looks up a lease. Its
// lessor has then been demoted, and gives every lease 292 years. The member must return an error instead of that
// time.
func TestADemotedLessorReportsNoTimeToLive(t *testing.T) {
	inCluster(t, 1, func(t *testing.T, _ *testCluster, members []*EtcdServer) {
		leader := members[0]
		grant(t, leader, 7, 60)
		leader.machine.Lessor().Demote()

		_, err := leader.TimeToLiveHere(t.Context(), &pb.LeaseTimeToLiveRequest{ID: 7})
		require.ErrorIs(t, err, lease.ErrNotPrimary)
	})
}

// Only the leader keeps track of a lease's remaining time, but every member accepts lease requests.
func TestAFollowerAsksTheLeaderAboutLeases(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		leader, followers := leaderOf(members)
		grant(t, followers[0], 7, 60)
		time.Sleep(20 * time.Second)
		for _, s := range members {
			left, err := s.LeaseTimeToLive(t.Context(), &pb.LeaseTimeToLiveRequest{ID: 7})
			require.NoError(t, err)
			require.InDelta(t, 40, left.TTL, 2)
		}
		ttl, err := followers[1].LeaseRenew(t.Context(), 7)
		require.NoError(t, err)
		require.EqualValues(t, 60, ttl)
		left, err := leader.LeaseTimeToLive(t.Context(), &pb.LeaseTimeToLiveRequest{ID: 7})
		require.NoError(t, err)
		require.InDelta(t, 60, left.TTL, 2)

		_, err = followers[0].LeaseRenew(t.Context(), 8)
		require.ErrorIs(t, err, ErrLeaseNotFound)
		_, err = followers[0].LeaseTimeToLive(t.Context(), &pb.LeaseTimeToLiveRequest{ID: 8})
		require.ErrorIs(t, err, ErrLeaseNotFound)
	})
}

// A leader that was cut off, and does not know yet that another member leads,
// must not renew a lease that the new leader lets expire.
func TestRegression_L1_ADeposedLeaderRenewsNothing(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		leader, _ := leaderOf(members)
		grant(t, leader, 7, 60)
		c.cut(leader)
		_, err := leader.LeaseRenew(t.Context(), 7)
		require.Error(t, err)
		c.heal(leader)
		time.Sleep(5 * time.Second)
		_, err = leader.LeaseRenew(t.Context(), 7)
		require.NoError(t, err)
	})
}

// A leader can be deposed after a quorum has confirmed it, but before it proposes to revoke a lease. That
// proposal must be dropped, because the new leader may have renewed the lease. It must be dropped even if
// the old leader has been elected again in the meantime.
func TestRegression_L1_ADeposedLeaderRevokesNothing(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		leader, followers := leaderOf(members)
		grant(t, leader, 7, 60)
		term := leader.Term()
		require.NoError(t, leader.MoveLeader(t.Context(), followers[0].ID()))
		require.ErrorIs(t, leader.duties.revokeInTerm(t.Context(), term, 7), raft.ErrProposalDropped,
			"L1: a former leader revokes nothing")
		require.NoError(t, followers[0].MoveLeader(t.Context(), leader.ID()))
		require.ErrorIs(t, leader.duties.revokeInTerm(t.Context(), term, 7), raft.ErrProposalDropped,
			"L1: what a leader knew in another term is outdated")
		_, err := leader.LeaseRenew(t.Context(), 7)
		require.NoError(t, err, "L1: the lease must still exist")
		require.NoError(t, leader.duties.revokeInTerm(t.Context(), leader.Term(), 7), "the leader of this term revokes")
		_, err = followers[0].LeaseRenew(t.Context(), 7)
		require.ErrorIs(t, err, ErrLeaseNotFound)
	})
}

// Invariants 2 and 3 of duties: a member that is no longer the leader stops counting down leases, and proposes neither
// checkpoints nor compactions. Its checkpoints would be too short, because it does not hear of renewals.
func TestAFormerLeaderStopsItsDuties(t *testing.T) {
	configure := func(cfg ServerConfig) ServerConfig {
		cfg.EnableLeaseCheckpoint, cfg.LeaseCheckpointInterval = true, 5*time.Second
		cfg.AutoCompaction.Period = 5 * time.Second
		return withoutSnapshots(cfg)
	}
	inClusterOf(t, 3, configure, func(t *testing.T, _ *testCluster, members []*EtcdServer) {
		former, followers := leaderOf(members)
		grant(t, former, 7, 60)
		time.Sleep(time.Second) // wait for the entries that follow the start
		require.NoError(t, former.MoveLeader(t.Context(), followers[0].ID()))
		require.Equal(t, lease.Forever, former.machine.Lessor().Lookup(7).Remaining, "its lessor must be demoted")

		moved := former.AppliedIndex()
		for range 15 {
			put(t, followers[0], "k", "v")
			time.Sleep(time.Second)
		}
		entries, err := former.r.raftStorage.EntriesAfter(moved)
		require.NoError(t, err)
		for _, e := range entries {
			// A request ID begins with the low 16 bits of the ID of the member that proposed it.
			if len(e.Data) > 0 {
				proposer := uint16(requestID(t, e.Data) >> 48)
				require.Equal(t, uint16(followers[0].ID()), proposer,
					"entry %d must be the new leader's", e.Index)
			}
		}
	})
}

// Only the leader can transfer the leadership, and only to a member that exists. A leader that is stopped
// cleanly transfers its leadership first.
func TestLeadershipIsTransferred(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		leader, followers := leaderOf(members)
		require.NoError(t, leader.MoveLeader(t.Context(), followers[0].ID()))
		require.Equal(t, followers[0].ID(), leader.Leader())
		require.ErrorIs(t, leader.MoveLeader(t.Context(), followers[1].ID()), ErrNotLeader)
		require.ErrorIs(t, followers[0].MoveLeader(t.Context(), 77), ErrBadLeaderTransferee)
		put(t, leader, "k", "v")

		// After a clean stop of the leader the others need not wait for an election
		// timeout.
		time.Sleep(10 * time.Second)
		term := followers[0].Term()
		c.stop(followers[0].Cfg.Name)
		put(t, followers[1], "k", "v2")
		require.Equal(t, term+1, followers[1].Term())
	})
}

// A leader that has been deposed without knowing it must not serve linearizable reads, because its data is stale.
func TestADeposedLeaderServesNoLinearizableRead(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		old, followers := leaderOf(members)
		put(t, old, "k", "old")
		c.cut(old)
		read := make(chan error, 1)
		go func() {
			_, err := old.Range(t.Context(), &pb.RangeRequest{Key: []byte("k")})
			read <- err
		}()
		require.ErrorIs(t, <-read, ErrTimeout, "a deposed leader must not serve a linearizable read")
		for followers[0].Leader() == old.ID() || followers[0].Leader() == 0 {
			time.Sleep(time.Second)
		}
		put(t, followers[0], "k", "new")
		require.Equal(t, "old", valueOf(t, old, "k"), "the old leader has not seen the new value")
		_, err := old.Range(t.Context(), &pb.RangeRequest{Key: []byte("k")})
		require.Error(t, err, "a deposed leader must not serve a linearizable read")
		c.heal(old)
		time.Sleep(20 * time.Second)
		require.Equal(t, "new", get(t, old, "k"))
	})
}

// Regression S4: a defragmentation that runs when a snapshot arrives must not
// restore the old content.
func TestRegression_S4_ASnapshotArrivesDuringADefragmentation(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		leader, followers := leaderOf(members)
		lagging := followers[0]
		c.cut(lagging)
		time.Sleep(20 * time.Second)
		for i := range 40 {
			put(t, leader, fmt.Sprint("k", i), "v")
		}
		done := make(chan struct{})
		var defrags sync.WaitGroup
		defrags.Go(func() {
			for {
				select {
				case <-done:
					return
				case <-time.After(50 * time.Millisecond):
					if err := lagging.Defrag(); err != nil {
						require.ErrorIs(t, err, backend.ErrDefragStopped)
					}
				}
			}
		})
		c.heal(lagging)
		time.Sleep(20 * time.Second)
		close(done)
		defrags.Wait()
		put(t, lagging, "after", "v")
		time.Sleep(time.Second)
		requireSameHash(t, members...)
		require.EqualValues(t, lagging.AppliedIndex(), lagging.Backend().ConsistentIndex())
	})
}

// A snapshot without its database, which no correct member sends, is refused and
// does no harm.
func TestASnapshotWithoutItsDatabaseIsRefused(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		leader, followers := leaderOf(members)
		m := raftpb.Message{
			Type: raftpb.MsgSnap, From: uint64(leader.ID()), To: uint64(followers[0].ID()), Term: leader.Term() + 5,
		}
		m.Snapshot.Metadata = raftpb.SnapshotMetadata{
			Index: 1000, Term: leader.Term() + 5, ConfState: raftpb.ConfState{Voters: []uint64{1}},
		}
		require.ErrorIs(t, followers[0].r.Process(t.Context(), m), snap.ErrNoDBSnapshot)
		put(t, followers[0], "k", "v")
	})
}

// A member that is the only voter does not wait for an election timeout: there is no other leader.
func TestASoleVoterBecomesLeaderImmediately(t *testing.T) {
	unchanged := func(cfg ServerConfig) ServerConfig { return cfg }
	inClusterOf(t, 1, unchanged, func(t *testing.T, _ *testCluster, members []*EtcdServer) {
		// Virtual time starts at the beginning of the year 2000.
		since := time.Since(time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC))
		require.Less(t, since, members[0].Cfg.ElectionTimeout()/2)
	})
}

// Members that start together need not wait for a whole election timeout, unless they are configured to. A
// split vote can delay any one election, so the test takes the fastest of several starts.
func TestMembersThatStartTogetherElectEarly(t *testing.T) {
	quickest := func(advance bool, starts int) time.Duration {
		took := time.Hour
		for range starts {
			configure := func(cfg ServerConfig) ServerConfig {
				cfg.InitialElectionTickAdvance = advance
				return cfg
			}
			inClusterOf(t, 3, configure, func(_ *testing.T, _ *testCluster, members []*EtcdServer) {
				// Virtual time starts at the beginning of the year 2000.
				took = min(took, time.Since(time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)))
			})
		}
		return took
	}
	timeout := (&ServerConfig{TickMs: 100, ElectionTicks: 10}).ElectionTimeout()
	require.Less(t, quickest(true, 10), timeout)
	require.GreaterOrEqual(t, quickest(false, 3), timeout)
}

// All members receive a renewal while there is no leader, so each waits in order to forward it. The member that
// wins the election must notice that, and renew the lease itself instead of waiting for a timeout.
func TestNewLeaderRenewsLeasesImmediately(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		leader, _ := leaderOf(members)
		grant(t, leader, 7, 60)
		time.Sleep(time.Second)
		for _, s := range members {
			c.cut(s)
		}
		time.Sleep(10 * time.Second)
		errs := make(chan error, len(members))
		start := time.Now()
		for _, s := range members {
			require.Zero(t, s.Leader())
			go func() {
				_, err := s.LeaseRenew(t.Context(), 7)
				errs <- err
			}()
		}
		time.Sleep(100 * time.Millisecond)
		for _, s := range members {
			c.heal(s)
		}
		for range members {
			require.NoError(t, <-errs)
		}
		require.Less(t, time.Since(start), 5*time.Second, "a new leader must renew leases immediately")
	})
}
