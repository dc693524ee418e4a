package etcdserver

import (
	"cmp"
	"errors"
	"log/slog"
	"net/http"
	"path/filepath"
	"time"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/version"
	"insideetcd/ch04-rafthttp/rafthttp"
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

// These defaults for the fields of [ServerConfig] are the same as in etcd 3.4.
const (
	DefaultSnapshotCount          = 100_000
	DefaultSnapshotCatchUpEntries = 5000
	DefaultMaxTxnOps              = 128
	DefaultMaxRequestBytes        = 1.5 * 1024 * 1024 // 1,572,864 bytes
	DefaultWarningApplyDuration   = 100 * time.Millisecond
)

// ServerConfig configures a server (book §7.3.1). It must not be changed after NewServer.
type ServerConfig struct {
	Name       string
	ClientURLs []string // advertised to clients
	PeerURLs   []string // advertised to peers

	DataDir         string
	DedicatedWALDir string // if empty, the write-ahead log is kept inside DataDir

	// SnapshotCount is the number of entries applied between two snapshots. If zero,
	// DefaultSnapshotCount is used.
	SnapshotCount uint64

	// SnapshotCatchUpEntries is the number of entries before a snapshot that are kept in memory, so
	// that a follower that is slightly behind does not need the snapshot. If zero,
	// DefaultSnapshotCatchUpEntries is used.
	SnapshotCatchUpEntries uint64

	MaxSnapFiles uint // number of snapshot files to keep; 0 keeps them all
	MaxWALFiles  uint // number of log segments to keep; 0 keeps them all

	// A simulation lowers these sizes and intervals, which its short runs would otherwise never reach.
	WALSegmentBytes      int64         // 0 means wal.DefaultSegmentBytes
	MaxSizePerMsg        uint64        // in bytes; 0 means 1 MiB
	PurgeInterval        time.Duration // 0 means durable.PurgeInterval
	KeepLogAfterSnapshot time.Duration // 0 means 30 seconds
	MaxInflightMsgs      int           // 0 means maxInflightMsgs
	MaxBacklog           uint64        // 0 means maxBacklog
	MaxWaitingBytes      int           // 0 means maxWaitingBytes
	SnapshotBytes        int           // 0 means snapshotBytes
	CatchUpBytes         int           // 0 means catchUpBytes
	PeerQueueMessages    int           // see rafthttp.Transport.QueueMessages
	OutboxBytes          int           // see mvcc.Config

	InitialPeerURLsMap  map[string][]string // maps each member's name to its peer URLs
	InitialClusterToken string
	NewCluster          bool // whether to found a new cluster rather than join a running one

	// UnsafeRejoinEmpty lets a member take part in the cluster even though it has lost its log.
	// Acknowledged writes may be lost as a result.
	UnsafeRejoinEmpty bool

	// StrictReconfigCheck rejects membership changes that would leave the cluster without a quorum
	// of started, connected members.
	StrictReconfigCheck bool

	// ForceNewCluster removes all other members at startup, so that this member continues alone
	// with the data it has.
	ForceNewCluster bool

	TickMs        uint // length of a Raft tick in milliseconds, which is also the heartbeat interval
	ElectionTicks int  // number of ticks without a leader after which an election starts
	PreVote       bool

	// InitialElectionTickAdvance shortens the first election timeout after startup, once the member
	// can reach all the others.
	InitialElectionTickAdvance bool

	QuotaBackendBytes    int64 // 0 means quota.DefaultBytes, and a negative value means no limit
	BackendBatchInterval time.Duration
	BackendBatchLimit    int
	BackendFreelistType  string
	BackendMmapSize      int64 // address space to map for the database; 0 means enough for the quota

	AutoCompaction compactor.Policy // the zero value disables automatic compaction

	CompactionBatchLimit    int
	CompactionSleepInterval time.Duration

	// EnableLeaseCheckpoint makes the leader replicate the remaining TTLs of long leases every
	// LeaseCheckpointInterval (0 means lease.DefaultCheckpointInterval), so that the next leader can
	// pick up where the previous one left off. With LeaseCheckpointPersist, the remaining TTLs also
	// survive a restart (regression L3).
	EnableLeaseCheckpoint   bool
	LeaseCheckpointPersist  bool
	LeaseCheckpointInterval time.Duration

	// These fields enable checks that compare the members' data (see package corruption).
	InitialCorruptCheck     bool          // check once at startup, before serving clients
	CorruptCheckTime        time.Duration // interval between the leader's full checks; 0 disables them
	CompactHashCheckEnabled bool          // have the leader compare the hashes computed by compactions
	CompactHashCheckTime    time.Duration // interval between those comparisons; 0 means one minute

	// WarningApplyDuration is how long applying an entry may take before a warning is logged. If
	// zero, DefaultWarningApplyDuration is used.
	WarningApplyDuration time.Duration

	// EmulatedVersion is the version that the member reports to clients, but never to peers. If
	// zero, version.Compatible is used.
	EmulatedVersion version.Version

	MaxTxnOps       uint
	MaxRequestBytes uint

	// UnsafeNoFsync skips every fsync. Acknowledged writes may be lost in a crash.
	UnsafeNoFsync bool

	TokenProvider         auth.TokenProvider // if nil, no tokens are issued
	BcryptCost            int                // 0 means auth.DefaultBcryptCost
	ClientCertAuthEnabled bool               // treat the common name in a client certificate as a user name

	PeerTLSInfo transport.TLSInfo // if empty, peers communicate without TLS
	PeerDial    transport.Dialer  // if nil, peers are dialed over TCP
	LogFS       fileutil.FS       // holds the log and the snapshots; if nil, the real file system is used

	// WrapTransport, if not nil, lets a simulation check the member's messages before they are sent.
	WrapTransport func(*rafthttp.Transport) rafthttp.Transporter

	Logger *slog.Logger
	Hop    hop.Hook // is called at each step of a request; if nil, requests are not traced

	client        *http.Client // sends one-off HTTP requests to peers
	renewalClient *http.Client // forwards lease renewals to the leader; see newPeerPools
}

// ReqTimeout returns how long a request may wait for its entry to be applied. It allows five seconds
// for queues, disk and network, plus one election timeout to notice that the leader is gone and
// another to elect a new one.
func (c *ServerConfig) ReqTimeout() time.Duration {
	return 5*time.Second + 2*c.ElectionTimeout()
}

// ElectionTimeout returns ElectionTicks as a duration.
func (c *ServerConfig) ElectionTimeout() time.Duration {
	return time.Duration(c.ElectionTicks) * c.tick()
}

// peerDialTimeout returns the time limit for connecting to a peer or making a short request to one.
// The limit is one second for the round trip, plus an election timeout.
func (c *ServerConfig) peerDialTimeout() time.Duration { return time.Second + c.ElectionTimeout() }

// scaled stretches d, which was chosen for the default election timeout of one second, in proportion
// to the configured election timeout. A longer election timeout is a sign of slow links or slow
// disks. The result is never less than d.
func (c *ServerConfig) scaled(d time.Duration) time.Duration {
	return time.Duration(float64(d) * max(1, c.ElectionTimeout().Seconds()))
}

func (c *ServerConfig) tick() time.Duration { return time.Duration(c.TickMs) * time.Millisecond }

// MemberDir returns the directory that holds all of this member's files, except that the write-ahead
// log is kept elsewhere if DedicatedWALDir is set.
func (c *ServerConfig) MemberDir() string { return filepath.Join(c.DataDir, "member") }

// WALDir returns the directory of the write-ahead log.
func (c *ServerConfig) WALDir() string {
	return cmp.Or(c.DedicatedWALDir, filepath.Join(c.MemberDir(), "wal"))
}

// SnapDir returns the directory that holds the Raft snapshots and the database.
func (c *ServerConfig) SnapDir() string { return filepath.Join(c.MemberDir(), "snap") }

// BackendPath returns the path of the bbolt database file.
func (c *ServerConfig) BackendPath() string { return filepath.Join(c.SnapDir(), backendName) }

const backendName = "db"

// diskReserve is the disk space that a defragmentation must leave free, because a member exits when
// a write fails. The reserve is enough for the next segment of the log and for the next few commits.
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
			OutboxBytes:             c.OutboxBytes,
			Hop:                     c.Hop,
		},
		QuotaBytes:      c.QuotaBackendBytes,
		Tokens:          c.TokenProvider,
		BcryptCost:      c.BcryptCost,
		HashCompactions: c.CompactHashCheckEnabled,
	}
}

func (c *ServerConfig) logger() *slog.Logger {
	if c.Logger == nil {
		return slog.Default()
	}
	return c.Logger
}

// withDefaults returns a copy of c in which unset fields have their default values.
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

// validate checks that the required settings are present.
func (c *ServerConfig) validate() error {
	if c.Name == "" {
		return errors.New("etcdserver: the member needs a name")
	}
	if c.DataDir == "" {
		return errors.New("etcdserver: the member needs a data directory")
	}
	return nil
}
