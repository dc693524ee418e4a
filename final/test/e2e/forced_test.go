package e2e

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/stub"
)

// With --force-new-cluster, a member continues alone. It keeps even the uncommitted entries in its log, such as
// the put of "unanswered" on m1, because the others may have committed them.
//
// At first, m1 runs our server, and m2 and m3 run Debian's etcd. Then m2 switches to our server. Because m2 and m3
// have the same log, the flag must leave them with the same data.
func TestForceNewCluster(t *testing.T) {
	reference(t)
	t.Parallel()
	c := startCluster(t, "odd")
	m1, m2, m3 := c.Member("m1"), c.Member("m2"), c.Member("m3")
	c.makeLeader(oursKind)
	c.put(m1, "first")
	c.requireSameData()
	m3.Stop()
	c.Partition(m2.Name) // Unlike a stop, this is instant, so m1 is still the leader when the put arrives.
	ctx, cancel := context.WithTimeout(t.Context(), time.Second/2)
	defer cancel()
	_, err := stub.NewKVClient(c.conn(m1)).Put(ctx, &pb.PutRequest{Key: []byte("unanswered")})
	require.Error(t, err)
	m1.Kill()
	m2.Stop()
	c.Rejoin(m2.Name)

	m2.Command = c.command(oursKind)
	var held []string
	// Start them one at a time, because each removes the others from its cluster.
	for _, m := range []string{"m3", "m2", "m1"} {
		alone := c.Member(m)
		alone.Further = []string{"--force-new-cluster"}
		c.startAndWait(alone)
		c.requireKeys(alone, "first")
		require.Equal(t, 1, strings.Count(c.memberList(alone), "\n"), "%s still has other members", m)
		held = append(held, c.hash(alone))
		if alone != m1 {
			alone.Stop()
		}
	}
	require.Equal(t, held[0], held[1]) // These are the hashes of m3 and m2.
	c.put(m1, "second")
	m1.Kill()
	c.startAndWait(m1) // with the flag still there
	c.requireKeys(m1, "first", "unanswered", "second")
}
