package e2e

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/stub"
	"insideetcd/final/localcluster"
)

const (
	clusterTimeout = time.Minute     // how long to wait for all members to reach the same state
	statusTimeout  = 2 * time.Second // how long to wait for one status request
	logLines       = 60              // how many lines of each member's log a failed test prints
)

// These are the two kinds of members. Tests describe a cluster with one letter for each member. For
// example, "odd" is a cluster with one of our members and two of Debian's.
const (
	oursKind   = 'o'
	debianKind = 'd'
)

// testCluster is a cluster, which may have members of both kinds, and a client for each member.
type testCluster struct {
	*localcluster.Cluster
	t *testing.T

	mu     sync.Mutex
	logs   map[string][]string // the last lines of each member
	conns  map[string]*grpc.ClientConn
	tokens map[string]*bearer // the token that each connection sends; empty until signInAsRoot is called
}

// startCluster starts a cluster and waits until every member is healthy. The cluster is stopped
// with the test.
func startCluster(t *testing.T, makes string, flags ...string) *testCluster {
	t.Helper()
	c := launchCluster(t, makes, 0, flags...)
	c.healthy()
	return c
}

// launchCluster is like startCluster, but does not wait. The parameter later says how many members at
// the end of the list are not started yet.
func launchCluster(t *testing.T, makes string, later int, flags ...string) *testCluster {
	t.Helper()
	c := &testCluster{t: t}
	var commands [][]string
	for _, kind := range makes {
		commands = append(commands, c.command(kind))
	}
	return launchWith(t, localcluster.Config{
		Dir: t.TempDir(), Commands: commands,
		Flags: append([]string{"--heartbeat-interval", "50", "--election-timeout", "500"}, flags...), Later: later,
	})
}

// launchWith is launchCluster for any configuration.
func launchWith(t *testing.T, cfg localcluster.Config) *testCluster {
	t.Helper()
	c := &testCluster{
		t:      t,
		logs:   map[string][]string{},
		conns:  map[string]*grpc.ClientConn{},
		tokens: map[string]*bearer{},
	}
	cfg.Output = c.recordLog
	var err error
	c.Cluster, err = localcluster.Start(cfg)
	require.NoError(t, err)
	t.Cleanup(c.close)
	for _, m := range c.Members() {
		c.connect(m)
	}
	return c
}

// command returns the command of a member of that kind, which also serves the v2 API.
func (c *testCluster) command(kind rune) []string {
	if kind == debianKind {
		return []string{reference(c.t), "--enable-v2"}
	}
	return []string{ours(c.t), "--enable-v2"}
}

// kindOf returns whether a member is ours or Debian's.
func (c *testCluster) kindOf(m *localcluster.Member) rune {
	if m.Command[0] == ours(c.t) {
		return oursKind
	}
	return debianKind
}

func (c *testCluster) connect(m *localcluster.Member) {
	shown := &bearer{}
	conn, err := dial(strings.TrimPrefix(m.ClientURL, "http://"), grpc.WithPerRPCCredentials(shown))
	require.NoError(c.t, err)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.conns[m.Name], c.tokens[m.Name] = conn, shown
}

// conn returns the connection to one member.
func (c *testCluster) conn(m *localcluster.Member) *grpc.ClientConn {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.conns[m.Name]
}

func (c *testCluster) recordLog(member, line string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.logs[member] = append(c.logs[member], line)
}

// logContains reports whether a member has logged a text.
func (c *testCluster) logContains(m *localcluster.Member, what string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.ContainsFunc(c.logs[m.Name], func(line string) bool { return strings.Contains(line, what) })
}

func (c *testCluster) close() {
	for _, conn := range c.conns {
		conn.Close()
	}
	c.Close()
	if !c.t.Failed() {
		return
	}
	for _, m := range c.Members() {
		lines := c.logs[m.Name]
		c.t.Logf("end of the log of %s, %s (%s):\n%s", m.Name, m.ID, m.Command[0], strings.Join(lines[max(0, len(lines)-logLines):], "\n"))
	}
}

// healthy returns when every running member answers linearizable reads.
func (c *testCluster) healthy() {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), clusterTimeout)
	defer cancel()
	require.NoError(c.t, c.Healthy(ctx))
}

// running returns the members that run and are not partitioned.
func (c *testCluster) running() []*localcluster.Member {
	return slices.DeleteFunc(c.Members(), func(m *localcluster.Member) bool {
		return m.State() != localcluster.Running || c.IsPartitioned(m.Name)
	})
}

// eventually calls the given function until it returns nil, and fails the test after clusterTimeout.
func (c *testCluster) eventually(what string, check func() error) {
	c.t.Helper()
	deadline := time.Now().Add(clusterTimeout)
	tick := time.NewTicker(5 * pollInterval)
	defer tick.Stop()
	for err := check(); err != nil; err = check() {
		require.Truef(c.t, time.Now().Before(deadline), "%s: not within %s: %v", what, clusterTimeout, err)
		<-tick.C
	}
}

func (c *testCluster) status(m *localcluster.Member) (*pb.StatusResponse, error) {
	ctx, cancel := context.WithTimeout(context.Background(), statusTimeout)
	defer cancel()
	return stub.NewMaintenanceClient(c.conn(m)).Status(ctx, &pb.StatusRequest{})
}

// leader returns the leader when all running members agree on it.
func (c *testCluster) leader() (leader *localcluster.Member) {
	c.t.Helper()
	c.eventually("one leader", func() error {
		leader = nil
		var first *pb.StatusResponse
		for _, m := range c.running() {
			s, err := c.status(m)
			switch {
			case err != nil:
				return fmt.Errorf("%s: %w", m.Name, err)
			case first == nil:
				first = s
			case s.Leader != first.Leader || s.RaftTerm != first.RaftTerm:
				return fmt.Errorf("%s has leader %x of term %d, others have %x of %d",
					m.Name, s.Leader, s.RaftTerm, first.Leader, first.RaftTerm)
			}
			if s.Leader == uint64(m.ID) {
				leader = m
			}
		}
		if leader == nil {
			return fmt.Errorf("the leader is not running: %v", first)
		}
		return nil
	})
	return leader
}

// makeLeader makes a member of this kind the leader. Debian's members transfer the leadership; a
// leader of ours is restarted.
func (c *testCluster) makeLeader(kind rune) *localcluster.Member {
	c.t.Helper()
	for range 20 {
		leader := c.leader()
		if c.kindOf(leader) == kind {
			return leader
		}
		if kind == debianKind {
			c.restart(leader)
			continue
		}
		all := c.running()
		to := all[slices.IndexFunc(all, func(m *localcluster.Member) bool { return c.kindOf(m) == kind })]
		ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
		_, err := stub.NewMaintenanceClient(c.conn(leader)).MoveLeader(ctx,
			&pb.MoveLeaderRequest{TargetID: uint64(to.ID)})
		cancel()
		if err != nil {
			c.t.Logf("transferring the leadership from %s to %s failed: %v", leader.Name, to.Name, err)
		}
	}
	require.FailNow(c.t, "no member of that kind becomes the leader")
	return nil
}

// restart kills a member, waits until the others have a leader, and starts it again.
func (c *testCluster) restart(m *localcluster.Member) {
	c.t.Helper()
	m.Kill()
	c.leader()
	c.startAndWait(m)
}

func (c *testCluster) startAndWait(m *localcluster.Member) {
	c.t.Helper()
	require.NoError(c.t, m.Start())
	c.healthy()
}

// requireSameData waits until all running members are at one revision and one compaction, and requires
// that they have the same keys, history and member list.
func (c *testCluster) requireSameData() {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), clusterTimeout)
	defer cancel()
	var answers []string
	c.eventually("one revision", func() error {
		answers = nil
		revisions := map[[2]int64]bool{}
		for _, m := range c.running() {
			h, err := stub.NewMaintenanceClient(c.conn(m)).HashKV(ctx, &pb.HashKVRequest{})
			if err != nil {
				return fmt.Errorf("%s: %w", m.Name, err)
			}
			revisions[[2]int64{h.Header.Revision, h.CompactRevision}] = true
			answers = append(answers, fmt.Sprintf("revision %d, hash %d, compacted at %d",
				h.Header.Revision, h.Hash, h.CompactRevision))
		}
		if len(revisions) != 1 {
			return fmt.Errorf("revisions: %v", answers)
		}
		return nil
	})
	for i, m := range c.running() {
		require.Equalf(c.t, answers[0], answers[i],
			"%s of %s differs from %s", m.Name, m.Command[0], c.running()[0].Name)
	}
	lists := map[string][]string{}
	for _, m := range c.running() {
		list := c.memberList(m)
		lists[list] = append(lists[list], m.Name)
	}
	require.Lenf(c.t, lists, 1, "the member lists differ")
}

var errStillEqual = errors.New("the members still hold the same data")

// hash returns the revision and the hash of a member's data as one text.
func (c *testCluster) hash(m *localcluster.Member) string {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	h, err := stub.NewMaintenanceClient(c.conn(m)).HashKV(ctx, &pb.HashKVRequest{})
	require.NoError(c.t, err)
	return fmt.Sprintf("revision %d, hash %d, compacted at %d", h.Header.Revision, h.Hash, h.CompactRevision)
}

// memberList returns the member list of a member, one line for each member.
func (c *testCluster) memberList(m *localcluster.Member) string {
	ctx, cancel := context.WithTimeout(context.Background(), clusterTimeout)
	defer cancel()
	list, err := stub.NewClusterClient(c.conn(m)).MemberList(ctx, &pb.MemberListRequest{})
	require.NoError(c.t, err)
	slices.SortFunc(list.Members, func(a, b *pb.Member) int {
		return strings.Compare(fmt.Sprint(a.ID), fmt.Sprint(b.ID))
	})
	var b strings.Builder
	for _, m := range list.Members {
		b.WriteString(strings.Join(fieldsOf(m.ProtoReflect()), " ") + "\n")
	}
	return b.String()
}
