package e2e

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/final/localcluster"
)

var (
	newMemberRounds = flag.Int("newmembers.rounds", 1, "number of rounds, each with a new member of the next kind")
	newMemberFirst  = flag.Int("newmembers.first", 0, "the first of these rounds")
)

// A member that has never run has an empty log, just like one that has lost its disk. It must nevertheless
// join the cluster immediately, no matter when it starts. Each round tries one kind of new member, and by
// default only the first round runs.
func TestAMemberThatNeverRanParticipatesImmediately(t *testing.T) {
	t.Parallel()
	kinds := []struct {
		name  string
		late  int // how many members launchCluster leaves unstarted
		start func(c *testCluster, pause time.Duration) *localcluster.Member
	}{
		{"late member of a new cluster", 1, (*testCluster).startLate},
		{"added member", 0, func(c *testCluster, _ time.Duration) *localcluster.Member { return c.join(c.Member("m1"), oursKind) }},
		{"learner", 0, func(c *testCluster, _ time.Duration) *localcluster.Member {
			m := c.join(c.Member("m1"), oursKind, "--learner")
			c.promote(m, c.Member("m2"))
			return m
		}},
		{"restored member", 0, (*testCluster).restoreCluster},
	}
	for round := *newMemberFirst; round < *newMemberFirst+*newMemberRounds; round++ {
		kind := kinds[round%len(kinds)]
		t.Run(fmt.Sprintf("%d, %s", round, kind.name), func(t *testing.T) {
			draw := rand.New(rand.NewPCG(uint64(round), 1))

			// Each letter is a member: o runs our server, and d runs Debian's etcd.
			makes := []string{"ooo", "ooo", "odo", "ddo"}[draw.IntN(4)]
			if strings.Contains(makes, "d") {
				reference(t)
			}
			pause := time.Duration(draw.IntN(1500)) * time.Millisecond
			t.Logf("%s, the last member starts %s later; to replay: -newmembers.first %d", makes, pause, round)
			c := launchCluster(t, makes, kind.late)
			m := kind.start(c, pause)
			c.healthy()
			c.put(c.Member("m1"), "after")
			c.requireSameData()
			require.Equal(t, localcluster.Running, m.State())
			require.False(t, c.logContains(m, lostLogError), "a member that never ran is refused as one that lost its log")
		})
	}
}

func (c *testCluster) startLate(pause time.Duration) *localcluster.Member {
	c.t.Helper()
	time.Sleep(pause) // During the pause, the others may elect a leader or start to.
	m := c.Member("m3")
	require.NoError(c.t, m.Start())
	return m
}

// restoreCluster restores the whole cluster from a snapshot and starts the last member later.
func (c *testCluster) restoreCluster(pause time.Duration) *localcluster.Member {
	c.t.Helper()
	c.healthy()
	c.put(c.Member("m1"), "saved")
	snapshot := filepath.Join(c.t.TempDir(), "snapshot")
	c.ctl(c.Member("m1"), "snapshot", "save", snapshot)
	var cluster []string
	for _, m := range c.Members() {
		cluster = append(cluster, m.Name+"="+m.PeerURL)
		m.Kill()
	}
	for _, m := range c.Members() {
		require.NoError(c.t, os.RemoveAll(m.Dir))
		restore := testenv.Command(c.t.Context(), "etcdctl", "snapshot", "restore", snapshot,
			"--name", m.Name, "--data-dir", m.Dir,
			"--initial-cluster", strings.Join(cluster, ","),
			"--initial-advertise-peer-urls", m.PeerURL, "--initial-cluster-token", "restored")
		restore.Env = append(restore.Env, "ETCDCTL_API=3")
		said, err := restore.CombinedOutput()
		require.NoErrorf(c.t, err, "%s", said)
	}
	require.NoError(c.t, c.Member("m1").Start())
	require.NoError(c.t, c.Member("m2").Start())
	defer c.requireKeys(c.Member("m3"), "saved")
	return c.startLate(pause)
}
