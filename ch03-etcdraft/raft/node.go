package raft

import (
	"context"
	"sync"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// Node is a member of a cluster that can be used from any goroutine. See book
// §3.2.
type Node interface {
	// Tick advances the logical clock by one. It never blocks: if 128 ticks are waiting already,
	// this one is lost.
	Tick()
	// Campaign makes the node start an election.
	Campaign(ctx context.Context) error
	// Propose proposes to append data to the log. data is kept and must not change. Propose blocks
	// while no leader is known, and returns when raft has accepted or dropped the proposal
	// (ErrProposalDropped). A nil error does not mean committed, and after an error of ctx the
	// entry may still be committed.
	Propose(ctx context.Context, data []byte) error
	// ProposeInTerm is Propose for the leader of a term: if this node is not the leader of that
	// term, the proposal is dropped. So a proposal that is right only while this node leads cannot
	// be appended by the next leader. (etcd has no such call.)
	ProposeInTerm(ctx context.Context, term uint64, data []byte) error
	// ProposeConfChange proposes a change of configuration. It does not wait for the outcome. A
	// version 1 value makes an EntryConfChange, a version 2 value an EntryConfChangeV2.
	ProposeConfChange(ctx context.Context, cc pb.ConfChangeI) error
	// Step handles a message from another node. Messages of a local type are ignored.
	Step(ctx context.Context, msg pb.Message) error
	// Ready returns the channel with what the application has to do. After a Ready was received,
	// the next one comes after Advance.
	Ready() <-chan Ready
	// EarlyReady returns the channel with what need not wait for the disk between a Ready and its
	// Advance: SoftState, ReadStates, and Messages that may be sent at once. It needs no Advance.
	// What is not received here is in the next Ready. (etcd has no such call.)
	EarlyReady() <-chan Ready
	// Advance says that the last Ready was handled; the package comment says what MUST be done
	// BEFORE.
	Advance()
	// ApplyConfChange puts a committed change in force and returns the configuration
	// for the next snapshot. It MUST be called for each change among
	// CommittedEntries; for one that the application refuses, with NodeID 0.
	ApplyConfChange(cc pb.ConfChangeI) *pb.ConfState
	// TransferLeadership requests that transferee takes over from lead. It does not report the
	// outcome.
	TransferLeadership(ctx context.Context, lead, transferee uint64)
	// ReadIndex requests a ReadState with rctx, which must be unique to this attempt: a response to
	// an earlier attempt may be too old. The request may be lost; then the caller tries again.
	ReadIndex(ctx context.Context, rctx []byte) error
	// Status returns the state of the node, or a zero Status after Stop.
	Status() Status
	// ReportUnreachable reports that the last message to id was not delivered.
	ReportUnreachable(id uint64)
	// ReportSnapshot reports how sending a snapshot to id ended. It MUST be called for each
	// MsgSnap, or nothing more is sent to that member.
	ReportSnapshot(id uint64, status SnapshotStatus)
	// Stop ends the node and returns when its goroutine has ended.
	Stop()
}

// tickBuffer is how many ticks may wait while the node is busy.
const tickBuffer = 128

// node is a RawNode and the goroutine that owns it. Only run uses rn; all other methods send to a
// channel. See book §3.2.1.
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

	// proposals are used again after their outcome was read. If a caller has given up waiting, its
	// proposal is not used again, because run may still write to it.
	proposals sync.Pool
	batch     batch

	rn     *RawNode
	logger Logger

	onContradiction func(*Contradiction)
}

var _ Node = (*node)(nil)

// proposal is a message with proposed entries, and a channel for the outcome.
type proposal struct {
	m      pb.Message
	entry  [1]pb.Entry // the usual case
	result chan error  // has capacity 1, so run never waits for the caller
}

func newProposal() any { return &proposal{result: make(chan error, 1)} }

// StartNode starts a member of a new cluster with the given members. A node that
// joins a running cluster, or was started before, uses RestartNode.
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

// RestartNode starts a node with the log, configuration and HardState in c.Storage.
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
		proposals:   sync.Pool{New: newProposal},
		batch:       batch{raft: rn.raft, maxDelay: c.MaxBatchDelay},
		rn:          rn,
		logger:      rn.raft.logger,

		onContradiction: c.OnContradiction,
	}
	go n.run()
	return n
}

// end closes done, and calls onContradiction if that is why the node ends.
func (n *node) end() {
	if n.onContradiction == nil {
		close(n.done)
		return // a panic ends the process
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

// run owns rn. A nil channel is never ready in a select, so run sets a channel only when it may be
// used: readyc when there is a Ready and none is being handled, advancec while one is being
// handled, earlyReadyc during that time if there are messages that need not wait, propc while a
// leader is known.
func (n *node) run() {
	defer n.end()
	var (
		rd    Ready
		early Ready // offered while rd is being handled
		lead  = None
		out   bool // rd is being handled: Advance has to follow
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

// logLeaderChange logs a change of the leader, and returns the leader.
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

// maxProposalsAtOnce limits how many proposals are taken in a row, so that ticks are handled in
// time.
const maxProposalsAtOnce = 256

// takeProposals adds p and the proposals that are waiting to the batch, so that one Ready, and so
// one fsync, has them all.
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

// receive handles m. A response from a node that is not a member is dropped.
func (n *node) receive(m pb.Message) {
	if IsResponseMsg(m.Type) && n.rn.raft.prs.Progress[m.From] == nil {
		return
	}
	_ = n.rn.raft.Step(m) // only proposals have an outcome, and they use propc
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
	p := n.proposals.Get().(*proposal)
	p.entry[0] = pb.Entry{Data: data}
	p.m = pb.Message{Type: pb.MsgProp, Term: term, Entries: p.entry[:]}
	if err := n.sendProposal(ctx, p); err != nil {
		n.release(p)
		return err
	}
	select {
	case err := <-p.result:
		n.release(p)
		return err
	case <-ctx.Done():
		return ctx.Err()
	case <-n.done:
		return ErrStopped
	}
}

// release lets p be used again: its outcome was read, or it was never sent.
func (n *node) release(p *proposal) {
	p.entry[0], p.m = pb.Entry{}, pb.Message{}
	n.proposals.Put(p)
}

// sendProposal waits until run takes p.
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
		return nil // a peer must not send it
	case m.Type == pb.MsgProp:
		return n.sendProposal(ctx, &proposal{m: m, result: make(chan error, 1)})
	default:
		return n.send(ctx, m)
	}
}

// send waits until run takes m.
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
	// From is the transferee, as in the messages that etcd's servers forward.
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
