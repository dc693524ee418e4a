package tickets

import (
	"context"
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
	timeout = time.Minute // for steps that take about a second on an idle machine
	poll    = 10 * time.Millisecond
)

var etcdFlags = []string{
	"--heartbeat-interval=20", "--election-timeout=200", "--pre-vote",
	"--unsafe-no-fsync", // the tests kill processes, but the operating system keeps what they have written
}

// A cluster is the etcd processes of one test.
type cluster struct {
	*explain.Story
	members []*member
	lastLog sync.Map // the last line that each member has logged, by name
}

// A member is one etcd process, and the client through which the test itself talks to it.
type member struct {
	*localcluster.Member
	client *clientv3.Client
}

func (m *member) isKilled() bool { return m.State() == localcluster.Killed }

// start starts a cluster, and waits until it serves requests.
func start(t testing.TB, size int) *cluster {
	if _, err := os.Stat("../../" + lab.StateFile); err != nil {
		testenv.Long(t) // building etcd is slow, so outside a workspace a plain go test skips the test
	}
	etcd, err := runner.Tool(t.Context(), "etcd")
	require.NoError(t, err)

	c := &cluster{Story: explain.Begin(t)}
	local, err := localcluster.Start(localcluster.Config{
		Dir:      t.TempDir(),
		Commands: slices.Repeat([][]string{etcd}, size),
		Flags:    etcdFlags,
		Output:   func(name, line string) { c.lastLog.Store(name, line) },
	})
	require.NoError(t, err)
	t.Cleanup(local.Close)

	for _, m := range local.Members() {
		t.Cleanup(m.Kill) // faster than the clean shutdown in Close
		c.members = append(c.members, &member{Member: m, client: c.connect(m)})
	}
	c.settle()
	return c
}

// connect returns a client that talks only to m, and reconnects quickly after m is restarted.
func (c *cluster) connect(m *localcluster.Member, options ...grpc.DialOption) *clientv3.Client {
	quickly := grpc.ConnectParams{Backoff: backoff.Config{BaseDelay: poll, MaxDelay: poll}, MinConnectTimeout: timeout}
	client, err := clientv3.New(clientv3.Config{
		Endpoints:   []string{m.ClientURL},
		DialOptions: append(options, grpc.WithConnectParams(quickly)),
	})
	require.NoError(c.T, err)
	c.T.Cleanup(func() { client.Close() })
	return client
}

// settle waits until every member that has not been killed has a leader, and has applied all committed entries.
func (c *cluster) settle() {
	for _, m := range c.members {
		if !m.isKilled() {
			c.get(m, "any")
		}
	}
}

// get reads a key from m, and retries until it succeeds. A request that is lost during an election gets no
// response, so the first attempts are short. Later ones are long enough for a slow machine.
func (c *cluster) get(m *member, key string) *clientv3.GetResponse {
	for begin := time.Now(); ; time.Sleep(poll) {
		ctx, cancel := context.WithTimeout(c.T.Context(), 100*time.Millisecond+time.Since(begin)/2)
		response, err := m.client.Get(ctx, key)
		cancel()
		if err == nil {
			return response
		}

		if m.State() != localcluster.Running || time.Since(begin) > timeout {
			logged, _ := c.lastLog.Load(m.Name)
			c.T.Fatal(explain.Sprintf(lang.Text{
				EN: "%s does not respond: %v; its state is %s, and its last log line is: %v",
				ZH: "%s沒有回應：%v；它的狀態是%s，最後一行輸出是：%v",
			}, m.Name, err, m.State(), logged))
		}
	}
}

// stored returns the value of a key, or "none" if the key does not exist.
func (c *cluster) stored(key string) string {
	if found := c.get(c.members[0], key).Kvs; len(found) > 0 {
		return string(found[0].Value)
	}
	return "none"
}

// fail ends the test with an explanation that cites rule.
func (c *cluster) fail(rule string, expected, got explain.Words) {
	failure := explain.Case{Given: c.Given(), Expected: explain.Phrase(expected), Got: explain.Phrase(got), Rule: rule}
	explain.That(c.T, false, failure)
}

var expect = explain.Expect
