package embed

import (
	"cmp"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/version"
	"insideetcd/ch04-rafthttp/transport"
	"insideetcd/ch07-server/auth"
	"insideetcd/ch07-server/etcdserver"
	"insideetcd/ch07-server/etcdserver/compactor"
	"insideetcd/ch08-client/v3rpc"
	"insideetcd/final/embed/zaplog"
)

// These are the values of [Config.ClusterState].
const (
	ClusterStateFlagNew      = "new"
	ClusterStateFlagExisting = "existing"
)

// These are the values of [Config.Metrics].
const (
	MetricsBasic     = "basic"
	MetricsExtensive = "extensive"
)

// These are the defaults that [NewConfig] uses. They are the same as in etcd 3.4.
const (
	DefaultName                     = "default"
	DefaultListenPeerURLs           = "http://localhost:2380"
	DefaultListenClientURLs         = "http://localhost:2379"
	DefaultInitialAdvertisePeerURLs = "http://localhost:2380"
	DefaultAdvertiseClientURLs      = "http://localhost:2379"
	DefaultInitialClusterToken      = "etcd-cluster"

	DefaultMaxSnapshots = 5
	DefaultMaxWALs      = 5
	DefaultTickMs       = 100
	DefaultElectionMs   = 1000

	DefaultGRPCKeepAliveMinTime  = 5 * time.Second
	DefaultGRPCKeepAliveInterval = 2 * time.Hour
	DefaultGRPCKeepAliveTimeout  = 20 * time.Second
	DefaultMaxConcurrentStreams  = 1<<32 - 1

	DefaultCompactHashCheckTime = time.Minute

	DefaultBackendFreelistType = "map"
	DefaultAuthToken           = "simple"

	defaultInitialCluster = DefaultName + "=" + DefaultInitialAdvertisePeerURLs

	// maxAuthTokenTTL is a hundred years, in seconds. A longer TTL is shortened to this one, because it
	// could overflow a time.Duration.
	maxAuthTokenTTL = 100 * 365 * 24 * 3600

	// maxElectionMs keeps a typo from making a cluster wait minutes for a new leader.
	maxElectionMs = 50_000
)

// Config configures a server. Start from [NewConfig], because the zero value is not valid. Most fields
// correspond to a flag of the etcd command.
type Config struct {
	Name   string // name of this member, unique within the cluster
	Dir    string // data directory; defaults to NAME.etcd
	WalDir string // directory for the write-ahead log; defaults to one inside Dir

	SnapshotCount          uint64 // number of entries to apply between Raft snapshots
	SnapshotCatchUpEntries uint64 // number of entries to keep after a snapshot, for slow followers
	MaxSnapFiles           uint   // number of snapshot files to keep; 0 keeps all
	MaxWalFiles            uint   // number of write-ahead log files to keep; 0 keeps all

	TickMs                     uint // heartbeat interval (one Raft tick), in milliseconds
	ElectionMs                 uint // election timeout in milliseconds; at least five ticks
	InitialElectionTickAdvance bool // whether to shorten the first election timeout after a start
	PreVote                    bool // whether to check that an election can be won before starting it

	ListenPeerUrls, ListenClientUrls       []url.URL // where to listen for peers and for clients
	AdvertisePeerUrls, AdvertiseClientUrls []url.URL // the URLs that peers and clients are told to use

	// If ListenClientHttpUrls is set, HTTP requests from clients are served there, and ListenClientUrls
	// serves only gRPC. ListenMetricsUrls are additional URLs that serve only metrics and health probes.
	ListenClientHttpUrls, ListenMetricsUrls []url.URL

	// These fields matter only when the member first starts. ClusterState is ClusterStateFlagNew to create
	// a cluster, or ClusterStateFlagExisting to join one. InitialCluster lists the members in the form
	// name=url,name=url,… and defaults to this member alone.
	ClusterState        string
	InitialCluster      string
	InitialClusterToken string

	// UnsafeRejoinEmpty lets a member that has lost its data rejoin under its old identity. This can lose
	// acknowledged writes.
	UnsafeRejoinEmpty bool

	// StrictReconfigCheck rejects membership changes that could leave the cluster without a quorum.
	StrictReconfigCheck bool

	// ForceNewCluster turns this member into a one-member cluster, keeping its data.
	ForceNewCluster bool

	QuotaBackendBytes       int64         // database size limit; 0 means 2 GiB, and negative means none
	AutoCompactionMode      string        // "periodic" or "revision"
	AutoCompactionRetention string        // how much history to keep; "0" disables automatic compaction
	BackendBatchInterval    time.Duration // maximum time between database commits
	BackendBatchLimit       int           // maximum number of operations between database commits
	BackendFreelistType     string        // "array" or "map"
	CompactionBatchLimit    int           // number of revisions to compact in one batch
	CompactionSleepInterval time.Duration // pause between those batches

	// BootstrapDefragThresholdMegabytes, if not zero, makes the member defragment its database at startup
	// if that would free at least this much space.
	BootstrapDefragThresholdMegabytes uint

	// With lease checkpoints, the leader periodically replicates the remaining time of long-lived leases,
	// so that a new leader does not reset them to their full TTL. With the Persist option, the checkpoints
	// also survive a restart of the whole cluster.
	ExperimentalEnableLeaseCheckpoint        bool
	ExperimentalEnableLeaseCheckpointPersist bool

	// These fields control the checks that compare the members' data to detect corruption.
	ExperimentalInitialCorruptCheck     bool          // whether to check at startup, before serving clients
	CorruptCheckTime                    time.Duration // how often the leader checks; 0 means never
	ExperimentalCompactHashCheckEnabled bool          // whether to compare the hashes computed during compactions
	CompactHashCheckTime                time.Duration // how often to compare those hashes

	// WatchProgressNotifyInterval is how often progress notifications are sent to an idle watch
	// that has asked for them. Zero means 10 minutes.
	WatchProgressNotifyInterval time.Duration

	// WarningApplyDuration is how long applying an entry may take before a warning is logged.
	// Zero means 100 ms.
	WarningApplyDuration time.Duration

	// WarningUnaryRequestDuration is how long a unary gRPC call may take before a warning is logged. Zero
	// disables the warning.
	WarningUnaryRequestDuration time.Duration

	// EmulatedEtcdVersion is the etcd version to report to clients, as MAJOR.MINOR.PATCH. etcd itself has
	// no such setting.
	EmulatedEtcdVersion string

	MaxTxnOps            uint   // maximum number of operations in a transaction
	MaxRequestBytes      uint   // maximum size of a request
	MaxConcurrentStreams uint32 // maximum number of concurrent calls per client connection; 0 means no limit

	GRPCKeepAliveMinTime  time.Duration // clients that ping more often than this are disconnected
	GRPCKeepAliveInterval time.Duration // idle time before the server pings; 0 uses gRPC's default
	GRPCKeepAliveTimeout  time.Duration // how long the server waits for the reply

	// These fields configure TLS for URLs with the scheme https or unixs. With ClientAutoTLS or
	// PeerAutoTLS, a member that has no certificate generates a self-signed one, which encrypts the
	// traffic but does not prove the member's identity.
	ClientTLSInfo, PeerTLSInfo transport.TLSInfo
	ClientAutoTLS, PeerAutoTLS bool
	SelfSignedCertValidity     uint     // in years
	CipherSuites               []string // cipher suites for TLS 1.2; defaults to Go's choice
	TlsMinVersion              string   // "TLS1.2" (the default) or "TLS1.3"
	TlsMaxVersion              string   // "TLS1.2" or "TLS1.3"; defaults to the newest version

	AuthToken    string // type of auth token: "simple", "jwt,sign-method=…", or "" for none
	AuthTokenTTL uint   // seconds after which an unused simple token expires; 0 means 300
	BcryptCost   int    // cost factor for hashing passwords, from 4 to 31

	CORS          []string // origins from which web pages may call the client URLs
	HostWhitelist []string // Host headers accepted in client requests without TLS; "*" allows any
	NoWebPages    bool     // whether to reject requests made by other sites' pages; see etcdhttp.NoWebPages
	EnablePprof   bool     // whether to serve /debug/pprof on the client URLs
	Metrics       string   // MetricsBasic, or MetricsExtensive to add a histogram for each gRPC method

	EnableGRPCGateway bool // whether to serve the v3 API as JSON under /v3 on the client URLs
	EnableV2          bool // whether to serve the v2 API under /v2 on the client URLs

	// UnsafeNoFsync skips every fsync. A power failure can then lose acknowledged writes.
	UnsafeNoFsync bool

	// TraceFile, if set, names a file to which the member appends each step of its proposals and
	// elections, in the format of hop.File.
	TraceFile string

	// Hop and Inside let this project's cluster command (final/cmd/cluster) show what a member is doing.
	// Either may be nil. Hop is a tracing hook that is called at each step of a request. Inside returns the
	// handler for /debug/inside/. Only root may use that handler, and only from the member's own machine.
	Hop    hop.Hook
	Inside func(*etcdserver.EtcdServer) http.Handler

	// Listen and NewServer let package simcluster run the server on a simulated network and disk. If they are
	// not nil, Listen opens the listener for each URL, and NewServer is called instead of etcdserver.NewServer.
	Listen    func(url.URL) (net.Listener, error)
	NewServer func(etcdserver.ServerConfig) (*etcdserver.EtcdServer, error)

	// Logger receives the server's log. If it is nil and LogLevel is set, the server writes the messages of
	// that level and above to standard error. If neither is set, the server uses slog.Default().
	Logger   *slog.Logger
	LogLevel string // debug, info, warn, error, panic or fatal

	// LogLevelVar, if not nil, can be changed at run time with PUT /config/local/log.
	LogLevelVar *slog.LevelVar
}

// NewConfig returns the default configuration, which is what the etcd command uses without any flags.
func NewConfig() *Config {
	return &Config{
		Name: DefaultName,

		SnapshotCount:          etcdserver.DefaultSnapshotCount,
		SnapshotCatchUpEntries: etcdserver.DefaultSnapshotCatchUpEntries,
		MaxSnapFiles:           DefaultMaxSnapshots,
		MaxWalFiles:            DefaultMaxWALs,

		TickMs:                     DefaultTickMs,
		ElectionMs:                 DefaultElectionMs,
		InitialElectionTickAdvance: true,
		AutoCompactionMode:         "periodic",
		AutoCompactionRetention:    "0",

		ListenPeerUrls:      mustURLs(DefaultListenPeerURLs),
		ListenClientUrls:    mustURLs(DefaultListenClientURLs),
		AdvertisePeerUrls:   mustURLs(DefaultInitialAdvertisePeerURLs),
		AdvertiseClientUrls: mustURLs(DefaultAdvertiseClientURLs),

		ClusterState:        ClusterStateFlagNew,
		InitialCluster:      defaultInitialCluster,
		InitialClusterToken: DefaultInitialClusterToken,
		StrictReconfigCheck: true,

		CompactHashCheckTime: DefaultCompactHashCheckTime,

		WatchProgressNotifyInterval: v3rpc.DefaultWatchProgressInterval,
		WarningApplyDuration:        etcdserver.DefaultWarningApplyDuration,
		WarningUnaryRequestDuration: v3rpc.DefaultSlowCall,

		EmulatedEtcdVersion: version.Compatible,

		BackendFreelistType: DefaultBackendFreelistType,

		AuthToken:    DefaultAuthToken,
		AuthTokenTTL: uint(auth.DefaultTokenTTL / time.Second),
		BcryptCost:   auth.DefaultBcryptCost,

		MaxTxnOps:            etcdserver.DefaultMaxTxnOps,
		MaxRequestBytes:      etcdserver.DefaultMaxRequestBytes,
		MaxConcurrentStreams: DefaultMaxConcurrentStreams,

		GRPCKeepAliveMinTime:  DefaultGRPCKeepAliveMinTime,
		GRPCKeepAliveInterval: DefaultGRPCKeepAliveInterval,
		GRPCKeepAliveTimeout:  DefaultGRPCKeepAliveTimeout,

		SelfSignedCertValidity: 1,
		TlsMinVersion:          "TLS1.2",

		CORS:          []string{"*"},
		HostWhitelist: []string{"*"},
		Metrics:       MetricsBasic,

		EnableGRPCGateway: true,
	}
}

func mustURLs(s string) []url.URL {
	urls, err := ParseURLs(s)
	if err != nil {
		panic(fmt.Sprintf("embed: invalid default URL: %v", err))
	}
	return urls
}

// dataDir returns the data directory, which is Dir if that field is set, and NAME.etcd otherwise.
func (c *Config) dataDir() string {
	if c.Dir == "" {
		return c.Name + ".etcd"
	}
	return c.Dir
}

// InitialClusterFromName returns a value for InitialCluster that describes a one-member cluster, whose
// member has the given name and the peer URLs in AdvertisePeerUrls.
func (c *Config) InitialClusterFromName(name string) string {
	name = cmp.Or(name, DefaultName)
	return name + "=" + strings.Join(urlStrings(c.AdvertisePeerUrls), ","+name+"=")
}

// initialCluster returns InitialCluster. As in etcd, if Name has been changed but InitialCluster has not,
// it returns a one-member cluster that consists of this member at its advertised URLs. An empty list
// does not mean the default, because a template that failed to fill it in would create separate clusters.
func (c *Config) initialCluster() string {
	if c.InitialCluster == defaultInitialCluster && c.Name != DefaultName {
		return c.InitialClusterFromName(c.Name)
	}
	return c.InitialCluster
}

func (c *Config) logger() *slog.Logger {
	if c.Logger != nil {
		return c.Logger
	}
	if level, err := zaplog.ParseLevel(c.LogLevel); err == nil {
		return slog.New(zaplog.NewHandler(os.Stderr, level, time.Local))
	}
	return slog.Default()
}

// serverConfig translates c into the configuration for package etcdserver. The caller must have
// validated c.
func (c *Config) serverConfig(peers map[string][]string) etcdserver.ServerConfig {
	return etcdserver.ServerConfig{
		Name:       c.Name,
		ClientURLs: urlStrings(c.AdvertiseClientUrls),
		PeerURLs:   urlStrings(c.AdvertisePeerUrls),

		PeerTLSInfo: c.PeerTLSInfo,

		DataDir:         c.dataDir(),
		DedicatedWALDir: c.WalDir,
		SnapshotCount:   c.SnapshotCount,

		SnapshotCatchUpEntries: c.SnapshotCatchUpEntries,

		MaxSnapFiles: c.MaxSnapFiles,
		MaxWALFiles:  c.MaxWalFiles,

		InitialPeerURLsMap:  peers,
		InitialClusterToken: c.InitialClusterToken,
		NewCluster:          c.ClusterState == ClusterStateFlagNew,
		UnsafeRejoinEmpty:   c.UnsafeRejoinEmpty,
		StrictReconfigCheck: c.StrictReconfigCheck,
		ForceNewCluster:     c.ForceNewCluster,

		TickMs:        c.TickMs,
		ElectionTicks: int(c.ElectionMs / c.TickMs),
		PreVote:       c.PreVote,

		InitialElectionTickAdvance: c.InitialElectionTickAdvance,

		QuotaBackendBytes:       c.QuotaBackendBytes,
		AutoCompaction:          c.autoCompaction(),
		BackendBatchInterval:    c.BackendBatchInterval,
		BackendBatchLimit:       c.BackendBatchLimit,
		BackendFreelistType:     c.BackendFreelistType,
		CompactionBatchLimit:    c.CompactionBatchLimit,
		CompactionSleepInterval: c.CompactionSleepInterval,

		EnableLeaseCheckpoint:  c.ExperimentalEnableLeaseCheckpoint,
		LeaseCheckpointPersist: c.ExperimentalEnableLeaseCheckpointPersist,

		InitialCorruptCheck:     c.ExperimentalInitialCorruptCheck,
		CorruptCheckTime:        c.CorruptCheckTime,
		CompactHashCheckEnabled: c.ExperimentalCompactHashCheckEnabled,
		CompactHashCheckTime:    c.CompactHashCheckTime,

		WarningApplyDuration: c.WarningApplyDuration,

		EmulatedVersion: version.MustParse(c.EmulatedEtcdVersion), // Validate has checked it
		MaxTxnOps:       c.MaxTxnOps,
		MaxRequestBytes: c.MaxRequestBytes,
		UnsafeNoFsync:   c.UnsafeNoFsync,

		BcryptCost:            c.BcryptCost,
		ClientCertAuthEnabled: c.ClientTLSInfo.ClientCertAuth,

		Logger: c.logger(),
	}
}

// autoCompaction returns the compaction policy. It ignores errors, because Validate has ruled them out.
func (c *Config) autoCompaction() compactor.Policy {
	policy, _ := compactor.ParsePolicy(c.AutoCompactionMode, c.AutoCompactionRetention)
	return policy
}
