package interop

import (
	"flag"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/final/localcluster"
)

var (
	faultsTTL    = flag.Int("faults.ttl", 0, "use this TTL in seconds, and print what each client keeps instead of checking it")
	faultsServer = flag.String("faults.server", "", "use this program as the server, instead of this project's")
)

// A fault happens to a cluster of three, and is over when the function returns.
type fault func(t *testing.T, c *localcluster.Cluster, leader, follower *localcluster.Member)

// clusterFaults lists the faults, each with a TTL in seconds with which no client should lose anything.
// A client can move away from a member that is cut off or dead, so those faults outlast the TTL. It has
// to wait for a frozen member and for a majority, so those faults are shorter.
var clusterFaults = []struct {
	name string
	ttl  int
	play fault
}{
	{"a follower is cut off", 12, func(t *testing.T, c *localcluster.Cluster, _, follower *localcluster.Member) {
		c.Partition(follower.Name)
		time.Sleep(15 * time.Second)
		c.Rejoin(follower.Name)
	}},
	{"the leader is killed", 8, func(t *testing.T, _ *localcluster.Cluster, leader, _ *localcluster.Member) {
		leader.Kill()
		time.Sleep(10 * time.Second)
		assert.NoError(t, leader.Start())
	}},
	{"a follower is frozen", 10, func(t *testing.T, _ *localcluster.Cluster, _, follower *localcluster.Member) {
		assert.NoError(t, follower.Pause())
		time.Sleep(4 * time.Second)
		assert.NoError(t, follower.Resume())
	}},
	{"the leader is frozen", 12, func(t *testing.T, _ *localcluster.Cluster, leader, _ *localcluster.Member) {
		assert.NoError(t, leader.Pause())
		time.Sleep(4 * time.Second)
		assert.NoError(t, leader.Resume())
	}},
	{"the majority is lost", 20, func(t *testing.T, _ *localcluster.Cluster, leader, follower *localcluster.Member) {
		leader.Kill()
		follower.Kill()
		time.Sleep(7 * time.Second)
		assert.NoError(t, leader.Start())
		assert.NoError(t, follower.Start())
	}},
}

// The official client and ours run the scenario named "faults" at the same time, on the same cluster, so that they
// live through the very same fault. Whenever the official client keeps all of its leases, locks, places in a queue
// and events, ours must keep them too. With -faults.ttl, the results are only logged.
func TestClientsUnderFaults(t *testing.T) {
	testenv.Long(t)
	official, ours := goBuild(t, ".", scenarios), Build(t, importsV3, scenarios, officialRecipes, officialKubernetes)
	server := *faultsServer
	if server == "" {
		server = buildServer(t)
	}

	for _, f := range clusterFaults {
		t.Run(f.name, func(t *testing.T) {
			ttl := f.ttl
			if *faultsTTL != 0 {
				ttl = *faultsTTL
			}
			kept := playFault(t, server, f.play, ttl, official, ours)
			t.Logf("TTL %d s\nofficial %sours     %s", ttl, kept[0], kept[1])

			if *faultsTTL == 0 && kept[0] == keptEverything {
				require.Equal(t, keptEverything, kept[1])
			}
		})
	}
}

const keptEverything = "kept of 6: map[leases and locks:6 waiters:6 watches:6]\n"

// playFault starts a cluster and the programs, plays the fault once all the programs are ready for it, and
// returns their transcripts.
func playFault(t *testing.T, server string, play fault, ttl int, programs ...string) []string {
	c, err := localcluster.Start(localcluster.Config{
		Dir:      t.TempDir(),
		Commands: slices.Repeat([][]string{{server}}, 3),
	})
	require.NoError(t, err)
	defer c.Close()
	require.NoError(t, c.Healthy(t.Context()))

	members := c.Members()
	leader := slices.IndexFunc(members, func(m *localcluster.Member) bool { return m.Leads(t.Context()) })
	require.NotEqual(t, -1, leader)

	var ready sync.WaitGroup
	ready.Add(len(programs))
	playOnce := sync.OnceFunc(func() {
		ready.Wait()
		play(t, c, members[leader], members[(leader+1)%3])
		assert.NoError(t, c.Healthy(t.Context()))
		time.Sleep(2 * time.Second) // lets the leases expire that were lost during the fault
	})

	transcripts := make([]string, len(programs))
	var running sync.WaitGroup
	for i, program := range programs {
		running.Go(func() {
			arrive := sync.OnceFunc(ready.Done)
			defer arrive() // a program that fails early must not block the others
			hook := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
				arrive()
				playOnce()
			}))
			defer hook.Close()

			var stderr strings.Builder
			cmd := exec.CommandContext(t.Context(), program,
				"-endpoint", strings.Join(c.Endpoints(), ","), "-restart", hook.URL, "-ttl", fmt.Sprint(ttl), "faults")
			cmd.Stderr = &stderr
			output, err := cmd.Output()
			assert.NoError(t, err, stderr.String())
			_, transcripts[i], _ = strings.Cut(string(output), "\n")
		})
	}
	running.Wait()
	return transcripts
}
