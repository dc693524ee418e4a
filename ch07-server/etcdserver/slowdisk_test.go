package etcdserver

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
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
		onSync(slow, func() error {
			time.Sleep(300 * time.Millisecond)
			return nil
		})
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
