package etcdserver

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net/http"
	"slices"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch03-etcdraft/raft"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/durable"
	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/snap"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch07-server/api/peerhttp"
	"insideetcd/ch07-server/membership"
	"insideetcd/ch07-server/statemachine"
)

// These Raft settings are the same as in etcd 3.4.
const (
	maxSizePerMsg   = 1 << 20 // maximum size of the entries in one append message, in bytes
	maxInflightMsgs = 512
)

// maxBatchDelay is the longest that a leader holds back new entries in order to send them as one
// batch. It is roughly the time it takes to replicate an entry within one data center. See
// batch.go in package raft.
const maxBatchDelay = 3 * time.Millisecond

// bootstrapped holds the components of a member while NewServer opens them one by one.
type bootstrapped struct {
	id, cid     ids.ID           // the member's ID and the cluster's ID
	be          backend.Backend  // opened first, and later owned by the state machine
	snapshot    *raftpb.Snapshot // the snapshot that the state machine starts from, or nil
	machine     *statemachine.Machine
	log         *durable.Log
	raftStorage *raft.MemoryStorage
	node        raft.Node
	commit      uint64          // Raft's commit index at startup
	origin      peerhttp.Origin // whether the member began empty or from a restored backup; see findOrigin

	// contradicted receives the details if the Raft node stops because a message from the leader
	// contradicts this member's log.
	contradicted chan *raft.Contradiction

	// remotes lists the existing members when this member joins a cluster. This member has to be able
	// to talk to them before it has received the log entries that describe them.
	remotes []*membership.Member
}

// NewServer opens or creates the data directory, and returns a server for the member whose data it
// holds (book §7.3.1). The server does nothing until Start is called.
//
// NewServer returns a descriptive error if the directory is damaged, is in use, or contains data
// that this build does not support. It leaves the log and the snapshots in such a directory unchanged,
// except that it may have cleaned up after a crash, renamed a damaged snapshot file, or carried out
// ForceNewCluster.
func NewServer(cfg ServerConfig) (*EtcdServer, error) {
	cfg = cfg.withDefaults()
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	log, err := prepareDirs(&cfg)
	if err != nil {
		return nil, err
	}

	peers, renewals, err := newPeerPools(&cfg)
	if err != nil {
		return nil, fmt.Errorf("etcdserver: connections to peers: %w", err)
	}
	cfg.client = peerClient(peers)
	b, err := bootstrap(&cfg, log)
	if err != nil {
		return nil, err
	}

	// From now on, requests to peers carry this member's ID. Drop the connections opened without it.
	peers.CloseIdleConnections()
	cfg.client = peerClient(withMemberID{peers, b.id})
	cfg.renewalClient = peerClient(withMemberID{renewals, b.id})

	s, err := newEtcdServer(cfg, b)
	if err != nil {
		b.discard(cfg.logger())
	}
	return s, err
}

// peerClient returns a client for requests to other members. The client does not follow redirects,
// because a peer could use one to make this member present its certificate to an arbitrary server.
func peerClient(rt http.RoundTripper) *http.Client {
	return &http.Client{
		Transport:     rt,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// prepareDirs checks the data directory, creates it if necessary, and returns a handle for the Raft
// log in that directory. The caller still has to call Create or Load on the log.
func prepareDirs(cfg *ServerConfig) (*durable.Log, error) {
	if err := checkDataDir(cfg); err != nil {
		return nil, err
	}

	var log *durable.Log
	err := fileutil.TouchDirAll(cfg.DataDir)
	if err == nil {
		err = fileutil.TouchDirAll(cfg.MemberDir())
	}
	if err == nil {
		log, err = durable.New(durable.Config{
			Logger:        cfg.logger(),
			FS:            cfg.LogFS,
			Dir:           cfg.MemberDir(),
			WALDir:        cfg.WALDir(),
			SegmentBytes:  cfg.WALSegmentBytes,
			PurgeInterval: cfg.PurgeInterval,
			KeepSegments:  cfg.MaxWALFiles,
			KeepSnapshots: cfg.MaxSnapFiles,
			UnsafeNoFsync: cfg.UnsafeNoFsync,
		})
	}
	if err != nil {
		return nil, fmt.Errorf("cannot use data directory %s: %w", cfg.DataDir, err)
	}
	return log, nil
}

// bootstrap opens the database, the log and the state machine, and starts the Raft node. The
// database comes first, because its file lock reveals whether another server is using the directory.
func bootstrap(cfg *ServerConfig, log *durable.Log) (*bootstrapped, error) {
	be, err := openBackend(cfg)
	if err != nil {
		return nil, err
	}
	consistentIndex := be.ConsistentIndex()
	if err := checkSecondLog(cfg, consistentIndex); err != nil {
		return nil, errors.Join(err, be.Close())
	}

	b := &bootstrapped{log: log, be: be}
	if err := b.open(cfg); err != nil {
		b.discard(cfg.logger())
		return nil, adviseOnLog(cfg, consistentIndex, err)
	}
	return b, nil
}

func openBackend(cfg *ServerConfig) (backend.Backend, error) {
	be, err := cfg.machine().OpenDatabase()
	if err != nil {
		return nil, fmt.Errorf("cannot open the database of data directory %s: %w", cfg.DataDir, err)
	}
	return be, nil
}

func (b *bootstrapped) open(cfg *ServerConfig) error {
	hasLog, err := b.log.Exist()
	if err != nil {
		return err
	}

	begin := b.create
	if hasLog {
		begin = b.restart
	}
	if err := begin(cfg); err != nil {
		return err
	}
	return b.openMachine(cfg)
}

// discard closes whatever had been opened by the time startup failed.
func (b *bootstrapped) discard(lg *slog.Logger) {
	if b.node != nil {
		b.node.Stop()
	}

	closeState := b.be.Close
	if b.machine != nil { // closing the machine also closes the database
		closeState = b.machine.Close
	}
	for _, c := range []func() error{closeState, b.log.Close} {
		if err := c(); err != nil {
			lg.Warn("failed to close a file after a failed start", "error", err)
		}
	}
}

// create starts a member that has no log yet, either by founding a cluster or by joining one.
func (b *bootstrapped) create(cfg *ServerConfig) error {
	if err := wal.CheckComplete(0, 0, b.be.ConsistentIndex()); err != nil {
		return fmt.Errorf("no write-ahead log in %s, but data directory %s has been used: if the log is kept elsewhere, name its directory with --wal-dir: %w",
			cfg.WALDir(), cfg.DataDir, err)
	}
	if err := checkName(cfg); err != nil {
		return err
	}
	if !cfg.NewCluster {
		return b.join(cfg)
	}

	planned, err := membership.NewClusterFromURLsMap(cfg.logger(), cfg.InitialClusterToken, cfg.InitialPeerURLsMap)
	if err != nil {
		return err
	}
	self := planned.MemberByName(cfg.Name)
	if err := checkNotBootstrapped(cfg, self); err != nil {
		return err
	}
	if err := b.createLog(cfg, self.ID, planned.ID()); err != nil {
		return err
	}
	return b.startNewCluster(cfg, planned)
}

// checkName returns an error unless the member is in --initial-cluster, as it must be on a first start.
func checkName(cfg *ServerConfig) error {
	if len(cfg.InitialPeerURLsMap[cfg.Name]) == 0 {
		return fmt.Errorf("couldn't find local name %q in the initial cluster configuration", cfg.Name)
	}
	return nil
}

// join starts a member that has already been added to a running cluster. It asks the configured
// peers for the member list in order to learn its own ID. Raft learns about the members later, from
// the log that the leader sends.
func (b *bootstrapped) join(cfg *ServerConfig) error {
	running, self, err := findCluster(cfg)
	if err != nil {
		return err
	}
	if err := b.createLog(cfg, self.ID, running.id); err != nil {
		return err
	}
	b.startJoining(cfg, running)
	return nil
}

// startJoining starts Raft with an empty log, which the leader of the running cluster will fill.
func (b *bootstrapped) startJoining(cfg *ServerConfig, running *peerCluster) {
	b.remotes = slices.DeleteFunc(running.members, func(m *membership.Member) bool { return m.ID == b.id })
	b.raftStorage = raft.NewMemoryStorage()
	b.node = raft.RestartNode(b.raftConfig(cfg))
	cfg.logger().Info("joining a cluster",
		"local-member-id", b.id.String(), "cluster-id", running.id.String(), "members", len(running.members))
}

// createLog creates an empty log that records the given member ID and cluster ID.
func (b *bootstrapped) createLog(cfg *ServerConfig, id, cid ids.ID) error {
	metadata, err := pb.Metadata{NodeID: uint64(id), ClusterID: uint64(cid)}.Marshal()
	if err != nil {
		return err
	}
	if err := b.log.Create(metadata); err != nil {
		return err
	}
	b.id, b.cid = id, cid
	return nil
}

// startNewCluster starts Raft with the members of the initial configuration. The log begins with
// one configuration change per member, and applying those entries builds the member list.
func (b *bootstrapped) startNewCluster(cfg *ServerConfig, planned *membership.RaftCluster) error {
	var peers []raft.Peer
	for _, m := range planned.Members() {
		context, err := json.Marshal(m)
		if err != nil {
			return err
		}
		peers = append(peers, raft.Peer{ID: uint64(m.ID), Context: context})
	}

	b.raftStorage = raft.NewMemoryStorage()
	b.node = raft.StartNode(b.raftConfig(cfg), peers)
	b.commit = uint64(len(peers)) // one configuration change per member
	cfg.logger().Info("starting a new member", "local-member-id", b.id.String(), "cluster-id", planned.ID().String())
	return nil
}

// restart starts a member from its existing data. It loads the newest snapshot that is recorded in
// the log, and the entries after that snapshot. Everything is read and checked before Raft starts.
func (b *bootstrapped) restart(cfg *ServerConfig) error {
	if err := fileutil.RemoveMatching(cfg.logger(), cfg.SnapDir(), isLeftover); err != nil {
		return err
	}
	found, err := b.loadLog(cfg)
	if err != nil {
		return fmt.Errorf("data directory %s: %w", cfg.DataDir, err)
	}

	var owner pb.Metadata
	if err := owner.Unmarshal(found.Metadata); err != nil {
		return fmt.Errorf("data directory %s: cannot read which member it belongs to: %w", cfg.DataDir, err)
	}
	b.id, b.cid = ids.ID(owner.NodeID), ids.ID(owner.ClusterID)

	if cfg.ForceNewCluster && !found.NeverUsed() {
		if err := b.forceNewCluster(cfg, &found); err != nil {
			return err
		}
	}
	return b.restartRaft(cfg, found)
}

// loadLog reads the newest snapshot and the log entries after it. If a crash interrupted the
// installation of that snapshot's database, loadLog finishes the installation. It returns an error if
// the database is older than a committed snapshot, or has applied entries that are missing from the log,
// or if a snapshot is lost that the log cannot replace.
func (b *bootstrapped) loadLog(cfg *ServerConfig) (found durable.Found, err error) {
	sn, err := b.log.LoadSnapshot()
	if err != nil {
		return found, err
	}
	if err := b.recoverSnapshotBackend(cfg, sn); err != nil {
		return found, err
	}
	if err := checkDatabaseIndex(b.be.ConsistentIndex(), b.log.ValidSnapshots()); err != nil {
		return found, err
	}

	found, err = b.log.Load(sn, b.be.ConsistentIndex())
	if err != nil {
		return found, err
	}
	if err := found.CheckFallback(b.log.ValidSnapshots()); err != nil {
		return found, err
	}
	return found, checkSupported(found, b.be)
}

// recoverSnapshotBackend finishes installing a snapshot after a crash. It is needed when the log
// records a snapshot from the leader, but the member crashed before it replaced its own database
// with the one that came with that snapshot.
func (b *bootstrapped) recoverSnapshotBackend(cfg *ServerConfig, sn raftpb.Snapshot) error {
	index := b.be.ConsistentIndex()
	if index >= sn.Metadata.Index {
		return nil
	}

	if err := b.be.Close(); err != nil {
		return err
	}
	// If no database was received, the old one stays, and loadLog refuses it.
	_, err := b.log.RecoverDB(sn, index, backendName)
	if err != nil && !errors.Is(err, snap.ErrNoDBSnapshot) {
		return err
	}

	be, err := openBackend(cfg)
	if err != nil {
		return err
	}
	b.be = be
	return nil
}

// restartRaft copies the loaded log into Raft's in-memory storage and starts Raft.
func (b *bootstrapped) restartRaft(cfg *ServerConfig, found durable.Found) error {
	if found.NeverUsed() {
		return b.repeatFirstStart(cfg)
	}

	b.raftStorage = raft.NewMemoryStorage()
	if sn := found.Snapshot; sn.Metadata.Index > 0 {
		if err := b.raftStorage.ApplySnapshot(sn); err != nil {
			return err
		}
		b.snapshot = &sn
	}
	if err := b.raftStorage.SetHardState(found.HardState); err != nil {
		return err
	}
	if err := b.raftStorage.Append(found.Entries); err != nil {
		return err
	}

	b.node = raft.RestartNode(b.raftConfig(cfg))
	b.commit = found.HardState.Commit
	cfg.logger().Info("restarting local member",
		"local-member-id", b.id.String(), "cluster-id", b.cid.String(),
		"commit-index", found.HardState.Commit, "snapshot-index", found.Snapshot.Metadata.Index)
	return nil
}

// repeatFirstStart starts a member whose first run created the log but stopped before writing any
// entry to it. The configuration must still describe the same member and cluster.
func (b *bootstrapped) repeatFirstStart(cfg *ServerConfig) error {
	if err := checkName(cfg); err != nil {
		return err
	}
	if !cfg.NewCluster {
		running, self, err := findCluster(cfg)
		if err != nil {
			return err
		}
		if err := b.checkIdentity(cfg, self.ID, running.id); err != nil {
			return err
		}
		b.startJoining(cfg, running)
		return nil
	}

	planned, err := membership.NewClusterFromURLsMap(cfg.logger(), cfg.InitialClusterToken, cfg.InitialPeerURLsMap)
	if err != nil {
		return err
	}
	if err := b.checkIdentity(cfg, planned.MemberByName(cfg.Name).ID, planned.ID()); err != nil {
		return err
	}
	return b.startNewCluster(cfg, planned)
}

func (b *bootstrapped) checkIdentity(cfg *ServerConfig, id, cid ids.ID) error {
	if id == b.id && cid == b.cid {
		return nil
	}
	return fmt.Errorf("data directory %s was created for member %s of cluster %s, "+
		"but the configuration describes member %s of cluster %s: "+
		"use the old configuration, or remove the directory, which holds no data yet",
		cfg.DataDir, b.id, b.cid, id, cid)
}

// openMachine opens the state machine from the database and the newest snapshot. This is the last
// step, so that the key index can reuse the memory that was needed to read the log.
func (b *bootstrapped) openMachine(cfg *ServerConfig) (err error) {
	state := cfg.machine()
	state.Member, state.Cluster = b.id, b.cid
	b.machine, err = statemachine.Open(state, b.be, b.snapshot)
	b.snapshot = nil
	if err != nil {
		return fmt.Errorf("cannot read the database of data directory %s: %w", cfg.DataDir, err)
	}
	b.origin = b.findOrigin()
	return nil
}

func (b *bootstrapped) raftConfig(cfg *ServerConfig) *raft.Config {
	b.contradicted = make(chan *raft.Contradiction, 1)
	return &raft.Config{
		ID:              uint64(b.id),
		ElectionTick:    cfg.ElectionTicks,
		HeartbeatTick:   1,
		Storage:         b.raftStorage,
		MaxSizePerMsg:   cmp.Or(cfg.MaxSizePerMsg, maxSizePerMsg),
		MaxInflightMsgs: cmp.Or(cfg.MaxInflightMsgs, maxInflightMsgs),
		MaxBatchDelay:   maxBatchDelay,
		CheckQuorum:     true,
		PreVote:         cfg.PreVote,
		OnContradiction: func(c *raft.Contradiction) { b.contradicted <- c },
		Logger:          raft.NewSlogLogger(cfg.logger()),
		Hop:             cfg.Hop,

		// Each Ready may wait for a sync. With a limit, a leader whose disk is slow would apply entries
		// more slowly than its followers commit them, and would fall further and further behind.
		MaxCommittedSizePerReady: math.MaxUint64,
	}
}
