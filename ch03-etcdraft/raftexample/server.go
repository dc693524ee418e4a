package raftexample

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// Config describes a member.
type Config struct {
	ID    uint64            // from 1 to 65,535, never used before by another member
	Peers map[uint64]string // the members and their addresses, in the form that Transport expects
	Join  bool              // the cluster is running, and this member was added to it

	Log       Log
	Transport Transport

	Tick           time.Duration // 0: 100 ms. An election takes 10 to 20 of them
	RequestTimeout time.Duration // 0: 5 s
	SnapCount      uint64        // entries between snapshots; 0: 10,000
	CatchUpEntries uint64        // entries before a snapshot that stay in memory
	Logger         *slog.Logger  // nil: slog.Default()
	Hop            hop.Hook      // receives the steps of proposals, and the elections; may be nil

	newID    func() uint64   // unique in the cluster, also after restarts
	randIntn func(n int) int // see raft.Config; nil: random
	raftLog  raft.Logger     // nil: Logger
}

const (
	electionTicks  = 10
	heartbeatTicks = 1
	maxID          = 1<<16 - 1 // request IDs have two bytes for the member's
)

// withDefaults checks c and fills in what was left out.
func (c Config) withDefaults() (Config, error) {
	switch {
	case c.ID == 0 || c.ID > maxID:
		return c, fmt.Errorf("raftexample: the ID of a member is %d; it must be from 1 to %d", c.ID, maxID)
	case c.Log == nil || c.Transport == nil:
		return c, fmt.Errorf("raftexample: a member needs a Log and a Transport")
	case c.Tick < 0 || c.RequestTimeout < 0:
		return c, fmt.Errorf("raftexample: Tick is %v and RequestTimeout %v; neither may be below 0", c.Tick, c.RequestTimeout)
	}
	if _, listed := c.Peers[c.ID]; !listed {
		return c, fmt.Errorf("raftexample: the members %v do not include this one, %d", slices.Sorted(maps.Keys(c.Peers)), c.ID)
	}
	if c.Tick == 0 {
		c.Tick = 100 * time.Millisecond
	}
	if c.RequestTimeout == 0 {
		c.RequestTimeout = 5 * time.Second
	}
	if c.SnapCount == 0 {
		c.SnapCount = 10_000
	}
	if c.Logger == nil {
		c.Logger = slog.Default()
	}
	if c.newID == nil {
		c.newID = ids.NewGenerator(uint16(c.ID), time.Now()).Next
	}
	if c.raftLog == nil {
		c.raftLog = raft.NewSlogLogger(c.Logger)
	}
	return c, nil
}

func (c Config) requestTicks() int { return max(1, int(c.RequestTimeout/c.Tick)) }

// raftConfig turns on the options that protect a leader: a member that was cut off does not depose
// it when it is connected again (PreVote, CheckQuorum), and a leader that was removed steps down.
func (c Config) raftConfig(storage raft.Storage, applied uint64) *raft.Config {
	return &raft.Config{
		ID: c.ID, ElectionTick: electionTicks, HeartbeatTick: heartbeatTicks,
		Storage: storage, Applied: applied,
		MaxSizePerMsg: 1 << 20, MaxCommittedSizePerReady: math.MaxUint64,
		MaxInflightMsgs: 256, MaxUncommittedEntriesSize: 64 << 20,
		CheckQuorum: true, PreVote: true, StepDownOnRemoval: true,
		Logger: c.raftLog, RandIntn: c.randIntn, Hop: c.Hop,
	}
}

// bootstrap returns the members of a new cluster, in the same order on each of them.
func (c Config) bootstrap() []raft.Peer {
	var peers []raft.Peer
	for _, id := range slices.Sorted(maps.Keys(c.Peers)) {
		peers = append(peers, raft.Peer{ID: id, Context: []byte(c.Peers[id])})
	}
	return peers
}

// Server is a raftNode and the goroutine that owns it. Its methods may be called from any
// goroutine.
type Server struct {
	tick      time.Duration
	transport Transport
	lg        *slog.Logger

	inbox chan func(*raftNode)
	stop  chan struct{}
	once  sync.Once
	done  chan struct{} // closed when run has returned
	err   error         // the reason; set BEFORE done is closed
}

// Start starts a member. It needs Stop.
func Start(c Config) (*Server, error) {
	c, err := c.withDefaults()
	if err != nil {
		return nil, err
	}
	n, err := newRaftNode(c)
	if err != nil {
		return nil, err
	}
	s := &Server{
		tick: c.Tick, transport: c.Transport, lg: c.Logger,
		inbox: make(chan func(*raftNode)), stop: make(chan struct{}), done: make(chan struct{}),
	}
	s.transport.Start(s)
	go s.run(n)
	return s, nil
}

// Stop ends the member and returns when its goroutine and its transport have ended.
func (s *Server) Stop() {
	s.once.Do(func() { close(s.stop) })
	<-s.done
	s.transport.Stop()
}

// Done is closed when the member has ended; Err then says why, nil after Stop.
func (s *Server) Done() <-chan struct{} { return s.done }

// Err returns why the member ended. Call it after Done.
func (s *Server) Err() error { return s.err }

// run owns n.
func (s *Server) run(n *raftNode) {
	defer close(s.done)
	ticker := time.NewTicker(s.tick)
	defer ticker.Stop()
	for {
		s.err = n.settle()
		if s.err != nil {
			s.lg.Error("the member is stopping", "member", n.id, "error", s.err)
			return
		}
		select {
		case input := <-s.inbox:
			input(n)
			s.takeMore(n)
		case <-ticker.C:
			n.tick()
		case <-s.stop:
			return
		}
	}
}

// maxInputs limits how many inputs are handled in a row, so that ticks are handled in time.
const maxInputs = 256

// takeMore handles the other waiting inputs, so that one Ready, and so one write to the disk, has
// them all.
func (s *Server) takeMore(n *raftNode) {
	for range maxInputs {
		select {
		case input := <-s.inbox:
			input(n)
		default:
			return
		}
	}
}

// outcome is the response that a caller waits for.
type outcome struct {
	Result
	err error
}

// call runs ask in the goroutine of the member and waits for the response. The channel has capacity
// 1, so the goroutine never waits for a caller that has given up.
func (s *Server) call(ctx context.Context, ask func(n *raftNode, answer func(Result, error))) (Result, error) {
	c := make(chan outcome, 1)
	answer := func(r Result, err error) { c <- outcome{Result: r, err: err} }
	input := func(n *raftNode) {
		if n.removed() {
			answer(Result{}, ErrRemoved)
			return
		}
		ask(n, answer)
	}
	if err := s.send(ctx, input); err != nil {
		return Result{}, err
	}
	select {
	case o := <-c:
		return o.Result, o.err
	case <-ctx.Done():
		return Result{}, fmt.Errorf("%w: %w", ErrTimeout, ctx.Err())
	case <-s.done:
		return Result{}, ErrStopped
	}
}

func (s *Server) send(ctx context.Context, input func(*raftNode)) error {
	select {
	case s.inbox <- input:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("%w: %w", ErrNotTaken, ctx.Err())
	case <-s.done:
		return ErrStopped
	}
}

// Get returns the value of key, not older than the moment of the call.
func (s *Server) Get(ctx context.Context, key string) (Result, error) {
	return s.call(ctx, func(n *raftNode, answer func(Result, error)) { n.read(key, answer) })
}

// Put stores val under key and returns the previous value. ErrNotTaken means that nothing was
// stored; after any other error it may have been, or may yet be.
func (s *Server) Put(ctx context.Context, key, val string) (Result, error) {
	return s.propose(ctx, kv{Key: []byte(key), Val: []byte(val)})
}

// CompareAndSwap stores val under key if the current value is old; a key that was never written has
// the empty value. Errors are as for Put; another value is not an error.
func (s *Server) CompareAndSwap(ctx context.Context, key, old, val string) (Result, error) {
	return s.propose(ctx, kv{Key: []byte(key), Val: []byte(val), If: true, Old: []byte(old)})
}

func (s *Server) propose(ctx context.Context, c kv) (Result, error) {
	return s.call(ctx, func(n *raftNode, answer func(Result, error)) { n.propose(c, answer) })
}

// AddMember adds the member id at address, or changes its address. A learner gets all entries and
// has no vote; AddMember without learner promotes it.
func (s *Server) AddMember(ctx context.Context, id uint64, address string, learner bool) error {
	cc := pb.ConfChange{Type: pb.ConfChangeAddNode, NodeID: id, Context: []byte(address)}
	if learner {
		cc.Type = pb.ConfChangeAddLearnerNode
	}
	return s.changeMembers(ctx, cc)
}

// RemoveMember removes a member. Its ID must not be used again.
func (s *Server) RemoveMember(ctx context.Context, id uint64) error {
	return s.changeMembers(ctx, pb.ConfChange{Type: pb.ConfChangeRemoveNode, NodeID: id})
}

func (s *Server) changeMembers(ctx context.Context, cc pb.ConfChange) error {
	_, err := s.call(ctx, func(n *raftNode, answer func(Result, error)) { n.proposeConfChange(cc, answer) })
	return err
}

// Status is the state of one member; it may be older than the leader's.
type Status struct {
	ID       uint64            `json:"id"`
	Lead     uint64            `json:"lead"` // 0: not known
	Term     uint64            `json:"term"`
	Commit   uint64            `json:"commit"`
	Applied  uint64            `json:"applied"`
	Snapshot uint64            `json:"snapshot"` // index of the last one made or received
	Voters   []uint64          `json:"voters"`
	Learners []uint64          `json:"learners,omitempty"`
	Members  map[uint64]string `json:"members"`
}

// Status returns the state of this member.
func (s *Server) Status(ctx context.Context) (Status, error) {
	c := make(chan Status, 1)
	if err := s.send(ctx, func(n *raftNode) { c <- n.status() }); err != nil {
		return Status{}, err
	}
	return <-c, nil
}

func (n *raftNode) status() Status {
	s := n.node.BasicStatus()
	return Status{
		ID: n.id, Lead: s.Lead, Term: s.Term, Commit: s.Commit, Applied: n.appliedIndex, Snapshot: n.snapshotIndex,
		Voters: slices.Clone(n.confState.Voters), Learners: slices.Clone(n.confState.Learners), Members: maps.Clone(n.kvstore.members),
	}
}

var _ Raft = (*Server)(nil)

// Process handles a message from another member.
func (s *Server) Process(ctx context.Context, m pb.Message) error {
	c := make(chan error, 1)
	if err := s.send(ctx, func(n *raftNode) { c <- n.process(m) }); err != nil {
		return err
	}
	select {
	case err := <-c:
		return err
	case <-s.done:
		return ErrStopped
	}
}

// ReportUnreachable reports that a message to id was not delivered.
func (s *Server) ReportUnreachable(id uint64) {
	_ = s.send(context.Background(), func(n *raftNode) { n.node.ReportUnreachable(id) }) // the error is that the member has stopped
}

// ReportSnapshot reports how sending a snapshot to id ended.
func (s *Server) ReportSnapshot(id uint64, status raft.SnapshotStatus) {
	_ = s.send(context.Background(), func(n *raftNode) { n.node.ReportSnapshot(id, status) })
}
