package raft

import (
	"encoding/binary"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch03-etcdraft/quorum"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// ReadState answers a ReadIndex: once the application has applied Index, a read of its state is
// linearizable. RequestCtx has the bytes of the request.
type ReadState struct {
	Index      uint64
	RequestCtx []byte
}

// readOnly has the reads of a leader. Before the leader answers a read with an index, it makes sure
// that it still leads: a quorum has to answer a heartbeat that was sent after the read arrived
// (Raft §8, Raft thesis §6.4). Heartbeats are numbered in rounds, and a round confirms all reads
// that arrived before it began. So one round serves all waiting reads, and a response to an earlier
// round cannot confirm a later read (regression R1: in etcd the bytes of the request identify the
// round, and a request that was sent again was confirmed by late responses to the first attempt).
//
//	reads          a   b          c   d
//	rounds      ───┬──────────────┬───────────▶
//	               1 (a)          2 (b c d)
//	               └─ a quorum ───┘
//
// Example: a begins round 1. b arrives during round 1. A follower may have answered round 1 before
// b arrived, so b waits for round 2. When a quorum has answered round 1, a is answered, and round 2
// begins for b, c and d.
//
// With ReadOnlyLeaseBased every heartbeat begins a round, and a round that a quorum has answered
// gives the leader a lease. Each of these members refuses other candidates for an election timeout
// after its response, also after a restart, so during that time there is no other leader. The lease
// begins when the round began, and is a quarter shorter than an election timeout: it holds as long
// as no member's clock runs more than a third faster than this node's (Raft thesis §6.4.1). etcd
// relies on CheckQuorum instead, whose last check may be two election timeouts old. A leader that
// has told another node to campaign has no lease any more, because that candidate is not refused.
//
// Invariants:
//
//  1. a read waits for a round that began after it arrived.
//  2. rounds never decrease along the queue, so a confirmed round answers a prefix.
type readOnly struct {
	option ReadOnlyOption

	// waitingForCommit are reads that came before this leader committed an entry of its own term.
	waitingForCommit []pb.Message

	readIndexQueue []readIndexStatus
	round          uint64            // the current or last round; it starts again at 0 with each term
	confirmed      uint64            // the last round that a quorum has answered
	acks           map[uint64]uint64 // the last round that each member has answered

	now         int   // ticks since this node became leader
	roundStarts []int // when the rounds after confirmed began
	leaseUntil  int
	leaseTicks  int // length of a lease; 0: no leases
}

// readIndexStatus is a read that waits for its round.
type readIndexStatus struct {
	req   pb.Message
	index uint64 // the commit index when it arrived
	round uint64
}

func newReadOnly(c *Config) readOnly {
	ro := readOnly{option: c.ReadOnlyOption, acks: map[uint64]uint64{}}
	ro.reset(c.ElectionTick)
	return ro
}

// reset drops all reads and rounds. Responses to rounds of an earlier term have that term, and are
// ignored.
func (ro *readOnly) reset(electionTicks int) {
	clear(ro.acks)
	*ro = readOnly{option: ro.option, acks: ro.acks}
	if ro.option == ReadOnlyLeaseBased {
		// One tick less than the timeout: a member's first tick may come right after its response.
		ro.leaseTicks = (electionTicks - 1) * 3 / 4
	}
}

// holdsLease reports whether no other node can be leader now.
func (ro *readOnly) holdsLease() bool { return ro.now < ro.leaseUntil }

// endLease gives the lease up for the rest of the term.
func (ro *readOnly) endLease() { ro.leaseTicks, ro.leaseUntil = 0, 0 }

// addRequest queues a read for the next round, and reports whether that round should begin now.
func (ro *readOnly) addRequest(m pb.Message, index uint64) bool {
	ro.readIndexQueue = append(ro.readIndexQueue, readIndexStatus{req: m, index: index, round: ro.round + 1})
	return ro.round == ro.confirmed
}

// nextRound begins another round if reads wait or a lease is to be renewed, and returns the context
// for its heartbeats; otherwise nil. If the heartbeats of a round were lost, its reads are answered
// after this one.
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

// waiting reports whether a read waits for a round that has not begun.
func (ro *readOnly) waiting() bool {
	n := len(ro.readIndexQueue)
	return n > 0 && ro.readIndexQueue[n-1].round > ro.round
}

// advance removes and returns the reads that are confirmed by the rounds up to confirmed, and renews
// the lease.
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

// AckedIndex returns the last round that a member has answered. So package quorum finds the round
// that a quorum has answered, as it finds the commit index.
func (ro *readOnly) AckedIndex(id uint64) (quorum.Index, bool) {
	round, ok := ro.acks[id]
	return quorum.Index(round), ok
}

// handleReadIndex handles a read at the leader. Until an entry of its own term is committed, a
// leader does not know which entries of former leaders are committed, and its commit index may be
// older than a response that a client has already seen. So the read waits until the first, empty
// entry of the term is committed.
func (r *raft) handleReadIndex(m pb.Message) error {
	if !r.raftLog.matchTerm(r.raftLog.committed, r.Term) {
		r.readOnly.waitingForCommit = append(r.readOnly.waitingForCommit, m)
		return nil
	}
	r.startRead(m)
	return nil
}

// releasePendingReadIndexMessages starts the reads that waited for this commit.
func (r *raft) releasePendingReadIndexMessages() {
	early := r.readOnly.waitingForCommit
	r.readOnly.waitingForCommit = nil
	for _, m := range early {
		r.startRead(m)
	}
}

// startRead answers a read at once if this node is the only voter or has a lease; otherwise the
// read waits for a round.
func (r *raft) startRead(m pb.Message) {
	if r.isOnlyVoter() || r.readOnly.holdsLease() {
		r.answerRead(m, r.raftLog.committed)
		return
	}
	r.hop.At(hop.Confirming, hop.IDs{Request: requestID(m), Term: r.Term, Round: r.readOnly.round + 1})
	if r.readOnly.addRequest(m, r.raftLog.committed) {
		r.bcastHeartbeat(r.readOnly.nextRound())
	}
}

// requestID returns the number that the application has given a read, 0 if it has none.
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

// confirmReads records that from has answered the heartbeat with context.
func (r *raft) confirmReads(from uint64, context []byte) {
	ro := &r.readOnly
	if len(context) != 8 || ro.round == ro.confirmed {
		return
	}
	round := min(binary.BigEndian.Uint64(context), ro.round)
	ro.acks[from] = max(ro.acks[from], round)
	r.answerConfirmedReads()
}

// answerConfirmedReads answers the reads whose round a quorum has answered, and begins the next
// round if other reads wait.
func (r *raft) answerConfirmedReads() {
	ro := &r.readOnly
	ro.acks[r.id] = ro.round
	confirmed := min(uint64(r.prs.Voters.CommittedIndex(ro)), ro.round)
	for _, read := range ro.advance(confirmed) {
		r.answerRead(read.req, read.index)
	}
	if ro.round == ro.confirmed && ro.waiting() {
		r.bcastHeartbeat(ro.nextRound())
	}
}

// answerRead returns index to the application, or to the member that has forwarded the read.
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

// forwardReadIndex sends a read of this node's application to the leader. A read of another node is
// dropped: this node no longer leads.
func (r *raft) forwardReadIndex(m pb.Message) error {
	if r.lead == None || m.From != None && m.From != r.id {
		return r.dropReadIndex(m)
	}
	m.To = r.lead
	r.send(m)
	return nil
}

// handleReadIndexResp passes the leader's response to the application.
func (r *raft) handleReadIndexResp(m pb.Message) error {
	r.readStates = append(r.readStates, ReadState{Index: m.Index, RequestCtx: m.Entries[0].Data})
	return nil
}

// dropReadIndex drops a read request. The caller sends it again after a while.
func (r *raft) dropReadIndex(pb.Message) error {
	r.logger.Infof("%x has no leader at term %d: a read request is dropped", r.id, r.Term)
	return nil
}
