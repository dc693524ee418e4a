package etcdserver

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/hop"
	"insideetcd/ch05-wal-snap/durable"
	"insideetcd/ch07-server/membership"
)

// The tests in this file check that a member reacts to an outage in the same way as etcd.

func TestAMemberStopsWhenItsDataDirectoryIsDeleted(t *testing.T) {
	inCluster(t, 1, func(t *testing.T, _ *testCluster, members []*EtcdServer) {
		s := members[0]
		time.Sleep(time.Second)
		if err := os.RemoveAll(s.Cfg.DataDir); err != nil {
			t.Skipf("this system cannot delete open files: %v", err)
		}

		time.Sleep(durable.PurgeInterval)
		require.ErrorContains(t, s.Err(), "check that the data directory exists")
		_, err := s.Put(t.Context(), &pb.PutRequest{Key: []byte("k")})
		require.ErrorIs(t, err, ErrStopped)
	})
}

// A timeout is blamed on a lost connection only if the request depended on that connection. A follower depends
// on its connection to the leader, and the leader on its connections to a majority.
func TestATimeoutBlamesAConnectionThatWasLost(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		leader, followers := leaderOf(members)
		time.Sleep(10 * time.Second)
		start := time.Now()
		time.Sleep(time.Second)
		require.Equal(t, ErrTimeout, leader.explainTimeout(start))
		require.Equal(t, ErrTimeout, followers[0].explainTimeout(start))

		c.network.Reset(leader.Cfg.Name, followers[0].Cfg.Name)
		time.Sleep(time.Second)
		require.Equal(t, ErrTimeoutDueToConnectionLost, followers[0].explainTimeout(start))
		require.Equal(t, ErrTimeout, leader.explainTimeout(start), "the leader was still connected to a majority")

		c.network.Reset(leader.Cfg.Name, followers[1].Cfg.Name)
		time.Sleep(time.Second)
		require.Equal(t, ErrTimeoutDueToConnectionLost, leader.explainTimeout(start))
	})
}

// On a member that is cut off from the others, renewing a lease fails with ErrNoLeader, and adding a member fails
// with ErrUnhealthy. Either error tells the client more than a timeout would.
func TestAMemberWithoutAMajorityReturnsSpecificErrors(t *testing.T) {
	strict := func(cfg ServerConfig) ServerConfig {
		cfg.StrictReconfigCheck = true
		return cfg
	}
	inClusterOf(t, 3, strict, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		s := members[0]
		grant(t, s, 7, 60)
		c.cut(s)
		time.Sleep(20 * time.Second)

		_, err := s.LeaseRenew(t.Context(), 7)
		require.ErrorIs(t, err, ErrNoLeader)
		_, err = s.AddMember(t.Context(), *membership.NewMember("", []string{"http://m3:2380"}, "", nil))
		require.ErrorIs(t, err, ErrUnhealthy)
	})
}

// If a put exceeds the quota when its entry is applied, the NOSPACE alarm must be active before the caller gets the
// error. The test slows down the apply loop, so that a late alarm would be noticed.
func TestTheAlarmIsActiveWhenAWriteFailsForLackOfSpace(t *testing.T) {
	inCluster(t, 0, func(t *testing.T, c *testCluster, _ []*EtcdServer) {
		cfg := c.memberConfig(0, 1)
		cfg.QuotaBackendBytes = 1 << 20
		cfg.Hop = func(step hop.Step, _ hop.IDs) {
			if step == hop.Applying {
				time.Sleep(time.Millisecond)
			}
		}
		s := c.start(cfg)
		<-s.ReadyNotify()

		// Proposing the entry directly skips the quota check that comes before a proposal.
		tooLarge := entryPut(t, 7, "k", strings.Repeat("v", 1<<20))
		result, err := s.proposeAndWait(t.Context(), 7, tooLarge.Data)
		require.NoError(t, err)
		require.ErrorIs(t, result.Err, ErrNoSpace)
		require.Len(t, s.Alarms(), 1)
	})
}
