package etcdserver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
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

// An EtcdServer is one member of a cluster (book §7.3). Create one with [NewServer], run it with
// Start, and shut it down with Stop.
//
// Invariants:
//  1. The applied index is at most the committed index, and neither ever decreases.
//  2. Only the apply loop changes the state machine.
//  3. A caller gets a result only after its entry has been saved and applied.
type EtcdServer struct {
	Cfg ServerConfig
	lg  *slog.Logger

	id         ids.ID
	attributes membership.Attributes

	machine   *statemachine.Machine                             // the replicated state
	execute   func(*raftpb.Entry) (statemachine.Outcome, error) // machine.Apply, unless a test replaces it
	snapshots *snapshots

	r         *raftNode
	transport rafthttp.Transporter
	selfStats *stats.ServerStats
	peerStats *stats.LeaderStats

	duties  *duties
	corrupt *corruption.Checker

	peerErrors chan error
	announcing atomic.Pointer[context.CancelFunc] // cancels the current attempt to publish the attributes

	admission *admission.Control
	callers   *callers
	readers   *readers
	applied   appliedIndex
	renewals  chan struct{} // semaphore for renewAtLeader

	ctx     context.Context // canceled when the server begins to stop
	cancel  context.CancelFunc
	readych chan struct{} // closed when the member is ready to serve clients
	done    chan struct{} // closed when the server has stopped

	stopOnce  sync.Once
	startOnce sync.Once
	started   atomic.Bool
	applyDone chan struct{}
	wg        sync.WaitGroup // tracks the goroutines started by goAttach

	errMu sync.Mutex
	err   error // the failure that made the server stop, if any
}

func newEtcdServer(cfg ServerConfig, b *bootstrapped) (*EtcdServer, error) {
	s := &EtcdServer{
		Cfg:        cfg,
		lg:         cfg.logger(),
		id:         b.id,
		machine:    b.machine,
		execute:    b.machine.Apply,
		attributes: membership.Attributes{Name: cfg.Name, ClientURLs: cfg.ClientURLs},
		peerErrors: make(chan error, 1),
		renewals:   make(chan struct{}, maxNewRenewals),
		readych:    make(chan struct{}),
		done:       make(chan struct{}),
		applyDone:  make(chan struct{}),
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())

	s.r = s.buildRaftNode(b)
	s.snapshots = &snapshots{cfg: &s.Cfg, lg: s.lg, r: s.r, last: s.machine.Applied().Index}

	s.callers = &callers{
		waiters:        newWaiters(),
		ids:            ids.NewGenerator(uint16(b.id), time.Now()),
		timeout:        cfg.ReqTimeout(),
		running:        s.ctx,
		explainTimeout: s.explainTimeout,
		hop:            cfg.Hop,
	}
	s.readers = newReaders(s.lg, s.r, s.callers, &s.applied)
	s.AuthStore().Tokens().Follow(s)
	s.admission = &admission.Control{
		Log:             s.lg,
		Member:          s,
		State:           s.machine,
		IDs:             s.callers.ids,
		MaxRequestBytes: int(cfg.MaxRequestBytes),
		MaxBacklog:      cmp.Or(cfg.MaxBacklog, maxBacklog),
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
	s.applied.advance(s.machine.Applied().Index, s.machine.Applied().Term)
	return s, nil
}

// buildRaftNode returns the member's raft node. The node sends its messages through s.transport, which does
// not have to exist until the node runs.
func (s *EtcdServer) buildRaftNode(b *bootstrapped) *raftNode {
	heartbeats := newHeartbeats(s.Cfg.tick())
	sender := newMessageSender(s.Cluster().IsIDRemoved, func(ms []raftpb.Message) {
		s.countLate(heartbeats, ms)
		s.transport.Send(ms)
	}, s.reportLost)
	sender.hop = s.Cfg.Hop

	peerURLs := func() []string { return s.otherPeers(b.remotes) }
	lostLog := newLostLogCheck(s.ctx, &s.Cfg, s.id, s.ClusterID(), b.origin, peerURLs, s.fail)
	return newRaftNode(&s.Cfg, b, sender, lostLog, &s.applied)
}

// Start starts the member's goroutines and returns immediately. Use ReadyNotify to wait until the
// member is ready to serve requests.
func (s *EtcdServer) Start() {
	s.startOnce.Do(func() {
		s.started.Store(true)
		s.reportIdentity()
		s.warnOfPeerPort()

		go s.applyLoop()
		go s.r.run(s)
		s.goAttach(s.readers.linearizableReadLoop)
		s.goAttach(func() { s.r.campaignAsOnlyVoter(s.ctx, s) })
		s.goAttach(s.joinRaft)
		s.goAttach(s.warnUntilReady)
		s.goAttach(s.warnOfOtherCluster)
		s.goAttach(s.stopOnPeerError)
		s.goAttach(func() { s.duties.run(s.ctx) })
		s.goAttach(func() { s.r.log.KeepPrepared(s.ctx) })
		s.goAttach(s.purgeFile)
	})
}

// joinRaft lets this member take part in Raft, and announces it to the others. If the initial
// corruption check is enabled, it has to come first, as in etcd. A member with damaged data could
// otherwise become the leader, and send that data to its followers in a snapshot (regression S19).
func (s *EtcdServer) joinRaft() {
	if s.Cfg.InitialCorruptCheck {
		if err := s.waitApplied(s.r.startCommit); err != nil {
			return
		}
		if err := s.corrupt.CheckBeforeServing(s.ctx, s.Cfg.ReqTimeout()); err != nil {
			s.fail(err)
			return
		}
		s.r.checking.Store(false)
	}

	if s.Cfg.InitialElectionTickAdvance {
		s.goAttach(func() { s.r.advanceElection(s.ctx, s.transport.ActivePeers) })
	}
	s.publish()
}

// warnUntilReady logs what this member is waiting for, once per request timeout, until the member is ready.
func (s *EtcdServer) warnUntilReady() {
	for {
		select {
		case <-time.After(s.Cfg.ReqTimeout()):
			s.lg.Warn("this member is not ready yet", "reason", s.obstacle())
		case <-s.readych:
			return
		case <-s.ctx.Done():
			return
		}
	}
}

// obstacle describes what keeps this member from becoming ready.
func (s *EtcdServer) obstacle() string {
	refusal := s.r.lostLog.refusal.Swap(nil)
	switch {
	case s.AppliedIndex() < s.r.startCommit:
		return "it is still replaying its log"
	case s.r.checking.Load():
		return "the initial corruption check is still running"
	case s.Leader() != 0:
		return "it is waiting for entries from the leader, " + s.Leader().String() +
			"; if it needs a snapshot, the leader must be able to connect to its peer port"
	case refusal != nil:
		return (*refusal).Error()
	}
	return "it has not heard from a leader: check that a majority of the members is running and can be reached"
}

// purgeFile deletes old log segments and snapshots until the server stops. If that fails, the data
// directory has probably been removed or become read-only. The member then stops, because it could
// otherwise keep acknowledging writes to open files that no restart will find.
func (s *EtcdServer) purgeFile() {
	if err := s.r.log.KeepPurged(s.ctx); err != nil {
		s.fail(fmt.Errorf("etcdserver: cannot purge old files; check that the data directory exists and is writable: %w", err))
	}
}

// goAttach runs f in a goroutine that Stop waits for.
func (s *EtcdServer) goAttach(f func()) { s.wg.Go(f) }

// Stop shuts the member down and closes its files. No acknowledged write is lost. KV and Backend must
// not be used afterward, so client connections have to be closed first. It is safe to call Stop more
// than once.
func (s *EtcdServer) Stop() {
	if s.started.Load() {
		s.duties.transferLeadership(s.ctx)
	}
	s.halt()
	s.stopOnce.Do(s.stop)
	<-s.done
}

// halt tells the server's goroutines to exit, and makes new calls fail. It leaves the stores open,
// because calls that are in progress may still be reading them.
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

// fail halts the server after an error that makes it unsafe to continue. Err returns the first such
// error. The owner of the server must still call Stop.
func (s *EtcdServer) fail(err error) {
	s.errMu.Lock()
	if s.err == nil {
		s.err = err
	}
	s.errMu.Unlock()

	s.lg.Error("stopping the server", "error", err)
	s.halt()
}

// Err returns the error that made the server stop on its own, or nil if there has been none.
func (s *EtcdServer) Err() error {
	s.errMu.Lock()
	defer s.errMu.Unlock()
	return s.err
}

func (s *EtcdServer) isStopping() bool { return s.ctx.Err() != nil }

// ID returns this member's ID.
func (s *EtcdServer) ID() ids.ID { return s.id }

// ClusterID returns the cluster's ID.
func (s *EtcdServer) ClusterID() ids.ID { return s.Cluster().ID() }

// Leader returns the leader's ID, or 0 if this member knows of no leader.
func (s *EtcdServer) Leader() ids.ID { return ids.ID(s.r.lead.Load()) }

// Term returns the current Raft term. It rises with every campaign of a member that is cut off.
func (s *EtcdServer) Term() uint64 { return s.r.term.Load() }

// AppliedTerm returns the term of the last entry that has been applied. As in etcd, this is the term
// that clients see. Some of them reject any member whose term is below the highest that they have seen.
func (s *EtcdServer) AppliedTerm() uint64 { return s.applied.term.Load() }

// CommittedIndex returns the index of the last committed entry that was passed to the apply loop.
func (s *EtcdServer) CommittedIndex() uint64 { return s.r.committedIndex.Load() }

// AppliedIndex returns the index of the last entry that has been applied.
func (s *EtcdServer) AppliedIndex() uint64 { return s.applied.index.Load() }

// Cluster returns this member's view of the cluster's membership.
func (s *EtcdServer) Cluster() *membership.RaftCluster { return s.machine.Cluster() }

// ClusterVersion returns the version that all members support, or nil if it has not been set yet.
func (s *EtcdServer) ClusterVersion() *version.Version { return s.Cluster().Version() }

// EmulatedVersion returns the version that this member reports to clients.
func (s *EtcdServer) EmulatedVersion() version.Version { return s.Cfg.EmulatedVersion }

// KV returns the MVCC store. Only the apply loop may write to it.
func (s *EtcdServer) KV() mvcc.KV { return s.machine.KV() }

// NewWatchStream opens a stream of watches on the store.
func (s *EtcdServer) NewWatchStream() mvcc.WatchStream { return s.machine.KV().NewWatchStream() }

// IsLearner reports whether this member is a learner, which has no vote.
func (s *EtcdServer) IsLearner() bool { return s.Cluster().IsLocalMemberLearner() }

// MaxTxnOps returns the maximum number of operations in a transaction.
func (s *EtcdServer) MaxTxnOps() int { return int(s.Cfg.MaxTxnOps) }

// MaxRequestBytes returns the maximum size of an encoded request.
func (s *EtcdServer) MaxRequestBytes() int { return int(s.Cfg.MaxRequestBytes) }

// ReadyNotify returns a channel that is closed when the member is ready to serve requests.
func (s *EtcdServer) ReadyNotify() <-chan struct{} { return s.readych }

// StoppingNotify returns a channel that is closed when the server begins to stop, either because Stop
// was called or because it failed (see Err). From then on, requests fail with ErrStopped. After a
// failure, the caller must still call Stop.
func (s *EtcdServer) StoppingNotify() <-chan struct{} { return s.ctx.Done() }

// StopNotify returns a channel that is closed when the server has stopped completely.
func (s *EtcdServer) StopNotify() <-chan struct{} { return s.done }

// ReadHere is a health check that reads a key from this member's own store. An error means that the
// member cannot serve clients.
func (s *EtcdServer) ReadHere() error {
	_, err := apply.Range(s.machine.KV(), &pb.RangeRequest{Key: []byte{0}, Limit: 1})
	return err
}

// ReadWithQuorum returns nil if this member can serve a linearizable read within the request timeout.
// It is like LinearizableReadNotify, except that it tries again if the leader changes.
func (s *EtcdServer) ReadWithQuorum(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, s.Cfg.ReqTimeout())
	defer cancel()
	for {
		if err := s.LinearizableReadNotify(ctx); !errors.Is(err, ErrLeaderChanged) {
			return err
		}
	}
}

// RaftStatus returns the current status of the Raft node.
func (s *EtcdServer) RaftStatus() raft.Status { return s.r.Status() }

// RaftStorage returns the in-memory copy of the saved log entries. The caller must not modify it.
func (s *EtcdServer) RaftStorage() *raft.MemoryStorage { return s.r.raftStorage }

// Backend returns the current database, which is replaced when a snapshot from the leader is
// installed.
func (s *EtcdServer) Backend() backend.Backend { return s.machine.Backend() }

// Snapshot returns a copy of the database as it is now.
func (s *EtcdServer) Snapshot() backend.Snapshot { return s.machine.CopyDatabase() }

// Defrag rewrites the database file to release its free pages.
func (s *EtcdServer) Defrag() error { return s.Backend().Defrag() }
