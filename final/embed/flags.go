package embed

import (
	"net/url"
	"strings"

	"github.com/spf13/pflag"
)

// FlagSet returns the flags of command etcd, bound to c, with the known flags that are not supported.
// Their names are also the keys of a configuration file (flags_file.go).
func (c *Config) FlagSet() *pflag.FlagSet {
	fs := pflag.NewFlagSet("etcd", pflag.ContinueOnError)
	fs.SortFlags = false
	fs.SetNormalizeFunc(currentName)
	declareMember(fs, c)
	declareCluster(fs, c)
	declareStorage(fs, c)
	declareClients(fs, c)
	declareSecurity(fs, c)
	declareExperimental(fs, c)
	declareChecks(fs, c)
	declareFeatureGates(fs, c)
	declareUnsupported(fs)
	return fs
}

func declareMember(fs *pflag.FlagSet, c *Config) {
	fs.StringVar(&c.Name, "name", c.Name, "name of this member")
	fs.StringVar(&c.Dir, "data-dir", c.Dir, "data directory (default \"NAME.etcd\")")
	fs.StringVar(&c.WalDir, "wal-dir", c.WalDir, "separate directory of the write-ahead log")
	fs.Uint64Var(&c.SnapshotCount, "snapshot-count", c.SnapshotCount, "applied entries between two raft snapshots")
	fs.Uint64Var(&c.SnapshotCatchUpEntries, "snapshot-catchup-entries", c.SnapshotCatchUpEntries, "entries that stay in the log behind a snapshot, for late followers")
	fs.UintVar(&c.TickMs, "heartbeat-interval", c.TickMs, "milliseconds between heartbeats")
	fs.UintVar(&c.ElectionMs, "election-timeout", c.ElectionMs, "milliseconds without a leader before an election")
	fs.BoolVar(&c.InitialElectionTickAdvance, "initial-election-tick-advance", c.InitialElectionTickAdvance, "shorten the first wait for a leader")
	fs.BoolVar(&c.PreVote, "pre-vote", c.PreVote, "ask before an election whether it could be won")
	fs.Var((*urls)(&c.ListenPeerUrls), "listen-peer-urls", "where to accept connections from other members")
	fs.Var((*urls)(&c.ListenClientUrls), "listen-client-urls", "where to accept connections from clients")
	fs.Var((*urls)(&c.ListenClientHttpUrls), "listen-client-http-urls",
		"where to serve HTTP clients; if set, --listen-client-urls serves only gRPC")
	fs.Var((*urls)(&c.ListenMetricsUrls), "listen-metrics-urls",
		"where to serve only /metrics, /health, /livez and /readyz")
	fs.UintVar(&c.MaxSnapFiles, "max-snapshots", c.MaxSnapFiles, "snapshot files to keep (0 keeps all)")
	fs.UintVar(&c.MaxWalFiles, "max-wals", c.MaxWalFiles, "log files to keep (0 keeps all)")
	fs.StringVar(&c.TraceFile, "trace-file", "", "append to this file what this member does with each proposal (go run ./ch02-raft trace FILE shows it)")
}

func declareCluster(fs *pflag.FlagSet, c *Config) {
	fs.Var((*urls)(&c.AdvertisePeerUrls), "initial-advertise-peer-urls", "URLs under which peers find this member")
	fs.Var((*urls)(&c.AdvertiseClientUrls), "advertise-client-urls", "URLs under which clients find this member")
	fs.StringVar(&c.InitialCluster, "initial-cluster", c.InitialCluster, "first members, as NAME=URL,… (default \"NAME="+DefaultInitialAdvertisePeerURLs+"\")")
	fs.StringVar(&c.ClusterState, "initial-cluster-state", c.ClusterState, "new or existing")
	fs.BoolVar(&c.UnsafeRejoinEmpty, "unsafe-rejoin-empty", c.UnsafeRejoinEmpty, "take part though this member's data are lost: acknowledged writes may be, too")
	fs.BoolVar(&c.StrictReconfigCheck, "strict-reconfig-check", c.StrictReconfigCheck, "refuse changes of the members that could cost the majority")
	fs.BoolVar(&c.ForceNewCluster, "force-new-cluster", c.ForceNewCluster, "start alone with the data that this member has: all others are removed")
	fs.StringVar(&c.InitialClusterToken, "initial-cluster-token", c.InitialClusterToken, "distinguishes clusters with equal URLs")
}

func declareStorage(fs *pflag.FlagSet, c *Config) {
	fs.Int64Var(&c.QuotaBackendBytes, "quota-backend-bytes", c.QuotaBackendBytes, "size limit of the database (0 is 2 GiB, negative none)")
	fs.StringVar(&c.AutoCompactionMode, "auto-compaction-mode", c.AutoCompactionMode, "what auto-compaction-retention counts: periodic (time) or revision")
	fs.StringVar(&c.AutoCompactionRetention, "auto-compaction-retention", c.AutoCompactionRetention, "history to keep: hours or a duration, or a number of revisions (0: do not compact)")
	fs.DurationVar(&c.BackendBatchInterval, "backend-batch-interval", c.BackendBatchInterval, "longest time before the database commits (0 is 100ms)")
	fs.IntVar(&c.BackendBatchLimit, "backend-batch-limit", c.BackendBatchLimit, "most operations before the database commits (0 is 10000)")
	fs.StringVar(&c.BackendFreelistType, "backend-bbolt-freelist-type", c.BackendFreelistType, "how the database keeps its free pages: array or map")
	fs.IntVar(&c.CompactionBatchLimit, "compaction-batch-limit", c.CompactionBatchLimit, "revisions a compaction removes at a time (0 is 1000)")
	fs.DurationVar(&c.CompactionSleepInterval, "compaction-sleep-interval", c.CompactionSleepInterval, "pause between these (0 is 10ms)")
	fs.UintVar(&c.BootstrapDefragThresholdMegabytes, "bootstrap-defrag-threshold-megabytes", 0, "defragment the database at the start if that frees as much (0: never)")
	fs.BoolVar(&c.UnsafeNoFsync, "unsafe-no-fsync", c.UnsafeNoFsync, "never wait for the disk: acknowledged writes may be lost")
}

func declareClients(fs *pflag.FlagSet, c *Config) {
	fs.UintVar(&c.MaxTxnOps, "max-txn-ops", c.MaxTxnOps, "most operations of a transaction")
	fs.UintVar(&c.MaxRequestBytes, "max-request-bytes", c.MaxRequestBytes, "most bytes of a request")
	fs.Uint32Var(&c.MaxConcurrentStreams, "max-concurrent-streams", c.MaxConcurrentStreams, "most calls at a time on one connection")
	fs.DurationVar(&c.GRPCKeepAliveMinTime, "grpc-keepalive-min-time", c.GRPCKeepAliveMinTime, "clients that ping more often are disconnected")
	fs.DurationVar(&c.GRPCKeepAliveInterval, "grpc-keepalive-interval", c.GRPCKeepAliveInterval, "time after which idle clients are pinged (0: never)")
	fs.DurationVar(&c.GRPCKeepAliveTimeout, "grpc-keepalive-timeout", c.GRPCKeepAliveTimeout, "time to wait for the answer to a ping")
	fs.StringSliceVar(&c.CORS, "cors", c.CORS, "origins of web pages that may use the client URLs")
	fs.BoolVar(&c.EnableGRPCGateway, "enable-grpc-gateway", c.EnableGRPCGateway, "serve the v3 API in JSON below /v3 on the client URLs")
	fs.BoolVar(&c.EnableV2, "enable-v2", c.EnableV2, "serve the v2 API below /v2 on the client URLs")
	fs.StringSliceVar(&c.HostWhitelist, "host-whitelist", c.HostWhitelist, "names by which requests without TLS may call this server (*: any)")
	fs.StringVar(&c.EmulatedEtcdVersion, "emulated-etcd-version", c.EmulatedEtcdVersion,
		"version to report to clients, for those that reject etcd 3.4 as too old")
	fs.StringVar(&c.Metrics, "metrics", c.Metrics, "basic, or extensive: also how long each method of gRPC takes")
	fs.BoolVar(&c.EnablePprof, "enable-pprof", c.EnablePprof, "serve profiles below /debug/pprof on the client URLs")
}

func declareSecurity(fs *pflag.FlagSet, c *Config) {
	fs.StringVar(&c.AuthToken, "auth-token", c.AuthToken, "users' tokens: simple, or jwt,sign-method=RS256,priv-key=FILE,pub-key=FILE,ttl=5m")
	fs.UintVar(&c.AuthTokenTTL, "auth-token-ttl", c.AuthTokenTTL, "seconds that a simple token lives unused")
	fs.IntVar(&c.BcryptCost, "bcrypt-cost", c.BcryptCost, "how costly hashing a password is, 4 to 31")
	fs.StringVar(&c.ClientTLSInfo.CertFile, "cert-file", "", "certificate shown to clients")
	fs.StringVar(&c.ClientTLSInfo.KeyFile, "key-file", "", "its key")
	fs.BoolVar(&c.ClientTLSInfo.ClientCertAuth, "client-cert-auth", false, "clients have to show a certificate")
	fs.StringVar(&c.ClientTLSInfo.TrustedCAFile, "trusted-ca-file", "", "CA certificates of clients")
	fs.StringVar(&c.ClientTLSInfo.CRLFile, "client-crl-file", "", "revoked certificates of clients")
	fs.StringVar(&c.ClientTLSInfo.AllowedHostname, "client-cert-allowed-hostname", "", "host names that clients may have, with commas")
	fs.BoolVar(&c.ClientAutoTLS, "auto-tls", false, "make a certificate for clients")
	fs.StringVar(&c.PeerTLSInfo.CertFile, "peer-cert-file", "", "certificate shown to peers")
	fs.StringVar(&c.PeerTLSInfo.KeyFile, "peer-key-file", "", "its key")
	fs.StringVar(&c.PeerTLSInfo.ClientCertFile, "peer-client-cert-file", "", "certificate shown to peers that are dialed, if another one")
	fs.StringVar(&c.PeerTLSInfo.ClientKeyFile, "peer-client-key-file", "", "its key")
	fs.BoolVar(&c.PeerTLSInfo.ClientCertAuth, "peer-client-cert-auth", false, "peers have to show a certificate")
	fs.StringVar(&c.PeerTLSInfo.TrustedCAFile, "peer-trusted-ca-file", "", "CA certificates of peers")
	fs.StringVar(&c.PeerTLSInfo.CRLFile, "peer-crl-file", "", "revoked certificates of peers")
	fs.StringVar(&c.PeerTLSInfo.AllowedCN, "peer-cert-allowed-cn", "", "common names that peers may have, with commas")
	fs.StringVar(&c.PeerTLSInfo.AllowedHostname, "peer-cert-allowed-hostname", "", "host names that peers may have, with commas")
	fs.BoolVar(&c.PeerTLSInfo.SkipClientSANVerify, "peer-skip-client-san-verification", false, "do not compare the addresses of peers with their certificates")
	fs.BoolVar(&c.PeerAutoTLS, "peer-auto-tls", false, "make a certificate for peers")
	fs.UintVar(&c.SelfSignedCertValidity, "self-signed-cert-validity", c.SelfSignedCertValidity, "years for which a certificate made here is valid")
	fs.StringSliceVar(&c.CipherSuites, "cipher-suites", nil, "cipher suites of TLS 1.2 (default those of Go)")
	fs.StringVar(&c.TlsMinVersion, "tls-min-version", c.TlsMinVersion, "oldest TLS that is spoken: TLS1.2 or TLS1.3")
	fs.StringVar(&c.TlsMaxVersion, "tls-max-version", c.TlsMaxVersion, "newest TLS that is spoken (default the newest there is)")
}

func declareExperimental(fs *pflag.FlagSet, c *Config) {
	fs.BoolVar(&c.ExperimentalEnableLeaseCheckpoint, "experimental-enable-lease-checkpoint", c.ExperimentalEnableLeaseCheckpoint, "a new leader continues with the remaining TTLs of long leases")
	fs.BoolVar(&c.ExperimentalEnableLeaseCheckpointPersist, "experimental-enable-lease-checkpoint-persist", c.ExperimentalEnableLeaseCheckpointPersist, "a restarted cluster continues with them, too")
	fs.DurationVar(&c.ExperimentalWatchProgressNotifyInterval, "watch-progress-notify-interval", c.ExperimentalWatchProgressNotifyInterval, "time after which a watch without events gets a progress notification (at least 100ms)")
	fs.DurationVar(&c.ExperimentalWarningApplyDuration, "warning-apply-duration", c.ExperimentalWarningApplyDuration, "log entries that take longer to apply")
	fs.DurationVar(&c.WarningUnaryRequestDuration, "warning-unary-request-duration", c.WarningUnaryRequestDuration, "log gRPC calls that take longer (0: none)")
}

func declareChecks(fs *pflag.FlagSet, c *Config) {
	fs.BoolVar(&c.InitialCorruptCheck, "experimental-initial-corrupt-check", c.InitialCorruptCheck, "compare the data with that of other members before clients are served")
	fs.BoolVar(&c.CompactHashCheckEnabled, "experimental-compact-hash-check-enabled", c.CompactHashCheckEnabled, "compare the hashes that compactions leave")
	fs.DurationVar(&c.CorruptCheckTime, "corrupt-check-time", c.CorruptCheckTime, "time between two comparisons of all members' data (0: never)")
	fs.DurationVar(&c.CompactHashCheckTime, "compact-hash-check-time", c.CompactHashCheckTime, "time between two comparisons of the hashes that compactions leave")
}

// urls is the value of a flag with a comma-separated list of URLs.
type urls []url.URL

func (u *urls) Set(s string) error {
	parsed, err := ParseURLs(s)
	if err == nil {
		*u = parsed
	}
	return err
}

func (u *urls) String() string {
	var list []string
	for i := range *u {
		list = append(list, (*u)[i].String())
	}
	return strings.Join(list, ",")
}

func (*urls) Type() string { return "urls" }
