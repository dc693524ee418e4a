package embed

import (
	"net/url"
	"strings"

	"github.com/spf13/pflag"
)

// FlagSet returns the etcd command's flags, bound to the fields of c. The set includes hidden entries for
// etcd flags that this server does not support; see [RefuseUnsupported]. The flag names double as the keys
// of a configuration file.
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
	fs.StringVar(&c.WalDir, "wal-dir", c.WalDir, "separate directory for the write-ahead log")
	fs.Uint64Var(&c.SnapshotCount, "snapshot-count", c.SnapshotCount, "entries to apply between Raft snapshots")
	fs.Uint64Var(&c.SnapshotCatchUpEntries, "snapshot-catchup-entries", c.SnapshotCatchUpEntries,
		"log entries to retain after a snapshot, so that slow followers can still use them")
	fs.UintVar(&c.TickMs, "heartbeat-interval", c.TickMs, "milliseconds between heartbeats")
	fs.UintVar(&c.ElectionMs, "election-timeout", c.ElectionMs, "milliseconds without a leader before an election")
	fs.BoolVar(&c.InitialElectionTickAdvance, "initial-election-tick-advance", c.InitialElectionTickAdvance,
		"shorten the first wait for a leader")
	fs.BoolVar(&c.PreVote, "pre-vote", c.PreVote, "check that an election can be won before starting one")
	fs.Var((*urls)(&c.ListenPeerUrls), "listen-peer-urls", "where to accept connections from other members")
	fs.Var((*urls)(&c.ListenClientUrls), "listen-client-urls", "where to accept connections from clients")
	fs.Var((*urls)(&c.ListenClientHttpUrls), "listen-client-http-urls",
		"where to serve HTTP clients; if set, --listen-client-urls serves only gRPC")
	fs.Var((*urls)(&c.ListenMetricsUrls), "listen-metrics-urls",
		"where to serve only /metrics, /health, /livez and /readyz")
	fs.UintVar(&c.MaxSnapFiles, "max-snapshots", c.MaxSnapFiles, "snapshot files to keep (0 keeps all)")
	fs.UintVar(&c.MaxWalFiles, "max-wals", c.MaxWalFiles, "log files to keep (0 keeps all)")
	fs.StringVar(&c.TraceFile, "trace-file", "",
		"append each step of every proposal to this file (view it with: go run ./ch02-raft trace FILE)")
}

func declareCluster(fs *pflag.FlagSet, c *Config) {
	fs.Var((*urls)(&c.AdvertisePeerUrls), "initial-advertise-peer-urls", "URLs at which peers can reach this member")
	fs.Var((*urls)(&c.AdvertiseClientUrls), "advertise-client-urls", "URLs at which clients can reach this member")
	fs.StringVar(&c.InitialCluster, "initial-cluster", c.InitialCluster,
		"founding members, as NAME=URL,…; if only --name is changed, this member alone")
	fs.StringVar(&c.ClusterState, "initial-cluster-state", c.ClusterState,
		"new to found a cluster, or existing to join one")
	fs.BoolVar(&c.UnsafeRejoinEmpty, "unsafe-rejoin-empty", c.UnsafeRejoinEmpty,
		"rejoin even though this member has lost its data (may lose acknowledged writes)")
	fs.BoolVar(&c.StrictReconfigCheck, "strict-reconfig-check", c.StrictReconfigCheck,
		"refuse membership changes that could leave the cluster without a majority")
	fs.BoolVar(&c.ForceNewCluster, "force-new-cluster", c.ForceNewCluster,
		"remove all other members and continue alone with this member's data")
	fs.StringVar(&c.InitialClusterToken, "initial-cluster-token", c.InitialClusterToken,
		"any string that tells apart clusters with the same URLs")
}

func declareStorage(fs *pflag.FlagSet, c *Config) {
	fs.Int64Var(&c.QuotaBackendBytes, "quota-backend-bytes", c.QuotaBackendBytes,
		"limit on the database size (0 means 2 GiB, negative means no limit)")
	fs.StringVar(&c.AutoCompactionMode, "auto-compaction-mode", c.AutoCompactionMode,
		"what --auto-compaction-retention measures: periodic (time) or revision")
	fs.StringVar(&c.AutoCompactionRetention, "auto-compaction-retention", c.AutoCompactionRetention,
		"history to keep, in hours, as a duration, or in revisions (0 keeps everything)")
	fs.DurationVar(&c.BackendBatchInterval, "backend-batch-interval", c.BackendBatchInterval,
		"commit the database at least this often (0 means 100ms)")
	fs.IntVar(&c.BackendBatchLimit, "backend-batch-limit", c.BackendBatchLimit,
		"commit the database after this many operations (0 means 10000)")
	fs.StringVar(&c.BackendFreelistType, "backend-bbolt-freelist-type", c.BackendFreelistType,
		"how the database tracks its free pages: array or map")
	fs.IntVar(&c.CompactionBatchLimit, "compaction-batch-limit", c.CompactionBatchLimit,
		"revisions that a compaction handles per batch (0 means 1000)")
	fs.DurationVar(&c.CompactionSleepInterval, "compaction-sleep-interval", c.CompactionSleepInterval,
		"pause between the batches of a compaction (0 means 10ms)")
	fs.UintVar(&c.BootstrapDefragThresholdMegabytes, "bootstrap-defrag-threshold-megabytes", 0,
		"defragment at startup if that would free this many megabytes (0 means never)")
	fs.BoolVar(&c.UnsafeNoFsync, "unsafe-no-fsync", c.UnsafeNoFsync,
		"never wait for the disk (may lose acknowledged writes)")
}

func declareClients(fs *pflag.FlagSet, c *Config) {
	fs.UintVar(&c.MaxTxnOps, "max-txn-ops", c.MaxTxnOps, "limit on the operations in one transaction")
	fs.UintVar(&c.MaxRequestBytes, "max-request-bytes", c.MaxRequestBytes, "limit on the size of one request")
	fs.Uint32Var(&c.MaxConcurrentStreams, "max-concurrent-streams", c.MaxConcurrentStreams,
		"limit on simultaneous calls over one connection (0 means no limit)")
	fs.DurationVar(&c.GRPCKeepAliveMinTime, "grpc-keepalive-min-time", c.GRPCKeepAliveMinTime,
		"disconnect clients that ping more often than this")
	fs.DurationVar(&c.GRPCKeepAliveInterval, "grpc-keepalive-interval", c.GRPCKeepAliveInterval,
		"ping clients that have been idle for this long (0 uses gRPC's default)")
	fs.DurationVar(&c.GRPCKeepAliveTimeout, "grpc-keepalive-timeout", c.GRPCKeepAliveTimeout,
		"how long to wait for the reply to a ping")
	fs.StringSliceVar(&c.CORS, "cors", c.CORS, "origins of web pages that may use the client URLs")
	fs.BoolVar(&c.EnableGRPCGateway, "enable-grpc-gateway", c.EnableGRPCGateway,
		"serve the v3 API as JSON under /v3 on the client URLs")
	fs.BoolVar(&c.EnableV2, "enable-v2", c.EnableV2, "serve the v2 API under /v2 on the client URLs")
	fs.StringSliceVar(&c.HostWhitelist, "host-whitelist", c.HostWhitelist,
		"host names that requests without TLS may use for this server (* allows any)")
	fs.StringVar(&c.EmulatedEtcdVersion, "emulated-etcd-version", c.EmulatedEtcdVersion,
		"version to report to clients, for those that reject etcd 3.4 as too old")
	fs.StringVar(&c.Metrics, "metrics", c.Metrics, "basic, or extensive to also time each gRPC method")
	fs.BoolVar(&c.EnablePprof, "enable-pprof", c.EnablePprof, "serve profiles under /debug/pprof on the client URLs")
}

func declareSecurity(fs *pflag.FlagSet, c *Config) {
	fs.StringVar(&c.AuthToken, "auth-token", c.AuthToken,
		"kind of token to issue: simple, or jwt,sign-method=RS256,priv-key=FILE,pub-key=FILE,ttl=5m")
	fs.UintVar(&c.AuthTokenTTL, "auth-token-ttl", c.AuthTokenTTL, "seconds until an unused simple token expires")
	fs.IntVar(&c.BcryptCost, "bcrypt-cost", c.BcryptCost, "work factor for password hashes, from 4 to 31")

	client := &c.ClientTLSInfo
	fs.StringVar(&client.CertFile, "cert-file", "", "certificate to present to clients")
	fs.StringVar(&client.KeyFile, "key-file", "", "private key for --cert-file")
	fs.BoolVar(&client.ClientCertAuth, "client-cert-auth", false, "require clients to present a certificate")
	fs.StringVar(&client.TrustedCAFile, "trusted-ca-file", "", "CA certificates for verifying clients")
	fs.StringVar(&client.CRLFile, "client-crl-file", "", "list of revoked client certificates")
	fs.StringVar(&client.AllowedHostname, "client-cert-allowed-hostname", "",
		"accept only client certificates for these host names, separated by commas")
	fs.BoolVar(&c.ClientAutoTLS, "auto-tls", false, "create a self-signed certificate to present to clients")

	peer := &c.PeerTLSInfo
	fs.StringVar(&peer.CertFile, "peer-cert-file", "", "certificate to present to peers")
	fs.StringVar(&peer.KeyFile, "peer-key-file", "", "private key for --peer-cert-file")
	fs.StringVar(&peer.ClientCertFile, "peer-client-cert-file", "",
		"certificate to present when dialing peers, if it differs from --peer-cert-file")
	fs.StringVar(&peer.ClientKeyFile, "peer-client-key-file", "", "private key for --peer-client-cert-file")
	fs.BoolVar(&peer.ClientCertAuth, "peer-client-cert-auth", false, "require peers to present a certificate")
	fs.StringVar(&peer.TrustedCAFile, "peer-trusted-ca-file", "", "CA certificates for verifying peers")
	fs.StringVar(&peer.CRLFile, "peer-crl-file", "", "list of revoked peer certificates")
	fs.StringVar(&peer.AllowedCN, "peer-cert-allowed-cn", "",
		"accept only peer certificates with these common names, separated by commas")
	fs.StringVar(&peer.AllowedHostname, "peer-cert-allowed-hostname", "",
		"accept only peer certificates for these host names, separated by commas")
	fs.BoolVar(&peer.SkipClientSANVerify, "peer-skip-client-san-verification", false,
		"do not check a peer's address against its certificate")
	fs.BoolVar(&c.PeerAutoTLS, "peer-auto-tls", false, "create a self-signed certificate to present to peers")

	fs.UintVar(&c.SelfSignedCertValidity, "self-signed-cert-validity", c.SelfSignedCertValidity,
		"years until a self-signed certificate expires")
	fs.StringSliceVar(&c.CipherSuites, "cipher-suites", nil, "cipher suites to allow for TLS 1.2 (default Go's choice)")
	fs.StringVar(&c.TlsMinVersion, "tls-min-version", c.TlsMinVersion, "oldest TLS version to accept: TLS1.2 or TLS1.3")
	fs.StringVar(&c.TlsMaxVersion, "tls-max-version", c.TlsMaxVersion,
		"newest TLS version to accept (default no limit)")
}

func declareExperimental(fs *pflag.FlagSet, c *Config) {
	fs.BoolVar(&c.ExperimentalEnableLeaseCheckpoint, "experimental-enable-lease-checkpoint",
		c.ExperimentalEnableLeaseCheckpoint, "keep the remaining time of long leases when the leader changes")
	fs.BoolVar(&c.ExperimentalEnableLeaseCheckpointPersist, "experimental-enable-lease-checkpoint-persist",
		c.ExperimentalEnableLeaseCheckpointPersist, "keep the remaining time of long leases across restarts too")
	fs.DurationVar(&c.WatchProgressNotifyInterval, "watch-progress-notify-interval",
		c.WatchProgressNotifyInterval, "how often to report progress to an idle watch (at least 100ms)")
	fs.DurationVar(&c.WarningApplyDuration, "warning-apply-duration",
		c.WarningApplyDuration, "warn about entries that take longer than this to apply")
	fs.DurationVar(&c.WarningUnaryRequestDuration, "warning-unary-request-duration",
		c.WarningUnaryRequestDuration, "log gRPC calls that take longer than this (0 logs none)")
}

func declareChecks(fs *pflag.FlagSet, c *Config) {
	fs.BoolVar(&c.ExperimentalInitialCorruptCheck, "experimental-initial-corrupt-check",
		c.ExperimentalInitialCorruptCheck,
		"compare this member's data with its peers' at startup")
	fs.BoolVar(&c.ExperimentalCompactHashCheckEnabled, "experimental-compact-hash-check-enabled",
		c.ExperimentalCompactHashCheckEnabled,
		"compare the hashes that the members compute while compacting")
	fs.DurationVar(&c.CorruptCheckTime, "corrupt-check-time", c.CorruptCheckTime,
		"how often to compare all members' data (0 means never)")
	fs.DurationVar(&c.CompactHashCheckTime, "compact-hash-check-time", c.CompactHashCheckTime,
		"how often to compare the hashes from compactions")
}

// urls is a pflag.Value that holds a comma-separated list of URLs.
type urls []url.URL

func (u *urls) Set(s string) error {
	if s == "" { // as in etcd, an empty value leaves the default in place
		return nil
	}

	parsed, err := ParseURLs(s)
	if err != nil {
		return err
	}
	*u = parsed
	return nil
}

func (u *urls) String() string { return strings.Join(urlStrings(*u), ",") }

func (*urls) Type() string { return "urls" }
