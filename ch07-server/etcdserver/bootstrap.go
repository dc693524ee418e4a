package etcdserver

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch03-etcdraft/raft"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/durable"
	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch07-server/membership"
	"insideetcd/ch07-server/statemachine"
)

// Raft's settings in etcd 3.4.
const (
	maxSizePerMsg   = 1 << 20 // bytes of entries in one append message
	maxInflightMsgs = 512
)

// maxBatchDelay is about the time to replicate an entry in one data centre; see raft's fast_batch.go.
const maxBatchDelay = 3 * time.Millisecond

// bootstrapped holds all parts of a member before it runs.
type bootstrapped struct {
	id, cid     ids.ID
	be          backend.Backend  // opened first; machine takes it over
	snapshot    *raftpb.Snapshot // the newest, where machine begins; nil: there is none
	machine     *statemachine.Machine
	log         *durable.Log
	raftStorage *raft.MemoryStorage
	node        raft.Node
	commit      uint64 // raft's commit index at the start
	origin      string

	// contradicted receives the reason if node stops because its leader
	// contradicts its log.
	contradicted chan *raft.Contradiction

	// remotes are the members from which a new member receives the log, which then
	// names all members.
	remotes []*membership.Member
}

// NewServer opens the data directory, or creates it, and returns its member
// (book §7.3.1). Nothing runs until Start. NewServer refuses a directory that
// is damaged, in use, or has data that this build does not support; the error
// names what was found. It changes nothing in such a directory, but removes
// files that a crash has left incomplete.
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
	peers.CloseIdleConnections() // they do not have this member's ID yet
	cfg.client = peerClient(withMemberID{peers, b.id})
	cfg.renewalClient = peerClient(withMemberID{renewals, b.id})
	s, err := newEtcdServer(cfg, b)
	if err != nil {
		b.discard(cfg.logger())
	}
	return s, err
}

// peerClient returns a client for requests to other members. It follows no redirects. Otherwise a
// peer could make this member send requests, with its certificate, to any other server.
func peerClient(rt http.RoundTripper) *http.Client {
	return &http.Client{
		Transport:     rt,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

func prepareDirs(cfg *ServerConfig) (*durable.Log, error) {
	if err := checkDataDir(cfg); err != nil {
		return nil, err
	}
	var log *durable.Log
	err := fileutil.TouchDirAll(cfg.DataDir)
	if err == nil { // the first error is the reason: a start fails with one line
		err = fileutil.TouchDirAll(cfg.MemberDir())
	}
	if err == nil {
		log, err = durable.New(durable.Config{
			Logger: cfg.logger(), FS: cfg.LogFS, Dir: cfg.MemberDir(), WALDir: cfg.WALDir(),
			KeepSegments: cfg.MaxWALFiles, KeepSnapshots: cfg.MaxSnapFiles, UnsafeNoFsync: cfg.UnsafeNoFsync,
		})
	}
	if err != nil {
		return nil, fmt.Errorf("cannot use data directory %s: %w", cfg.DataDir, err)
	}
	return log, nil
}

// bootstrap opens the database first: its lock shows at once whether another
// server uses the directory.
func bootstrap(cfg *ServerConfig, log *durable.Log) (*bootstrapped, error) {
	be, err := openBackend(cfg)
	if err != nil {
		return nil, err
	}
	b := &bootstrapped{log: log, be: be}
	if err := b.open(cfg); err != nil {
		b.discard(cfg.logger())
		return nil, adviseOnLog(cfg, err)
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
	begin := b.create
	if b.log.Exist() {
		begin = b.restart
	}
	if err := begin(cfg); err != nil {
		return err
	}
	return b.openMachine(cfg)
}

// discard closes what a failed start had opened.
func (b *bootstrapped) discard(lg *slog.Logger) {
	if b.node != nil {
		b.node.Stop()
	}
	closeState := b.be.Close
	if b.machine != nil { // it owns the database
		closeState = b.machine.Close
	}
	for _, c := range []func() error{closeState, b.log.Close} {
		if err := c(); err != nil {
			lg.Warn("failed to close a file after a failed start", "error", err)
		}
	}
}

// create starts a new member, of a new or a running cluster.
func (b *bootstrapped) create(cfg *ServerConfig) error {
	if err := wal.CheckComplete(0, 0, b.be.ConsistentIndex()); err != nil {
		return fmt.Errorf("no write-ahead log in %s, but data directory %s has been used: if the log is kept elsewhere, name its directory with --wal-dir: %w",
			cfg.WALDir(), cfg.DataDir, err)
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

// join starts a member that was already added to the running cluster. It asks
// the configured members for the member list; raft learns the members from the
// log that they send.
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

// startJoining starts raft with an empty log.
func (b *bootstrapped) startJoining(cfg *ServerConfig, running *peerCluster) {
	b.remotes = slices.DeleteFunc(running.members, func(m *membership.Member) bool { return m.ID == b.id })
	b.raftStorage = raft.NewMemoryStorage()
	b.node = raft.RestartNode(b.raftConfig(cfg))
	cfg.logger().Info("joining a cluster", "local-member-id", b.id.String(), "cluster-id", running.id.String(), "members", len(running.members))
}

// createLog creates an empty log for member id of cluster cid.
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

// startNewCluster starts raft with the members of the initial configuration. Their
// conf changes are the first entries of the log; applying them fills the
// membership.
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
	b.commit = uint64(len(peers)) // one conf change each
	cfg.logger().Info("starting a new member", "local-member-id", b.id.String(), "cluster-id", planned.ID().String())
	return nil
}

// restart loads the newest snapshot that has a record in the log, then the
// entries after it. Everything is read and checked before raft starts.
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

// loadLog reads the snapshot, completes the installation of its database if necessary, and reads
// the entries after it. The consistent index of the database shows whether the log is complete.
func (b *bootstrapped) loadLog(cfg *ServerConfig) (found durable.Found, err error) {
	sn, err := b.log.LoadSnapshot()
	if err != nil {
		return found, err
	}
	if err := b.recoverSnapshotBackend(cfg, sn); err != nil {
		return found, err
	}
	found, err = b.log.Load(sn, b.be.ConsistentIndex())
	if err == nil {
		err = checkSupported(found, b.be)
	}
	return found, err
}

// recoverSnapshotBackend completes an installation that a crash has interrupted: the
// log has the record of a snapshot from the leader, but the database of that
// snapshot is not installed yet.
func (b *bootstrapped) recoverSnapshotBackend(cfg *ServerConfig, sn raftpb.Snapshot) error {
	index := b.be.ConsistentIndex()
	if index >= sn.Metadata.Index {
		return nil
	}
	if err := b.be.Close(); err != nil {
		return err
	}
	if _, err := b.log.RecoverDB(sn, index, backendName); err != nil {
		return err
	}
	be, err := openBackend(cfg)
	if err != nil {
		return err
	}
	b.be = be
	return checkDatabaseIndex(be.ConsistentIndex(), sn)
}

// restartRaft copies the log into raft's storage and starts raft.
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

// repeatFirstStart is for a first start that ended before it wrote an entry.
func (b *bootstrapped) repeatFirstStart(cfg *ServerConfig) error {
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
	return fmt.Errorf("data directory %s was begun for member %s of cluster %s, "+
		"but the configuration describes member %s of cluster %s: "+
		"use the old configuration, or remove the directory, which holds no data yet",
		cfg.DataDir, b.id, b.cid, id, cid)
}

// openMachine opens the state machine from the database and the newest snapshot. It comes last, so
// that the keys can use memory that reading the log no longer needs.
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
		MaxSizePerMsg:   maxSizePerMsg,
		MaxInflightMsgs: maxInflightMsgs,
		MaxBatchDelay:   maxBatchDelay,
		CheckQuorum:     true,
		PreVote:         cfg.PreVote,
		OnContradiction: func(c *raft.Contradiction) { b.contradicted <- c },
		Logger:          raft.NewSlogLogger(cfg.logger()),
		Hop:             cfg.Hop,
	}
}
