package main

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func file(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "etcd.yaml")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// The file in this test uses the format of etcd 3.4, with some common variations.
func TestAConfigFileReplacesFlagsAndVariables(t *testing.T) {
	path := file(t, `
name: m1
data-dir: /var/lib/etcd
listen-client-urls: http://127.0.0.1:1,https://127.0.0.1:2
listen-peer-urls: ["http://127.0.0.1:3", "https://127.0.0.1:4"]
initial-cluster: m1=http://localhost:2380
initial-advertise-peer-urls:
snapshot-count: 10000
election-timeout: "5000"
grpc-keepalive-min-time: 7000000000
grpc-keepalive-timeout: 8s
pre-vote: yes
experimental-initial-corrupt-check: true
log-outputs: [stdout, stderr]
logger: zap
host-whitelist: a.example
quota-backend-bytes: -1
client-transport-security:
  cert-file: c.pem
  key-file: c.key
  client-cert-auth: true
  trusted-ca-file: ca.pem
peer-transport-security: {cert-file: p.pem, key-file: p.key, auto-tls: false, trusted-ca-file: ca.pem, allowed-cn: member, allowed-hostname: }
typo: 7
nothing:
`)
	for _, given := range []struct{ args, environ []string }{
		{args: []string{"--config-file", path, "--name=other", "--proxy=on"}, environ: []string{"ETCD_MAX_WALS=9"}},
		{environ: []string{"ETCD_CONFIG_FILE=" + path, "ETCD_NAME=other"}},
	} {
		o, err := parse(given.args, given.environ)
		require.NoError(t, err, "other flags and variables must be ignored")
		c := o.cfg
		require.Equal(t, path, o.configFile)
		require.Equal(t, "m1", c.Name, "other flags and variables must be ignored")
		// The default of 5 applies, despite ETCD_MAX_WALS=9.
		require.EqualValues(t, 5, c.MaxWalFiles, "a variable must be ignored even if the file omits that setting")
		require.Equal(t, "/var/lib/etcd", c.Dir)
		require.Len(t, c.ListenClientUrls, 2)
		require.Len(t, c.ListenPeerUrls, 2)
		require.Equal(t, "http://localhost:2380", c.AdvertisePeerUrls[0].String(), "an empty key keeps the default")
		require.EqualValues(t, 10000, c.SnapshotCount)
		require.EqualValues(t, 5000, c.ElectionMs)
		require.Equal(t, 7*time.Second, c.GRPCKeepAliveMinTime, "a plain number means nanoseconds")
		require.Equal(t, 8*time.Second, c.GRPCKeepAliveTimeout)
		require.True(t, c.PreVote)
		require.True(t, c.ExperimentalInitialCorruptCheck)
		require.EqualValues(t, -1, c.QuotaBackendBytes)
		require.Equal(t, []string{"a.example"}, c.HostWhitelist)
		require.Equal(t, []string{"stdout", "stderr"}, o.log.outputs)
		require.True(t, o.log.json())
		require.Equal(t, "c.pem", c.ClientTLSInfo.CertFile)
		require.Equal(t, "ca.pem", c.ClientTLSInfo.TrustedCAFile)
		require.True(t, c.ClientTLSInfo.ClientCertAuth)
		require.Equal(t, "p.key", c.PeerTLSInfo.KeyFile)
		require.Equal(t, "member", c.PeerTLSInfo.AllowedCN)
		require.Len(t, o.warnings, 2)
		require.Contains(t, o.warnings[0], "ignored because of the configuration file")
		require.Equal(t, "the configuration file has unknown keys: typo", o.warnings[1])
	}
}

func TestTheLastOfARepeatedKeyWins(t *testing.T) {
	o, err := parse([]string{"--config-file", file(t, "name: a\nmax-wals: 7\nname: b")}, nil)
	require.NoError(t, err)
	require.Equal(t, "b", o.cfg.Name)
	require.Equal(t, []string{"name in line 1 of the configuration file is overridden by a later line"}, o.warnings)
}

// An invalid configuration file must cause a one-line error that names the problem. An empty file is valid.
func TestInvalidConfigFilesAreRejected(t *testing.T) {
	for text, want := range map[string]string{
		"a: [":                           "yaml: line 1",
		"just words":                     "cannot unmarshal",
		"snapshot-count: x\nmax-wals: y": "integer; snapshot-count in line 1",
		"name: a\nmax-wals: y":           "max-wals in line 2",
		"name: {a: b}":                   "name in line 1: want a value, not a section",
		"peer-transport-security: no":    "peer-transport-security in line 1 must contain keys",
		"discovery: http://a\nproxy: on": "not supported: --discovery (name the members in --initial-cluster), --proxy",
		"heartbeat-interval: 5000":       "--election-timeout[1000ms]", // The timeout must be at least 5 heartbeats.
	} {
		_, err := parse([]string{"--config-file", file(t, text)}, nil)
		require.ErrorContains(t, err, want, text)
		require.NotContains(t, err.Error(), "\n", text)
	}
	o, err := parse([]string{"--config-file", file(t, "")}, nil)
	require.NoError(t, err, "an empty file leaves all defaults")
	require.Equal(t, newOptions().cfg, o.cfg)
}
