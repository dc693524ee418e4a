package embed

import (
	"fmt"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"insideetcd/ch01-intro/support/memnet"

	"github.com/stretchr/testify/require"
)

func TestDefaultsMatchEtcd34(t *testing.T) {
	c := NewConfig()
	require.NoError(t, c.Validate())
	require.Equal(t, "default.etcd", c.dataDir())
	require.Equal(t, "default=http://localhost:2380", c.initialCluster())
	c.Name = "m1"
	require.Equal(t, "m1.etcd", c.dataDir())
	require.Equal(t, "m1=http://localhost:2380", c.initialCluster())
	require.EqualValues(t, 100_000, c.SnapshotCount)
	require.EqualValues(t, 1_572_864, c.MaxRequestBytes)
	require.EqualValues(t, 128, c.MaxTxnOps)
	require.NoError(t, c.Validate())
}

// ParseURLs returns the URLs of a comma-separated list, sorted and without duplicates. One invalid URL makes the
// whole list an error.
func TestParseURLs(t *testing.T) {
	for _, c := range []struct {
		name, in string
		want     []string
		err      string
	}{
		{"one", "http://127.0.0.1:2379", []string{"http://127.0.0.1:2379"}, ""},
		{"sorted, blanks dropped", "http://b:1, http://a:2", []string{"http://a:2", "http://b:1"}, ""},
		{"named twice", "http://a:1,http://b:1,http://a:1", []string{"http://a:1", "http://b:1"}, ""},
		{"a socket file", "unix:///tmp/x.sock", []string{"unix:///tmp/x.sock"}, ""},
		{"IPv6", "http://[::1]:2379", []string{"http://[::1]:2379"}, ""},
		{"nothing", "", nil, "no URL is given"},
		{"no scheme", "bogus", nil, "URL scheme must be http, https, unix, or unixs: bogus"},
		{"another scheme", "ftp://127.0.0.1:1", nil, "URL scheme must be http, https, unix, or unixs: ftp://127.0.0.1:1"},
		{"no port", "http://127.0.0.1", nil, `URL address does not have the form "host:port": http://127.0.0.1`},
		{"a path", "http://127.0.0.1:1/x", nil, "URL must not contain a path: http://127.0.0.1:1/x"},
		{"a bad one among good ones", "http://a:1,x", nil, "URL scheme must be http, https, unix, or unixs: x"},
		{"no file", "unix://", nil, "URL names no socket file: unix://"},
		{"not a URL at all", "http://[::1:2379", nil, "']'"},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, err := ParseURLs(c.in)
			if c.err != "" {
				require.ErrorContains(t, err, c.err)
				return
			}
			require.NoError(t, err)
			require.Equal(t, c.want, urlStrings(got))
		})
	}
}

// Each case makes one mistake in the default configuration. The error must be a single line that describes it.
func TestValidateNamesTheMistake(t *testing.T) {
	for _, c := range []struct {
		name    string
		mistake func(*Config)
		want    string
	}{
		{"an incomplete version", func(c *Config) { c.EmulatedEtcdVersion = "3.6" },
			`--emulated-etcd-version: version "3.6": want`},
		{"no advertised URL", func(c *Config) { c.AdvertiseClientUrls = nil },
			"--advertise-client-urls: no URL is given"},
		{"listening on a name", func(c *Config) { c.ListenPeerUrls = mustURLs("http://foo:2380") },
			"--listen-peer-urls: expected IP in URL for binding (http://foo:2380)"},
		{"listening without a host", func(c *Config) { c.ListenClientUrls = mustURLs("http://:2379") },
			"--listen-client-urls: the host is missing in http://:2379"},
		{"metrics without a host", func(c *Config) { c.ListenMetricsUrls = mustURLs("http://:2381") },
			"--listen-metrics-urls: the host is missing in http://:2381"},
		{"a client URL without a host", func(c *Config) { c.AdvertiseClientUrls = mustURLs("http://a:1,https://:2379") },
			"--advertise-client-urls: the host is missing in https://:2379"},
		{"a peer URL without a host", func(c *Config) { c.AdvertisePeerUrls = mustURLs("http://:2380") },
			"--initial-advertise-peer-urls: the host is missing in http://:2380"},
		{"a socket file as the advertised peer URL", func(c *Config) { c.AdvertisePeerUrls = mustURLs("unix:///tmp/x") },
			`--initial-advertise-peer-urls: URL address does not have the form "host:port": unix:///tmp/x`},
		{"a socket file in the initial cluster", func(c *Config) { c.InitialCluster = "default=unix:///tmp/x" },
			`member "default": URL address does not have the form "host:port": unix:///tmp/x`},
		{"no certificate", func(c *Config) { c.ListenClientUrls = mustURLs("https://127.0.0.1:2379") },
			"--listen-client-urls: https://127.0.0.1:2379 needs a certificate: give --cert-file and --key-file, or --auto-tls"},
		{"no certificate for peers", func(c *Config) {
			c.ListenPeerUrls, c.ClientAutoTLS = mustURLs("https://127.0.0.1:2380"), true
		},
			"--listen-peer-urls: https://127.0.0.1:2380 needs a certificate: give --peer-cert-file and --peer-key-file, or --peer-auto-tls"},
		{"a key without a certificate", func(c *Config) { c.ClientTLSInfo.KeyFile = "k" },
			`--cert-file and --key-file must be set together: got "" and "k"`},
		{"two names allowed", func(c *Config) { c.PeerTLSInfo.AllowedCN, c.PeerTLSInfo.AllowedHostname = "a", "b" },
			"cannot be used together"},
		{"certificates without TLS", func(c *Config) { c.PeerTLSInfo.ClientCertAuth = true },
			"--peer-client-cert-auth has no effect without TLS: remove it, or begin --listen-peer-urls with https"},
		{"a name without TLS", func(c *Config) { c.ClientTLSInfo.AllowedHostname = "a" },
			"--client-cert-allowed-hostname has no effect without TLS"},
		{"a revocation list without a CA", func(c *Config) {
			c.ListenClientUrls, c.ClientAutoTLS, c.ClientTLSInfo.CRLFile = mustURLs("https://127.0.0.1:2379"), true, "r"
		}, "--client-crl-file has no effect without a CA: remove it, or give --trusted-ca-file"},
		{"a check of self-signed peers", func(c *Config) {
			c.ListenPeerUrls, c.PeerAutoTLS, c.PeerTLSInfo.ClientCertAuth = mustURLs("https://127.0.0.1:2380"), true, true
		}, "--peer-auto-tls cannot be used with"},
		{"a CA for self-signed peers, on http", func(c *Config) { c.PeerAutoTLS, c.PeerTLSInfo.TrustedCAFile = true, "a" },
			"--peer-auto-tls cannot be used with"},
		{"a name for self-signed peers", func(c *Config) { c.PeerAutoTLS, c.PeerTLSInfo.AllowedCN = true, "a" },
			"--peer-auto-tls cannot be used with"},
		{"cipher suite", func(c *Config) { c.CipherSuites = []string{"ROT13"} },
			`--cipher-suites: unexpected TLS cipher suite "ROT13"`},
		{"a validity of zero years", func(c *Config) { c.SelfSignedCertValidity, c.PeerAutoTLS = 0, true },
			"--self-signed-cert-validity must be at least one year"},
		{"no tick", func(c *Config) { c.TickMs = 0 }, "--heartbeat-interval must be >0 (set to 0ms)"},
		{"no election", func(c *Config) { c.ElectionMs = 0 }, "--election-timeout must be >0 (set to 0ms)"},
		{"election too close to heartbeat", func(c *Config) { c.ElectionMs = 499 },
			"--election-timeout[499ms] should be at least as 5 times as --heartbeat-interval[100ms]"},
		{"election too long", func(c *Config) { c.ElectionMs = 50_001 },
			"--election-timeout[50001ms] is too long, and should be set less than 50000ms"},
		{"no ops", func(c *Config) { c.MaxTxnOps = 0 }, "--max-txn-ops must be >0"},
		{"no bytes", func(c *Config) { c.MaxRequestBytes = 0 }, "--max-request-bytes must be >0"},
		{"freelist", func(c *Config) { c.BackendFreelistType = "tree" },
			`--backend-bbolt-freelist-type "tree" is neither array nor map`},
		{"cluster state", func(c *Config) { c.ClusterState = "old" },
			`--initial-cluster-state "old" is neither new nor existing`},
		{"persistent checkpoints without checkpoints", func(c *Config) {
			c.ExperimentalEnableLeaseCheckpointPersist = true
		}, "setting experimental-enable-lease-checkpoint-persist requires experimental-enable-lease-checkpoint"},
		{"cluster without URL", func(c *Config) { c.InitialCluster = "default=" },
			`member "default": URL scheme must be http, https, unix, or unixs:`},
	} {
		t.Run(c.name, func(t *testing.T) {
			cfg := NewConfig()
			c.mistake(cfg)
			err := cfg.Validate()
			require.ErrorContains(t, err, c.want)
			require.NotContains(t, err.Error(), "\n")
		})
	}
}

func TestAdvertisedPeerURLsMustMatchTheInitialCluster(t *testing.T) {
	c := NewConfig()
	require.NoError(t, checkNewMember(t, c))
	c.AdvertisePeerUrls = mustURLs("http://localhost:1111")
	require.EqualError(t, checkNewMember(t, c), "--initial-cluster has default=http://localhost:2380 but --initial-advertise-peer-urls has http://localhost:1111: both must name the same URLs for this member")
	c.AdvertisePeerUrls = mustURLs("http://127.0.0.1:2380")
	require.NoError(t, checkNewMember(t, c), "the same address by another name")
	c.InitialCluster = "default=http://m..invalid:2380" // This lookup fails without a DNS query.
	require.ErrorContains(t, checkNewMember(t, c), "lookup m..invalid")
	c.InitialCluster = "default=http://b:1,default=http://a:1"
	c.AdvertisePeerUrls = mustURLs("http://a:1,http://b:1")
	require.NoError(t, checkNewMember(t, c))
}

// A member that joins gets its peer URLs from the cluster, so it does not need --initial-advertise-peer-urls.
func TestAJoiningMemberNeedNotAdvertiseItsPeerURLs(t *testing.T) {
	c := NewConfig()
	c.ClusterState = ClusterStateFlagExisting
	c.InitialCluster = "old=http://127.0.0.1:1,default=http://127.0.0.1:2"
	require.NoError(t, checkNewMember(t, c))
}

// Settings in Config must reach the member's configuration, which serverConfig builds. The test also checks two
// defaults: the interval of progress notifications, and InitialElectionTickAdvance.
func TestSettingsReachTheMember(t *testing.T) {
	c := NewConfig()
	require.Equal(t, 10*time.Minute, c.WatchProgressNotifyInterval)
	c.ExperimentalEnableLeaseCheckpoint, c.ExperimentalEnableLeaseCheckpointPersist = true, true
	c.WarningApplyDuration = time.Minute
	require.NoError(t, c.Validate())
	member := c.serverConfig(nil)
	require.True(t, member.EnableLeaseCheckpoint)
	require.True(t, member.LeaseCheckpointPersist)
	require.Equal(t, time.Minute, member.WarningApplyDuration)
	require.True(t, member.InitialElectionTickAdvance)
}

// A port that is listed with both http and https is opened only once. Port 0 is an exception, because it
// stands for a different port each time.
//
// Each case lists the expected URLs to listen on, and then the addresses that serve both schemes.
func TestAPortWithBothSchemesIsOpenedOnce(t *testing.T) {
	for given, want := range map[string]struct {
		once  string
		mixed map[string]bool
	}{
		"http://127.0.0.1:1,https://127.0.0.1:1": {
			"http://127.0.0.1:1", map[string]bool{"127.0.0.1:1": true},
		},
		"http://127.0.0.1:1,https://127.0.0.1:2": {
			"http://127.0.0.1:1,https://127.0.0.1:2", map[string]bool{},
		},
		"http://127.0.0.1:0,https://127.0.0.1:0": {
			"http://127.0.0.1:0,https://127.0.0.1:0", map[string]bool{},
		},
		"http://127.0.0.1:1,https://127.0.0.1:1,http://127.0.0.2:1": {
			"http://127.0.0.1:1,http://127.0.0.2:1", map[string]bool{"127.0.0.1:1": true},
		},
	} {
		once, mixed := ports(mustURLs(given))
		require.ElementsMatch(t, urlStrings(mustURLs(want.once)), urlStrings(once), given)
		require.Equal(t, want.mixed, mixed, given)
	}
}

// When etcdctl 3.4 adds a member, it prints an initial cluster in which members that have never started
// have no name.
func TestEachUnnamedMemberCountsSeparately(t *testing.T) {
	members, err := ParseInitialCluster("a=http://127.0.0.1:1,=http://127.0.0.1:2,=http://127.0.0.1:3")
	require.NoError(t, err)
	require.Len(t, members, 3)
	for name, urls := range members {
		require.Len(t, urls, 1, name)
	}
}

func TestAnEntryOfTheInitialClusterNeedsAName(t *testing.T) {
	for form, entry := range map[string]string{
		"http://a:1":              "http://a:1",
		"a=http://a:1,http://b:1": "http://b:1",
		"a:1":                     "a:1",
		"a":                       "a",
	} {
		_, err := ParseInitialCluster(form)
		require.ErrorContains(t, err, fmt.Sprintf("each entry must be NAME=URL, but one is %q", entry))
	}
}

// Templates often write a comma after every member, including the last.
func TestEmptyEntriesInTheInitialClusterAreIgnored(t *testing.T) {
	for _, form := range []string{"a=http://a:1,", ",a=http://a:1", "a=http://a:1,,\r\n"} {
		members, err := ParseInitialCluster(form)
		require.NoError(t, err, form)
		require.Equal(t, map[string][]string{"a": {"http://a:1"}}, members, form)
	}
}

// As in etcd, a member that has a name but no initial cluster starts alone, at its advertised URL. If the
// list is empty, it does not start, because it was probably meant to have peers.
func TestTheDefaultInitialClusterFollowsTheName(t *testing.T) {
	c := NewConfig()
	c.Name, c.AdvertisePeerUrls = "a", mustURLs("http://127.0.0.2:2380")
	require.NoError(t, checkNewMember(t, c))
	require.Equal(t, "a=http://127.0.0.2:2380", c.initialCluster())

	c.InitialCluster = ""
	require.ErrorContains(t, checkNewMember(t, c), `couldn't find local name "a"`)
}

func checkNewMember(t *testing.T, c *Config) error {
	peers, err := ParseInitialCluster(c.initialCluster())
	require.NoError(t, err)
	return c.checkNewMember(peers)
}

func TestTheLogLevelCanBeSetByName(t *testing.T) {
	c := NewConfig()
	c.LogLevel = "error"
	require.NoError(t, c.Validate())
	require.True(t, c.logger().Enabled(t.Context(), slog.LevelError))
	require.False(t, c.logger().Enabled(t.Context(), slog.LevelWarn))

	c.LogLevel = "loud"
	require.ErrorContains(t, c.Validate(), "loud")
}

// With a round trip of 300 ms, a TLS handshake alone is silent for longer than a client may be.
func TestAPeerHasTimeForItsHandshake(t *testing.T) {
	c := NewConfig()
	c.TickMs, c.ElectionMs = 300, 3000
	synctest.Test(t, func(t *testing.T) {
		all, err := newLimiters(c)
		require.NoError(t, err)
		network := memnet.New()
		inner, err := network.Host("leader").Listen("leader:2380")
		require.NoError(t, err)
		port := all.peers.Listener(inner)
		defer port.Close()

		// The port fills up with silent connections, and the next one has to wait until it may replace one.
		began := time.Now()
		for time.Since(began) == 0 {
			_, err := network.Host("follower").DialContext(t.Context(), "tcp", "leader:2380")
			require.NoError(t, err)
			_, err = port.Accept()
			require.NoError(t, err)
		}
		require.Greater(t, time.Since(began), 3*time.Second)
	})
}
