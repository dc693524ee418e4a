package etcdserver

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/lease"
)

// stuckDisk is a disk whose syncs do not return before heal is called.
type stuckDisk struct{ heal func() }

// onSync makes the member's disk call f on every sync. See servertest.Disk.OnSync.
func onSync(s *EtcdServer, f func() error) {
	s.Cfg.LogFS.(interface{ OnSync(func() error) }).OnSync(f)
}

// withDisks runs fn with three members. Calling stick blocks the syncs of one member's disk.
func withDisks(t *testing.T, fn func(t *testing.T, members []*EtcdServer, stick func(*EtcdServer) *stuckDisk)) {
	configure := func(cfg ServerConfig) ServerConfig {
		cfg.UnsafeNoFsync = false
		return cfg
	}
	inClusterOf(t, 3, configure, func(t *testing.T, _ *testCluster, members []*EtcdServer) {
		running, healAll := context.WithCancel(t.Context())
		defer healAll() // otherwise the members could not be stopped
		fn(t, members, func(s *EtcdServer) *stuckDisk {
			stuck, heal := context.WithCancel(running)
			onSync(s, func() error {
				<-stuck.Done()
				return nil
			})
			return &stuckDisk{heal}
		})
	})
}

// A member must be able to save snapshots while slow disk syncs keep its log locked. The lock must not be a
// sync.Mutex: synctest cannot advance its clock while a goroutine waits for one, so the test would hang.
func TestASnapshotWaitsForASlowSync(t *testing.T) {
	withDisks(t, func(t *testing.T, members []*EtcdServer, stick func(*EtcdServer) *stuckDisk) {
		leader, others := leaderOf(members)
		slow := others[0]
		slowSyncs(slow, 300*time.Millisecond)
		for range 50 {
			put(t, leader, "k", "v")
			time.Sleep(70 * time.Millisecond)
		}
		require.Equal(t, "v", get(t, slow, "k"))

		// A snapshot is due about every 10 entries, and drops old entries from memory.
		first, err := slow.r.raftStorage.FirstIndex()
		require.NoError(t, err)
		require.Greater(t, first, uint64(10), "the member must have saved snapshots")
	})
}

// A leader whose disk is stuck transfers its leadership. Writes through a follower must stay fast before, during
// and after the transfer.
func TestALeaderWithAStuckDiskStepsDown(t *testing.T) {
	withDisks(t, func(t *testing.T, members []*EtcdServer, stick func(*EtcdServer) *stuckDisk) {
		old, others := leaderOf(members)
		stick(old)
		go putOf(old, t.Context())()

		// Write halfway between ticks, because Raft drops a proposal that arrives during the transfer.
		time.Sleep(old.Cfg.tick() / 2)
		for range 5 * old.Cfg.ElectionTicks {
			began := time.Now()
			put(t, others[0], "k", "v")
			require.Less(t, time.Since(began), old.Cfg.ElectionTimeout(),
				"the others must not have to wait for an election timeout")
			time.Sleep(old.Cfg.tick())
		}
		require.NotEqual(t, old.ID(), others[0].Leader(), "a leader with a stuck disk steps down")
		require.Equal(t, others[0].Leader(), old.Leader(), "it learns of the new leader")
		require.Equal(t, "<none>", valueOf(t, old, "k"), "nothing is applied that this member has not synced")
	})
}

// A follower whose disk is stuck for five election timeouts keeps following its leader, and starts no election. It
// applies the writes that it has missed once its disk works again.
func TestAFollowerWithAStuckDiskDoesNotCampaign(t *testing.T) {
	withDisks(t, func(t *testing.T, members []*EtcdServer, stick func(*EtcdServer) *stuckDisk) {
		leader, others := leaderOf(members)
		term := leader.Term()
		disk := stick(others[0])
		put(t, leader, "k", "v")
		put(t, others[1], "l", "v")
		time.Sleep(5 * leader.Cfg.ElectionTimeout())
		require.Equal(t, leader.ID(), others[0].Leader())
		require.Equal(t, "<none>", valueOf(t, others[0], "k"), "nothing is applied that this member has not synced")
		disk.heal()
		require.NoError(t, others[0].LinearizableReadNotify(t.Context()))
		require.Equal(t, "v", valueOf(t, others[0], "k"))
		require.Equal(t, term, leader.Term(), "no election")
	})
}

// While the leader's disk is stuck, the two followers form a majority, so writes and reads through them must
// succeed without delay. The puts store an empty value, so "" means that the key exists.
func TestFollowersContinueWhileTheLeadersDiskIsSlow(t *testing.T) {
	withDisks(t, func(t *testing.T, members []*EtcdServer, stick func(*EtcdServer) *stuckDisk) {
		leader, others := leaderOf(members)
		disk := stick(leader)
		go putOf(leader, t.Context())()
		synctest.Wait()
		began := time.Now()
		require.NoError(t, putOf(others[0], t.Context())(),
			"invariant 6: a member with a slow disk still answers, and stays leader")
		require.NoError(t, others[1].LinearizableReadNotify(t.Context()))
		require.Equal(t, "", valueOf(t, others[1], "k"), "a read includes acknowledged writes")
		require.Less(t, time.Since(began), leader.Cfg.tick(), "a read does not wait for the disk of the leader")
		require.Equal(t, "<none>", valueOf(t, leader, "k"), "nothing is applied that this member has not synced")
		disk.heal()
		require.NoError(t, leader.LinearizableReadNotify(t.Context()))
		require.Equal(t, "", valueOf(t, leader, "k"))
	})
}

// While the followers' disks are stuck, nothing is committed, and the lessor keeps offering the same
// expired lease. The leader must propose only one entry to revoke it. A client can grant a new lease with
// the same ID at any moment, and a second entry would revoke that one.
func TestAnExpiredLeaseIsRevokedByExactlyOneEntry(t *testing.T) {
	withDisks(t, func(t *testing.T, members []*EtcdServer, stick func(*EtcdServer) *stuckDisk) {
		leader, others := leaderOf(members)
		grant(t, leader, 7, 2)
		time.Sleep(time.Second) // wait for the entries that follow the start
		before := leader.CommittedIndex()
		disks := []*stuckDisk{stick(others[0]), stick(others[1])}
		time.Sleep(20 * time.Second)
		for _, disk := range disks {
			disk.heal()
		}
		put(t, leader, "k", "v") // this is committed after all the entries that were waiting
		require.Nil(t, leader.machine.Lessor().Lookup(7))

		// Subtract one entry for the put.
		require.EqualValues(t, 1, leader.CommittedIndex()-before-1, "exactly one entry must revoke the lease")
	})
}

// The followers have committed the grant of a lease and responded to the client, while the leader is still
// writing that entry. If the leader now receives a request for the lease, it must not report that the lease
// does not exist.
func TestALeaderWithASlowDiskKnowsEveryLease(t *testing.T) {
	withDisks(t, func(t *testing.T, members []*EtcdServer, stick func(*EtcdServer) *stuckDisk) {
		leader, others := leaderOf(members)
		grant(t, others[0], 7, 60)
		_, err := others[0].LeaseRenew(t.Context(), 7)
		require.NoError(t, err)
		disk := stick(leader)
		grant(t, others[0], 8, 60)
		time.AfterFunc(leader.Cfg.tick(), disk.heal)
		_, err = others[0].LeaseRenew(t.Context(), 8)
		require.NoError(t, err, "the leader must wait until it has applied the entries that it has sent")
	})
}

// A leader whose disk is stuck hands its leadership to another member. It must then forward lease requests to the
// new leader, even though its own disk is still stuck.
func TestAMemberWithAStuckDiskForwardsLeaseRequests(t *testing.T) {
	withDisks(t, func(t *testing.T, members []*EtcdServer, stick func(*EtcdServer) *stuckDisk) {
		old, others := leaderOf(members)
		grant(t, old, 7, 60)
		stick(old)
		put(t, others[0], "k", "v")
		time.Sleep(5 * old.Cfg.ElectionTimeout())
		require.NotEqual(t, old.ID(), old.Leader())
		_, err := old.LeaseRenew(t.Context(), 7)
		require.NoError(t, err)
	})
}

// The followers have committed a conf change and responded to the client, while the leader is still writing
// that entry. The leader must not drop the next change.
func TestALeaderWithASlowDiskAcceptsConsecutiveConfChanges(t *testing.T) {
	withDisks(t, func(t *testing.T, members []*EtcdServer, stick func(*EtcdServer) *stuckDisk) {
		leader, others := leaderOf(members)
		disk := stick(leader)
		time.AfterFunc(leader.Cfg.tick(), disk.heal)
		for range 2 {
			began := time.Now()
			_, err := others[0].UpdateMember(t.Context(), others[1].ID(), others[1].Cfg.PeerURLs)
			require.NoError(t, err)
			require.Less(t, time.Since(began), leader.Cfg.ElectionTimeout())
		}
	})
}

// slowSyncs makes each of the member's syncs take the given time.
func slowSyncs(s *EtcdServer, each time.Duration) {
	onSync(s, func() error {
		time.Sleep(each)
		return nil
	})
}

// The followers commit without a leader whose disk is slow, so that leader is always behind. One client keeps
// writing, and another renews a hundred leases one at a time, as a stream does. Those leases must survive, and an
// abandoned one must expire. A slow leader may hand over once, but not if all disks are slow.
func TestRenewedLeasesSurviveASlowDisk(t *testing.T) {
	const leases, abandoned = 100, 101
	for _, tc := range []struct {
		sync       time.Duration
		allAreSlow bool
	}{
		{sync: 300 * time.Millisecond}, {sync: 500 * time.Millisecond}, {sync: 2 * time.Second},
		{sync: 500 * time.Millisecond, allAreSlow: true},
	} {
		withDisks(t, func(t *testing.T, members []*EtcdServer, _ func(*EtcdServer) *stuckDisk) {
			leader, others := leaderOf(members)
			for id := int64(1); id <= abandoned; id++ {
				grant(t, leader, id, 10)
			}
			term := leader.Term()
			for _, s := range members {
				if s == leader || tc.allAreSlow {
					slowSyncs(s, tc.sync)
					defer slowSyncs(s, 0)
				}
			}

			ctx, stop := context.WithTimeout(t.Context(), 30*time.Second)
			defer stop()
			go func() {
				for ; ctx.Err() == nil; time.Sleep(200 * time.Millisecond) {
					_ = putOf(others[0], ctx)()
				}
			}()
			for ; ctx.Err() == nil; time.Sleep(3 * time.Second) {
				for id := lease.ID(1); id <= leases; id++ {
					_, err := others[1].LeaseRenew(t.Context(), id)
					require.NoError(t, err, "%+v", tc)
				}
			}

			require.Len(t, others[0].machine.Lessor().Leases(), leases, "%+v", tc)
			if !tc.allAreSlow {
				term++
			}
			require.LessOrEqual(t, others[0].Term(), term, "%+v", tc)
		})
	}
}

// The followers commit large values much faster than the leader syncs, so the leader must apply all that it has saved
// after each sync. Otherwise it falls further and further behind. The first renewal of a new lease waits until the
// leader has applied its grant, and the other renewals on that stream would be held up until their leases expire.
func TestASlowLeaderKeepsUpWithLargeValues(t *testing.T) {
	const held, syncTime = 1, 200 * time.Millisecond
	configure := func(cfg ServerConfig) ServerConfig {
		cfg.UnsafeNoFsync = false
		return withoutSnapshots(cfg)
	}
	inClusterOf(t, 3, configure, func(t *testing.T, _ *testCluster, members []*EtcdServer) {
		leader, others := leaderOf(members)
		grant(t, leader, held, 10)
		slowSyncs(leader, syncTime)
		defer slowSyncs(leader, 0)

		// For a second, the followers are even slower, so the leader saves entries that are committed only later.
		for _, s := range others {
			slowSyncs(s, 450*time.Millisecond)
			time.AfterFunc(time.Second, func() { slowSyncs(s, 0) })
		}

		ctx, stop := context.WithTimeout(t.Context(), 6*time.Second)
		defer stop()
		large := &pb.PutRequest{Key: []byte("k"), Value: make([]byte, 100_000)}
		go func() {
			for ; ctx.Err() == nil; time.Sleep(7 * time.Millisecond) {
				go func() { _, _ = others[0].Put(ctx, large) }()
			}
		}()

		for session := int64(held + 1); ctx.Err() == nil; session++ {
			grant(t, others[1], session, 10)
			began := time.Now()
			for _, id := range []lease.ID{lease.ID(session), held} {
				_, err := others[1].LeaseRenew(t.Context(), id)
				require.NoError(t, err)
			}
			require.Less(t, time.Since(began), 10*syncTime, "the stream was held up")
			time.Sleep(syncTime)
		}
		require.Equal(t, leader.ID(), others[1].Leader(), "the slow member must have been the leader throughout")
	})
}

// The followers have revoked a lease and responded to the client, before the leader has written that entry.
// The leader must not renew that lease, although it renews others without waiting.
func TestRegression_L2_ALeaderWithASlowDiskRenewsNoRevokedLease(t *testing.T) {
	withDisks(t, func(t *testing.T, members []*EtcdServer, stick func(*EtcdServer) *stuckDisk) {
		leader, others := leaderOf(members)
		grant(t, leader, 7, 60)
		grant(t, leader, 8, 60)
		disk := stick(leader)
		put(t, others[0], "k", "v") // The save loop stops here, so the revocation goes out in an early Ready.
		_, err := others[0].LeaseRevoke(t.Context(), &pb.LeaseRevokeRequest{ID: 7})
		require.NoError(t, err)

		_, err = leader.LeaseRenew(t.Context(), 8)
		require.NoError(t, err)
		time.AfterFunc(leader.Cfg.tick(), disk.heal)
		_, err = leader.LeaseRenew(t.Context(), 7)
		require.ErrorIs(t, err, ErrLeaseNotFound, "L2: the lease was revoked before the renewal began")
	})
}

// A client that closes a session may still have a renewal of its lease in the stream. The leader must respond
// without waiting for unrelated entries, because the client's other renewals are queued behind that one.
func TestALeaseThatIsGoneDoesNotHoldUpAStream(t *testing.T) {
	withDisks(t, func(t *testing.T, members []*EtcdServer, stick func(*EtcdServer) *stuckDisk) {
		leader, others := leaderOf(members)
		grant(t, leader, 7, 60)
		_, err := leader.LeaseRevoke(t.Context(), &pb.LeaseRevokeRequest{ID: 7})
		require.NoError(t, err)
		stick(leader)
		grant(t, others[0], 8, 60)

		began := time.Now()
		_, err = others[0].LeaseRenew(t.Context(), 7)
		require.ErrorIs(t, err, ErrLeaseNotFound)
		require.Less(t, time.Since(began), leader.Cfg.tick())
	})
}

// The leader's database has stalled, but its log works, so it remains the leader and the followers keep serving.
// The abandoned lease 7 must expire, and the renewed lease 8 must survive.
func TestLeasesExpireWhileTheLeadersDatabaseIsStalled(t *testing.T) {
	withStalledLeader(t, func(t *testing.T, leader, follower *EtcdServer) {
		for range 8 {
			time.Sleep(time.Second)
			_, err := follower.LeaseRenew(t.Context(), 8)
			require.NoError(t, err)
		}
		require.Equal(t, leader.ID(), follower.Leader())
		require.Nil(t, follower.machine.Lessor().Lookup(7))
		require.NotNil(t, follower.machine.Lessor().Lookup(8))
	})
}

// Lease 7 expires on the stalled leader. While that leader is confirming its leadership, a client revokes the lease
// and grants it again. The new lease must survive, and the leader must not accumulate waiters meanwhile.
func TestAStalledLeaderDoesNotRevokeALeaseThatWasGrantedAgain(t *testing.T) {
	withStalledLeader(t, func(t *testing.T, leader, follower *EtcdServer) {
		grantedAgain := make(chan struct{})
		leader.machine.Lessor().SetLeadership(lateConfirmation{leader.duties, grantedAgain})
		time.Sleep(6 * time.Second)
		_, err := follower.LeaseRevoke(t.Context(), &pb.LeaseRevokeRequest{ID: 7})
		require.NoError(t, err)
		grant(t, follower, 7, 600)
		close(grantedAgain)

		time.Sleep(time.Minute)
		require.NotNil(t, follower.machine.Lessor().Lookup(7))
		leader.applied.mu.Lock()
		defer leader.applied.mu.Unlock()
		require.Len(t, leader.applied.waiting, 1)
	})
}

// A lateConfirmation confirms the leadership only after the channel has been closed.
type lateConfirmation struct {
	lease.Leadership
	after <-chan struct{}
}

func (c lateConfirmation) ConfirmLeadership(ctx context.Context) error {
	<-c.after
	return c.Leadership.ConfirmLeadership(ctx)
}

// withStalledLeader grants the leases 7 and 8 with a TTL of five seconds, and then stalls the leader's apply loop
// at a put before it runs fn.
func withStalledLeader(t *testing.T, fn func(t *testing.T, leader, follower *EtcdServer)) {
	inBrakedCluster(t, func(t *testing.T, c *brakedCluster) {
		grant(t, c.leader, 7, 5)
		grant(t, c.leader, 8, 5)
		c.holdApplyLoop(c.leader)
		put(t, c.follower, "k", "v")
		fn(t, c.leader, c.follower)
	})
}

// A member becomes the leader before it has applied the grant of a lease. It must not report the lease as unknown.
func TestANewLeaderKnowsTheLeasesOfEarlierTerms(t *testing.T) {
	inBrakedCluster(t, func(t *testing.T, c *brakedCluster) {
		release := c.holdApplyLoop(c.follower)
		grant(t, c.other, 7, 60)
		require.NoError(t, c.leader.MoveLeader(t.Context(), c.follower.ID()))

		time.AfterFunc(time.Second, release)
		_, err := c.other.LeaseRenew(t.Context(), 7)
		require.NoError(t, err)
	})
}

// The leader fails right after it has granted a lease. Its successor has the entry, but does not know that it is
// committed until the first entry of its own term is. It must not report the lease as unknown in between.
func TestANewLeaderKnowsALeaseThatItHasNotSeenCommitted(t *testing.T) {
	inCluster(t, 0, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		c.network.RoundTrip = 50 * time.Millisecond
		for i := range 3 {
			members = append(members, c.start(withoutSnapshots(c.memberConfig(i, 3))))
		}
		time.Sleep(10 * time.Second)
		old, others := leaderOf(members)
		grant(t, old, 7, 600)
		c.cut(old)

		for range 1000 {
			time.Sleep(10 * time.Millisecond)
			for _, s := range others {
				_, err := s.TimeToLiveHere(t.Context(), &pb.LeaseTimeToLiveRequest{ID: 7})
				require.NotErrorIs(t, err, ErrLeaseNotFound)
				_, err = s.RenewHere(t.Context(), 7)
				require.NotErrorIs(t, err, ErrLeaseNotFound)
			}
		}
		require.EqualValues(t, 600, timeToLive(t, others[0], 7).GrantedTTL)
	})
}

// A request that waits for the leader's stuck disk has to continue at the next leader.
func TestALeaseRequestFollowsTheLeadership(t *testing.T) {
	withDisks(t, func(t *testing.T, members []*EtcdServer, stick func(*EtcdServer) *stuckDisk) {
		old, others := leaderOf(members)
		stick(old)
		grant(t, others[0], 7, 60)
		require.EqualValues(t, 60, timeToLive(t, old, 7).GrantedTTL)
	})
}

// Clearing a checkpoint takes longer than a confirmation of the leadership is valid. The renewal must still end.
func TestASlowDiskClearsACheckpointOnce(t *testing.T) {
	withCheckpoints := func(cfg ServerConfig) ServerConfig {
		cfg.UnsafeNoFsync, cfg.EnableLeaseCheckpoint, cfg.LeaseCheckpointInterval = false, true, 5*time.Second
		return withoutSnapshots(cfg)
	}
	inClusterOf(t, 1, withCheckpoints, func(t *testing.T, _ *testCluster, members []*EtcdServer) {
		grant(t, members[0], 7, 30)
		time.Sleep(10 * time.Second)
		slowSyncs(members[0], 1500*time.Millisecond)
		defer slowSyncs(members[0], 0)
		_, err := members[0].LeaseRenew(t.Context(), 7)
		require.NoError(t, err)
	})
}

// A lease expires while the entries that revoke it and grant it again are waiting to be applied.
func TestAnExpiryDoesNotRevokeALeaseThatWasGrantedAgain(t *testing.T) {
	var b brake
	withBrake := func(cfg ServerConfig) ServerConfig {
		cfg.Hop = b.hop
		return withoutSnapshots(cfg)
	}
	inClusterOf(t, 1, withBrake, func(t *testing.T, _ *testCluster, members []*EtcdServer) {
		s := members[0]
		grant(t, s, 7, 5)
		time.Sleep(4 * time.Second)
		time.AfterFunc(2*time.Second, b.hold(t.Context()))
		go s.LeaseRevoke(t.Context(), &pb.LeaseRevokeRequest{ID: 7})
		synctest.Wait()
		grant(t, s, 7, 600)

		time.Sleep(time.Second)
		require.EqualValues(t, 600, timeToLive(t, s, 7).GrantedTTL)
	})
}
