package etcdserver

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/hop"
	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch06-storage/mvcc"
)

// The tests in this file concern a member whose apply loop is behind its Raft loop, as it is while
// the member installs a snapshot or replays its log. Such a member can vote and even become the
// leader, but its stores are out of date.

// A brake can hold up the apply loop of one member.
type brake struct {
	released atomic.Pointer[context.Context]
}

func (b *brake) hop(step hop.Step, _ hop.IDs) {
	if released := b.released.Load(); released != nil && step == hop.Applying {
		<-(*released).Done()
	}
}

// hold makes the apply loop wait before its next entry, until release is called or ctx is done.
func (b *brake) hold(ctx context.Context) (release func()) {
	released, cancel := context.WithCancel(ctx)
	b.released.Store(&released)
	return cancel
}

// A brakedCluster is three members whose apply loops a test can hold up.
type brakedCluster struct {
	*testCluster
	leader, follower, other *EtcdServer

	brakes  map[string]*brake // keyed by member name
	running context.Context   // canceled at the end of the test, so that the members can stop
}

func (c *brakedCluster) holdApplyLoop(s *EtcdServer) (release func()) {
	return c.brakes[s.Cfg.Name].hold(c.running)
}

// inBrakedCluster runs fn with three members, which save a lease checkpoint every 10 seconds.
func inBrakedCluster(t *testing.T, fn func(t *testing.T, c *brakedCluster)) {
	brakes := map[string]*brake{}
	configure := func(cfg ServerConfig) ServerConfig {
		brakes[cfg.Name] = new(brake)
		cfg.Hop = brakes[cfg.Name].hop
		cfg.EnableLeaseCheckpoint = true
		cfg.LeaseCheckpointInterval = 10 * time.Second
		cfg.InitialElectionTickAdvance = true
		return cfg
	}

	inClusterOf(t, 3, configure, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		running, releaseAll := context.WithCancel(t.Context())
		defer releaseAll()
		time.Sleep(5 * time.Second) // the entries that follow the start have been applied

		leader, followers := leaderOf(members)
		fn(t, &brakedCluster{c, leader, followers[0], followers[1], brakes, running})
	})
}

// Regression L7: installing a snapshot demotes the lessor, which then neither renews nor expires leases. A member
// that is elected before it installs a snapshot must therefore promote its lessor after the installation.
func TestRegression_L7_LeasesWorkAfterAnElectionDuringASnapshot(t *testing.T) {
	inBrakedCluster(t, func(t *testing.T, c *brakedCluster) {
		// The follower receives a snapshot, and becomes the leader before it has installed it.
		release := c.holdApplyLoop(c.follower)
		put(t, c.leader, "held", "v") // The follower's apply loop stops at this entry.
		time.Sleep(time.Second)
		c.cut(c.follower)
		time.Sleep(20 * time.Second)
		putUntilLogIsCut(t, c.leader.AppliedIndex()+5, c.leader, c.other)
		c.heal(c.follower)
		time.Sleep(20 * time.Second)

		leader, _ := leaderOf([]*EtcdServer{c.leader, c.follower, c.other})
		require.NoError(t, leader.MoveLeader(t.Context(), c.follower.ID()))
		release()
		time.Sleep(time.Second) // the installation replaces the member's connections

		grant(t, c.other, 7, 5)
		putWithLease(t, c.other, "lock", 7)
		_, err := c.other.LeaseRenew(t.Context(), 7)
		require.NoError(t, err, "L7: a leader that has installed a snapshot must renew leases")

		time.Sleep(10 * time.Second)
		require.Equal(t, "<none>", get(t, c.other, "lock"),
			"L7: a leader that has installed a snapshot must expire leases")
	})
}

// Regression L8: a checkpoint records how much time a lease has left, and a renewal clears it. A new leader that
// has not yet applied that change must not use the old checkpoint, or the lease would expire too early.
func TestRegression_L8_ANewLeaderIgnoresACheckpointThatWasCleared(t *testing.T) {
	inBrakedCluster(t, func(t *testing.T, c *brakedCluster) {
		grant(t, c.leader, 7, 60)
		putWithLease(t, c.leader, "lock", 7)
		time.Sleep(55 * time.Second) // the last checkpoint says that 10 seconds are left

		// The follower becomes the leader before it has applied the entry that clears the checkpoint.
		release := c.holdApplyLoop(c.follower)
		ttl, err := c.leader.LeaseRenew(t.Context(), 7)
		require.NoError(t, err)
		require.EqualValues(t, 60, ttl)
		require.NoError(t, c.leader.MoveLeader(t.Context(), c.follower.ID()))
		release()

		time.Sleep(59 * time.Second)
		require.NotEqual(t, "<none>", get(t, c.other, "lock"), "L8: a lease must live as long as its renewal promised")
		time.Sleep(5 * time.Second)
		require.Equal(t, "<none>", get(t, c.other, "lock"))
	})
}

// A member leads in one term, then follows, and leads again, all before it applies the first entry of the
// earlier term. That entry must not make its lessor the primary, which is the lessor that counts down leases.
// Until the lessor is the primary, it reports a lease's remaining time as Forever.
func TestOnlyTheFirstEntryOfTheCurrentTermPromotesTheLessor(t *testing.T) {
	inBrakedCluster(t, func(t *testing.T, c *brakedCluster) {
		grant(t, c.leader, 7, 60)
		time.Sleep(time.Second)
		release := c.holdApplyLoop(c.follower)
		require.NoError(t, c.leader.MoveLeader(t.Context(), c.follower.ID()))
		require.NoError(t, c.follower.MoveLeader(t.Context(), c.leader.ID()))
		require.NoError(t, c.leader.MoveLeader(t.Context(), c.follower.ID()))

		releaseRest := c.holdApplyLoop(c.follower)
		release() // lets exactly one entry through
		time.Sleep(time.Second)
		require.Equal(t, lease.Forever, c.follower.machine.Lessor().Lookup(7).Remaining)

		releaseRest()
		time.Sleep(time.Second)
		require.InDelta(t, 60, timeToLive(t, c.follower, 7).TTL, 1)
	})
}

// A follower needs none of its own data to forward a request, so it must not wait for its apply loop.
func TestAFollowerThatIsBehindForwardsLeaseRequests(t *testing.T) {
	inBrakedCluster(t, func(t *testing.T, c *brakedCluster) {
		c.holdApplyLoop(c.follower)
		grant(t, c.leader, 7, 60)
		time.Sleep(time.Second)

		_, err := c.follower.LeaseRenew(t.Context(), 7)
		require.NoError(t, err)
		_, err = c.follower.LeaseTimeToLive(t.Context(), &pb.LeaseTimeToLiveRequest{ID: 7})
		require.NoError(t, err)
	})
}

// While there is no cluster version and a member is unreachable, the leader proposes the lowest possible version,
// 3.0.0. Here the cluster has already agreed on 3.4.0, but the new leader has not applied that entry yet. It must
// not lower the version when a follower stops.
func TestALeaderThatIsBehindDoesNotLowerTheClusterVersion(t *testing.T) {
	inCluster(t, 0, func(t *testing.T, c *testCluster, _ []*EtcdServer) {
		released, release := context.WithCancel(t.Context())
		defer release()
		cfg := withoutSnapshots(c.memberConfig(2, 3))
		cfg.ElectionTicks = 50 // so that another member wins the first election
		cfg.Hop = func(step hop.Step, entry hop.IDs) {
			if step == hop.Applying && entry.Index > 3 { // the first three entries add the members
				<-released.Done()
			}
		}
		behind := c.start(cfg)
		others := []*EtcdServer{
			c.start(withoutSnapshots(c.memberConfig(0, 3))),
			c.start(withoutSnapshots(c.memberConfig(1, 3))),
		}
		time.Sleep(20 * time.Second)

		leader, followers := leaderOf(others)
		require.NoError(t, leader.MoveLeader(t.Context(), behind.ID()))
		c.stop(followers[0].Cfg.Name)
		time.Sleep(20 * time.Second)
		require.Equal(t, "3.4.0", leader.ClusterVersion().String())
	})
}

// A member shortens its first election timeout only once it has reached its peers. While it replays
// its log, it does not know them yet, and must not conclude that it has reached them all.
func TestARestartedMemberWaitsForItsPeersBeforeItCampaignsEarly(t *testing.T) {
	inClusterOf(t, 3, withoutSnapshots, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		c.Close()
		cfg := members[0].Cfg
		cfg.InitialElectionTickAdvance = true
		cfg.Hop = func(step hop.Step, _ hop.IDs) {
			if step == hop.Applying {
				time.Sleep(time.Millisecond)
			}
		}

		for range 5 { // the election timeout is random
			s := c.start(cfg)
			term := s.RaftStatus().Term
			time.Sleep(s.Cfg.ElectionTimeout() - 50*time.Millisecond)
			require.Equal(t, term, s.RaftStatus().Term, "the member campaigned before its election timeout")
			c.stop(cfg.Name)
		}
	})
}

// More is written during the installation of a snapshot than fits into the apply queue. If the follower refused
// those entries, the leader would discard them meanwhile. The follower would then need one snapshot after another,
// and would never catch up while the writes continue.
func TestAFollowerCatchesUpAfterASlowInstallation(t *testing.T) {
	var installs atomic.Int64
	configure := func(cfg ServerConfig) ServerConfig {
		cfg.LogFS = hookedInstall{cfg.LogFS, func() error {
			installs.Add(1)
			time.Sleep(time.Minute)
			return nil
		}}
		cfg.MaxWaitingBytes = 1000
		return cfg
	}
	inClusterOf(t, 3, configure, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		_, followers := leaderOf(members)
		slow := followers[0]
		leader := c.leaveBehind(members)
		for installs.Load() == 0 {
			time.Sleep(time.Second)
		}

		for range 80 {
			put(t, leader, "k", "v")
			time.Sleep(time.Second)
		}
		applied := slow.AppliedIndex()
		time.Sleep(2 * time.Minute) // lets any further installation end, so that the member can stop

		require.EqualValues(t, 1, installs.Load())
		require.Equal(t, leader.AppliedIndex(), applied)
	})
}

// A hookedInstall is a file system that calls a function just before the database of a snapshot is installed.
type hookedInstall struct {
	fileutil.FS
	before func() error
}

func (f hookedInstall) Rename(from, to string) error {
	if filepath.Base(to) == backendName {
		if err := f.before(); err != nil {
			return err
		}
	}
	return f.FS.Rename(from, to)
}

// leaveBehind disconnects the first follower until it needs a snapshot, and returns the leader.
func (c *testCluster) leaveBehind(members []*EtcdServer) *EtcdServer {
	leader, followers := leaderOf(members)
	c.cut(followers[0])
	time.Sleep(20 * time.Second)
	leader, _ = leaderOf([]*EtcdServer{leader, followers[1]})
	putUntilLogIsCut(c.t, leader.AppliedIndex()+5, leader, followers[1])
	c.heal(followers[0])
	return leader
}

// A client has stopped reading its download from a follower. The follower must still apply a large put, install a
// snapshot, and serve reads in the middle of the installation. This is hardest on Windows, which can neither enlarge
// nor replace a database that is being read.
func TestAStalledDownloadDoesNotHoldUpAFollower(t *testing.T) {
	var installing, resume chan struct{}
	configure := func(cfg ServerConfig) ServerConfig {
		cfg.LogFS = hookedInstall{cfg.LogFS, func() error {
			close(installing)
			<-resume
			return nil
		}}
		return cfg
	}
	inClusterOf(t, 3, configure, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		installing, resume = make(chan struct{}), make(chan struct{})
		_, followers := leaderOf(members)
		follower := followers[0]
		download := follower.Snapshot()
		defer download.Close()
		put(t, follower, "large", string(make([]byte, 1<<20)))

		c.leaveBehind(members)
		<-installing
		resp, err := follower.KV().Range(interval.Point([]byte("large")), mvcc.RangeOptions{})
		close(resume)
		require.NoError(t, err)
		require.Len(t, resp.KVs, 1)

		// Like etcd, a member reconnects to its peers after an installation, and may drop a proposal meanwhile.
		time.Sleep(time.Second)
		put(t, follower, "after", "v")
		time.Sleep(time.Second)
		requireSameHash(t, members...)
		_, err = download.WriteTo(io.Discard)
		require.NoError(t, err)
	})
}

// On Windows, a member moves its database away before it installs the one from a snapshot. If it crashes between
// those steps, it has no database when it starts again.
func TestAMemberFinishesAnInstallationWithoutItsOldDatabase(t *testing.T) {
	var hasFailed atomic.Bool
	configure := func(cfg ServerConfig) ServerConfig {
		cfg.LogFS = hookedInstall{cfg.LogFS, func() error {
			if !hasFailed.Swap(true) {
				return errors.New("the first installation is interrupted")
			}
			return nil
		}}
		return cfg
	}
	inClusterOf(t, 3, configure, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		_, followers := leaderOf(members)
		leader := c.leaveBehind(members)
		time.Sleep(time.Minute)
		require.ErrorContains(t, followers[0].Err(), "interrupted")

		cfg := followers[0].Cfg
		c.stop(cfg.Name)
		require.NoError(t, os.RemoveAll(filepath.Join(cfg.SnapDir(), backendName)))
		restarted := c.start(cfg)
		<-restarted.ReadyNotify()
		requireSameHash(t, leader, restarted)
	})
}
