package etcdserver

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"path/filepath"
	"time"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/version"
	"insideetcd/ch04-rafthttp/transport"
	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/ch07-server/auth"
	"insideetcd/ch07-server/etcdserver/compactor"
	"insideetcd/ch07-server/statemachine"
)

// Defaults and limits of etcd 3.4.
const (
	DefaultSnapshotCount = 100_000 // applied entries between two raft snapshots

	DefaultSnapshotCatchUpEntries = 5000

	DefaultMaxTxnOps       = 128
	DefaultMaxRequestBytes = 1.5 * 1024 * 1024 // 1,572,864 bytes

	DefaultWarningApplyDuration = 100 * time.Millisecond
)

// ServerConfig configures a server (book §7.3.1). It does not change after
// NewServer.
type ServerConfig struct {
	Name       string
	ClientURLs []string // advertised to clients
	PeerURLs   []string // advertised to peers

	DataDir         string
	DedicatedWALDir string // "" puts the log below DataDir

	SnapshotCount uint64 // 0 means DefaultSnapshotCount
	// SnapshotCatchUpEntries is how many entries before a snapshot stay in the raft log, so that a
	// slightly late follower needs no snapshot; 0 means the default.
	SnapshotCatchUpEntries uint64

	MaxSnapFiles uint // number of snapshot files to keep; 0 keeps them all
	MaxWALFiles  uint // number of log segments to keep; 0 keeps them all

	InitialPeerURLsMap  map[string][]string // maps each member's name to its peer URLs
	InitialClusterToken string
	NewCluster          bool // false: join a running cluster

	// UnsafeRejoinEmpty lets a member take part although it has lost its log: acknowledged writes may
	// be lost.
	UnsafeRejoinEmpty bool

	// StrictReconfigCheck refuses changes of the members after which no majority of them would have
	// started.
	StrictReconfigCheck bool

	// ForceNewCluster starts this member alone, with the data it has: all others are removed.
	ForceNewCluster bool

	TickMs        uint // milliseconds of one raft tick, the heartbeat interval
	ElectionTicks int  // ticks without a leader before an election
	PreVote       bool
	// InitialElectionTickAdvance shortens the first election timeout of a member that has just
	// started and reaches all others.
	InitialElectionTickAdvance bool

	QuotaBackendBytes    int64 // 0 means quota.DefaultBytes, negative no limit
	BackendBatchInterval time.Duration
	BackendBatchLimit    int
	BackendFreelistType  string
	BackendMmapSize      int64 // bytes of address space for the database; 0 means enough for the quota

	AutoCompaction compactor.Policy // when to compact automatically; zero: never

	CompactionBatchLimit    int
	CompactionSleepInterval time.Duration

	// EnableLeaseCheckpoint lets the leader replicate the remaining TTLs of long leases every
	// LeaseCheckpointInterval (0 means lease.DefaultCheckpointInterval), so that the next leader
	// continues with them. With LeaseCheckpointPersist they also survive a restart (regression L3).
	EnableLeaseCheckpoint   bool
	LeaseCheckpointPersist  bool
	LeaseCheckpointInterval time.Duration

	// Comparisons of this member's data with that of the others.
	InitialCorruptCheck     bool          // once, before clients are served
	CorruptCheckTime        time.Duration // the leader, every so often; 0: never
	CompactHashCheckEnabled bool          // the leader, with the hashes that compactions compute
	CompactHashCheckTime    time.Duration // the time between two of these checks; 0 means 1 min

	WarningApplyDuration time.Duration // an entry that takes longer is logged; 0 means 100 ms

	// EmulatedVersion is the version that the member reports to clients. Peers never see it. The zero
	// value means version.Compatible.
	EmulatedVersion version.Version

	MaxTxnOps       uint
	MaxRequestBytes uint

	// UnsafeNoFsync leaves out every fsync: acknowledged writes may be lost.
	UnsafeNoFsync bool

	TokenProvider         auth.TokenProvider // nil: there are no tokens
	BcryptCost            int                // 0 means auth.DefaultBcryptCost
	ClientCertAuthEnabled bool               // the common name of a client's certificate is its user

	PeerTLSInfo transport.TLSInfo // empty: peers talk without TLS
	PeerDial    transport.Dialer  // nil: TCP
	LogFS       fileutil.FS       // the file system of log and snapshots; nil: the operating system's

	Logger *slog.Logger
	Hop    hop.Hook // receives the hops of requests; nil: they are not traced

	client        *http.Client // for single HTTP requests to the peers
	renewalClient *http.Client // for the lease renewals that this member forwards; see newPeerPools
}

// ReqTimeout is how long a request may wait until its entry is applied: five
// seconds for queues, disk and network, and twice the election timeout, to
// detect that the leader is lost and to elect another one.
func (c *ServerConfig) ReqTimeout() time.Duration {
	return 5*time.Second + 2*c.ElectionTimeout()
}

// ElectionTimeout is ElectionTicks in time.
func (c *ServerConfig) ElectionTimeout() time.Duration {
	return time.Duration(c.ElectionTicks) * c.tick()
}

// peerDialTimeout is how long connecting to a peer, or a short request to it, may take: the time of a
// round trip on any network, and of one election.
func (c *ServerConfig) peerDialTimeout() time.Duration { return time.Second + c.ElectionTimeout() }

// scaled adapts a time that suits the default election timeout, one second, to a longer one: that is
// how an operator says that links or disks are slow.
func (c *ServerConfig) scaled(d time.Duration) time.Duration {
	return time.Duration(float64(d) * max(1, c.ElectionTimeout().Seconds()))
}

func (c *ServerConfig) tick() time.Duration { return time.Duration(c.TickMs) * time.Millisecond }

// MemberDir holds all that this member writes, except a dedicated log.
func (c *ServerConfig) MemberDir() string { return filepath.Join(c.DataDir, "member") }

// WALDir holds the write-ahead log.
func (c *ServerConfig) WALDir() string {
	if c.DedicatedWALDir != "" {
		return c.DedicatedWALDir
	}
	return filepath.Join(c.MemberDir(), "wal")
}

// SnapDir holds raft snapshots and the database.
func (c *ServerConfig) SnapDir() string { return filepath.Join(c.MemberDir(), "snap") }

// BackendPath is the bbolt database.
func (c *ServerConfig) BackendPath() string { return filepath.Join(c.SnapDir(), backendName) }

const backendName = "db"

// diskReserve is the disk space that a defragmentation must leave free, because a member exits when
// a write fails. It is enough for the next segment of the log and for the next few commits.
const diskReserve = wal.DefaultSegmentBytes + 16<<20

// machine returns the configuration of the state machine.
func (c *ServerConfig) machine() statemachine.Config {
	return statemachine.Config{
		Logger: c.logger(),
		Database: backend.Config{
			Path:          c.BackendPath(),
			BatchInterval: c.BackendBatchInterval,
			BatchLimit:    c.BackendBatchLimit,
			DiskReserve:   diskReserve,
			FreelistType:  c.BackendFreelistType,
			MmapSize:      cmp.Or(c.BackendMmapSize, backend.MmapSizeFor(c.QuotaBackendBytes)),
			UnsafeNoFsync: c.UnsafeNoFsync,
			Logger:        c.logger(),
		},
		Leases: lease.Config{
			MinTTL:             lease.MinTTL(c.ElectionTicks, c.tick()),
			CheckpointInterval: c.LeaseCheckpointInterval,
			CheckpointPersist:  c.LeaseCheckpointPersist,
		},
		Keys: mvcc.Config{
			CompactionBatchLimit:    c.CompactionBatchLimit,
			CompactionSleepInterval: c.CompactionSleepInterval,
			Hop:                     c.Hop,
		},
		QuotaBytes: c.QuotaBackendBytes,
		Tokens:     c.TokenProvider, BcryptCost: c.BcryptCost,
		HashCompactions: c.CompactHashCheckEnabled,
	}
}

func (c *ServerConfig) logger() *slog.Logger {
	if c.Logger == nil {
		return slog.Default()
	}
	return c.Logger
}

// withDefaults replaces zero values by the defaults.
func (c ServerConfig) withDefaults() ServerConfig {
	c.SnapshotCount = cmp.Or(c.SnapshotCount, DefaultSnapshotCount)
	c.SnapshotCatchUpEntries = cmp.Or(c.SnapshotCatchUpEntries, DefaultSnapshotCatchUpEntries)
	c.TickMs = cmp.Or(c.TickMs, 100)
	c.ElectionTicks = cmp.Or(c.ElectionTicks, 10)
	c.WarningApplyDuration = cmp.Or(c.WarningApplyDuration, DefaultWarningApplyDuration)
	c.EmulatedVersion = cmp.Or(c.EmulatedVersion, version.MustParse(version.Compatible))
	c.MaxTxnOps = cmp.Or(c.MaxTxnOps, DefaultMaxTxnOps)
	c.MaxRequestBytes = cmp.Or(c.MaxRequestBytes, DefaultMaxRequestBytes)
	return c
}

// validate refuses configurations that would cause damage later.
func (c *ServerConfig) validate() error {
	if c.Name == "" {
		return errors.New("etcdserver: the member needs a name")
	}
	if c.DataDir == "" {
		return errors.New("etcdserver: the member needs a data directory")
	}
	urls, ok := c.InitialPeerURLsMap[c.Name]
	if !ok || len(urls) == 0 {
		return fmt.Errorf("etcdserver: couldn't find local name %q in the initial cluster configuration", c.Name)
	}
	return nil
}
