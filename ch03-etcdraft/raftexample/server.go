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

// Config holds the settings of a member.
type Config struct {
	ID    uint64            // between 1 and 65,535, and never used by another member
	Peers map[uint64]string // the address of each member, in the form that Transport expects
	Join  bool              // whether this member is joining an existing cluster

	Log       Log
	Transport Transport

	Tick           time.Duration // defaults to 100ms; the election timeout is 10 to 20 ticks
	RequestTimeout time.Duration // defaults to 5s
	SnapCount      uint64        // the number of entries between snapshots; defaults to 10,000
	CatchUpEntries uint64        // how many entries to keep in memory when compacting the log
	Logger         *slog.Logger  // defaults to slog.Default
	Hop            hop.Hook      // an optional hook that traces proposals and elections

	// Tests can override the following.
	newID    func() uint64   // returns request IDs that are unique across members and restarts
	randIntn func(n int) int // see raft.Config.RandIntn
	raftLog  raft.Logger     // defaults to writing to Logger
}

const (
	electionTicks  = 10
	heartbeatTicks = 1
	maxID          = 1<<16 - 1 // a request ID has only two bytes for the member ID
)

// withDefaults validates c, and returns a copy with the defaults filled in.
func (c Config) withDefaults() (Config, error) {
	switch {
	case c.ID == 0 || c.ID > maxID:
		return c, fmt.Errorf("raftexample: the ID of a member is %d; it must be from 1 to %d", c.ID, maxID)
	case c.Log == nil || c.Transport == nil:
		return c, fmt.Errorf("raftexample: a member needs a Log and a Transport")
	case c.Tick < 0 || c.RequestTimeout < 0:
		return c, fmt.Errorf("raftexample: Tick is %v and RequestTimeout %v; neither may be below 0",
			c.Tick, c.RequestTimeout)
	}
	if _, listed := c.Peers[c.ID]; !listed {
		return c, fmt.Errorf("raftexample: the members %v do not include this one, %d",
			slices.Sorted(maps.Keys(c.Peers)), c.ID)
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

// raftConfig returns the settings for package raft. PreVote and CheckQuorum keep a member that was cut off
// from deposing the leader when it reconnects, and StepDownOnRemoval makes a removed leader step down.
func (c Config) raftConfig(storage raft.Storage, applied uint64) *raft.Config {
	return &raft.Config{
		ID:                        c.ID,
		ElectionTick:              electionTicks,
		HeartbeatTick:             heartbeatTicks,
		Storage:                   storage,
		Applied:                   applied,
		MaxSizePerMsg:             1 << 20,
		MaxCommittedSizePerReady:  math.MaxUint64,
		MaxInflightMsgs:           256,
		MaxUncommittedEntriesSize: 64 << 20,
		CheckQuorum:               true,
		PreVote:                   true,
		StepDownOnRemoval:         true,
		Logger:                    c.raftLog,
		RandIntn:                  c.randIntn,
		Hop:                       c.Hop,
	}
}

// bootstrap returns the initial members of a new cluster. They are sorted, because every member must start
// with the same log.
func (c Config) bootstrap() []raft.Peer {
	var peers []raft.Peer
	for _, id := range slices.Sorted(maps.Keys(c.Peers)) {
		peers = append(peers, raft.Peer{ID: id, Context: []byte(c.Peers[id])})
	}
	return peers
}

// A Server is a running member of the key-value store. It wraps a raftNode in a goroutine, and its methods
// are safe for concurrent use.
type Server struct {
	tick      time.Duration
	transport Transport
	lg        *slog.Logger

	inbox chan func(*raftNode) // functions for the run goroutine to execute
	stop  chan struct{}
	once  sync.Once
	done  chan struct{} // closed when run has returned
	err   error         // why run returned; set before done is closed
}

// Start starts a member. The caller must eventually call Stop.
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
		tick:      c.Tick,
		transport: c.Transport,
		lg:        c.Logger,
		inbox:     make(chan func(*raftNode)),
		stop:      make(chan struct{}),
		done:      make(chan struct{}),
	}
	s.transport.Start(s)
	go s.run(n)
	return s, nil
}

// Stop stops the member, and waits for its goroutine and its transport to shut down.
func (s *Server) Stop() {
	s.once.Do(func() { close(s.stop) })
	<-s.done
	s.transport.Stop()
}

// Done returns a channel that is closed when the member has stopped, whether because of Stop or an error.
func (s *Server) Done() <-chan struct{} { return s.done }

// Err returns the error that stopped the member, or nil if it was stopped by a call to Stop. Err must not be
// called until the Done channel is closed.
func (s *Server) Err() error { return s.err }

// run is the member's main loop, and the only goroutine that touches n.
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

// maxInputs limits how many functions from Server.inbox are run in a row, so that a flood of requests and
// messages cannot starve the ticks.
const maxInputs = 256

// takeMore runs any other functions that are already waiting in s.inbox, so that their effects can share one
// Ready and one write to disk.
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

// outcome is the result of a request together with its error.
type outcome struct {
	Result
	err error
}

// call runs ask on the member's goroutine, and waits for the result, which ask must deliver by calling answer.
// The result channel is buffered, so the member's goroutine never blocks on a caller that has given up.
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

// send asks the member's goroutine to run input, and returns without waiting for input to finish.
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

// Get returns the value of key. The result reflects every write that completed before the call.
func (s *Server) Get(ctx context.Context, key string) (Result, error) {
	return s.call(ctx, func(n *raftNode, answer func(Result, error)) { n.read(key, answer) })
}

// Put stores val under key and returns the previous value. If the error is ErrNotTaken, nothing was stored.
// After any other error, the write may have happened or may still happen.
func (s *Server) Put(ctx context.Context, key, val string) (Result, error) {
	return s.propose(ctx, kv{Key: []byte(key), Val: []byte(val)})
}

// CompareAndSwap is like Put, but stores val only if the key's current value equals old. A missing key matches
// the empty string. If the values differ, CompareAndSwap sets Result.Refused and returns no error.
func (s *Server) CompareAndSwap(ctx context.Context, key, old, val string) (Result, error) {
	return s.propose(ctx, kv{Key: []byte(key), Val: []byte(val), If: true, Old: []byte(old)})
}

func (s *Server) propose(ctx context.Context, c kv) (Result, error) {
	return s.call(ctx, func(n *raftNode, answer func(Result, error)) { n.propose(c, answer) })
}

// AddMember adds a member with the given ID and address, or updates the address of an existing one. A learner
// receives the log but does not vote. To promote a learner, call AddMember again with learner set to false.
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

// Status is one member's view of the cluster, which may lag behind the leader's.
type Status struct {
	ID       uint64            `json:"id"`
	Lead     uint64            `json:"lead"` // 0 if the leader is not known
	Term     uint64            `json:"term"`
	Commit   uint64            `json:"commit"`
	Applied  uint64            `json:"applied"`
	Snapshot uint64            `json:"snapshot"` // the index of the latest snapshot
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
		ID:       n.id,
		Lead:     s.Lead,
		Term:     s.Term,
		Commit:   s.Commit,
		Applied:  n.appliedIndex,
		Snapshot: n.snapshotIndex,
		Voters:   slices.Clone(n.confState.Voters),
		Learners: slices.Clone(n.confState.Learners),
		Members:  maps.Clone(n.kvstore.members),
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

// ReportUnreachable tells raft that a message to member id was not delivered.
func (s *Server) ReportUnreachable(id uint64) {
	// The only possible error is that the member has stopped, and then the report no longer matters.
	_ = s.send(context.Background(), func(n *raftNode) { n.node.ReportUnreachable(id) })
}

// ReportSnapshot tells raft whether a snapshot was successfully sent to member id.
func (s *Server) ReportSnapshot(id uint64, status raft.SnapshotStatus) {
	_ = s.send(context.Background(), func(n *raftNode) { n.node.ReportSnapshot(id, status) })
}
