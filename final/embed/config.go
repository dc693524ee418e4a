package embed

import (
	"cmp"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"time"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/version"
	"insideetcd/ch04-rafthttp/transport"
	"insideetcd/ch07-server/auth"
	"insideetcd/ch07-server/etcdserver"
	"insideetcd/ch07-server/etcdserver/compactor"
	"insideetcd/ch08-client/v3rpc"
)

// Values of Config.ClusterState.
const (
	ClusterStateFlagNew      = "new"
	ClusterStateFlagExisting = "existing"
)

// Values of Config.Metrics.
const (
	MetricsBasic     = "basic"
	MetricsExtensive = "extensive"
)

// Defaults of etcd 3.4.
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

	// maxAuthTokenTTL prevents tokens that are valid for ever, and an overflow of time.Duration.
	maxAuthTokenTTL = 365 * 24 * 3600

	// maxElectionMs keeps a typing error from making a cluster wait minutes for a leader.
	maxElectionMs = 50_000
)

// Config is the configuration of a server. NewConfig returns the defaults; times named …Ms are
// milliseconds.
type Config struct {
	Name   string
	Dir    string // data directory; "": NAME.etcd
	WalDir string // separate directory of the write-ahead log; "": below Dir

	SnapshotCount          uint64 // applied entries between two raft snapshots
	SnapshotCatchUpEntries uint64 // entries that stay in the log before a snapshot, for slow followers
	MaxSnapFiles           uint   // 0: keep all
	MaxWalFiles            uint   // 0: keep all

	TickMs                     uint // one raft tick, the heartbeat interval
	ElectionMs                 uint // at least five ticks
	InitialElectionTickAdvance bool
	PreVote                    bool

	ListenPeerUrls, ListenClientUrls       []url.URL // listen for peers, for clients
	AdvertisePeerUrls, AdvertiseClientUrls []url.URL // advertise to peers, to clients

	// Further URLs to listen on: for the HTTP requests of clients, so that ListenClientUrls serve only gRPC,
	// and for metrics and probes.
	ListenClientHttpUrls, ListenMetricsUrls []url.URL

	ClusterState        string // ClusterStateFlagNew or …Existing
	InitialCluster      string // name=url,name=url,…; "": this member at its default URL
	InitialClusterToken string

	UnsafeRejoinEmpty bool

	// The database is defragmented at the start if that frees at least this much; 0: never.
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

	// The leader regularly proposes the remaining TTLs of long leases, so that a new leader
	// continues with them, and with …Persist also a restarted cluster.
	ExperimentalEnableLeaseCheckpoint        bool
	ExperimentalEnableLeaseCheckpointPersist bool

	// Comparisons of this member's data with the others': once before clients are served, by the
	// leader every CorruptCheckTime (0: never), and of the hashes after compactions.
	InitialCorruptCheck     bool
	CorruptCheckTime        time.Duration
	CompactHashCheckEnabled bool
	CompactHashCheckTime    time.Duration

	// A watch that requested progress notifications and has no events gets one after this time; 0:
	// 10 min.
	ExperimentalWatchProgressNotifyInterval time.Duration
	// An entry that takes longer to apply is logged; 0: 100 ms.
	ExperimentalWarningApplyDuration time.Duration
	// A unary gRPC call that takes longer is logged; 0: none is.
	WarningUnaryRequestDuration time.Duration

	// EmulatedEtcdVersion is the version that the client URLs report, as MAJOR.MINOR.PATCH. etcd does
	// not have this setting.
	EmulatedEtcdVersion string

	MaxTxnOps            uint
	MaxRequestBytes      uint
	MaxConcurrentStreams uint32 // per client connection

	GRPCKeepAliveMinTime  time.Duration
	GRPCKeepAliveInterval time.Duration // 0: no pings
	GRPCKeepAliveTimeout  time.Duration

	// TLS, for URLs that begin with https or unixs. With …AutoTLS a member without a certificate
	// creates one, which encrypts the traffic but does not prove an identity.
	ClientTLSInfo, PeerTLSInfo transport.TLSInfo
	ClientAutoTLS, PeerAutoTLS bool
	SelfSignedCertValidity     uint     // years
	CipherSuites               []string // of TLS 1.2; none: Go's default
	TlsMinVersion              string   // TLS1.2 (also if empty) or TLS1.3
	TlsMaxVersion              string   // the same; "": the newest there is

	AuthToken    string // kind of users' tokens: simple, jwt,sign-method=…, or "" for none
	AuthTokenTTL uint   // seconds that a simple token lives unused; 0: 300
	BcryptCost   int    // of hashing passwords, 4 to 31

	CORS          []string // origins of web pages that may use the client URLs
	HostWhitelist []string // host names that requests without TLS may use for the client URLs; "*": any
	NoWebPages    bool     // refuse the pages of other sites on client and peer URLs; see etcdhttp.NoWebPages
	EnablePprof   bool     // serve /debug/pprof on the client URLs
	Metrics       string   // MetricsBasic, or MetricsExtensive with histograms for each method of gRPC

	EnableGRPCGateway bool // whether to serve the v3 API as JSON under /v3 on the client URLs
	EnableV2          bool // whether to serve the v2 API under /v2 on the client URLs

	UnsafeNoFsync bool

	// TraceFile receives what this member does with each proposal, and its elections, in the format
	// of hop.File; "": nothing is written.
	TraceFile string

	// These two are for command cluster. Hop is called at each step of a request; it may be nil.
	// Inside returns the handler of /debug/inside/, for root on this machine; nil: there is no such path.
	Hop    hop.Hook
	Inside func(*etcdserver.EtcdServer) http.Handler

	Logger *slog.Logger // nil: slog.Default()
	// LogLevel is what PUT /config/local/log sets; nil: there is no such path.
	LogLevel *slog.LevelVar
}

// NewConfig returns the configuration of an etcd that was started without flags.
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
		InitialClusterToken: DefaultInitialClusterToken,
		StrictReconfigCheck: true,

		CompactHashCheckTime: DefaultCompactHashCheckTime,

		ExperimentalWatchProgressNotifyInterval: v3rpc.DefaultWatchProgressInterval,
		ExperimentalWarningApplyDuration:        etcdserver.DefaultWarningApplyDuration,
		WarningUnaryRequestDuration:             v3rpc.DefaultSlowCall,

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

// dataDir returns Dir, or its default, which depends on the name.
func (c *Config) dataDir() string {
	if c.Dir == "" {
		return c.Name + ".etcd"
	}
	return c.Dir
}

// InitialClusterFromName returns the InitialCluster of a single member of that name at AdvertisePeerUrls.
func (c *Config) InitialClusterFromName(name string) string {
	name = cmp.Or(name, DefaultName)
	return name + "=" + strings.Join(urlStrings(c.AdvertisePeerUrls), ","+name+"=")
}

// initialCluster returns InitialCluster, or its default, which depends on the name.
func (c *Config) initialCluster() string {
	if c.InitialCluster == "" {
		return c.Name + "=" + DefaultInitialAdvertisePeerURLs
	}
	return c.InitialCluster
}

func (c *Config) logger() *slog.Logger {
	if c.Logger == nil {
		return slog.Default()
	}
	return c.Logger
}

// serverConfig returns the configuration of the member in package etcdserver.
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

		InitialCorruptCheck:     c.InitialCorruptCheck,
		CorruptCheckTime:        c.CorruptCheckTime,
		CompactHashCheckEnabled: c.CompactHashCheckEnabled,
		CompactHashCheckTime:    c.CompactHashCheckTime,

		WarningApplyDuration: c.ExperimentalWarningApplyDuration,

		EmulatedVersion: version.MustParse(c.EmulatedEtcdVersion), // Validate has checked it
		MaxTxnOps:       c.MaxTxnOps,
		MaxRequestBytes: c.MaxRequestBytes,
		UnsafeNoFsync:   c.UnsafeNoFsync,

		BcryptCost:            c.BcryptCost,
		ClientCertAuthEnabled: c.ClientTLSInfo.ClientCertAuth,

		Logger: c.logger(),
	}
}

// autoCompaction returns the compaction policy. Validate has checked it.
func (c *Config) autoCompaction() compactor.Policy {
	policy, _ := compactor.ParsePolicy(c.AutoCompactionMode, c.AutoCompactionRetention)
	return policy
}
