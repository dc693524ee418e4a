package raft

import (
	"encoding/binary"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch03-etcdraft/quorum"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// A ReadState is the response to a call to ReadIndex. Once the application has applied the entry at
// Index, it can serve the read from its own state, and the result is linearizable.
type ReadState struct {
	Index      uint64
	RequestCtx []byte // the value that was passed to ReadIndex
}

// readOnly keeps track of the reads that are waiting at a leader.
//
// A leader may have been deposed without knowing it. Before it answers a read, it therefore waits for
// a quorum to acknowledge a heartbeat that was sent after the read arrived (Raft §8, Raft thesis
// §6.4). Heartbeats are sent in numbered rounds, and a round confirms all the reads that arrived
// before it began. One round can thus serve many reads, and a late response to an old round cannot
// confirm a new read. (etcd identifies a round by the request's own bytes, so a retried request could
// be confirmed by late responses to the first attempt. See regression test R1.)
//
//	reads          a       b
//	rounds      ───┬───────┬──────────────────▶
//	               1 (a)   2 (a b)
//	               └─ a quorum ───┘
//	                       └─ a quorum ───┘
//
// In this example, read a begins round 1. Read b arrives while that round is in progress. A follower
// may have responded before b arrived, so round 1 cannot confirm b. Read b begins round 2 immediately,
// because waiting for round 1 to end would cost it up to another round trip. Every read therefore sends
// heartbeats, as in etcd, and it is up to the application to combine its reads into one request.
//
// With ReadOnlyLeaseBased, every heartbeat starts a round, and a round that a quorum has acknowledged
// gives the leader a lease. Each member of that quorum ignores candidates for an election timeout
// after it responds, even across a restart, so no other leader can be elected in that time. The
// lease is measured from the start of the round and is a quarter shorter than the election timeout.
// It is therefore safe as long as no member's clock runs more than a third faster than the leader's
// (Raft thesis §6.4.1). (etcd relies on CheckQuorum alone, which may be based on responses that are
// two election timeouts old.) A leader gives up its lease when it tells another node to take over,
// because the members do not ignore that node's vote requests.
//
// Invariants:
//
//  1. Every read waits for a round that began after the read arrived.
//  2. Round numbers never decrease along the queue, so the confirmed reads are always at its front.
type readOnly struct {
	option ReadOnlyOption

	// waitingForCommit holds the reads that arrived before this leader had committed an entry of its
	// own term.
	waitingForCommit []pb.Message

	readIndexQueue []readIndexStatus
	round          uint64            // the most recent round; numbering restarts in each term
	confirmed      uint64            // the last round that a quorum has acknowledged
	acks           map[uint64]uint64 // the last round that each member has acknowledged

	now         int   // ticks since this node became leader
	roundStarts []int // the start time of each unconfirmed round, if leases are in use
	leaseUntil  int   // the time at which the current lease expires
	leaseTicks  int   // the length of a lease, or 0 if leases are not in use
}

// readIndexStatus is a read that is waiting for a round of heartbeats to be confirmed.
type readIndexStatus struct {
	req   pb.Message
	index uint64 // the commit index at the time the read arrived
	round uint64
}

func newReadOnly(c *Config) readOnly {
	ro := readOnly{option: c.ReadOnlyOption, acks: map[uint64]uint64{}}
	ro.reset(c.ElectionTick)
	return ro
}

// reset discards all waiting reads and restarts the numbering of heartbeat rounds. Reusing the numbers
// is safe, because a late response to an old round carries an earlier term and is ignored.
func (ro *readOnly) reset(electionTicks int) {
	clear(ro.acks)
	*ro = readOnly{option: ro.option, acks: ro.acks}
	if ro.option == ReadOnlyLeaseBased {
		// Subtract one tick, because a member's first tick may come right after it responds.
		ro.leaseTicks = (electionTicks - 1) * 3 / 4
	}
}

// holdsLease reports whether this leader has an unexpired lease, in which case no other leader can exist.
func (ro *readOnly) holdsLease() bool { return ro.now < ro.leaseUntil }

// endLease gives up the leader's lease, and disables lease-based reads for the rest of the term.
func (ro *readOnly) endLease() { ro.leaseTicks, ro.leaseUntil = 0, 0 }

// addRequest queues a read for the next round of heartbeats.
func (ro *readOnly) addRequest(m pb.Message, index uint64) {
	ro.readIndexQueue = append(ro.readIndexQueue, readIndexStatus{req: m, index: index, round: ro.round + 1})
}

// nextRound begins a new round of heartbeats, and returns the context to put in those heartbeats. It
// returns nil if no reads are waiting and leases are not in use, because then no round is needed. A new
// round also covers the reads that are waiting for earlier rounds, whose heartbeats may have been lost.
func (ro *readOnly) nextRound() []byte {
	if len(ro.readIndexQueue) == 0 && ro.leaseTicks == 0 {
		return nil
	}

	ro.round++
	if ro.leaseTicks > 0 {
		ro.roundStarts = append(ro.roundStarts, ro.now)
	}
	return binary.BigEndian.AppendUint64(nil, ro.round)
}

// advance records that a quorum has acknowledged the given round of heartbeats, and extends the lease
// if leases are in use. The reads that are now confirmed are removed from the queue and returned.
func (ro *readOnly) advance(confirmed uint64) []readIndexStatus {
	if newRounds := int(confirmed) - int(ro.confirmed); newRounds > 0 {
		if ro.leaseTicks > 0 {
			ro.leaseUntil = ro.roundStarts[newRounds-1] + ro.leaseTicks
			ro.roundStarts = ro.roundStarts[newRounds:]
		}
		ro.confirmed = confirmed
	}

	n := 0
	for n < len(ro.readIndexQueue) && ro.readIndexQueue[n].round <= confirmed {
		n++
	}
	taken := ro.readIndexQueue[:n:n]
	ro.readIndexQueue = ro.readIndexQueue[n:]
	return taken
}

// AckedIndex returns the last round of heartbeats that a member has acknowledged. Treating rounds as
// indexes lets package quorum compute the last confirmed round just as it computes the commit index.
func (ro *readOnly) AckedIndex(id uint64) (quorum.Index, bool) {
	round, ok := ro.acks[id]
	return quorum.Index(round), ok
}

// handleReadIndex handles a read request on the leader.
//
// A new leader does not know how many of its predecessors' entries are committed, so its commit index
// may be behind a write that a client has already seen. Reads therefore wait until the leader has
// committed an entry of its own term.
func (r *raft) handleReadIndex(m pb.Message) error {
	if !r.raftLog.matchTerm(r.raftLog.committed, r.Term) {
		r.readOnly.waitingForCommit = append(r.readOnly.waitingForCommit, m)
		return nil
	}
	r.startRead(m)
	return nil
}

// releasePendingReadIndexMessages starts the reads that were waiting for the leader to commit an entry
// of its own term.
func (r *raft) releasePendingReadIndexMessages() {
	early := r.readOnly.waitingForCommit
	r.readOnly.waitingForCommit = nil
	for _, m := range early {
		r.startRead(m)
	}
}

// startRead answers a read immediately if this node is the only voter or holds a lease. Otherwise it
// queues the read and begins a round of heartbeats.
func (r *raft) startRead(m pb.Message) {
	if r.isOnlyVoter() || r.readOnly.holdsLease() {
		r.answerRead(m, r.raftLog.committed)
		return
	}

	r.hop.At(hop.Confirming, hop.IDs{Request: requestID(m), Term: r.Term, Round: r.readOnly.round + 1})
	r.readOnly.addRequest(m, r.raftLog.committed)
	r.bcastHeartbeat(r.readOnly.nextRound())
}

// requestID returns the ID that identifies a read in traces. The ID is the read's context interpreted
// as a number, or 0 if the context is not 8 bytes long.
func requestID(m pb.Message) uint64 {
	if len(m.Entries) == 0 || len(m.Entries[0].Data) != 8 {
		return 0
	}
	return binary.BigEndian.Uint64(m.Entries[0].Data)
}

// isOnlyVoter reports whether this node is the only voter.
func (r *raft) isOnlyVoter() bool {
	return r.prs.IsSingleton() && r.prs.Voters.Contains(r.id)
}

// confirmReads records a member's response to a heartbeat, and answers any reads that are confirmed
// as a result. The context argument comes from the response, and holds the number of the round.
func (r *raft) confirmReads(from uint64, context []byte) {
	ro := &r.readOnly
	if len(context) != 8 || ro.round == ro.confirmed {
		return
	}

	round := min(binary.BigEndian.Uint64(context), ro.round)
	ro.acks[from] = max(ro.acks[from], round)
	r.answerConfirmedReads()
}

// answerConfirmedReads answers the reads whose round of heartbeats has been acknowledged by a quorum.
func (r *raft) answerConfirmedReads() {
	ro := &r.readOnly
	ro.acks[r.id] = ro.round
	confirmed := min(uint64(r.prs.Voters.CommittedIndex(ro)), ro.round)
	for _, read := range ro.advance(confirmed) {
		r.answerRead(read.req, read.index)
	}
}

// answerRead delivers the read index to the local application, or to the member that forwarded the
// read.
func (r *raft) answerRead(m pb.Message, index uint64) {
	if m.From != None && m.From != r.id {
		r.send(pb.Message{To: m.From, Type: pb.MsgReadIndexResp, Index: index, Entries: m.Entries})
		return
	}

	var ctx []byte
	if len(m.Entries) > 0 {
		ctx = m.Entries[0].Data
	}
	r.readStates = append(r.readStates, ReadState{Index: index, RequestCtx: ctx})
}

// forwardReadIndex forwards a local read request to the leader. A request from another node is
// dropped, because it was meant for the leader, and this node is no longer the leader.
func (r *raft) forwardReadIndex(m pb.Message) error {
	if r.lead == None || m.From != None && m.From != r.id {
		return r.dropReadIndex(m)
	}
	m.To = r.lead
	r.send(m)
	return nil
}

// handleReadIndexResp receives a read index from the leader, and queues it for the next Ready.
func (r *raft) handleReadIndexResp(m pb.Message) error {
	r.readStates = append(r.readStates, ReadState{Index: m.Index, RequestCtx: m.Entries[0].Data})
	return nil
}

// dropReadIndex drops a read request. The application is expected to retry after a timeout.
func (r *raft) dropReadIndex(pb.Message) error {
	r.logger.Infof("%x has no leader at term %d: a read request is dropped", r.id, r.Term)
	return nil
}
