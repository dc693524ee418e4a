package e2e

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch08-client/v3rpc/stub"
	"insideetcd/final/localcluster"
)

var (
	emptiedRounds = flag.Int("emptied.rounds", 1, "how often a member loses its disk and starts again")
	emptiedFirst  = flag.Int("emptied.first", 0, "the first of these rounds; the number of a round is its seed")
)

// lostLogError is a part of the error with which a member exits when it has lost its log.
const lostLogError = "has already been bootstrapped"

// m1 and m3 acknowledge a write while m2 is stopped. Then all members stop, and m3 loses its disk. In whatever
// order they restart, m2 and m3 must never form a majority that lacks the write. If -emptied.rounds is above 1, the
// test also removes m3 and adds it again, as the error that m3 prints advises.
func TestNoWriteIsLostWhenAMemberLosesItsDisk(t *testing.T) {
	t.Parallel()
	for round := *emptiedFirst; round < *emptiedFirst+*emptiedRounds; round++ {
		t.Run(fmt.Sprint(round), func(t *testing.T) {
			t.Cleanup(func() {
				if t.Failed() {
					t.Logf("to replay: go test ./final/test/e2e -run TestNoWriteIsLostWhenAMemberLosesItsDisk --emptied.first %d", round)
				}
			})
			c := loseDisk(t, randomDiskLoss(round))
			// Replacing is slow, because the cluster refuses membership changes for a few seconds.
			if *emptiedRounds > 1 {
				c.replace(c.Member("m3"))
			}
		})
	}
}

// diskLoss describes one round: the kinds of the members, and how and when they start again.
type diskLoss struct {
	makes      string
	state      string // --initial-cluster-state of the member without data
	order      []int  // the order in which the members start
	killLeader bool   // whether to kill the leader within a second after the member without data starts
	pauses     []time.Duration
}

func randomDiskLoss(round int) diskLoss {
	draw := rand.New(rand.NewPCG(uint64(round), 0))
	l := diskLoss{
		makes:      "ooo",
		state:      []string{"new", "existing"}[round%2],
		order:      draw.Perm(3),
		killLeader: round%3 == 2,
	}
	// Debian's members do not detect that they have lost their own disk, but they do respond when our
	// member asks about its past.
	if round%4 == 3 {
		l.makes = []string{"odo", "doo", "ddo"}[round/4%3]
	}
	if l.killLeader {
		l.order = []int{0, 1, 2} // so that there is a leader
	}
	for range l.order {
		l.pauses = append(l.pauses, time.Duration(draw.IntN(1000))*time.Millisecond)
	}
	return l
}

func loseDisk(t *testing.T, l diskLoss) *testCluster {
	t.Helper()
	t.Logf("%+v", l)
	c := startCluster(t, l.makes)
	m1, m2, m3 := c.Member("m1"), c.Member("m2"), c.Member("m3")
	c.put(m1, "first")
	c.requireSameData() // so that m2 knows that m3 has run before
	m2.Stop()
	c.put(m1, "second")
	m1.Kill()
	m3.Kill()
	require.NoError(t, os.RemoveAll(m3.Dir))
	m3.Further = []string{"--initial-cluster-state", l.state}
	c.startAll(l)

	c.eventually("m3 refuses to take part", func() error {
		switch {
		case m3.State() == localcluster.Running:
			return errors.New("it runs")
		case c.logContains(m3, lostLogError):
			return nil
		}
		// The member has exited because no other member responded. Restart it, as a service manager would.
		require.NoError(t, m3.Start())
		return errors.New("it has not logged the error")
	})
	c.healthy()
	c.requireKeys(m1, "first", "second")
	require.False(t, c.logContains(m3, "goroutine "), "m3 must exit with an error, not with a panic")
	return c
}

// replace follows the advice in the member's error: it removes the member and adds it again.
func (c *testCluster) replace(m *localcluster.Member) {
	c.t.Helper()
	other := c.Member("m1")
	c.ctl(other, "member", "remove", m.ID.String())
	require.NoError(c.t, os.RemoveAll(m.Dir))
	m.Further = nil
	require.NoError(c.t, c.Join(m, c.add(other, m)))
	c.healthy()
	c.requireKeys(m, "first", "second")
	c.put(m, "third") // Any member that has applied this put also knows that m was added.
	c.requireSameData()
}

// startAll starts all members, and kills the leader in the meantime if l says so.
func (c *testCluster) startAll(l diskLoss) {
	c.t.Helper()
	for i, member := range l.order {
		var leader *localcluster.Member
		if l.killLeader && i == 2 {
			leader = c.leader()
		}
		require.NoError(c.t, c.Members()[member].Start())
		time.Sleep(l.pauses[i]) // the test varies these times
		if leader != nil {
			leader.Kill()
			time.Sleep(l.pauses[0])
			require.NoError(c.t, leader.Start())
		}
	}
}

func (c *testCluster) put(m *localcluster.Member, key string) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	_, err := stub.NewKVClient(c.conn(m)).Put(ctx, &pb.PutRequest{Key: []byte(key), Value: []byte("v")})
	require.NoError(c.t, err)
}

// requireKeys requires that acknowledged writes are still there.
func (c *testCluster) requireKeys(m *localcluster.Member, keys ...string) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), clusterTimeout)
	defer cancel()
	for _, key := range keys {
		answer, err := stub.NewKVClient(c.conn(m)).Range(ctx, &pb.RangeRequest{Key: []byte(key)})
		require.NoError(c.t, err)
		require.Lenf(c.t, answer.Kvs, 1, "the write of %q was acknowledged, and is lost", key)
	}
}

// add adds m to the cluster at its peer URL, and returns its new ID.
func (c *testCluster) add(via, m *localcluster.Member, flags ...string) ids.ID {
	c.t.Helper()
	said := c.ctl(via, append([]string{"member", "add", m.Name, "--peer-urls", m.PeerURL}, flags...)...)
	found := regexp.MustCompile(`Member +([0-9a-f]+) added`).FindStringSubmatch(said)
	require.NotNil(c.t, found, said)
	id, err := ids.Parse(found[1])
	require.NoError(c.t, err)
	return id
}
