package etcdserver

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/version"
	"insideetcd/ch03-etcdraft/raft"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch04-rafthttp/rafthttp"
	"insideetcd/ch04-rafthttp/rafthttp/stats"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/ch07-server/admission"
	"insideetcd/ch07-server/apply"
	"insideetcd/ch07-server/etcdserver/corruption"
	"insideetcd/ch07-server/membership"
	"insideetcd/ch07-server/statemachine"
)

// EtcdServer is one member (book §7.3). NewServer creates one from its data
// directory, Start runs it, Stop ends it.
//
// Invariants
//  1. appliedIndex ≤ committedIndex; neither ever decreases.
//  2. Only the apply loop changes machine.
//  3. A caller gets a result only after its entry is durable and applied.
type EtcdServer struct {
	Cfg ServerConfig
	lg  *slog.Logger

	id         ids.ID
	attributes membership.Attributes

	machine   *statemachine.Machine                             // the replicated state
	execute   func(*raftpb.Entry) (statemachine.Outcome, error) // machine.Apply
	snapshots *snapshots

	r         *raftNode
	transport rafthttp.Transporter
	selfStats *stats.ServerStats
	peerStats *stats.LeaderStats

	duties  *duties
	corrupt *corruption.Checker

	peerErrors chan error
	announcing atomic.Pointer[context.CancelFunc] // ends the current attempt of publish

	admission *admission.Control
	callers   *callers
	readers   *readers
	applied   appliedIndex
	renewals  chan struct{} // the semaphore of renewAtLeader

	ctx     context.Context // ends when the server stops
	cancel  context.CancelFunc
	readych chan struct{} // closed when this member is published
	done    chan struct{}

	stopOnce  sync.Once
	startOnce sync.Once
	started   atomic.Bool
	applyDone chan struct{}
	wg        sync.WaitGroup // goroutines other than raftNode.run and applyLoop

	errMu sync.Mutex
	err   error // why the server stopped by itself
}

func newEtcdServer(cfg ServerConfig, b *bootstrapped) (*EtcdServer, error) {
	s := &EtcdServer{
		Cfg: cfg, lg: cfg.logger(),
		id:      b.id,
		machine: b.machine, execute: b.machine.Apply,
		attributes: membership.Attributes{Name: cfg.Name, ClientURLs: cfg.ClientURLs},
		peerErrors: make(chan error, 1),
		renewals:   make(chan struct{}, maxNewRenewals),
		readych:    make(chan struct{}),
		done:       make(chan struct{}),
		applyDone:  make(chan struct{}),
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	heartbeats := newHeartbeats(cfg.tick())
	sender := newMessageSender(s.Cluster().IsIDRemoved, func(ms []raftpb.Message) {
		s.countLate(heartbeats, ms)
		s.transport.Send(ms)
	}, s.reportLost)
	sender.hop = cfg.Hop
	peerURLs := func() []string { return s.otherPeers(b.remotes) }
	lostLog := newLostLogCheck(&s.Cfg, s.id, s.ClusterID(), b.origin, peerURLs, s.fail)
	s.r = newRaftNode(&s.Cfg, b, sender, lostLog, &s.applied)
	s.snapshots = &snapshots{cfg: &s.Cfg, lg: s.lg, r: s.r, last: s.machine.Applied().Index}
	s.callers = &callers{
		waiters: newWaiters(), ids: ids.NewGenerator(uint16(b.id), time.Now()),
		timeout: cfg.ReqTimeout(), running: s.ctx, leaderLostAround: s.r.leaderLostAround,
		hop: cfg.Hop,
	}
	s.readers = newReaders(s.lg, s.r, s.callers, &s.applied)
	s.AuthStore().Tokens().Follow(s)
	s.admission = &admission.Control{
		Log: s.lg, Member: s, State: s.machine, IDs: s.callers.ids, MaxRequestBytes: int(cfg.MaxRequestBytes),
	}
	if err := s.connect(b.remotes); err != nil {
		return nil, err
	}
	s.corrupt = &corruption.Checker{
		Log:        s.lg,
		ID:         s.id,
		DataDir:    cfg.DataDir,
		Server:     s,
		Cluster:    s.Cluster(),
		KV:         s.machine.KV(),
		Client:     cfg.client,
		RetryDelay: 2 * cfg.ReqTimeout(),
	}
	s.duties = newDuties(s)
	s.applied.advance(s.machine.Applied().Index)
	return s, nil
}

// Start runs the member. It returns at once; ReadyNotify is closed
// when the member serves requests.
func (s *EtcdServer) Start() {
	s.startOnce.Do(func() {
		s.started.Store(true)
		s.reportIdentity()
		s.warnOfPeerPort()
		go s.applyLoop()
		go s.r.run(s)
		s.goAttach(s.readers.linearizableReadLoop)
		s.goAttach(func() { s.r.campaignAsOnlyVoter(s.ctx, s) })
		if s.Cfg.InitialElectionTickAdvance {
			s.goAttach(func() { s.r.advanceElection(s.ctx, s.transport.ActivePeers) })
		}
		s.goAttach(s.publish)
		s.goAttach(s.stopOnPeerError)
		s.goAttach(func() { s.duties.run(s.ctx) })
		s.goAttach(func() { s.r.log.KeepPrepared(s.ctx) })
		s.goAttach(func() { s.r.log.KeepPurged(s.ctx) })
	})
}

// goAttach runs f in a goroutine that Stop waits for.
func (s *EtcdServer) goAttach(f func()) { s.wg.Go(f) }

// Stop stops the member and closes its files; all acknowledged writes are on
// disk. KV and Backend must not be used after it, so client connections have
// to end BEFORE. It may be called more than once.
func (s *EtcdServer) Stop() {
	if s.started.Load() {
		s.duties.transferLeadership(s.ctx)
	}
	s.halt()
	s.stopOnce.Do(s.stop)
	<-s.done
}

// halt ends the server's goroutines and refuses new calls; the stores stay open
// for calls that are still reading.
func (s *EtcdServer) halt() { s.cancel() }

func (s *EtcdServer) stop() {
	if s.started.Load() {
		s.r.stop()
		<-s.applyDone
	} else {
		s.r.Node.Stop()
	}
	s.transport.Stop()
	s.Cfg.client.CloseIdleConnections()
	s.Cfg.renewalClient.CloseIdleConnections()
	s.wg.Wait()
	s.closeFiles()
	close(s.done)
}

func (s *EtcdServer) closeFiles() {
	if err := s.r.log.Close(); err != nil {
		s.lg.Error("failed to close the write-ahead log", "error", err)
	}
	if err := s.machine.Close(); err != nil {
		s.lg.Error("failed to close the state", "error", err)
	}
}

// fail halts the server because it cannot continue without risking
// acknowledged writes. Err returns the reason; Stop must still be called.
func (s *EtcdServer) fail(err error) {
	s.errMu.Lock()
	if s.err == nil {
		s.err = err
	}
	s.errMu.Unlock()
	s.lg.Error("stopping the server", "error", err)
	s.halt()
}

// Err returns why the server stopped by itself; nil after a call of Stop.
func (s *EtcdServer) Err() error {
	s.errMu.Lock()
	defer s.errMu.Unlock()
	return s.err
}

func (s *EtcdServer) isStopping() bool { return s.ctx.Err() != nil }

// Properties of the server.

// ID is this member's ID.
func (s *EtcdServer) ID() ids.ID { return s.id }

// ClusterID is the ID of the cluster.
func (s *EtcdServer) ClusterID() ids.ID { return s.Cluster().ID() }

// Leader is the ID of the leader, 0 when none is known.
func (s *EtcdServer) Leader() ids.ID { return ids.ID(s.r.lead.Load()) }

// Term is the current raft term.
func (s *EtcdServer) Term() uint64 { return s.r.term.Load() }

// CommittedIndex is the raft index up to which entries are committed.
func (s *EtcdServer) CommittedIndex() uint64 { return s.r.committedIndex.Load() }

// AppliedIndex is the raft index up to which entries are applied.
func (s *EtcdServer) AppliedIndex() uint64 { return s.applied.index.Load() }

// Cluster is the membership.
func (s *EtcdServer) Cluster() *membership.RaftCluster { return s.machine.Cluster() }

// ClusterVersion is the version that all members support; nil until it is
// decided.
func (s *EtcdServer) ClusterVersion() *version.Version { return s.Cluster().Version() }

// EmulatedVersion is the version that this member reports to clients.
func (s *EtcdServer) EmulatedVersion() version.Version { return s.Cfg.EmulatedVersion }

// KV is the MVCC store. Only the apply loop may write it.
func (s *EtcdServer) KV() mvcc.KV { return s.machine.KV() }

// NewWatchStream opens a stream of watches on the store.
func (s *EtcdServer) NewWatchStream() mvcc.WatchStream { return s.machine.KV().NewWatchStream() }

// IsLearner reports whether this member has no vote.
func (s *EtcdServer) IsLearner() bool { return s.Cluster().IsLocalMemberLearner() }

// MaxTxnOps is how many operations a transaction may have.
func (s *EtcdServer) MaxTxnOps() int { return int(s.Cfg.MaxTxnOps) }

// MaxRequestBytes is how long an encoded request may be.
func (s *EtcdServer) MaxRequestBytes() int { return int(s.Cfg.MaxRequestBytes) }

// ReadyNotify is closed when the member serves requests.
func (s *EtcdServer) ReadyNotify() <-chan struct{} { return s.readych }

// StoppingNotify is closed when the server begins to stop, by Stop or by itself
// (Err): it answers ErrStopped from then on, and Stop is to be called.
func (s *EtcdServer) StoppingNotify() <-chan struct{} { return s.ctx.Done() }

// StopNotify is closed when the server has stopped.
func (s *EtcdServer) StopNotify() <-chan struct{} { return s.done }

// ReadHere reads from this member's store: after an error it cannot serve clients.
func (s *EtcdServer) ReadHere() error {
	_, err := apply.Range(s.machine.KV(), &pb.RangeRequest{Key: []byte{0}, Limit: 1})
	return err
}

// ReadWithQuorum returns nil if this member can serve a linearizable read within the time of a
// request. A client repeats a read that a new leader has interrupted, and so does this.
func (s *EtcdServer) ReadWithQuorum(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, s.Cfg.ReqTimeout())
	defer cancel()
	for {
		if err := s.LinearizableReadNotify(ctx); !errors.Is(err, ErrLeaderChanged) {
			return err
		}
	}
}

// RaftStatus is the state of raft at this moment.
func (s *EtcdServer) RaftStatus() raft.Status { return s.r.Status() }

// RaftStorage has the entries that are on disk, since the last snapshot. It is only for reading.
func (s *EtcdServer) RaftStorage() *raft.MemoryStorage { return s.r.raftStorage }

// Backend is the database of KV. A snapshot from the leader replaces it.
func (s *EtcdServer) Backend() backend.Backend { return s.machine.Backend() }

// Snapshot returns a copy of the database as it is now.
func (s *EtcdServer) Snapshot() backend.Snapshot { return s.machine.CopyDatabase() }

// Defrag rewrites the database without free pages.
func (s *EtcdServer) Defrag() error { return s.Backend().Defrag() }
