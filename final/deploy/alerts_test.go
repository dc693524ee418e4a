//go:build deploy

package deploy

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch01-intro/support/testenv/loopback"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/final/localcluster"
	"insideetcd/final/storm"
)

func TestPromtoolAcceptsTheRules(t *testing.T) {
	outputOf(t, "promtool", "check", "config", "prometheus.yml", "prometheus-kubernetes.yml")
	outputOf(t, "promtool", "test", "rules", "alerts_test.yml")
}

// The test runs a storm, which is a mix of client requests and random faults, so that the members report every kind
// of activity. Each query of the dashboard must then return a number from a real Prometheus.
func TestEveryQueryOfTheDashboardHasData(t *testing.T) {
	var dashboard struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	require.NoError(t, json.Unmarshal([]byte(textOf(t, "dashboard.json")), &dashboard))
	require.NotEmpty(t, dashboard.Panels)
	c := startMembers(t, append(storm.Flags, "--enable-v2")...)
	ctx, stop := context.WithCancel(t.Context())
	verdict := make(chan storm.Verdict, 1)
	go func() {
		config := storm.Config{For: time.Hour, Seed: 1, Faults: storm.Faults, Clients: storm.ClientNames}
		verdict <- storm.Run(ctx, storm.Processes(c), config)
	}()
	defer func() { stop(); require.Empty(t, (<-verdict).Violations) }()
	p := startPrometheus(t, c.Endpoints())
	p.await("max(etcd_server_leader_changes_seen_total) > 1") // the storm has begun
	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			p.await("(" + target.Expr + ") >= 0") // The comparison filters out NaN.
		}
	}
}

// TestAlertsFire causes each problem in a real cluster, and waits for the corresponding alert. An empty cause means
// that an earlier step has already caused the problem.
func TestAlertsFire(t *testing.T) {
	c := startMembers(t, "--quota-backend-bytes=4000000")
	m1, m2, m3 := c.Member("m1"), c.Member("m2"), c.Member("m3")
	p := startPrometheus(t, c.Endpoints())
	p.await("sum(etcd_server_has_leader) == 3")
	p.await(`absent(ALERTS{alertname!="EtcdSlowDisk"})`) // the disk of this machine may be slow
	fires := func(name string, cause func()) {
		p.awaitAfter(cause, `ALERTS{alertstate="firing",alertname="`+name+`"}`)
	}
	// A cause is repeated until its alert fires, so it may fail.
	try := func(command ...string) { _, _, _ = runOnce(command) }
	all := "--endpoints=" + strings.Join(c.Endpoints(), ",")

	transfers := 0
	fires("EtcdLeaderChanges", func() {
		transfers++
		try("etcdctl", all, "move-leader", c.Members()[transfers%3].ID.String())
	})

	secure := "https://" + unusedAddress(t)
	m1.Stop()
	m1.Further = []string{"--auto-tls", "--listen-client-urls", m1.ClientURL + "," + secure}
	require.NoError(t, m1.Start())
	fires("EtcdHandshakesRejected", func() { try("curl", secure) })

	const delaySyncs = "--inject=fdatasync:delay_enter=200ms"
	slow := testenv.Command(t.Context(), "strace", "-f", "-p", fmt.Sprint(m3.PID()), delaySyncs)
	require.NoError(t, slow.Start())
	fires("EtcdSlowDisk", func() { try("etcdctl", all, "put", "key", "value") })
	fires("EtcdMemberDown", m3.Kill)
	_ = slow.Wait() // it ends with m3
	fires("EtcdNoMajority", m2.Kill)
	fires("EtcdNoLeader", func() {})

	// Without a majority, the puts of these 600 clients pile up, and then time out.
	stop := keepPutting(t, []string{m1.ClientURL}, 600)
	fires("EtcdOverloaded", func() {})
	fires("EtcdProposalsFail", func() {})
	stop()
	require.NoError(t, m2.Start())
	require.NoError(t, m3.Start())

	fires("EtcdDatabaseFull", func() { try("etcdctl", all, "put", "large", strings.Repeat("x", 100_000)) })
	fires("EtcdDatabaseFilling", func() {})
	fires("EtcdCorrupt", func() {
		try("curl", m1.ClientURL+"/v3/maintenance/alarm", "-d", `{"action":"ACTIVATE","alarm":"CORRUPT"}`)
	})

	// Every metric that the rules mention must exist.
	for _, metric := range findIn(t, "alerts.yml", `\b((?:inside)?etcd_\w+)`) {
		p.await(metric)
	}
}

func startMembers(t *testing.T, flags ...string) *localcluster.Cluster {
	etcd := []string{filepath.Join(staticPrograms(t), "etcd")}
	c, err := localcluster.Start(localcluster.Config{
		Dir:      t.TempDir(),
		Commands: [][]string{etcd, etcd, etcd},
		Flags:    flags,
	})
	require.NoError(t, err)
	t.Cleanup(c.Close)
	return c
}

// keepPutting writes until stop is called, or the test ends.
func keepPutting(t *testing.T, endpoints []string, writers int) (stop func()) {
	client, err := clientv3.New(clientv3.Config{Endpoints: endpoints})
	require.NoError(t, err)
	ctx, stop := context.WithCancel(t.Context())
	var all sync.WaitGroup
	for range writers {
		all.Go(func() {
			for ctx.Err() == nil {
				_, _ = client.Put(ctx, "key", "value") // fails during the faults
			}
		})
	}
	t.Cleanup(func() { all.Wait(); _ = client.Close() })
	return stop
}

type prometheus struct {
	t       *testing.T
	address string
}

// startPrometheus uses prometheus.yml and alerts.yml with other targets, short intervals, and without "for".
func startPrometheus(t *testing.T, members []string) prometheus {
	dir, p := t.TempDir(), prometheus{t, unusedAddress(t)}
	changes := []string{"5s", "500ms"}
	for i, member := range members {
		changes = append(changes, fmt.Sprintf("etcd%d:2381", i+1), strings.TrimPrefix(member, "http://"))
	}
	config := strings.NewReplacer(changes...).Replace(textOf(t, "prometheus.yml"))
	rules := regexp.MustCompile(`for: \w+`).ReplaceAllString(textOf(t, "alerts.yml"), "")
	require.NoError(t, os.WriteFile(dir+"/prometheus.yml", []byte(config), 0o600))
	require.NoError(t, os.WriteFile(dir+"/alerts.yml", []byte(rules), 0o600))
	runInBackground(t, "prometheus", "--config.file", dir+"/prometheus.yml",
		"--storage.tsdb.path", dir, "--web.listen-address", p.address, "--log.level", "error")
	return p
}

// await waits until a query has a result.
func (p prometheus) await(query string) { p.awaitAfter(func() {}, query) }

func (p prometheus) awaitAfter(cause func(), query string) {
	var answer struct{ Data struct{ Result []any } }
	require.EventuallyWithT(p.t, func(c *assert.CollectT) {
		cause()
		response, err := http.PostForm("http://"+p.address+"/api/v1/query", url.Values{"query": {query}})
		require.NoError(c, err)
		defer response.Body.Close()
		require.NoError(c, json.NewDecoder(response.Body).Decode(&answer))
		require.NotEmpty(c, answer.Data.Result)
	}, 2*time.Minute, 200*time.Millisecond, query)
	p.t.Logf("%d series: %s", len(answer.Data.Result), query)
}

func unusedAddress(t *testing.T) string {
	address, err := loopback.FreeAddr()
	require.NoError(t, err)
	return address
}
