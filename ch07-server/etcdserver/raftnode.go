package etcdserver

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch03-etcdraft/raft"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/durable"
	"insideetcd/ch05-wal-snap/snap"
	"insideetcd/ch07-server/membership"
)

// raftNode drives the raft library (book §7.1): it advances its clock, makes each Ready durable, passes
// committed entries to the apply loop, and sends the messages.
//
// Invariants
//  1. An entry is handed to apply only after this member's log holds it durably: with one voter raft
//     commits an entry as soon as it is appended, so only this rule keeps an acknowledged write safe in
//     a crash (regression S2).
//  2. Readys are handled one after the other. Entries are applied while the next Ready is handled,
//     except that Advance comes AFTER a conf change is applied: raft must not campaign before that
//     (regression R4).
//  3. A message that promises something is sent only AFTER the promise is durable (raft.Planner knows
//     which messages promise nothing).
//  4. After a failed save nothing more is applied or sent.
//  5. committedIndex includes all entries passed to the apply loop, and never decreases.
//  6. Raft's clock and the messages that need no disk do not wait for disk or apply: a member with a
//     slow disk still answers, and stays leader. Raft hands the leadership over only if the others
//     are an election timeout ahead, and its election timer stands while a vote is saved.
//  7. sentCommitIndex includes all entries that other members may have applied and answered for, even
//     if this member is still writing them. A leader waits until it has applied them before it answers
//     lease requests or proposes a conf change (waitCommitted, awaitChange).
//  8. An entry up to sentCommitIndex is applied as soon as it is saved. It MUST NOT wait for the next
//     Ready: after a hand-over that has a new term, and so needs a second slow sync.
type raftNode struct {
	raft.Node
	id      ids.ID
	cfg     *ServerConfig
	cluster *membership.RaftCluster

	ticker      *time.Ticker // raft's clock
	planner     raft.Planner
	raftStorage *raft.MemoryStorage // the entries since the last snapshot
	log         *durable.Log
	sender      *messageSender
	lostLog     *lostLogCheck
	applyq      *applyQueue // to the apply loop

	term, lead      atomic.Uint64
	committedIndex  atomic.Uint64
	sentCommitIndex atomic.Uint64 // the highest commit index sent to others; invariant 7
	applied         *appliedIndex
	startCommit     uint64 // raft's commit index at the start

	leaderMu      sync.Mutex
	leaderChanged chan struct{} // closed when another leader is known
	electedAt     time.Time     // when the current leader became known

	// contradicted receives the reason if Node stops because its leader contradicts its log. run
	// cannot receive it: it may be waiting for apply, which waits for Node.
	contradicted <-chan *raft.Contradiction

	// readStateC carries the responses of ReadIndex to the read loop. It has only
	// the newest one, which is also valid for earlier requests.
	readStateC chan raft.ReadState

	// confChanging holds a token from when a committed conf change is passed to the apply loop until
	// Advance: see awaitChange.
	confChanging chan struct{}

	stopc chan struct{}
	done  chan struct{}
}

// raftReadyHandler is what a raftNode needs from its server.
type raftReadyHandler interface {
	updateLeadership(lead uint64, isLeader bool)
	waitApplied(index uint64) error
	fail(err error)
}

func newRaftNode(cfg *ServerConfig, b *bootstrapped, sender *messageSender, lostLog *lostLogCheck, applied *appliedIndex) *raftNode {
	r := &raftNode{
		Node: b.node, id: b.id, cfg: cfg, cluster: b.machine.Cluster(),
		raftStorage: b.raftStorage, log: b.log, sender: sender, lostLog: lostLog, applyq: newApplyQueue(cfg.ReqTimeout()), applied: applied,
		startCommit: b.commit, contradicted: b.contradicted,
		ticker:        time.NewTicker(cfg.tick()),
		leaderChanged: make(chan struct{}),
		readStateC:    make(chan raft.ReadState, 1),
		confChanging:  make(chan struct{}, 1),
		stopc:         make(chan struct{}),
		done:          make(chan struct{}),
	}
	r.committedIndex.Store(b.machine.Applied().Index)
	lostLog.entrySaved(lastTerm(r.raftStorage))
	return r
}

// run handles Readys until stop is called or one cannot be saved.
func (r *raftNode) run(h raftReadyHandler) {
	defer close(r.done)
	defer r.Node.Stop()
	defer r.ticker.Stop()
	for {
		select {
		case <-r.ticker.C:
			r.Tick()
		case rd := <-r.Ready():
			err := r.handle(rd, h)
			if errors.Is(err, ErrStopped) {
				return
			}
			if err != nil {
				h.fail(err)
				return
			}
		case <-r.stopc:
			return
		}
	}
}

// handle processes a Ready in the order of its Plan.
func (r *raftNode) handle(rd raft.Ready, h raftReadyHandler) error {
	r.report(rd, h)
	plan := r.planner.Plan(rd)
	if plan.ConfChange > 0 {
		r.confChanging <- struct{}{}
		defer func() { <-r.confChanging }()
	}
	r.apply(plan.ApplyNow)
	r.send(plan.SendNow)
	database, err := r.holdDatabase(rd.Snapshot)
	if err != nil {
		return err
	}
	hop.AtEntries(r.cfg.Hop, hop.Saving, rd.Entries, raft.None)
	if err := r.save(rd, h); err != nil {
		err = fmt.Errorf("etcdserver: cannot write the log, so nothing can be acknowledged any more: %w", err)
		return errors.Join(err, database.Close())
	}
	r.lostLog.entrySaved(lastTerm(r.raftStorage))
	if database != nil {
		r.updateCommittedIndex(rd.Snapshot.Metadata.Index)
		r.applyq.replaceWith(receivedSnapshot{rd.Snapshot, database})
	}
	r.apply(plan.ApplyAfterSave)
	r.apply(r.committedMeanwhile(rd.Entries))
	if slices.ContainsFunc(plan.SendAfterSave, isAck) {
		hop.AtEntries(r.cfg.Hop, hop.Acknowledged, rd.Entries, r.lead.Load())
	}
	r.send(plan.SendAfterSave)
	if plan.ConfChange > 0 {
		if err := r.waitFor(func() error { return h.waitApplied(plan.ConfChange) }, h); err != nil {
			return err
		}
	}
	r.Advance()
	return nil
}

// waitFor waits until work returns, and keeps raft's clock and messages going
// (invariant 6).
func (r *raftNode) waitFor(work func() error, h raftReadyHandler) error {
	done := make(chan error, 1)
	go func() { done <- work() }()
	for {
		select {
		case err := <-done:
			return err
		case <-r.ticker.C:
			r.Tick()
		case rd := <-r.EarlyReady():
			r.report(rd, h)
			r.send(r.planner.Plan(rd).SendNow)
		}
	}
}

// save makes a Ready durable. Many have only messages, such as those of a read.
func (r *raftNode) save(rd raft.Ready, h raftReadyHandler) error {
	if len(rd.Entries) == 0 && raft.IsEmptyHardState(rd.HardState) && raft.IsEmptySnap(rd.Snapshot) {
		return nil
	}
	return r.waitFor(func() error {
		if err := raft.SaveReady(rd, r.log, r.raftStorage); err != nil {
			return err
		}
		hop.AtEntries(r.cfg.Hop, hop.Saved, rd.Entries, raft.None)
		return nil
	}, h)
}

// committedMeanwhile returns the entries that were committed while this leader saved them
// (invariant 8). The next Ready has them, too.
func (r *raftNode) committedMeanwhile(saved []raftpb.Entry) []raftpb.Entry {
	next := r.committedIndex.Load() + 1
	n := 0
	for _, e := range saved {
		// A conf change has to wait for its Ready (invariant 2).
		if e.Index != next+uint64(n) || e.Index > r.sentCommitIndex.Load() || isConfChange(e) {
			break
		}
		n++
	}
	return saved[:n]
}

// holdDatabase protects the database of a received snapshot from being purged; nil if there is no
// snapshot. It MUST be called BEFORE the snapshot is recorded in the log: without its database no
// start could use that snapshot.
func (r *raftNode) holdDatabase(snapshot raftpb.Snapshot) (*snap.HeldDB, error) {
	if raft.IsEmptySnap(snapshot) {
		return nil, nil
	}
	database, err := r.log.HoldDB(snapshot.Metadata.Index)
	if err != nil {
		return nil, fmt.Errorf("etcdserver: snapshot %d came without its database: %w", snapshot.Metadata.Index, err)
	}
	return database, nil
}

// report passes on the parts of a Ready that need not be saved.
func (r *raftNode) report(rd raft.Ready, h raftReadyHandler) {
	if rd.SoftState != nil {
		r.lead.Store(rd.SoftState.Lead)
		h.updateLeadership(rd.SoftState.Lead, rd.SoftState.RaftState == raft.StateLeader)
		if rd.SoftState.Lead != raft.None {
			r.signalLeaderChange()
		}
	}
	if !raft.IsEmptyHardState(rd.HardState) {
		r.term.Store(rd.HardState.Term)
	}
	if n := len(rd.ReadStates); n > 0 {
		response := rd.ReadStates[n-1]
		r.cfg.Hop.At(hop.Confirmed, hop.IDs{Request: questionOf(response.RequestCtx)})
		r.offerReadState(response)
	}
}

// apply passes committed entries to the apply loop, except those that it has already.
func (r *raftNode) apply(committed []raftpb.Entry) {
	for len(committed) > 0 && committed[0].Index <= r.committedIndex.Load() {
		committed = committed[1:]
	}
	if n := len(committed); n > 0 {
		r.updateCommittedIndex(committed[n-1].Index)
		hop.AtEntries(r.cfg.Hop, hop.Committed, committed, raft.None)
		r.applyq.push(committed)
	}
}

// send sends messages to the other members.
func (r *raftNode) send(messages []raftpb.Message) {
	for i := range messages {
		if commit := messages[i].Commit; commit > r.sentCommitIndex.Load() {
			r.sentCommitIndex.Store(commit)
		}
	}
	r.sender.send(messages)
}

// commitIndexSentAsLeader is the highest index that another member may have applied before this one, if
// this one leads; otherwise 0. A member that no longer leads forwards requests, and may never receive
// these entries.
func (r *raftNode) commitIndexSentAsLeader() uint64 {
	if r.lead.Load() != uint64(r.id) {
		return 0
	}
	return r.sentCommitIndex.Load()
}

// updateCommittedIndex raises the committed index. It never decreases.
func (r *raftNode) updateCommittedIndex(index uint64) {
	if index > r.committedIndex.Load() {
		r.committedIndex.Store(index)
		proposalsCommitted.Set(float64(index))
	}
}

// offerReadState passes a response to the read loop, and replaces one that was
// not read yet.
func (r *raftNode) offerReadState(rs raft.ReadState) {
	for {
		select {
		case r.readStateC <- rs:
			return
		default:
		}
		select {
		case <-r.readStateC:
		default:
		}
	}
}

func (r *raftNode) stop() {
	close(r.stopc)
	<-r.done
}
