package e2e

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch01-intro/support/testenv/testcert"
)

// ourCtl runs our etcdctl against an endpoint, and returns its standard output and standard error.
func ourCtl(t *testing.T, endpoint string, args ...string) (string, error) {
	t.Helper()
	program, err := buildOurCtl()
	require.NoError(t, err)
	out, err := testenv.Command(t.Context(), program, append(args, "--endpoints", endpoint)...).CombinedOutput()
	return string(out), err
}

// awaitHint repeats a read until it fails with a hint that matches the pattern. One try is not enough,
// because the server may still be starting, and on a busy machine the read may time out before the client
// has learned the reason.
func awaitHint(t *testing.T, pattern, endpoint string, flags ...string) {
	t.Helper()
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		out, err := ourCtl(t, endpoint, append([]string{"get", "k", "--command-timeout", "300ms"}, flags...)...)
		assert.Error(c, err)
		assert.Regexp(c, "hint: .*"+pattern, out)
	}, readyTimeout, pollInterval)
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

// After each failure of a single member, the hint must say what went wrong and how to fix it.
func TestHintsAboutOneMember(t *testing.T) {
	bothServers(t, func(t *testing.T, binary string) {
		s, err := NewServer(binary, t.TempDir(), Options{Flags: []string{"--quota-backend-bytes", "200000"}})
		require.NoError(t, err)
		defer s.Close()
		require.NoError(t, s.Start())
		web := httptest.NewServer(http.NotFoundHandler())
		defer web.Close()
		ctl := func(command string) string {
			out, err := ourCtl(t, s.ClientAddr, strings.Fields(command)...)
			require.NoError(t, err, "etcdctl %s: %s", command, out)
			return out
		}

		awaitHint(t, "TCP: .*refused → start the member", FreeAddr())
		awaitHint(t, "HTTP/2: .*a web server.* → use the client port", web.URL)
		awaitHint(t, "TLS: .*does not speak TLS.* → .*--endpoints=http://", "https://"+s.ClientAddr)

		// Put values until the quota is exceeded, and then follow the advice.
		for err == nil {
			_, err = ourCtl(t, s.ClientAddr, "put", "k", strings.Repeat("v", 20_000))
		}
		advice := regexp.MustCompile("etcdctl compaction .*").FindString(ctl("endpoint status"))
		require.NotEmpty(t, advice)
		for command := range strings.SplitSeq(advice, "; ") {
			ctl(strings.TrimPrefix(command, "etcdctl "))
		}
		require.NotContains(t, ctl("endpoint health"), "hint: ")

		ctl("user add root:pw")
		ctl("user grant-role root root")
		ctl("auth enable")
		awaitHint(t, "authentication is on: --user", s.ClientAddr)
		awaitHint(t, "etcdctl user passwd", s.ClientAddr, "--user", "root:guess")

		require.NoError(t, s.Pause())
		awaitHint(t, "HTTP/2: no answer.*kill -CONT", s.ClientAddr)
		require.NoError(t, s.Resume())
	})
}

// A hint must explain the failure if the client uses no TLS, trusts another CA or has no certificate, and
// if the server's certificate has expired or is for another address.
func TestHintsAboutTLS(t *testing.T) {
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

		awaitHint(t, "requires TLS → .*--endpoints=https://", strings.Replace(good, "https", "http", 1))
		awaitHint(t, "TLS: .*unknown authority.* → --cacert", good, "--cacert", other.File)
		awaitHint(t, "TLS: .*refuses.* → .*pass --cert=FILE --key=FILE", good, "--cacert", ca.File)
		awaitHint(t, "TLS: .*expired.* → .*--cert-file", expired, mine...)
		awaitHint(t, "TLS: .*10.1.2.3.* → in --endpoints", elsewhere, mine...)
	})
}

// The hints must point to the lost majority, both while the survivor keeps running and after it has been
// restarted. A restarted member accepts connections, but does not serve them yet.
func TestHintsAboutALostMajority(t *testing.T) {
	c := startCluster(t, "odo") // m1 and m3 are ours, and m2 is Debian's.
	alone := c.Members()[0]
	for _, away := range c.Members()[1:] {
		away.Kill()
	}
	awaitHint(t, "a majority may be down", alone.ClientURL)

	alone.Kill()
	require.NoError(t, alone.Start())
	awaitHint(t, "it is waiting for a majority", alone.ClientURL)
}
