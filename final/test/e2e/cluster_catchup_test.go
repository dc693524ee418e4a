package e2e

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/stub"
	"insideetcd/final/localcluster"
)

// missedEntries is more than the 5,000 entries that both kinds of members keep in their log when they
// take a snapshot.
const missedEntries = 5300

// Our server must accept a snapshot from Debian's etcd, and vice versa. While a member is down, the others write
// more entries than their logs keep, so the leader has to send it a snapshot. Afterward the member must have the
// same v3 and v2 data as the others, even after another kill and restart. It must also enforce the permissions that
// changed while it was down (regression S17 in final/test/REGRESSIONS.md).
func TestMembersAcceptSnapshotsFromTheOtherServer(t *testing.T) {
	reference(t)

	// The column "makes" has one letter for each member: o for ours, and d for Debian's. The column "behind" names
	// the member that is down.
	for _, row := range []struct{ name, makes, behind string }{
		{"Debian's leader, our follower", "odd", "m1"},
		{"our leader, Debian's follower", "ood", "m3"},
	} {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()
			c := startCluster(t, row.makes, "--snapshot-count", "100", "--bcrypt-cost", "4")
			behind := c.Member(row.behind)
			c.switchAuthOn()
			c.write(3)
			old := c.v2Clients(rand.New(rand.NewPCG(*modelSeed, 7)))
			old.work(20)
			writeExpiringNodes(func(call v2Call) { old.send(call) }) // They expire while the member is down.
			behind.Kill()
			leader := c.leader()
			require.NotEqual(t, c.kindOf(leader), c.kindOf(behind))
			c.callAsRoot(`Auth/RoleRevokePermission role: "r" key: "w/" range_end: "w0"`,
				`Auth/RoleGrantPermission name: "r" perm { key: "v/" range_end: "v0" }`)
			// An etcd 3.4 member that is behind would propose writes with an old auth revision, and they
			// would be refused.
			c.catchUp()
			c.write(missedEntries)
			c.compact(missedEntries / 2)

			c.startAndWait(behind)
			c.signInAsRoot(behind) // The restart has invalidated its tokens.
			c.requireSameData()
			require.Positive(t, c.metric(behind, "etcd_network_snapshot_receive_success"),
				"the member received no snapshot")
			al := c.signIn(behind, "al")
			require.Equal(t, "PermissionDenied", c.call(behind, al, `KV/Put key: "w/1" value: "al"`), "this permission was revoked while the member was down")
			require.Equal(t, "OK", c.call(behind, al, `KV/Range key: "v/1"`), "this permission was granted while the member was down")
			c.checkPermissions()
			c.write(100)
			c.requireSameData()
			behind.Kill()
			c.startAndWait(behind)
			c.signInAsRoot(behind)
			c.checkPermissions()
			c.write(3)
			old.requireSameTree()
			c.requireSameData()
		})
	}
}

// This test needs no other program, and covers each occasion on which a member renames a file that it has open.
// `.ci/run windows` runs it too.
func TestAKillASnapshotADefragmentationAndARestart(t *testing.T) {
	c := startCluster(t, "ooo", "--snapshot-count", "100")
	behind := c.leader()
	behind.Kill()
	c.leader()
	c.write(missedEntries)
	c.compact(missedEntries / 2)

	c.startAndWait(behind)
	c.requireSameData()
	require.Positive(t, c.metric(behind, "etcd_network_snapshot_receive_success"), "the member received no snapshot")

	for _, m := range c.Members() {
		maintenance := stub.NewMaintenanceClient(c.conn(m))
		download, err := maintenance.Snapshot(t.Context(), &pb.SnapshotRequest{})
		require.NoError(t, err)
		_, err = download.Recv() // the rest is never read
		require.NoError(t, err)

		_, err = maintenance.Defragment(t.Context(), &pb.DefragmentRequest{})
		require.NoError(t, err)
	}
	c.write(100)
	c.requireSameData()
	before := c.hash(behind)

	for _, m := range c.Members() {
		m.Kill()
	}
	for _, m := range c.Members() {
		require.NoError(t, m.Start())
	}
	c.healthy()
	c.requireSameData()
	require.Equal(t, before, c.hash(behind))
}

// write makes about n puts of small keys, through all running members.
func (c *testCluster) write(n int) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 2*clusterTimeout)
	defer cancel()
	var next, failed atomic.Int64
	var writers sync.WaitGroup
	for i := range 64 {
		running := c.running()
		kv := stub.NewKVClient(c.conn(running[i%len(running)]))
		writers.Go(func() {
			for failed.Load() == 0 && next.Add(1) <= int64(n) {
				r := &pb.PutRequest{Key: fmt.Appendf(nil, "key%d", i), Value: []byte("value")}
				_, err := kv.Put(ctx, r)
				for status.Code(err) == codes.Unavailable && ctx.Err() == nil { // the leader changes
					_, err = kv.Put(ctx, r)
				}
				if err != nil {
					failed.Add(1)
					c.t.Errorf("put: %v", err)
				}
			}
		})
	}
	writers.Wait()
	require.Zero(c.t, failed.Load())
}

func (c *testCluster) compact(revision int64) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), clusterTimeout)
	defer cancel()
	_, err := stub.NewKVClient(c.conn(c.running()[0])).Compact(ctx, &pb.CompactionRequest{
		Revision: revision, Physical: true,
	})
	require.NoError(c.t, err)
}

// metric returns the sum of a member's samples of a metric.
func (c *testCluster) metric(m *localcluster.Member, name string) (sum float64) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, m.ClientURL+"/metrics", nil)
	require.NoError(c.t, err)
	response, err := http.DefaultClient.Do(request)
	require.NoError(c.t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	require.NoError(c.t, err)
	for _, found := range regexp.MustCompile(`(?m)^`+name+`(?:\{.*\})? (.*)$`).FindAllStringSubmatch(string(text), -1) {
		var value float64
		_, err := fmt.Sscan(strings.TrimSpace(found[1]), &value)
		require.NoError(c.t, err)
		sum += value
	}
	return sum
}
