package etcdserver

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"net"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch07-server/membership"
)

// withFirewall makes every dial from a member to the peer port of the given host hang, as if its packets were
// dropped.
func withFirewall(cfg ServerConfig, host string) ServerConfig {
	dial := cfg.PeerDial
	cfg.PeerDial = func(ctx context.Context, network, addr string) (net.Conn, error) {
		if addr == host+":2380" {
			<-ctx.Done()
			return nil, ctx.Err()
		}
		return dial(ctx, network, addr)
	}
	return cfg
}

// Nobody can dial m2, which keeps posting messages. Each of them waits for a round of queries, and the other two
// members must hear each other in spite of that.
func TestAClusterFormsAlthoughOneFounderCannotBeDialed(t *testing.T) {
	inCluster(t, 0, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		for _, i := range []int{2, 0, 1} {
			members = append(members, c.start(withFirewall(withoutSnapshots(c.memberConfig(i, 3)), "m2")))
		}
		time.Sleep(15 * time.Second)
		for _, s := range members {
			require.True(t, isReady(s), "%s must be ready", s.Cfg.Name)
			put(t, s, "k", "v")
		}
	})
}

// The second member of a cluster can dial the first, but not the other way around. It has to open the streams over
// which it receives the log. Until it does, the cluster has no majority.
func TestAMemberThatCannotBeDialedJoins(t *testing.T) {
	behindFirewall := func(cfg ServerConfig) ServerConfig { return withFirewall(withoutSnapshots(cfg), "m1") }
	inClusterOf(t, 1, behindFirewall, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		time.Sleep(time.Second) // the leader sets the cluster version
		cfg := c.memberConfig(1, 2)
		cfg.NewCluster = false
		_, err := members[0].AddMember(t.Context(), *membership.NewMember("", cfg.PeerURLs, "", nil))
		require.NoError(t, err)

		added := c.start(cfg)
		time.Sleep(15 * time.Second)
		require.True(t, isReady(added))
		put(t, members[0], "k", "v")
	})
}

// The leader has cut its log, so the new member needs a snapshot, which the leader cannot send to it.
func TestAMemberThatCannotBeDialedSaysWhatASnapshotNeeds(t *testing.T) {
	behindFirewall := func(cfg ServerConfig) ServerConfig { return withFirewall(cfg, "m1") }
	inClusterOf(t, 1, behindFirewall, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		time.Sleep(time.Second) // the leader sets the cluster version
		putUntilLogIsCut(t, 1, members[0])
		cfg := c.memberConfig(1, 2)
		cfg.NewCluster = false
		learner := membership.NewMember("", cfg.PeerURLs, "", nil)
		learner.IsLearner = true
		_, err := members[0].AddMember(t.Context(), *learner)
		require.NoError(t, err)

		added := c.start(cfg)
		time.Sleep(15 * time.Second)
		require.False(t, isReady(added))
		require.Contains(t, added.obstacle(), "peer port")
	})
}

// A member that is not ready has to say why, repeatedly, but not for every message that it rejects.
func TestAMemberSaysWhatItIsWaitingFor(t *testing.T) {
	for _, tc := range []struct {
		name   string
		others []int // the members that start, in addition to m0
		want   string
	}{
		{"it is alone", nil, "a leader"},
		{"it cannot dial", []int{1, 2}, `http://m1:2380/members.*no route`},
	} {
		t.Run(tc.name, func(t *testing.T) {
			var logged bytes.Buffer
			synctest.Test(t, func(t *testing.T) {
				cluster := NewInProcess()
				c := &testCluster{cluster, t, cluster.Network()}
				defer time.Sleep(5 * time.Second) // see servertest.Cluster.Close
				defer c.Close()

				cfg := c.memberConfig(0, 3)
				cfg.Logger = slog.New(slog.NewTextHandler(&logged, &slog.HandlerOptions{Level: slog.LevelWarn}))
				cfg.PeerDial = func(context.Context, string, string) (net.Conn, error) { return nil, errors.New("no route") }
				s := c.start(cfg)
				for _, i := range tc.others {
					c.start(c.memberConfig(i, 3))
				}
				time.Sleep(30 * time.Second)
				require.False(t, isReady(s))
			})

			warnings := regexp.MustCompile("not ready.*"+tc.want).FindAllString(logged.String(), -1)
			require.Len(t, warnings, 4, logged.String())
			require.Less(t, strings.Count(logged.String(), "\n"), 25, logged.String())
		})
	}
}

func isReady(s *EtcdServer) bool {
	select {
	case <-s.ReadyNotify():
		return true
	default:
		return false
	}
}

// Anyone who can reach the peer port can make up sender IDs. Their messages must share one round of queries, and
// must not hold up a sender that has been cleared.
func TestUnknownSendersShareOneRoundOfQueries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		defer time.Sleep(5 * time.Second) // let the dials time out
		cfg := withFirewall(NewInProcess().Config(t.TempDir(), "m0", "m0", "m1"), "m1")
		s, err := NewServer(cfg)
		require.NoError(t, err)
		defer s.Stop()

		var rounds atomic.Int32
		urls := s.r.lostLog.urls
		s.r.lostLog.urls = func() []string {
			rounds.Add(1)
			return urls()
		}
		s.r.lostLog.cleared.Store(uint64(2), true)

		began := time.Now()
		var senders sync.WaitGroup
		for id := range uint64(100) {
			senders.Go(func() { _ = s.r.lostLog.admit(t.Context(), 100+id) })
		}
		synctest.Wait()
		require.NoError(t, s.r.lostLog.admit(t.Context(), 2))
		require.Zero(t, time.Since(began))
		senders.Wait()
		require.EqualValues(t, 1, rounds.Load())
	})
}
