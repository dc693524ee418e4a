package etcdserver

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"insideetcd/ch01-intro/chanlock"
	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch03-etcdraft/raft"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/durable"
	"insideetcd/ch05-wal-snap/snap"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch07-server/apply"
	"insideetcd/ch07-server/membership"
)

// A raftNode drives the Raft library (book §7.1). It advances Raft's clock, saves each Ready to disk,
// passes committed entries to the apply loop, and sends messages to the other members.
//
// etcd does this in one loop, which sends no heartbeats while it waits for the disk. Here, two loops
// share the work: the Raft loop (run) and the save loop (saveLoop). An ordinary put on the leader
// takes two Readys:
//
//   - The first has the new entry. The Raft loop sends it to the followers (begin), and the save loop
//     syncs it and calls Advance (finish).
//   - The second comes once a quorum has the entry, and lists it as committed. It is already on
//     disk, so the Raft loop passes it straight to the apply loop (begin). The save loop only records
//     the new commit index, without a sync.
//
// Raft hands out no other Ready until Advance. While the save loop is busy, heartbeats therefore
// reach the Raft loop in early Readys, which contain nothing to save. If the leader's disk is slow,
// its followers may even apply an entry that it is still saving. Invariants 7 and 8 cover that case.
//
// Invariants:
//  1. An entry is passed to the apply loop only after it is durable in this member's log, even if a
//     single voter has already committed it (regression S2).
//  2. Readys are handled one at a time, and Advance waits for the apply loop only if the Ready commits
//     a configuration change.
//  3. A message that makes a promise, such as a vote, is sent only after that promise is durable.
//  4. After a save has failed, nothing more is passed to the apply loop or sent. The exception is an
//     early Ready, whose messages promise nothing, and may still go out before the Raft loop exits.
//  5. committedIndex covers every entry that has been passed to the apply loop, and never decreases.
//  6. Neither Raft's clock nor the messages that need no disk write wait for the disk or the apply loop.
//     The exceptions are listed below.
//  7. sentCommitIndex covers every entry that a follower of this member may have applied.
//  8. An entry up to sentCommitIndex is applied as soon as it has been saved.
//
// Invariant 6 has these exceptions:
//   - All the messages of a Ready wait for its save if it has a new term, a vote or a follower's promise.
//   - A leader that is the only voter sends no messages in early Readys.
//   - Responses to appends, votes and pre-votes are never in early Readys, even if they need no write.
//   - A snapshot message waits for the apply loop, which adds the database to it.
//   - The clock stands still during a sync if the member has voted and knows no leader, for example while
//     its vote is being saved. It also stands still until the initial corruption check has passed.
//   - As in etcd, sending needs the RaftCluster's lock. The apply loop holds that lock while it writes a
//     change of the cluster to the database, which may have to wait for a slow commit. If the Raft loop
//     has something to send in the meantime, the clock waits too.
type raftNode struct {
	raft.Node
	id      ids.ID
	cfg     *ServerConfig
	cluster *membership.RaftCluster

	ticker      *time.Ticker // Raft's clock
	planner     raft.Planner
	raftStorage *raft.MemoryStorage // the entries since the last snapshot
	log         *durable.Log
	lostLog     *lostLogCheck
	applyq      *applyQueue // committed entries on their way to the apply loop

	toSave       chan plannedReady // has room for one Ready, and Raft never hands out two
	saveLoopDone chan struct{}

	sendMu chanlock.Mutex // held by the send method, which both loops call
	sender *messageSender

	term, lead      atomic.Uint64
	committedIndex  atomic.Uint64
	sentCommitIndex atomic.Uint64 // the highest commit index sent to another member (invariant 7)
	applied         *appliedIndex
	startCommit     uint64 // Raft's commit index at startup

	// checking is set until the initial corruption check has passed. In the meantime Raft's clock
	// stands still and messages from other members are dropped, so the member only replays its log.
	checking atomic.Bool

	leaderMu      sync.Mutex
	leaderChanged chan struct{} // closed and replaced whenever this member learns of a leader
	electedAt     time.Time     // when this member last became the leader

	// contradicted receives the details if the Raft node stops because the leader contradicts this
	// member's log. The channel is read by stopOnPeerError.
	contradicted <-chan *raft.Contradiction

	// readStateC carries ReadIndex responses to the read loop. It holds only the newest response,
	// which is also valid for all earlier requests.
	readStateC chan raft.ReadState

	confirmations *waiters       // the calls of duties.ConfirmLeadership, which bypass the read loop
	leaseChanges  leaseChanges   // see EtcdServer.indexForLease
	successor     successorCheck // see EtcdServer.stillLeads

	// confChanging holds a token from the moment a committed configuration change is passed to the
	// apply loop until Advance has been called. See awaitChange.
	confChanging chan struct{}

	stopc chan struct{}
	done  chan struct{}
}

// raftReadyHandler holds the server methods that a raftNode calls.
type raftReadyHandler interface {
	updateLeadership(lead uint64, isLeader bool)
	waitApplied(index uint64) error
	fail(err error)
}

func newRaftNode(cfg *ServerConfig, b *bootstrapped, sender *messageSender,
	lostLog *lostLogCheck, applied *appliedIndex) *raftNode {
	r := &raftNode{
		Node:          b.node,
		id:            b.id,
		cfg:           cfg,
		cluster:       b.machine.Cluster(),
		raftStorage:   b.raftStorage,
		log:           b.log,
		sender:        sender,
		lostLog:       lostLog,
		applyq:        newApplyQueue(cmp.Or(cfg.MaxWaitingBytes, maxWaitingBytes), cfg.ReqTimeout()),
		toSave:        make(chan plannedReady, 1),
		saveLoopDone:  make(chan struct{}),
		sendMu:        chanlock.NewMutex(),
		applied:       applied,
		startCommit:   b.commit,
		contradicted:  b.contradicted,
		ticker:        time.NewTicker(cfg.tick()),
		leaderChanged: make(chan struct{}),
		successor:     successorCheck{cfg: cfg},
		readStateC:    make(chan raft.ReadState, 1),
		confirmations: newWaiters(),
		leaseChanges:  leaseChanges{last: map[lease.ID]uint64{}},
		confChanging:  make(chan struct{}, 1),
		stopc:         make(chan struct{}),
		done:          make(chan struct{}),
	}
	r.committedIndex.Store(b.machine.Applied().Index)
	r.checking.Store(cfg.InitialCorruptCheck)
	lostLog.entrySaved(lastTerm(r.raftStorage))
	return r
}

// Tick advances Raft's clock, unless the initial corruption check is still running.
func (r *raftNode) Tick() {
	if !r.checking.Load() {
		r.Node.Tick()
	}
}

// run is the Raft loop. It advances Raft's clock and begins the work on each Ready, but leaves all
// waiting to the save loop. It returns when the node is stopped or a Ready cannot be saved.
func (r *raftNode) run(h raftReadyHandler) {
	defer close(r.done)
	defer r.Node.Stop()
	defer r.ticker.Stop()

	go r.saveLoop(h)
	defer r.stopSaveLoop()

	for {
		select {
		case <-r.ticker.C:
			r.Tick()
		case rd := <-r.Ready():
			plan := r.begin(rd, h)
			if mustWait(rd, plan) {
				r.toSave <- plannedReady{rd, plan}
			} else {
				r.send(plan.SendAfterSave)
				r.Advance()
			}
		case rd := <-r.EarlyReady():
			r.begin(rd, h) // an early Ready needs nothing more
		case <-r.saveLoopDone:
			return
		case <-r.stopc:
			return
		}
	}
}

// begin does the part of a Ready that need not wait for the disk. The [raft.Planner] decides which
// part that is.
func (r *raftNode) begin(rd raft.Ready, h raftReadyHandler) raft.Plan {
	r.report(rd, h)
	plan := r.planner.Plan(rd)
	if plan.ConfChange > 0 {
		r.confChanging <- struct{}{}
	}

	r.apply(plan.ApplyNow)
	r.send(plan.SendNow)
	hop.AtEntries(r.cfg.Hop, hop.Saving, rd.Entries, raft.None)
	return plan
}

// mustWait reports whether a Ready has to wait for the disk or for the apply loop. Many Readys, such
// as those for reads, do not.
//
// The others go to the save loop, so a member with a slow disk still responds and remains the leader
// (invariant 6). Raft transfers leadership only if the other members get a whole election timeout
// ahead of the leader's disk, and it pauses its election timer while a vote is being saved.
func mustWait(rd raft.Ready, plan raft.Plan) bool {
	nothingToSave := len(rd.Entries) == 0 && raft.IsEmptyHardState(rd.HardState) && raft.IsEmptySnap(rd.Snapshot)
	return !nothingToSave || plan.ConfChange > 0
}

// A plannedReady is a Ready that the Raft loop has begun, and that the save loop has to finish.
type plannedReady struct {
	rd   raft.Ready
	plan raft.Plan
}

// saveLoop finishes each Ready that the Raft loop passes to it. If one cannot be saved, the member stops.
func (r *raftNode) saveLoop(h raftReadyHandler) {
	defer close(r.saveLoopDone)
	for next := range r.toSave {
		err := r.finish(next.rd, next.plan, h)
		if errors.Is(err, ErrStopped) {
			return
		}
		if err != nil {
			h.fail(err)
			return
		}
	}
}

// stopSaveLoop lets the save loop finish its current Ready, and waits for it to return.
func (r *raftNode) stopSaveLoop() {
	close(r.toSave)
	<-r.saveLoopDone
}

// finish saves a Ready, does the work that had to wait for the save, and asks Raft for the next Ready.
func (r *raftNode) finish(rd raft.Ready, plan raft.Plan, h raftReadyHandler) error {
	if plan.ConfChange > 0 {
		defer func() { <-r.confChanging }()
	}

	database, err := r.holdDatabase(rd.Snapshot)
	if err != nil {
		return err
	}
	if err := raft.SaveReady(rd, r.log, r.raftStorage); err != nil {
		err = fmt.Errorf("etcdserver: cannot write the log, so nothing can be acknowledged any more: %w", err)
		return errors.Join(err, database.Close())
	}
	hop.AtEntries(r.cfg.Hop, hop.Saved, rd.Entries, raft.None)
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

	// A configuration change must be applied before Advance, or Raft could campaign with an outdated
	// list of voters (invariant 2, regression R4).
	if plan.ConfChange > 0 {
		if err := h.waitApplied(plan.ConfChange); err != nil {
			return err
		}
	}
	r.Advance()
	return nil
}

// committedMeanwhile returns the saved entries that were committed by a quorum of followers while
// this leader was still writing them. The next Ready will list them again, and [raftNode.apply] will
// skip them.
//
// Normally there are none. But a slow disk can cause a leadership transfer, and the next Ready then has
// a new term, which must be synced before its entries are applied. Applying them now saves their
// clients that second slow sync (invariant 8).
func (r *raftNode) committedMeanwhile(saved []raftpb.Entry) []raftpb.Entry {
	next := r.committedIndex.Load() + 1
	n := 0
	for _, e := range saved {
		// A configuration change has to wait for its own Ready (invariant 2).
		if e.Index != next+uint64(n) || e.Index > r.sentCommitIndex.Load() || isConfChange(e) {
			break
		}
		n++
	}
	return saved[:n]
}

// holdDatabase keeps the database of a received snapshot from being purged, and returns nil if the
// snapshot is empty. holdDatabase must be called before the snapshot is recorded in the log, because
// the member could not restart from a snapshot whose database is gone.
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

// report makes the leader, the term, the lease changes and the ReadIndex responses in rd available to the
// rest of the server. None of them has to wait until rd has been saved.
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
	r.leaseChanges.record(rd.Entries, r.applied.index.Load()) // a sole member never sends its entries
	for _, response := range rd.ReadStates {
		if id, ok := bytes.CutPrefix(response.RequestCtx, []byte(confirmationPrefix)); ok {
			r.confirmations.trigger(requestIDOf(id), apply.Result{})
			continue
		}
		r.cfg.Hop.At(hop.Confirmed, hop.IDs{Request: requestIDOf(response.RequestCtx)})
		r.offerReadState(response)
	}
}

// apply passes committed entries to the apply loop, skipping any that were passed to it before.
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

// send sends messages to the other members, and keeps track of the highest commit index that it has
// sent (invariant 7).
//
// A follower may apply the entries up to that index and acknowledge them to a client, even if this
// member is still writing them. The leader therefore applies them too before it serves a lease request
// that they may affect, or proposes a configuration change (see indexForLease and awaitChange).
func (r *raftNode) send(messages []raftpb.Message) {
	if len(messages) == 0 {
		return
	}
	r.sendMu.Lock()
	defer r.sendMu.Unlock()

	for i := range messages {
		if commit := messages[i].Commit; commit > r.sentCommitIndex.Load() {
			r.sentCommitIndex.Store(commit)
		}
		if messages[i].Type == raftpb.MsgTimeoutNow {
			r.successor.recordTimeoutNow(messages[i].To)
		}
		// An early Ready has no Entries, so report has not seen the entries in its messages.
		r.leaseChanges.record(messages[i].Entries, r.applied.index.Load())
	}
	r.sender.send(messages)
}

// commitIndexSentAsLeader returns the highest commit index that this member has sent to a follower.
// The follower may have applied the entries up to that index before this member has. If this member
// is not the leader, the result is 0, because such a member forwards requests instead of serving
// them, and might wait in vain for those entries.
func (r *raftNode) commitIndexSentAsLeader() uint64 {
	if r.lead.Load() != uint64(r.id) {
		return 0
	}
	return r.sentCommitIndex.Load()
}

// updateCommittedIndex sets the committed index to index, but never lowers it.
func (r *raftNode) updateCommittedIndex(index uint64) {
	if index > r.committedIndex.Load() {
		r.committedIndex.Store(index)
		proposalsCommitted.Set(float64(index))
	}
}

// offerReadState passes a ReadIndex response to the read loop without blocking. It replaces an older
// response that has not been picked up yet.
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
