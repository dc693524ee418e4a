package main

import (
	"log/slog"
	"testing"
	"time"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"insideetcd/final/embed"
	"insideetcd/final/embed/zaplog"
)

func TestFlagsBecomeConfiguration(t *testing.T) {
	o, err := parse([]string{
		"-name", "m1", "-data-dir=d", "--snapshot-count=7", "--heartbeat-interval", "50", "--election-timeout=500",
		"-listen-client-urls", "http://127.0.0.1:1,http://127.0.0.1:2", "-advertise-client-urls=http://x:1",
		"--initial-cluster", "m1=http://localhost:2380", "--pre-vote", "--initial-election-tick-advance=false",
		"--grpc-keepalive-min-time=1s", "--quota-backend-bytes", "-1", "--unsafe-no-fsync=true",
		"-cors", "http://a,http://b",
	}, []string{"ETCD_MAX_TXN_OPS=9", "ETCD_WAL_DIR=", "HOME=/", "ETCD_EXPERIMENTAL_COMPACTION_BATCH_LIMIT=3"})
	require.NoError(t, err)
	c := o.cfg
	require.Equal(t, "m1", c.Name)
	require.Equal(t, "d", c.Dir)
	require.EqualValues(t, 7, c.SnapshotCount)
	require.EqualValues(t, 50, c.TickMs)
	require.Len(t, c.ListenClientUrls, 2)
	require.True(t, c.PreVote)
	require.False(t, c.InitialElectionTickAdvance)
	require.Equal(t, time.Second, c.GRPCKeepAliveMinTime)
	require.EqualValues(t, -1, c.QuotaBackendBytes)
	require.True(t, c.UnsafeNoFsync)
	require.Equal(t, []string{"http://a", "http://b"}, c.CORS)
	require.EqualValues(t, 9, c.MaxTxnOps, "from the environment")
	require.Equal(t, 3, c.CompactionBatchLimit, "an old name, from the environment")
}

// The experimental flags of etcd 3.4 must work under their original names and under their later ones.
func TestExperimentalFlags(t *testing.T) {
	o, err := parse([]string{
		"--experimental-enable-lease-checkpoint", "-experimental-enable-lease-checkpoint-persist=true",
		"--experimental-watch-progress-notify-interval", "200ms",
	}, []string{"ETCD_EXPERIMENTAL_WARNING_APPLY_DURATION=1s"})
	require.NoError(t, err)
	require.True(t, o.cfg.ExperimentalEnableLeaseCheckpoint)
	require.True(t, o.cfg.ExperimentalEnableLeaseCheckpointPersist)
	require.Equal(t, 200*time.Millisecond, o.cfg.WatchProgressNotifyInterval)
	require.Equal(t, time.Second, o.cfg.WarningApplyDuration)

	o, err = parse([]string{"--watch-progress-notify-interval=3s", "--warning-apply-duration=2s"}, nil)
	require.NoError(t, err)
	require.Equal(t, 3*time.Second, o.cfg.WatchProgressNotifyInterval)
	require.Equal(t, 2*time.Second, o.cfg.WarningApplyDuration)

	_, err = parse([]string{"--experimental-enable-lease-checkpoint-persist"}, nil)
	require.EqualError(t, err,
		"setting experimental-enable-lease-checkpoint-persist requires experimental-enable-lease-checkpoint",
		"the message must match etcd 3.4")
	_, err = parse([]string{"--experimental-nonsense=1"}, nil)
	require.ErrorContains(t, err, "experimental-nonsense")
}

func TestDefaultsApplyWithoutFlags(t *testing.T) {
	o, err := parse(nil, nil)
	require.NoError(t, err)
	require.Empty(t, o.warnings)
	require.Equal(t, embed.NewConfig(), o.cfg)
}

func TestUnknownVariablesAreMentionedByNameOnly(t *testing.T) {
	o, err := parse(nil, []string{
		"ETCD_ROOT_PASSWORD=secret", "ETCD_A=1", "ETCDCTL_API=3", "ETCD_UNSUPPORTED_ARCH=arm",
	})
	require.NoError(t, err)
	require.Equal(t, []string{
		"unrecognized environment variable ETCD_A",
		"unrecognized environment variable ETCD_ROOT_PASSWORD",
	}, o.warnings)
}

func TestHelpAndVersionNeedNoOtherFlags(t *testing.T) {
	for _, flag := range []string{"-h", "--help", "-help"} {
		_, err := parse([]string{flag}, nil)
		require.ErrorIs(t, err, pflag.ErrHelp)
	}
	o, err := parse([]string{"-version"}, []string{"ETCD_NAME=a"})
	require.NoError(t, err)
	require.True(t, o.showVersion)
}

func TestLogLevels(t *testing.T) {
	for name, want := range map[string]slog.Level{
		"debug": slog.LevelDebug,
		"INFO":  slog.LevelInfo,
		"warn":  slog.LevelWarn,
		"error": slog.LevelError,
		"fatal": zaplog.LevelFatal,
	} {
		got, err := zaplog.ParseLevel(name)
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
	_, err := zaplog.ParseLevel("loud")
	require.Error(t, err)
}

// The flags for the corruption checks were renamed between versions of etcd. All the names must work.
func TestCorruptionChecksUnderAllTheirNames(t *testing.T) {
	for _, args := range [][]string{
		{
			"--experimental-initial-corrupt-check=true", "--experimental-corrupt-check-time=5s",
			"--experimental-compact-hash-check-enabled", "--experimental-compact-hash-check-time=7s",
		},
		{"--feature-gates=InitialCorruptCheck=true,CompactHashCheck=true", "--corrupt-check-time=5s", "--compact-hash-check-time=7s"},
	} {
		o, err := parse(args, nil)
		require.NoError(t, err)
		require.True(t, o.cfg.ExperimentalInitialCorruptCheck)
		require.True(t, o.cfg.ExperimentalCompactHashCheckEnabled)
		require.Equal(t, 5*time.Second, o.cfg.CorruptCheckTime)
		require.Equal(t, 7*time.Second, o.cfg.CompactHashCheckTime)
	}
	// An unknown gate, a gate without a value, and a gate that this server cannot enable are errors.
	for gate, want := range map[string]string{
		"Nonsense=true":                "unrecognized feature gate: Nonsense",
		"InitialCorruptCheck":          "the form is NAME=true or NAME=false",
		"StopGRPCServiceOnDefrag=true": "StopGRPCServiceOnDefrag is always false in this server",
	} {
		_, err := parse([]string{"--feature-gates=" + gate}, nil)
		require.ErrorContains(t, err, want)
	}
}
