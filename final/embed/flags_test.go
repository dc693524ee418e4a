package embed

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch07-server/auth"
)

// An unsupported flag is accepted with its default value, and refused with any other value.
func TestUnsupportedFlagsMayHaveTheirDefaults(t *testing.T) {
	fs := NewConfig().FlagSet()
	for _, f := range unsupported {
		require.NoError(t, fs.Set(f.name, f.value))
	}
	require.NoError(t, RefuseUnsupported(fs, nil))
	for _, f := range unsupported {
		other := map[string]string{"bool": "true", "duration": "1h", "string": "other"}
		require.NoError(t, fs.Set(f.name, other[fs.Lookup(f.name).Value.Type()]))
		require.ErrorContains(t, RefuseUnsupported(fs, nil), "--"+f.name+" ("+f.instead)
	}
}

// The settings in a file reach the configuration, and an unsupported setting is refused under the name of its flag.
func TestConfigFromFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "etcd.yaml")
	require.NoError(t, os.WriteFile(path, []byte("name: m1\ninitial-advertise-peer-urls: http://a:1,http://b:2\nlog-level: warn"), 0o600))
	c, err := ConfigFromFile(path)
	require.NoError(t, err)
	require.Equal(t, "m1=http://a:1,m1=http://b:2", c.InitialClusterFromName(c.Name))

	require.NoError(t, os.WriteFile(path, []byte("discovery-srv: example.com"), 0o600))
	_, err = ConfigFromFile(path)
	require.ErrorContains(t, err, "--discovery-srv")
}

// Our server must start with these unusual values. etcd 3.4 or 3.7 starts with each of them, except where noted.
// Templates produce the empty ones, and operators use zero or a huge number to turn a limit off.
func TestUnusualValuesThatEtcdAcceptsAreAccepted(t *testing.T) {
	cfg := config(t.TempDir())
	require.NoError(t, cfg.FlagSet().Parse([]string{
		"--max-concurrent-streams=0",
		"--quota-backend-bytes=9223372036854775807",
		"--auth-token-ttl=9223372036854775807",
		"--max-snapshots=18446744073709551615", // etcd crashes on this one
		"--bcrypt-cost=0",
		"--self-signed-cert-validity=0",
		"--grpc-keepalive-min-time=-1s", "--grpc-keepalive-timeout=-1s",
		"--watch-progress-notify-interval=-1s",
		"--warning-apply-duration=-1s", "--warning-unary-request-duration=-1s",
		"--listen-metrics-urls=", "--listen-client-http-urls=",
		"--metrics=", "--backend-bbolt-freelist-type=",
		"--feature-gates=", "--feature-gates=AllAlpha=false, CompactHashCheck = true,",
	}))
	require.True(t, cfg.ExperimentalCompactHashCheckEnabled)

	e := running(t, cfg)
	dial(t, e).put(t, "a", "1")

	// A cost of 0 is out of range, so the default replaces it.
	require.Equal(t, auth.DefaultBcryptCost, e.Server.Cfg.BcryptCost)
}
