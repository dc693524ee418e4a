package raft

import (
	"context"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// A Node is a member of a Raft cluster (book §3.2). Create one with [StartNode] or [RestartNode].
//
// Its methods are safe for concurrent use. If a method takes a context and returns an error, it returns
// the context's error if the context is done first, and ErrStopped if the node has been stopped.
type Node interface {
	// Tick advances the logical clock by one tick. It never blocks. If 128 ticks are already waiting
	// to be handled, the new one is dropped.
	Tick()

	// Campaign makes the node start an election without waiting for its election timeout.
	Campaign(ctx context.Context) error

	// Propose proposes that data be appended to the log. The caller must not modify data afterward.
	// Propose blocks while no leader is known, and returns once this node has appended, forwarded or
	// dropped the proposal. In the last case it returns ErrProposalDropped.
	//
	// A nil error does not guarantee that the entry will be committed. Conversely, the entry may
	// still be committed after Propose has returned the context's error.
	Propose(ctx context.Context, data []byte) error

	// ProposeInTerm is like Propose, but drops the proposal unless this node is the leader of the
	// given term. Use it for decisions that are valid only while this node is the leader, and so must
	// not be forwarded to the next leader. This method does not exist in etcd.
	ProposeInTerm(ctx context.Context, term uint64, data []byte) error

	// ProposeConfChange proposes a configuration change, without waiting to see whether it is
	// accepted. A ConfChange becomes an entry of type EntryConfChange, and a ConfChangeV2 becomes
	// one of type EntryConfChangeV2.
	ProposeConfChange(ctx context.Context, cc pb.ConfChangeI) error

	// Step passes a message from another node to raft. It ignores local message types.
	Step(ctx context.Context, msg pb.Message) error

	// Ready returns the channel on which the node delivers work to the application. After receiving
	// a Ready, the application must call Advance to get the next one.
	Ready() <-chan Ready

	// EarlyReady returns a channel that delivers, between a Ready and its Advance, the output that
	// does not depend on the disk. These values contain only SoftState, ReadStates and Messages,
	// and need no Advance. Using the channel is optional, because anything that is not received
	// from it is included in the next Ready. This method does not exist in etcd.
	EarlyReady() <-chan Ready

	// Advance tells the node that the application has finished with the last Ready. The package
	// comment lists what must be done first.
	Advance()

	// ApplyConfChange makes a committed configuration change take effect. It returns the new
	// membership, which the application should record in its next snapshot. ApplyConfChange must be
	// called for every change in CommittedEntries. To reject a change, set its NodeID to 0 first.
	ApplyConfChange(cc pb.ConfChangeI) *pb.ConfState

	// TransferLeadership asks the current leader, whose ID is lead, to transfer leadership to
	// transferee. It does not wait for the outcome.
	TransferLeadership(ctx context.Context, lead, transferee uint64)

	// ReadIndex starts a linearizable read. The result appears in a later Ready, as a ReadState
	// whose RequestCtx is rctx. The request may be lost, in which case the caller should retry.
	// Every attempt needs a unique rctx, because the response to an earlier attempt may be stale.
	ReadIndex(ctx context.Context, rctx []byte) error

	// Status returns a copy of the node's current state, or the zero Status after Stop.
	Status() Status

	// ReportUnreachable tells the node that the last message to member id was not delivered.
	ReportUnreachable(id uint64)

	// ReportSnapshot tells the node whether a snapshot was successfully sent to member id. The
	// application must call ReportSnapshot for every MsgSnap. Otherwise, if the snapshot is lost, the
	// leader never sends that member entries again.
	ReportSnapshot(id uint64, status SnapshotStatus)

	// Stop stops the node, and waits for its goroutine to exit.
	Stop()
}

// tickBuffer is how many ticks may wait while the node is busy.
const tickBuffer = 128

// node implements Node (book §3.2.1). Its RawNode belongs to the goroutine that executes the run
// method, and the other methods communicate with that goroutine over channels.
//
//	Propose ────── propc ────┐
//	Step, … ────── recvc ────┤            ┌── readyc ───▶ application
//	Tick ───────── tickc ────┤            │
//	ApplyConfChange confc ───┼──▶ run ────┼── confstatec ▶ ApplyConfChange
//	Advance ───── advancec ──┤    (rn)    │
//	Status ─────── status ───┤            ├── earlyReadyc ▶ application
//	Stop ───────── stop ─────┘            └── done ──────▶ all callers
type node struct {
	propc       chan *proposal
	recvc       chan pb.Message
	confc       chan pb.ConfChangeV2
	confstatec  chan pb.ConfState
	readyc      chan Ready
	earlyReadyc chan Ready
	advancec    chan struct{}
	tickc       chan struct{}
	done        chan struct{} // closed when run has returned
	stop        chan struct{}
	status      chan chan Status

	batch  batch
	rn     *RawNode
	logger Logger

	onContradiction func(*Contradiction)
}

var _ Node = (*node)(nil)

// A proposal is a MsgProp together with a channel on which the node's goroutine sends the result.
type proposal struct {
	m      pb.Message
	result chan error // buffered, so that the node's goroutine never waits for the caller
}

func newProposal(m pb.Message) *proposal { return &proposal{m: m, result: make(chan error, 1)} }

// StartNode starts one member of a new cluster. Every initial member must be given the same list of
// peers, which includes the member itself. StartNode panics if c is invalid, peers is empty, or
// c.Storage already has a log. To restart a node or to join an existing cluster, use [RestartNode].
func StartNode(c *Config, peers []Peer) Node {
	if len(peers) == 0 {
		panic("raft: StartNode needs the first members; to join or rejoin a cluster, call RestartNode")
	}

	rn, _ := NewRawNode(c) // the error is always nil
	if err := rn.Bootstrap(peers); err != nil {
		rn.raft.logger.Panicf("raft: node %x cannot start a new cluster: %v", c.ID, err)
	}
	return start(rn, c)
}

// RestartNode starts a node from the log, membership and HardState in c.Storage. If the storage is
// empty, the node waits for the leader of an existing cluster to contact it. RestartNode panics if c
// is invalid.
func RestartNode(c *Config) Node {
	rn, _ := NewRawNode(c) // the error is always nil
	return start(rn, c)
}

func start(rn *RawNode, c *Config) Node {
	n := &node{
		propc:       make(chan *proposal),
		recvc:       make(chan pb.Message),
		confc:       make(chan pb.ConfChangeV2),
		confstatec:  make(chan pb.ConfState),
		readyc:      make(chan Ready),
		earlyReadyc: make(chan Ready),
		advancec:    make(chan struct{}),
		tickc:       make(chan struct{}, tickBuffer),
		done:        make(chan struct{}),
		stop:        make(chan struct{}),
		status:      make(chan chan Status),
		batch:       batch{raft: rn.raft, maxDelay: c.MaxBatchDelay},
		rn:          rn,
		logger:      rn.raft.logger,

		onContradiction: c.OnContradiction,
	}
	go n.run()
	return n
}

// end marks the node as stopped by closing n.done. It runs as a deferred call in n.run. If n.run
// panicked with a Contradiction and Config.OnContradiction is set, end recovers and calls that function.
func (n *node) end() {
	if n.onContradiction == nil {
		close(n.done)
		return // let any panic crash the process
	}

	reason := recover()
	close(n.done)
	switch c, ok := reason.(*Contradiction); {
	case ok:
		n.onContradiction(c)
	case reason != nil:
		panic(reason)
	}
}

// run is the node's main loop, and the only goroutine that touches n.rn.
//
// Operations on a nil channel block forever, so the loop disables a case of its select statement by
// leaving the channel nil. The loop offers a Ready only after the application has called Advance for
// the previous one, and until then offers only early Readies. Proposals are accepted only while this
// node is a member and knows who the leader is, which is why Propose blocks at other times.
func (n *node) run() {
	defer n.end()
	var (
		rd    Ready
		early Ready // the early Ready on offer while rd is being handled
		lead  = None
		out   bool // whether rd has been delivered and is waiting for Advance
	)
	for {
		batchTimeout := n.batch.proposeIfDue()

		var readyc, earlyReadyc chan Ready
		var advancec chan struct{}
		if out {
			advancec = n.advancec
			if n.rn.HasEarlyReady() {
				early, earlyReadyc = n.rn.peekEarlyReady(), n.earlyReadyc
			}
		} else if n.rn.HasReady() {
			rd, readyc = n.rn.newReady(), n.readyc
		}

		lead = n.logLeaderChange(lead)
		var propc chan *proposal
		if lead != None && n.rn.raft.prs.Progress[n.rn.raft.id] != nil {
			propc = n.propc
		}

		select {
		case p := <-propc:
			n.takeProposals(p)
		case <-batchTimeout:
			n.batch.propose()
		case m := <-n.recvc:
			n.receive(m)
		case cc := <-n.confc:
			n.confstatec <- n.rn.raft.applyConfChange(cc)
		case <-n.tickc:
			n.rn.Tick()
		case readyc <- rd:
			n.rn.acceptReady(rd)
			out = true
		case earlyReadyc <- early:
			n.rn.acceptEarlyReady(early)
		case <-advancec:
			n.rn.Advance(rd)
			rd, out = Ready{}, false
		case c := <-n.status:
			c <- n.rn.Status()
		case <-n.stop:
			return
		}
	}
}

// logLeaderChange logs a message if the leader has changed, and returns the current leader's ID. The
// before argument is the previous leader's ID.
func (n *node) logLeaderChange(before uint64) uint64 {
	r := n.rn.raft
	switch {
	case r.lead == before:
	case r.lead == None:
		n.logger.Infof("raft.node: %x lost leader %x at term %d", r.id, before, r.Term)
	case before == None:
		n.logger.Infof("raft.node: %x elected leader %x at term %d", r.id, r.lead, r.Term)
	default:
		n.logger.Infof("raft.node: %x changed leader from %x to %x at term %d", r.id, before, r.lead, r.Term)
	}
	return r.lead
}

// maxProposalsAtOnce limits how many proposals the node's main loop accepts in a row, so that a flood
// of proposals cannot starve ticks and messages.
const maxProposalsAtOnce = 256

// takeProposals adds p to the batch, along with any other proposals that are already waiting, so that
// they can share one Ready and one fsync.
func (n *node) takeProposals(p *proposal) {
	for range maxProposalsAtOnce {
		n.batch.add(p)
		select {
		case p = <-n.propc:
		default:
			return
		}
	}
	n.batch.add(p)
}

// receive passes m to raft, unless it is a response from a node that is not a member.
func (n *node) receive(m pb.Message) {
	if IsResponseMsg(m.Type) && n.rn.raft.prs.Progress[m.From] == nil {
		return
	}
	_ = n.rn.raft.Step(m) // only proposals can fail, and they arrive on propc
}

func (n *node) Tick() {
	select {
	case n.tickc <- struct{}{}:
	case <-n.done:
	default:
		n.logger.Warningf("dropped a tick because %d are already waiting: the node has been blocked for too long", tickBuffer)
	}
}

func (n *node) Campaign(ctx context.Context) error {
	return n.send(ctx, pb.Message{Type: pb.MsgHup})
}

func (n *node) Propose(ctx context.Context, data []byte) error {
	return n.ProposeInTerm(ctx, 0, data)
}

func (n *node) ProposeInTerm(ctx context.Context, term uint64, data []byte) error {
	p := newProposal(pb.Message{Type: pb.MsgProp, Term: term, Entries: []pb.Entry{{Data: data}}})
	if err := n.sendProposal(ctx, p); err != nil {
		return err
	}

	select {
	case err := <-p.result:
		return err
	case <-ctx.Done():
		return ctx.Err()
	case <-n.done:
		return ErrStopped
	}
}

// sendProposal hands p to the node's goroutine, without waiting for the result.
func (n *node) sendProposal(ctx context.Context, p *proposal) error {
	select {
	case n.propc <- p:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-n.done:
		return ErrStopped
	}
}

func (n *node) ProposeConfChange(ctx context.Context, cc pb.ConfChangeI) error {
	e, err := confChangeEntry(cc)
	if err != nil {
		return err
	}
	return n.Step(ctx, pb.Message{Type: pb.MsgProp, Entries: []pb.Entry{e}})
}

func (n *node) Step(ctx context.Context, m pb.Message) error {
	switch {
	case IsLocalMsg(m.Type):
		return nil // local messages must not come from a peer
	case m.Type == pb.MsgProp:
		return n.sendProposal(ctx, newProposal(m))
	default:
		return n.send(ctx, m)
	}
}

// send hands m to the node's goroutine.
func (n *node) send(ctx context.Context, m pb.Message) error {
	select {
	case n.recvc <- m:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-n.done:
		return ErrStopped
	}
}

func (n *node) Ready() <-chan Ready { return n.readyc }

func (n *node) EarlyReady() <-chan Ready { return n.earlyReadyc }

func (n *node) Advance() {
	select {
	case n.advancec <- struct{}{}:
	case <-n.done:
	}
}

func (n *node) ApplyConfChange(cc pb.ConfChangeI) *pb.ConfState {
	var cs pb.ConfState
	select {
	case n.confc <- cc.AsV2():
		cs = <-n.confstatec
	case <-n.done:
	}
	return &cs
}

func (n *node) TransferLeadership(ctx context.Context, lead, transferee uint64) {
	// The From field names the transferee rather than the sender, as it does in etcd.
	_ = n.send(ctx, pb.Message{Type: pb.MsgTransferLeader, From: transferee, To: lead})
}

func (n *node) ReadIndex(ctx context.Context, rctx []byte) error {
	return n.send(ctx, readIndexRequest(rctx))
}

func (n *node) Status() Status {
	c := make(chan Status, 1)
	select {
	case n.status <- c:
		return <-c
	case <-n.done:
		return Status{}
	}
}

func (n *node) ReportUnreachable(id uint64) {
	_ = n.send(context.Background(), pb.Message{Type: pb.MsgUnreachable, From: id})
}

func (n *node) ReportSnapshot(id uint64, status SnapshotStatus) {
	_ = n.send(context.Background(),
		pb.Message{Type: pb.MsgSnapStatus, From: id, Reject: status == SnapshotFailure})
}

func (n *node) Stop() {
	select {
	case n.stop <- struct{}{}:
	case <-n.done:
	}
	<-n.done
}
