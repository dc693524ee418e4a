package etcdserver

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch06-storage/lease"
)

func grant(t testing.TB, s *EtcdServer, id, ttl int64) *pb.LeaseGrantResponse {
	t.Helper()
	resp, err := s.LeaseGrant(t.Context(), &pb.LeaseGrantRequest{ID: id, TTL: ttl})
	require.NoError(t, err)
	return resp
}

func entryGrant(t testing.TB, id int64) raftpb.Entry {
	return entryV3(t, &pb.InternalRaftRequest{LeaseGrant: &pb.LeaseGrantRequest{ID: id, TTL: 60}})
}

func putWithLease(t testing.TB, s *EtcdServer, key string, id int64) {
	t.Helper()
	_, err := s.Put(t.Context(), &pb.PutRequest{Key: []byte(key), Lease: id})
	require.NoError(t, err)
}

func timeToLive(t testing.TB, s *EtcdServer, id int64) *pb.LeaseTimeToLiveResponse {
	t.Helper()
	resp, err := s.LeaseTimeToLive(t.Context(), &pb.LeaseTimeToLiveRequest{ID: id, Keys: true})
	require.NoError(t, err)
	return resp
}

func TestRevokingALeaseDeletesItsKeys(t *testing.T) {
	s := started(t, config(t.TempDir()))
	g := grant(t, s, 0, 100)
	require.Positive(t, g.ID, "the server chooses an ID")
	require.EqualValues(t, 1, g.Header.Revision)
	putWithLease(t, s, "b", g.ID)
	putWithLease(t, s, "a", g.ID)
	put(t, s, "free", "v") // The three puts create revisions 2 to 4.

	ttl := timeToLive(t, s, g.ID)
	require.EqualValues(t, 100, ttl.GrantedTTL)
	require.Equal(t, [][]byte{[]byte("a"), []byte("b")}, ttl.Keys)
	_, err := s.LeaseGrant(t.Context(), &pb.LeaseGrantRequest{ID: g.ID, TTL: 5})
	require.ErrorIs(t, err, lease.ErrLeaseExists)

	revoked, err := s.LeaseRevoke(t.Context(), &pb.LeaseRevokeRequest{ID: g.ID})
	require.NoError(t, err)
	require.EqualValues(t, 5, revoked.Header.Revision, "all keys must be deleted in one revision")
	require.Equal(t, "<none>", get(t, s, "a"))
	require.Equal(t, "<none>", get(t, s, "b"))
	require.Equal(t, "v", get(t, s, "free"))
	_, err = s.Put(t.Context(), &pb.PutRequest{Key: []byte("a"), Lease: g.ID})
	require.ErrorIs(t, err, ErrLeaseNotFound)
	_, err = s.LeaseRenew(t.Context(), lease.ID(g.ID))
	require.ErrorIs(t, err, ErrLeaseNotFound)
}

// A put without a lease, or with a different one, detaches a key from its lease. A restart must not attach
// it again.
func TestLeasesAndTheirKeysOutliveARestart(t *testing.T) {
	cfg := config(t.TempDir())
	s := started(t, cfg)
	grant(t, s, 7, 100)
	for _, key := range []string{"kept", "freed", "moved"} {
		putWithLease(t, s, key, 7)
	}
	put(t, s, "freed", "v")
	grant(t, s, 8, 100)
	putWithLease(t, s, "moved", 8)
	s.Stop()

	s = started(t, cfg)
	require.Equal(t, [][]byte{[]byte("kept")}, timeToLive(t, s, 7).Keys)
	require.Equal(t, [][]byte{[]byte("moved")}, timeToLive(t, s, 8).Keys)
	leases, err := s.LeaseLeases(t.Context(), &pb.LeaseLeasesRequest{})
	require.NoError(t, err)
	require.Len(t, leases.Leases, 2)
}

// Lease 7 expires after a second, and its key is deleted. Renewing lease 8 returns its full TTL, and its key must
// not be affected by the expiry of lease 7.
func TestOnlyTheExpiredLeaseIsRevoked(t *testing.T) {
	cfg := config(t.TempDir())
	cfg.TickMs = 10 // so that the shortest TTL is a second
	s := started(t, cfg)
	require.EqualValues(t, 1, grant(t, s, 7, 1).TTL)
	grant(t, s, 8, 1000)
	putWithLease(t, s, "short", 7)
	putWithLease(t, s, "long", 8)
	ttl, err := s.LeaseRenew(t.Context(), 8)
	require.NoError(t, err)
	require.EqualValues(t, 1000, ttl)
	require.Eventually(t, func() bool { return get(t, s, "short") == "<none>" }, waitLimit, 10*time.Millisecond)

	// This key still exists, with an empty value.
	require.Equal(t, "", get(t, s, "long"))
}

// Regression Q2: a full database refuses puts and lease grants, but still allows reads, deletions and
// compactions. The alarm survives a restart (regression M5) and a defragmentation, and lasts until it is
// deactivated.
func TestRegression_Q2_NoSpaceStopsWritesOnly(t *testing.T) {
	cfg := config(t.TempDir())
	cfg.QuotaBackendBytes = 1 << 20
	s := started(t, cfg)
	put(t, s, "k", "v")
	var err error
	for range 100 {
		if _, err = s.Put(t.Context(), &pb.PutRequest{Key: []byte("big"), Value: make([]byte, 64<<10)}); err != nil {
			break
		}
		s.Backend().ForceCommit() // so that the file grows with the data
	}
	require.ErrorIs(t, err, ErrNoSpace)
	require.Len(t, s.Alarms(), 1)

	_, err = s.Put(t.Context(), &pb.PutRequest{Key: []byte("k")})
	require.ErrorIs(t, err, ErrNoSpace)
	_, err = s.LeaseGrant(t.Context(), &pb.LeaseGrantRequest{TTL: 10})
	require.ErrorIs(t, err, ErrNoSpace)
	require.Equal(t, "v", get(t, s, "k"))
	_, err = s.DeleteRange(t.Context(), &pb.DeleteRangeRequest{Key: []byte("k")})
	require.NoError(t, err)
	_, err = s.Compact(t.Context(), &pb.CompactionRequest{Revision: s.KV().Rev(), Physical: true})
	require.NoError(t, err)
	s.Stop()

	s = started(t, cfg) // M5: the alarm is still on
	require.Len(t, s.Alarms(), 1)
	require.NoError(t, s.Backend().Defrag())
	_, err = s.Put(t.Context(), &pb.PutRequest{Key: []byte("k")})
	require.ErrorIs(t, err, ErrNoSpace, "freeing space must not clear the alarm")
	_, err = s.Alarm(t.Context(), &pb.AlarmRequest{
		Action: pb.AlarmRequest_DEACTIVATE, MemberID: uint64(s.ID()), Alarm: pb.AlarmType_NOSPACE,
	})
	require.NoError(t, err)
	put(t, s, "k", "again")
	require.Empty(t, s.Alarms())
}

// A request to renew an expired lease returns only when that lease has been revoked. The request holds a
// connection to the leader meanwhile, so it must not also wait for the 600 leases that expired earlier.
func TestALateRenewalDoesNotWaitForOtherExpiredLeases(t *testing.T) {
	inClusterOf(t, 3, withoutSnapshots, func(t *testing.T, _ *testCluster, members []*EtcdServer) {
		const earlier, late = 600, 1000 // the lessor offers 500 at a time
		leader, followers := leaderOf(members)
		for id := range int64(earlier) {
			grant(t, leader, id+1, 10)
		}
		time.Sleep(time.Millisecond)
		grant(t, leader, late, 10)
		putWithLease(t, leader, "k", late)
		time.Sleep(10*time.Second + time.Millisecond)

		_, err := followers[0].LeaseRenew(t.Context(), late)
		require.ErrorIs(t, err, ErrLeaseNotFound)
		require.Equal(t, "<none>", get(t, followers[0], "k"), "a lease that is reported as gone has no keys")
		require.GreaterOrEqual(t, len(leader.machine.Lessor().Leases()), earlier-500,
			"a late renewal does not wait for other expired leases")
	})
}

// The lessor reports 1,000 expired leases per second, and distant members must revoke them nearly as
// fast. Otherwise the locks of clients that have died together would be held for much too long.
func TestDistantMembersKeepUpWithManyExpiredLeases(t *testing.T) {
	const leases = 2000
	inCluster(t, 0, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		c.network.RoundTrip = 50 * time.Millisecond
		for i := range 3 {
			members = append(members, c.start(withoutSnapshots(c.memberConfig(i, 3))))
		}
		<-members[0].ReadyNotify()
		leader, _ := leaderOf(members)

		var granting sync.WaitGroup
		for id := range int64(leases) {
			granting.Go(func() {
				_, err := leader.LeaseGrant(t.Context(), &pb.LeaseGrantRequest{ID: id + 1, TTL: 10})
				assert.NoError(t, err)
			})
		}
		granting.Wait()

		time.Sleep(10*time.Second + 5*time.Second)
		require.Zero(t, len(leader.machine.Lessor().Leases()), "no lease may be left 5 seconds after they expired")
	})
}

// Entries 1 and 3 concern lease 7, and entry 2 concerns lease 8. Each is recorded again for every follower.
func TestLeaseChangesAreForgottenOnceTheyAreApplied(t *testing.T) {
	entries := []raftpb.Entry{entryGrant(t, 7), entryGrant(t, 8), entryGrant(t, 7)}
	for i := range entries {
		entries[i].Index = uint64(i + 1)
	}
	c := leaseChanges{last: map[lease.ID]uint64{}}
	c.record(entries, 0)
	c.record(entries[:1], 0)
	require.Equal(t, map[lease.ID]uint64{7: 3, 8: 2}, c.last)
	require.Len(t, c.queue, 3)

	c.record(nil, 2)
	require.Equal(t, map[lease.ID]uint64{7: 3}, c.last)
	c.record(entries, 3) // A slow follower gets the entries after the leader has applied them.
	require.Empty(t, c.last)
	require.Empty(t, c.queue)
}

// A leader that was cut off does not know the leases that its successor has granted. It must not call them expired.
func TestADeposedLeaderDoesNotReportALeaseAsMissing(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		old, others := leaderOf(members)
		grant(t, old, 6, 600)
		synctest.Wait() // The target needs the whole log to win, but the grant has waited for only one follower.

		// The transfer takes less time than the old leader needs to notice that it is alone.
		c.cut(old)
		transfer := raftpb.Message{Type: raftpb.MsgTimeoutNow, From: uint64(old.ID()), To: uint64(others[0].ID()), Term: old.Term()}
		require.NoError(t, others[0].r.Step(t.Context(), transfer))
		time.Sleep(100 * time.Millisecond)
		grant(t, others[0], 7, 600)
		require.Equal(t, old.ID(), old.Leader())
		require.EqualValues(t, 600, timeToLive(t, old, 6).GrantedTTL, "a lease that exists needs no quorum")

		time.AfterFunc(3*time.Second, func() { c.heal(old) })
		require.EqualValues(t, 600, timeToLive(t, old, 7).GrantedTTL)
	})
}

func TestWithoutAQuorumTheLookupOfALeaseTakesOneTimeout(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		leader, _ := leaderOf(members)
		_, err := leader.LeaseTimeToLive(t.Context(), &pb.LeaseTimeToLiveRequest{ID: 7})
		require.ErrorIs(t, err, ErrLeaseNotFound)

		c.cut(leader)
		start := time.Now()
		_, err = leader.LeaseTimeToLive(t.Context(), &pb.LeaseTimeToLiveRequest{ID: 7})
		require.ErrorIs(t, err, ErrNoLeader)
		require.Equal(t, leader.Cfg.ReqTimeout(), time.Since(start))
		c.heal(leader)
	})
}

// afterARenewal runs fn on three members whose leader has just confirmed its leadership, in order to renew lease 6.
// The members' clocks tick together, and the next tick is a millisecond away.
func afterARenewal(t *testing.T, fn func(t *testing.T, c *testCluster, leader *EtcdServer, followers []*EtcdServer)) {
	withPreVote := func(cfg ServerConfig) ServerConfig { // so that a member's return causes no election
		cfg.PreVote = true
		return cfg
	}
	inClusterOf(t, 3, withPreVote, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		leader, followers := leaderOf(members)
		grant(t, leader, 6, 600)
		tick := leader.Cfg.tick()
		time.Sleep(time.Until(time.Now().Truncate(tick).Add(2*tick - time.Millisecond)))

		_, err := leader.LeaseRenew(t.Context(), 6)
		require.NoError(t, err)
		synctest.Wait()
		fn(t, c, leader, followers)
	})
}

// Both followers fall silent for 0.8 s, which is too short for an election. A renewal that reaches the leader in time
// keeps its lease, although the confirmation comes after the old expiry. It makes no difference if the renewal has
// to wait behind the confirmation of another client's renewal.
func TestARenewalCountsFromItsArrival(t *testing.T) {
	afterARenewal(t, func(t *testing.T, c *testCluster, leader *EtcdServer, followers []*EtcdServer) {
		const pause = 800 * time.Millisecond
		grant(t, leader, 7, 5)
		grant(t, leader, 8, 5)
		time.Sleep(4500 * time.Millisecond)

		for _, s := range followers {
			c.network.SetCut(s.Cfg.Name, leader.Cfg.Name, true)
		}
		time.AfterFunc(pause, func() { c.heal(leader) })

		start := time.Now()
		var clients sync.WaitGroup
		for _, id := range []lease.ID{7, 8} {
			clients.Go(func() {
				ttl, err := leader.LeaseRenew(t.Context(), id)
				assert.NoError(t, err)
				assert.EqualValues(t, 5, ttl)
				assert.GreaterOrEqual(t, time.Since(start), pause, "the response waits for the confirmation")
			})
		}
		clients.Wait()
	})
}

// transferUnheard makes the leader transfer its leadership to the first follower, and cuts the leader off before it
// can learn the result.
func transferUnheard(t *testing.T, c *testCluster, leader *EtcdServer, followers []*EtcdServer) {
	for _, s := range followers {
		c.network.SetCut(s.Cfg.Name, leader.Cfg.Name, true)
	}
	leader.r.TransferLeadership(t.Context(), uint64(leader.ID()), uint64(followers[0].ID()))
	time.Sleep(10 * time.Millisecond)
	c.cut(leader)
	require.Equal(t, followers[0].ID(), followers[0].Leader())
}

// requireRenewalReachesSuccessor grants a lease at the successor, and renews it at the old leader, which is cut off
// for three more seconds. A client that was told that its lease does not exist would stop renewing it.
func requireRenewalReachesSuccessor(t *testing.T, c *testCluster, old, successor *EtcdServer) {
	t.Helper()
	grant(t, successor, 7, 600)
	require.Equal(t, old.ID(), old.Leader())

	start := time.Now()
	_, err := old.LeaseRenew(t.Context(), 6)
	require.NoError(t, err)
	require.Zero(t, time.Since(start), "the last confirmation still covers a lease that exists")

	healing := time.AfterFunc(3*time.Second, func() { c.heal(old) })
	defer healing.Stop()
	ttl, err := old.LeaseRenew(t.Context(), 7)
	require.NoError(t, err)
	require.EqualValues(t, 600, ttl)
}

// The target of a transfer does not wait for an election timeout, so even the newest confirmation proves nothing.
func TestARenewalFindsALeaseThatWasGrantedAfterATransfer(t *testing.T) {
	for _, pause := range []time.Duration{0, 400 * time.Millisecond, 800 * time.Millisecond} {
		t.Run(pause.String(), func(t *testing.T) {
			afterARenewal(t, func(t *testing.T, c *testCluster, old *EtcdServer, followers []*EtcdServer) {
				transferUnheard(t, c, old, followers)
				time.Sleep(pause)
				requireRenewalReachesSuccessor(t, c, old, followers[0])
			})
		})
	}
}

// The message that tells the target to take over is delayed for almost two election timeouts. By then, the leader has
// abandoned the transfer and has been confirmed again, but the target still campaigns and wins.
func TestARenewalFindsALeaseThatWasGrantedAfterADelayedTransfer(t *testing.T) {
	afterARenewal(t, func(t *testing.T, c *testCluster, old *EtcdServer, followers []*EtcdServer) {
		target, tick := followers[0], old.Cfg.tick()

		// A heartbeat is held back first. If the target times out meanwhile, that makes it a follower again.
		c.network.SetCut(old.Cfg.Name, target.Cfg.Name, true)
		time.Sleep(tick)
		old.r.TransferLeadership(t.Context(), uint64(old.ID()), uint64(target.ID()))
		time.Sleep(2*old.Cfg.ElectionTimeout() - tick)
		_, err := old.LeaseRenew(t.Context(), 6)
		require.NoError(t, err)

		for _, s := range followers {
			c.network.SetCut(s.Cfg.Name, old.Cfg.Name, true)
		}
		c.network.SetCut(old.Cfg.Name, target.Cfg.Name, false)
		time.Sleep(10 * time.Millisecond)
		c.cut(old)
		require.Equal(t, target.ID(), target.Leader())
		requireRenewalReachesSuccessor(t, c, old, target)
	})
}

// slowConfirmation is how long a confirmation takes after holdBackTransfer.
const slowConfirmation = 20 * time.Millisecond

// holdBackTransfer makes the leader tell target to take over, but holds that message back. From then on, the leader
// needs the other follower for each confirmation, which takes slowConfirmation.
func holdBackTransfer(t *testing.T, c *testCluster, leader, target, other *EtcdServer) {
	c.network.SetCut(leader.Cfg.Name, target.Cfg.Name, true)
	c.network.SetDelay(other.Cfg.Name, leader.Cfg.Name, slowConfirmation/2)
	leader.r.TransferLeadership(t.Context(), uint64(leader.ID()), uint64(target.ID()))
	synctest.Wait()
}

// renewMissing renews a missing lease n times, one call after another, and returns how long that took.
func renewMissing(t *testing.T, s *EtcdServer, n int) time.Duration {
	start := time.Now()
	for range n {
		_, err := s.LeaseRenew(t.Context(), 404)
		assert.ErrorIs(t, err, ErrLeaseNotFound)
	}
	return time.Since(start)
}

// Twelve waits add up to more than the allowance of a transfer. But they overlap, so no stream has been delayed for
// long, and the leader must still ask once the target has taken over.
func TestConcurrentRenewalsDoNotUseUpTheAllowanceOfATransfer(t *testing.T) {
	afterARenewal(t, func(t *testing.T, c *testCluster, old *EtcdServer, followers []*EtcdServer) {
		target := followers[0]
		holdBackTransfer(t, c, old, target, followers[1])
		var callers sync.WaitGroup
		for range 12 {
			callers.Go(func() { assert.Equal(t, slowConfirmation, renewMissing(t, old, 1)) })
		}
		callers.Wait()

		for _, s := range followers {
			c.network.SetCut(s.Cfg.Name, old.Cfg.Name, true)
		}
		c.network.SetCut(old.Cfg.Name, target.Cfg.Name, false)
		time.Sleep(10 * time.Millisecond)
		c.cut(old)
		require.Equal(t, target.ID(), target.Leader())
		requireRenewalReachesSuccessor(t, c, old, target)
	})
}

// A transfer to a member that does not respond uses up its allowance. The next transfer goes to the other follower,
// which takes over, so the leader must ask again.
func TestRenewalsGetANewAllowanceInATransferToAnotherMember(t *testing.T) {
	afterARenewal(t, func(t *testing.T, c *testCluster, old *EtcdServer, followers []*EtcdServer) {
		holdBackTransfer(t, c, old, followers[1], followers[0])
		require.Equal(t, old.Cfg.ElectionTimeout()/5, renewMissing(t, old, 50))

		c.network.SetDelay(followers[0].Cfg.Name, old.Cfg.Name, 0)
		transferUnheard(t, c, old, followers)
		requireRenewalReachesSuccessor(t, c, old, followers[0])
	})
}

// A leader may tell the same member to take over again and again. That must not delay the renewals each time.
func TestRenewalsGetANewAllowanceInARepeatedTransferOnlyAfterAPause(t *testing.T) {
	afterARenewal(t, func(t *testing.T, c *testCluster, leader *EtcdServer, followers []*EtcdServer) {
		timeout := leader.Cfg.ElectionTimeout()
		delayOfTransfer := func() time.Duration {
			holdBackTransfer(t, c, leader, followers[0], followers[1])
			_, err := leader.LeaseRenew(t.Context(), 6) // This one pays for the lessor's own confirmation.
			require.NoError(t, err)
			return renewMissing(t, leader, 50)
		}
		require.Equal(t, timeout/5, delayOfTransfer())

		for range 2 {
			time.Sleep(timeout * 3 / 2)
			require.Zero(t, delayOfTransfer())
		}

		time.Sleep(2 * timeout)
		require.Equal(t, timeout/5, delayOfTransfer())
	})
}

// Even if the allowance of a transfer is spent, the leader must ask again once its last confirmation is so old that
// the others could have held an election.
func TestAnOldConfirmationCountsAfterTheAllowanceIsSpent(t *testing.T) {
	afterARenewal(t, func(t *testing.T, c *testCluster, leader *EtcdServer, followers []*EtcdServer) {
		timeout := leader.Cfg.ElectionTimeout()
		holdBackTransfer(t, c, leader, followers[0], followers[1])
		require.Equal(t, timeout/5, renewMissing(t, leader, 50))

		// Repeat the transfer, so that it is still recent at the end. Also have the lessor confirm now, so that it
		// needs no confirmation of its own then.
		time.Sleep(timeout)
		holdBackTransfer(t, c, leader, followers[0], followers[1])
		_, err := leader.LeaseRenew(t.Context(), 6)
		require.NoError(t, err)

		time.Sleep(timeout - leader.Cfg.tick())
		require.Equal(t, slowConfirmation, renewMissing(t, leader, 50))
	})
}

// A renewal first looks for its lease, and then checks the leadership. This test takes those two steps itself, and
// lets the deposed leader be elected again in between. A quorum then confirms that it leads, but that proves nothing
// about the term in which the lease was missing.
func TestALaterTermDoesNotConfirmThatALeaseWasMissing(t *testing.T) {
	afterARenewal(t, func(t *testing.T, c *testCluster, old *EtcdServer, followers []*EtcdServer) {
		transferUnheard(t, c, old, followers)
		grant(t, followers[0], 7, 600)
		term := old.Term()
		_, err := old.machine.Lessor().Renew(t.Context(), 7)
		require.ErrorIs(t, err, lease.ErrLeaseNotFound)

		c.heal(old)
		time.Sleep(old.Cfg.ElectionTimeout())
		require.NoError(t, followers[0].MoveLeader(t.Context(), old.ID()))
		time.Sleep(old.Cfg.ElectionTimeout())

		require.True(t, old.stillLeads(t.Context(), old.Term()))
		require.False(t, old.stillLeads(t.Context(), term))
	})
}

// A follower counts ticks. If the first one comes right after it has last heard from the leader, it can be elected
// almost a whole tick before an election timeout has passed.
func TestARenewalFindsALeaseThatWasGrantedAfterAnEarlyElection(t *testing.T) {
	afterARenewal(t, func(t *testing.T, c *testCluster, old *EtcdServer, followers []*EtcdServer) {
		c.cut(old)
		time.Sleep(old.Cfg.ElectionTimeout() - old.Cfg.tick() + 2*time.Millisecond)

		// Each follower chooses its timeout at random. Unless one has won already, act out the shortest timeout.
		if successor, _ := leaderOf(followers); successor == nil {
			require.NoError(t, followers[0].r.Campaign(t.Context()))
		}
		time.Sleep(10 * time.Millisecond)

		successor, _ := leaderOf(followers)
		require.NotNil(t, successor)
		requireRenewalReachesSuccessor(t, c, old, successor)
	})
}

// A stream of renewals has no deadline, and a leader that is cut off never learns of a successor. It must respond
// anyway, so that the client can try another member.
func TestALeaderThatIsCutOffRespondsToARenewalWithoutADeadline(t *testing.T) {
	afterARenewal(t, func(t *testing.T, c *testCluster, old *EtcdServer, followers []*EtcdServer) {
		transferUnheard(t, c, old, followers)
		defer c.heal(old)
		start := time.Now()

		var renewals sync.WaitGroup
		renewals.Go(func() { // This is the call for a renewal that another member has forwarded.
			_, err := old.RenewHere(t.Context(), 7)
			assert.ErrorIs(t, err, lease.ErrNotPrimary)
			assert.Equal(t, old.Cfg.ElectionTimeout(), time.Since(start))
		})
		renewals.Go(func() {
			_, err := old.LeaseRenew(t.Context(), 7)
			assert.ErrorIs(t, err, ErrNoLeader)
		})

		// If the leader is still in office after the first confirmation has failed, it tries a second one.
		limit := 2*old.Cfg.ElectionTimeout() + leaderRetry + old.Cfg.ReqTimeout()
		stopping := time.AfterFunc(2*limit, old.Stop)
		defer stopping.Stop()
		renewals.Wait()
		require.LessOrEqual(t, time.Since(start), limit)
	})
}
