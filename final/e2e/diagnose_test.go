package e2e

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch01-intro/support/testenv/testcert"
	"insideetcd/final/cmd/etcdctl/diagnose"
	"insideetcd/final/localcluster"
)

// runDiagnose runs `etcdctl diagnose`, checks its exit status and returns the steps that failed.
func runDiagnose(t *testing.T, args ...string) (failed []diagnose.Finding) {
	t.Helper()
	ctl, err := buildOurCtl()
	require.NoError(t, err)
	flags := []string{"diagnose", "-w", "json", "--command-timeout", "2s", "--dial-timeout", "1s"}
	cmd := testenv.Command(t.Context(), ctl, append(flags, args...)...)
	out, err := cmd.Output()
	if exit := (*exec.ExitError)(nil); err != nil && !errors.As(err, &exit) {
		require.NoError(t, err)
	}
	var report diagnose.Report
	require.NoError(t, json.Unmarshal(out, &report), "%s", out)
	require.NotEmpty(t, report)
	for _, f := range report {
		if f.Outcome == diagnose.Failed {
			failed = append(failed, f)
		}
	}
	require.Equal(t, len(failed) > 0, err != nil, "the exit status, %v, of\n%s", err, out)
	return failed
}

// requireFailure checks that exactly one step has failed, with the given observation and advice.
func requireFailure(t *testing.T, failed []diagnose.Finding, step, seen, advice string) {
	t.Helper()
	require.Len(t, failed, 1)
	require.Equal(t, step, failed[0].Step, "%+v", failed[0])
	require.Contains(t, failed[0].Seen, seen)
	require.Contains(t, failed[0].Advice, advice)
}

// bothServers runs a test on each server.
func bothServers(t *testing.T, test func(t *testing.T, binary string)) {
	for side, binary := range bothSides(t).Etcd {
		t.Run(Side(side).String(), func(t *testing.T) {
			t.Parallel()
			test(t, binary)
		})
	}
}

// For each failure of a single member, "etcdctl diagnose" must name the step that fails, say what it saw, and give
// advice. For a healthy member it must report no failure.
func TestDiagnoseOneMember(t *testing.T) {
	bothServers(t, func(t *testing.T, binary string) {
		s, err := NewServer(binary, t.TempDir(), Options{Flags: []string{"--quota-backend-bytes", "200000"}})
		require.NoError(t, err)
		defer s.Close()
		require.NoError(t, s.Start())
		web := httptest.NewServer(http.NotFoundHandler())
		defer web.Close()
		ctl := func(args ...string) error {
			binary, _ := buildOurCtl()
			return testenv.Command(t.Context(), binary, append([]string{"--endpoints", s.ClientAddr}, args...)...).Run()
		}
		at := func(endpoint string, more ...string) []diagnose.Finding {
			return runDiagnose(t, append([]string{"--endpoints", endpoint}, more...)...)
		}

		require.Empty(t, at(s.ClientAddr))
		requireFailure(t, at(FreeAddr()), "TCP", "refused", "start the member")
		requireFailure(t, at(web.URL), "HTTP/2", "a web server", "--listen-client-urls")
		requireFailure(t, at("https://"+s.ClientAddr), "TLS", "does not speak TLS", "--endpoints=http://"+s.ClientAddr)
		peerStep := "HTTP/2"
		if binary == reference(t) {
			peerStep = "member" // Debian's etcd also serves clients on its peer port.
		}
		requireFailure(t, at(s.PeerAddr), peerStep, "peer port", "--endpoints=http://"+s.ClientAddr)

		// Put values until the quota is exceeded.
		for ctl("put", "k", strings.Repeat("v", 20_000)) == nil {
		}
		full := at(s.ClientAddr)
		requireFailure(t, full, "alarms", "NOSPACE", "etcdctl compaction ")
		for command := range strings.SplitSeq(full[0].Advice, " && ") {
			require.NoError(t, ctl(strings.Fields(command)[1:]...), "the advice %q", command)
		}
		require.Empty(t, at(s.ClientAddr), "following the advice clears the failure")

		for _, command := range []string{"user add root:pw", "user grant-role root root", "auth enable"} {
			require.NoError(t, ctl(strings.Fields(command)...), command)
		}
		requireFailure(t, at(s.ClientAddr), "sign-in", "user name is empty", "--user")
		requireFailure(t, at(s.ClientAddr, "--user", "root:guess"),
			"sign-in", "authentication failed", "etcdctl user passwd")
		require.Empty(t, at(s.ClientAddr, "--user", "root:pw"))

		require.NoError(t, s.Pause())
		requireFailure(t, at(s.ClientAddr), "HTTP/2", "no answer", "kill -CONT")
		require.NoError(t, s.Resume())
		require.Empty(t, at(s.ClientAddr, "--user", "root:pw"))
	})
}

// Diagnose must name the failing step and give advice if the client uses no TLS, trusts another CA or has no
// certificate. It must do the same if the server's certificate has expired or is for another address.
func TestDiagnoseTLS(t *testing.T) {
	bothServers(t, func(t *testing.T, binary string) {
		ca, other := testcert.NewCA(t, "ours"), testcert.NewCA(t, "other")
		serve := func(name testcert.Name) string {
			cert, key := ca.Issue(t, name)
			address := FreeAddr()
			s, err := NewServer(binary, t.TempDir(), Options{Flags: []string{
				"--listen-client-urls", "https://" + address, "--advertise-client-urls", "https://" + address,
				"--client-cert-auth", "--trusted-ca-file", ca.File, "--cert-file", cert, "--key-file", key}})
			require.NoError(t, err)
			t.Cleanup(s.Close)
			require.NoError(t, s.Launch())
			return "https://" + address
		}
		good := serve(testcert.Name{CN: "m1"})
		expired := serve(testcert.Name{CN: "old", Until: time.Now().Add(-time.Minute)})
		elsewhere := serve(testcert.Name{CN: "m2", IPs: []string{"10.1.2.3"}})
		cert, key := ca.Issue(t, testcert.Name{CN: "operator"})
		mine := []string{"--cacert", ca.File, "--cert", cert, "--key", key}
		at := func(endpoint string, more ...string) []diagnose.Finding {
			return runDiagnose(t, append([]string{"--endpoints", endpoint}, more...)...)
		}
		listens := func(endpoint string) {
			pastTCP := func() bool { return at(endpoint, mine...)[0].Step != "TCP" }
			require.Eventually(t, pastTCP, readyTimeout, pollInterval)
		}
		require.Eventually(t, func() bool { return len(at(good, mine...)) == 0 }, readyTimeout, pollInterval)
		listens(expired)
		listens(elsewhere)

		requireFailure(t, at(strings.Replace(good, "https", "http", 1)), "HTTP/2", "wants TLS", "--endpoints="+good)
		requireFailure(t, at(good, "--cacert", other.File), "TLS", "unknown authority", "--cacert")
		requireFailure(t, at(good, "--cacert", ca.File), "TLS", "refuses", "--cert=FILE --key=FILE")
		requireFailure(t, at(expired, mine...), "TLS", "expired", "--cert-file")
		requireFailure(t, at(elsewhere, mine...), "TLS", "10.1.2.3", "--endpoints")
	})
}

// Two of three members are killed. Diagnose must report that the survivor has no leader, and that the other
// two cannot be reached. After the survivor restarts, diagnose must say that it is waiting for a majority.
func TestDiagnoseALostMajority(t *testing.T) {
	c := startCluster(t, "odo") // m1 and m3 are ours, and m2 is Debian's.
	endpoints := strings.Join(c.Endpoints(), ",")
	require.Empty(t, runDiagnose(t, "--endpoints", endpoints))

	for _, away := range c.Members()[1:] {
		away.Kill()
	}
	alone := c.Members()[0]
	c.eventually("no leader", func() error {
		if s, err := c.status(alone); err != nil || s.Leader != 0 {
			return errors.New("it still has one")
		}
		return nil
	})
	failed := runDiagnose(t, "--endpoints", endpoints)
	require.Len(t, failed, 3)
	require.Equal(t, "leader", failed[0].Step)
	require.Contains(t, failed[0].Advice, "more than half")
	require.Equal(t, "TCP", failed[1].Step)
	require.Equal(t, "TCP", failed[2].Step)
	require.Equal(t, localcluster.Running, alone.State())

	// After a power cut, the first member that is back accepts connections but does not serve them yet.
	alone.Kill()
	require.NoError(t, alone.Start())
	c.eventually("its port is open", func() error {
		failed = runDiagnose(t, "--endpoints", alone.ClientURL)
		if failed[0].Step == "TCP" {
			return errors.New(failed[0].Seen)
		}
		return nil
	})
	requireFailure(t, failed, "HTTP/2", "no answer", "it is waiting for a majority")
}

// A member shows its status only to a user, and signing in needs a majority. When the sign-in fails for that
// reason, diagnose must report the lost majority as the cause.
func TestDiagnoseALostMajorityWithAuthentication(t *testing.T) {
	reference(t)
	t.Parallel()
	c := startCluster(t, "oo", "--bcrypt-cost", "4") // Both members are ours.
	m1 := c.Member("m1")
	c.ctl(m1, "user", "add", "root:pw")
	c.ctl(m1, "user", "add", "al:pw")
	c.ctl(m1, "auth", "enable")
	require.Empty(t, runDiagnose(t, "--endpoints", m1.ClientURL, "--user", "al:pw"))

	c.Member("m2").Kill()
	failed := runDiagnose(t, "--endpoints", m1.ClientURL, "--user", "al:pw")
	requireFailure(t, failed, "quorum", "no majority", "more than half")
}
