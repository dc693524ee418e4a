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
	"insideetcd/final/test/storm"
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
	c := startMembers(t, ours, append(storm.Flags, "--enable-v2")...)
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

// TestAlertsFireAndClear causes each problem in a real cluster of each server, and waits for the corresponding alert.
// It then repairs the problem, and waits until the alert has cleared.
func TestAlertsFireAndClear(t *testing.T) {
	forEachServer(t, func(t *testing.T, s server) {
		c := startMembers(t, s, "--quota-backend-bytes=4000000", "--pre-vote")
		a := alertTest{startPrometheus(t, c.Endpoints()), s, c, map[string]bool{}}
		a.await("sum(etcd_server_has_leader) == 3")
		a.await(`absent(ALERTS{alertname!="EtcdSlowDisk"})`) // the disk of this machine may be slow

		for _, problem := range []func(){
			a.leaderChanges, a.badHandshakes, a.slowDisk, a.lostMembers, a.fullDatabase, a.corruption, a.lostTarget,
		} {
			problem()
		}
		a.clears("EtcdLeaderChanges", nothing) // This takes a minute, which has passed by now.
		for _, name := range alertNames(t) {
			require.True(t, a.tested[name], "%s was not tested", name)
		}

		// Our server must have every metric that the rules mention.
		if s == ours {
			for _, metric := range findIn(t, "alerts.yml", `\b((?:insideetcd|etcd|grpc_server)_\w+)`) {
				a.await(metric)
			}
		}
	})
}

// An alertTest is a cluster that Prometheus monitors.
type alertTest struct {
	prometheus
	server  server
	cluster *localcluster.Cluster
	tested  map[string]bool
}

func (a alertTest) leaderChanges() {
	transfers := 0
	a.fires("EtcdLeaderChanges", func() {
		transfers++
		for _, m := range a.cluster.Members() {
			if m.Leads(a.t.Context()) {
				a.try(m, "move-leader", a.cluster.Members()[transfers%3].ID.String())
			}
		}
	})
}

func (a alertTest) badHandshakes() {
	m1, secure := a.cluster.Member("m1"), "https://"+unusedAddress(a.t)
	m1.Stop()
	m1.Further = []string{"--auto-tls", "--listen-client-urls", m1.ClientURL + "," + secure}
	require.NoError(a.t, m1.Start())
	require.NoError(a.t, m1.Healthy(a.t.Context()))

	const alert = "EtcdHandshakesRejected"
	connect := func() { _, _, _ = runOnce([]string{"curl", secure}) } // curl does not trust the certificate
	if a.server == ours {
		a.fires(alert, connect)
		a.clears(alert, nothing)
		return
	}

	// alerts.yml says that this alert cannot fire on etcd, because no metric counts these connections.
	connect()
	require.NotRegexp(a.t, "(?i)handshake|rejected", outputOf(a.t, "curl", "--fail", m1.ClientURL+"/metrics"))
	a.tested[alert] = true
}

func (a alertTest) slowDisk() {
	const delaySyncs = "--inject=fdatasync:delay_enter=200ms"
	m3 := a.cluster.Member("m3")
	slow := testenv.Command(a.t.Context(), "strace", "-f", "-p", fmt.Sprint(m3.PID()), delaySyncs)
	require.NoError(a.t, slow.Start())
	put := func() { a.try(m3, "put", "key", "value") }
	a.fires("EtcdSlowDisk", put)

	require.NoError(a.t, slow.Process.Signal(os.Interrupt))
	_ = slow.Wait() // it reports the signal
	a.clears("EtcdSlowDisk", put)
}

func (a alertTest) lostMembers() {
	m1, m2, m3 := a.cluster.Member("m1"), a.cluster.Member("m2"), a.cluster.Member("m3")
	a.fires("EtcdMemberDown", m3.Kill)

	// The writes of these clients pile up when the majority is lost, and then time out. etcd does not count a write
	// as pending while there is no leader, so the clients must be writing before that.
	stop := keepWriting(a.t, m1, 600)
	a.await(`sum(grpc_server_handled_total{grpc_method="DeleteRange",grpc_code="OK"}) > 600`)
	a.fires("EtcdNoMajority", m2.Kill)
	a.fires("EtcdNoLeader", nothing)
	a.await(`last_over_time(ALERTS{alertstate="firing",alertname="EtcdOverloaded"}[10m])`)
	a.fires("EtcdProposalsFail", nothing)
	stop()

	require.NoError(a.t, m2.Start())
	require.NoError(a.t, m3.Start())
	for _, name := range []string{"MemberDown", "NoMajority", "NoLeader", "Overloaded", "ProposalsFail"} {
		a.clears("Etcd"+name, nothing)
	}
}

func (a alertTest) fullDatabase() {
	m1 := a.cluster.Member("m1")
	fill := func() { a.try(m1, "put", "large", strings.Repeat("x", 100_000)) }
	a.fires("EtcdDatabaseFull", fill)
	a.fires("EtcdDatabaseFilling", fill)
	a.outlastsTheWrites("EtcdDatabaseFull")

	// The alarm stays active through a restart, which makes 3.7 forget its metric.
	for _, m := range a.cluster.Members() {
		m.Stop()
		require.NoError(a.t, m.Start())
	}
	a.await(`absent(grpc_server_handled_total{grpc_code="ResourceExhausted"} > 0) and on () sum(up) == 3`)
	a.fires("EtcdDatabaseFull", fill)

	const shrink = `$0 compaction --physical $($0 get key -w fields | ` + printRevision + `)
		$0 defrag --cluster && $0 alarm disarm`
	ctl := a.server.program(a.t, "etcdctl") + " --command-timeout=1m --endpoints=" + m1.ClientURL
	eventuallySucceeds(a.t, []string{"sh", "-c", shrink, ctl})
	put := func() { a.try(m1, "put", "key", "value") }
	a.clears("EtcdDatabaseFull", put)
	a.clears("EtcdDatabaseFilling", put)
}

func (a alertTest) corruption() {
	// The periodic check raises the alarm again each time that it runs.
	m1 := a.cluster.Member("m1")
	const raise = `{"action":"ACTIVATE","alarm":"CORRUPT"}`
	for range 2 {
		eventuallySucceeds(a.t, []string{"curl", "--fail", m1.ClientURL + "/v3/maintenance/alarm", "-d", raise})
	}
	put := func() { a.try(m1, "put", "key", "value") }
	a.fires("EtcdCorrupt", put)
	a.outlastsTheWrites("EtcdCorrupt")

	a.fires("EtcdCorrupt", put)
	eventuallySucceeds(a.t, []string{a.server.program(a.t, "etcdctl"), "--endpoints", m1.ClientURL, "alarm", "disarm"})
	a.clears("EtcdCorrupt", put)
}

// outlastsTheWrites checks what alerts.yml says about an alarm that is active while no client writes. Its alert keeps
// firing on our server, and clears on etcd.
func (a alertTest) outlastsTheWrites(name string) {
	a.await(`sum(rate(grpc_server_handled_total{grpc_code=~"ResourceExhausted|DataLoss"}[12s])) == 0`)
	if a.server == ours {
		a.fires(name, nothing)
	} else {
		a.clears(name, nothing)
	}
}

func (a alertTest) lostTarget() {
	a.scrape(a.cluster.Endpoints()[:2])
	a.reload()
	a.fires("EtcdNotScraped", nothing)
	a.scrape(a.cluster.Endpoints())
	a.reload()
	a.clears("EtcdNotScraped", nothing)
}

// fires repeats cause until the alert fires.
func (a alertTest) fires(name string, cause func()) {
	a.t.Helper()
	a.awaitAfter(cause, `ALERTS{alertstate="firing",alertname="`+name+`"}`)
}

// clears repeats activity until the alert no longer fires.
func (a alertTest) clears(name string, activity func()) {
	a.t.Helper()
	a.awaitAfter(activity, `absent(ALERTS{alertname="`+name+`"})`)
	a.tested[name] = true
}

func nothing() {}

// try runs the server's own etcdctl against a member. The command may fail, because the caller repeats it.
func (a alertTest) try(m *localcluster.Member, args ...string) {
	_, _, _ = runOnce(append([]string{a.server.program(a.t, "etcdctl"), "--endpoints", m.ClientURL}, args...))
}

// startMembers starts three members. If the test fails, it shows their logs.
func startMembers(t *testing.T, s server, flags ...string) *localcluster.Cluster {
	log, err := os.Create(filepath.Join(t.TempDir(), "members.log"))
	require.NoError(t, err)
	t.Cleanup(func() {
		log.Close()
		if t.Failed() {
			// Each member gets its own tail, because the others fill the log with complaints about one that has exited.
			const tails = `for m in m1 m2 m3; do grep "^$m " "$0" | tail -n 70; done`
			t.Logf("the members' logs:\n%s", outputOf(t, "sh", "-c", tails, log.Name()))
		}
	})

	etcd := []string{s.program(t, "etcd")}
	c, err := localcluster.Start(localcluster.Config{
		Dir:      t.TempDir(),
		Commands: [][]string{etcd, etcd, etcd},
		Flags:    flags,
		Output:   func(member, line string) { fmt.Fprintln(log, member, line) },
	})
	require.NoError(t, err)
	t.Cleanup(c.Close)
	return c
}

// keepWriting writes until stop is called, or the test ends. It deletes a key that does not exist, so that the
// database does not grow.
func keepWriting(t *testing.T, m *localcluster.Member, writers int) (stop func()) {
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{m.ClientURL}})
	require.NoError(t, err)
	ctx, stop := context.WithCancel(t.Context())
	var all sync.WaitGroup
	for range writers {
		all.Go(func() {
			for ctx.Err() == nil {
				_, _ = client.Delete(ctx, "absent") // fails during the faults
			}
		})
	}
	t.Cleanup(func() { all.Wait(); _ = client.Close() })
	return stop
}

type prometheus struct {
	t       *testing.T
	address string
	dir     string
}

// startPrometheus uses prometheus.yml and alerts.yml with other targets, short intervals, and without "for".
func startPrometheus(t *testing.T, members []string) prometheus {
	p := prometheus{t, unusedAddress(t), t.TempDir()}
	p.scrape(members)
	rules := regexp.MustCompile(`for: \w+`).ReplaceAllString(textOf(t, "alerts.yml"), "")
	rules = strings.NewReplacer("[5m]", "[10s]", "[15m]", "[1m]").Replace(rules)
	require.NoError(t, os.WriteFile(p.dir+"/alerts.yml", []byte(rules), 0o600))
	runInBackground(t, "prometheus", "--config.file", p.dir+"/prometheus.yml", "--web.enable-lifecycle",
		"--storage.tsdb.path", p.dir, "--web.listen-address", p.address, "--log.level", "error")
	return p
}

// scrape writes the configuration, with these members as its targets.
func (p prometheus) scrape(members []string) {
	targets, err := json.Marshal(members)
	require.NoError(p.t, err)
	config := regexp.MustCompile(`\["etcd1.*`).ReplaceAllString(textOf(p.t, "prometheus.yml"), string(targets))
	config = strings.NewReplacer("5s", "1s", "http://", "").Replace(config)
	require.NoError(p.t, os.WriteFile(p.dir+"/prometheus.yml", []byte(config), 0o600))
}

// reload makes Prometheus read its configuration again.
func (p prometheus) reload() { outputOf(p.t, "curl", "--fail", "-X", "POST", p.address+"/-/reload") }

// await waits until a query has a result.
func (p prometheus) await(query string) {
	p.t.Helper()
	p.awaitAfter(nothing, query)
}

func (p prometheus) awaitAfter(cause func(), query string) {
	p.t.Helper()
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
