package etcdserver

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// A follower never resends a write that it has forwarded. If the leader is dead, the client waits for the whole
// request timeout (five seconds plus two election timeouts), although the cluster has long had a new leader. Lesson
// 2 warns of this.
func TestAWriteForwardedToADeadLeaderFailsOnlyAfterSevenSeconds(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		leader, followers := leaderOf(members)
		follower := followers[0]
		c.cut(leader)
		start := time.Now()

		forwarded := make(chan error, 1)
		go func() {
			_, err := follower.Put(t.Context(), &pb.PutRequest{Key: []byte("forwarded")})
			forwarded <- err
		}()

		time.Sleep(6 * time.Second)
		put(t, follower, "later", "v") // This succeeds while the first put is still waiting.
		require.Empty(t, forwarded, "the later write has overtaken the forwarded one")

		require.ErrorContains(t, <-forwarded, "request timed out")
		require.Equal(t, 7*time.Second, time.Since(start))
		require.Equal(t, "<none>", get(t, follower, "forwarded"))
	})
}
