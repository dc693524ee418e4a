package e2e

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/final/test/storm"
)

// weather runs one round of a storm, in which the given kinds of clients use the cluster while the
// faults are injected. The storm command itself is tested in final/cmd/cluster, and `.ci/run long` runs
// a longer storm.
func (c *testCluster) weather(clients []string, faults ...storm.Fault) {
	c.t.Helper()
	v := storm.Run(c.t.Context(), storm.Processes(c.Cluster),
		storm.Config{Seed: *modelSeed, Faults: faults, Clients: clients})
	require.NoError(c.t, v.GaveUp)
	require.Empty(c.t, slices.DeleteFunc(v.Violations, func(v storm.Violation) bool {
		return v.Rule == "watch" && c.kindOf(c.Member(v.Member)) == debianKind // W2 of REGRESSIONS.md
	}))
	require.Len(c.t, v.Faults, len(faults))
}

// mixedClients leaves out leases and watches, because a storm would find the bugs that etcd 3.4.23 has there.
var mixedClients = []string{"put", "txn", "get", "v2"}

// A cluster with one member of ours (o) and two of Debian's (d) must stay consistent when a leader of either kind
// is restarted or partitioned from the others. The helper c.weather runs clients during these faults, and checks
// their results against the rules of package storm, such as linearizability.
func TestMixedClusters(t *testing.T) {
	reference(t)
	t.Parallel()
	c := startCluster(t, "odd", "--snapshot-count", "100")
	c.weather(mixedClients, storm.Fault{Name: "leaders", Do: func(context.Context, *storm.Injection) (string, error) {
		for _, kind := range []rune{debianKind, oursKind} {
			c.restart(c.makeLeader(kind))
			leader := c.makeLeader(kind)
			c.Partition(leader.Name)
			c.leader()
			c.Rejoin(leader.Name)
			c.healthy()
		}
		return "of both kinds", nil
	}})
}

// Clients must see consistent results while Debian's etcd is replaced with our server, one member at a time and on
// the same data directory, and then switched back. The helper c.weather runs the clients and checks their results.
// Afterward all members must also agree on what v2 clients have written, including keys that expire.
func TestRollingReplacement(t *testing.T) {
	reference(t)
	t.Parallel()
	c := startCluster(t, "ddd", "--snapshot-count", "100")
	old := c.v2Clients(rand.New(rand.NewPCG(*modelSeed, 6)))
	old.work(20) // This sends 20 random v2 requests.
	old.expireNodes()
	replace := func(context.Context, *storm.Injection) (string, error) {
		for _, kind := range []rune{oursKind, debianKind} {
			for _, m := range c.Members() {
				m.Stop()
				m.Command = c.command(kind)
				c.startAndWait(m)
			}
		}
		return "all, and back", nil
	}
	c.weather([]string{"put", "txn", "get"}, storm.Fault{Name: "replace", Do: replace})
	old.work(20)
	old.requireSameTree()
	c.requireSameData()
}
