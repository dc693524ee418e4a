package capstone

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/final/localcluster"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/runner"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
)

const (
	patience = time.Minute // for what takes less than a second on an idle machine
	poll     = 10 * time.Millisecond
	quota    = 1 << 20 // bytes
)

var etcdFlags = []string{
	"--heartbeat-interval=20", "--election-timeout=200", "--pre-vote",
	fmt.Sprint("--quota-backend-bytes=", quota), "--backend-batch-interval=10ms",
	"--unsafe-no-fsync",             // processes are killed, the system is not
	"--strict-reconfig-check=false", // it refuses changes for five seconds after each start
}

// cluster is the processes of one test.
type cluster struct {
	*explain.Story
	machines []*machine
	lastLog  sync.Map // the last line of each process, by its name
}

// machine has a disk and addresses. Over time, members with different IDs run on it.
type machine struct {
	*localcluster.Member
	client *clientv3.Client
	role   string // in the current incident, if there is one

	removed, learner bool // as the member list says
	fresh            bool // the member was added, and has not run yet
	added            time.Time
}

func (m *machine) String() string { return cmp.Or(m.role, m.Name) }

func (m *machine) runs() bool { return m.State() == localcluster.Running }

// tool returns the command of a program. Building it takes long, so in the clone a plain go test skips the test.
func tool(t testing.TB, name string) []string {
	if _, err := os.Stat("../../" + lab.StateFile); err != nil {
		testenv.Long(t)
	}
	command, err := runner.Tool(t.Context(), name)
	require.NoError(t, err)
	return command
}

// start starts a cluster, and waits until it serves.
func start(t testing.TB, size int) *cluster {
	c, etcd := &cluster{Story: explain.Begin(t)}, tool(t, "etcd")
	local, err := localcluster.Start(localcluster.Config{
		Dir: t.TempDir(), Commands: slices.Repeat([][]string{etcd}, size), Flags: etcdFlags,
		Output: func(name, line string) { c.lastLog.Store(name, line) },
	})
	require.NoError(t, err)
	t.Cleanup(local.Close)
	for _, m := range local.Members() {
		t.Cleanup(m.Kill) // faster than the clean stop of Close
		c.machines = append(c.machines, &machine{Member: m, client: c.connect(m)})
	}
	c.settle()
	return c
}

// connect returns a client of one member, which notices soon that the member is back.
func (c *cluster) connect(m *localcluster.Member, options ...grpc.DialOption) *clientv3.Client {
	soon := grpc.ConnectParams{Backoff: backoff.Config{BaseDelay: poll, MaxDelay: poll}, MinConnectTimeout: patience}
	client, err := clientv3.New(clientv3.Config{
		Endpoints: []string{m.ClientURL}, DialOptions: append(options, grpc.WithConnectParams(soon)),
	})
	require.NoError(c.T, err)
	c.T.Cleanup(func() { client.Close() })
	return client
}

// settle waits until each running voter has applied all that is committed, and each learner answers.
func (c *cluster) settle() {
	for _, m := range c.machines {
		if m.learner && m.runs() {
			c.get(m, "any", clientv3.WithSerializable())
		} else if m.runs() || m.State() == localcluster.Ended && !m.removed { // await tells why it has ended
			c.get(m, "any")
		}
	}
}

func (c *cluster) get(m *machine, key string, options ...clientv3.OpOption) *clientv3.GetResponse {
	return await(c, m, func(ctx context.Context) (*clientv3.GetResponse, error) { return m.client.Get(ctx, key, options...) })
}

func (c *cluster) put(m *machine, key, value string) {
	await(c, m, func(ctx context.Context) (any, error) { return m.client.Put(ctx, key, value) })
}

// await repeats a request to m until it succeeds. A request that is lost in an election gets no answer, so
// the first attempts are short. Later ones are long enough for a slow machine.
func await[T any](c *cluster, m *machine, request func(context.Context) (T, error)) T {
	for begin := time.Now(); ; time.Sleep(poll) {
		ctx, cancel := context.WithTimeout(c.T.Context(), 250*time.Millisecond+time.Since(begin)/2)
		answer, err := request(ctx)
		cancel()
		if err == nil {
			return answer
		}
		if !m.runs() || time.Since(begin) > patience {
			logged, _ := c.lastLog.Load(m.Name)
			c.fail(ruleWhole, explain.Sprintf(lang.Text{EN: "%s answers", ZH: "%s有回應"}, m), explain.Sprintf(lang.Text{EN: "%v; it is %s, and has logged: %v", ZH: "%v；它的狀態是%s，最後輸出：%v"}, err, m.State(), logged))
		}
	}
}

func (c *cluster) fail(rule string, expected, got explain.Words) {
	explain.That(c.T, false, explain.Case{Given: c.Given(), Expected: explain.Phrase(expected), Got: explain.Phrase(got), Rule: rule})
}

var expect = explain.Expect
