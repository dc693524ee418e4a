package paper

// This file implements linearizable reads that need no log entry (Raft §8; dissertation §6.4).
//
// A leader cannot simply read its own state machine, for two reasons. It may have been replaced
// without knowing it. In addition, a new leader does not yet know what earlier leaders have committed.
// A read therefore takes these steps:
//
//  1. The leader waits until the empty entry of its term (termStart) is committed.
//  2. The read index is the leader's commitIndex when the read arrived, or termStart if that is
//     greater.
//  3. A majority replies to a round of heartbeats that started after the read arrived. This proves
//     that no newer leader had committed anything by then.
//  4. Any server can serve the read once it has applied the read index.
//
// One round confirms all the reads that are waiting for it. Rounds are numbered within a term, and
// replies echo the number in a [Stamp], so an old reply cannot confirm a newer round. If a round is
// lost, the next heartbeat starts another round.
//
// With LeaseRead, step 3 is skipped while the leader holds a lease (dissertation §6.4.1), which means
// that a majority has replied to a message sent less than leaseTicks ago. During that time none of
// those servers will vote for anyone else (see disrupts), and a new leader would need at least one of
// their votes. This reasoning holds only if no clock drifts by more than Config.DriftPercent. If a
// clock stops, as it can while a virtual machine is being migrated, reads may be stale.

// maxReads is the maximum number of reads that can be pending on one server.
const maxReads = 1024

// The reads type holds the state of a server's pending linearizable reads. That state is reset whenever
// the server's term or role changes.
type reads struct {
	round   uint64   // number of the latest round of heartbeats
	waiting []read   // on the leader, reads awaiting confirmation, oldest first
	asked   []uint64 // on a follower, IDs of the reads forwarded to the leader
	noLease bool     // disables lease reads after TimeoutNow, whose receiver may campaign at any time
}

// A read is a request that is waiting for the leader to confirm its leadership.
type read struct {
	id    uint64
	from  uint64 // server that the client contacted
	index uint64 // the read index
	round uint64 // first round of heartbeats that can confirm the read
}

// ReadState is the result of [Server.Read]. Once all entries up to Index have been applied, the state
// machine reflects every write that was acknowledged before the read began.
type ReadState struct {
	ID, Index uint64
}

// Read requests a read index, which is the log index that must be applied before a linearizable read
// can be served. Every attempt must use a new id. A follower forwards the request to its leader. The
// result appears in Output.Reads, but may never arrive if the leader changes or messages are lost.
func (s *Server) Read(id uint64) error {
	switch {
	case s.role == Leader:
		if !s.addRead(id, s.ID) {
			return ErrBusy
		}
	case s.leader == 0:
		return ErrNoLeader
	default:
		asked := append(s.reading.asked, id)
		s.reading.asked = asked[max(0, len(asked)-maxReads):]
		s.send(s.leader, &ReadIndex{ID: id})
	}
	s.check()
	return nil
}

// onReadIndex handles a read that a follower has forwarded to the leader.
func (s *Server) onReadIndex(m Message) { s.addRead(m.Body.(*ReadIndex).ID, m.From) }

// onReadIndexReply adds the read index from the leader's reply to Output.Reads. A duplicate reply is
// ignored.
func (s *Server) onReadIndexReply(m Message) {
	reply := m.Body.(*ReadIndexReply)
	for i, id := range s.reading.asked {
		if id == reply.ID {
			s.reading.asked = append(s.reading.asked[:i:i], s.reading.asked[i+1:]...)
			s.out.Reads = append(s.out.Reads, ReadState(*reply))
			return
		}
	}
}

// addRead answers a read immediately if the leader holds a lease. Otherwise addRead queues the read for
// the next round of heartbeats, and starts that round unless an earlier round is still in progress.
// The result is false if the queue is full.
func (s *Server) addRead(id, from uint64) bool {
	r := read{id: id, from: from, index: max(s.commitIndex, s.termStart), round: s.reading.round + 1}
	if s.LeaseRead && s.commitIndex >= s.termStart && s.holdsLease() {
		s.fire(RuleLease)
		s.answer(r)
		return true
	}

	if len(s.reading.waiting) >= maxReads {
		return false
	}
	s.fire(RuleReadIndex2)
	s.reading.waiting = append(s.reading.waiting, r)
	if s.confirmedRound() == s.reading.round {
		s.heartbeat()
	}
	return true
}

// stamp returns the [Stamp] for an AppendEntries or InstallSnapshot request that is about to be sent.
func (s *Server) stamp() Stamp { return Stamp{Round: s.reading.round, SentAt: s.clock} }

// noteReply records that p has replied to the request that carried stamp. The reply shows that p still
// accepted this leader after that request was sent.
func (s *Server) noteReply(p *peer, stamp Stamp) {
	p.heardAt = s.clock
	p.acked.Round = max(p.acked.Round, stamp.Round)
	p.acked.SentAt = max(p.acked.SentAt, stamp.SentAt)
	s.confirmReads()
}

// confirmedRound returns the latest round of heartbeats that a majority has replied to.
func (s *Server) confirmedRound() uint64 {
	s.self().acked = s.stamp()
	return reachedByMajority(s, func(p *peer) uint64 { return p.acked.Round })
}

// confirmReads answers the waiting reads whose round of heartbeats a majority has replied to. If other
// reads are still waiting and no round is in progress, confirmReads starts a new round for them.
func (s *Server) confirmReads() {
	if len(s.reading.waiting) == 0 || s.commitIndex < s.termStart {
		return
	}

	confirmed := s.confirmedRound()
	for len(s.reading.waiting) > 0 && s.reading.waiting[0].round <= confirmed {
		s.fire(RuleReadIndex3)
		s.answer(s.reading.waiting[0])
		s.reading.waiting = s.reading.waiting[1:]
	}

	if len(s.reading.waiting) > 0 && confirmed == s.reading.round {
		s.heartbeat()
	}
}

func (s *Server) answer(r read) {
	if r.from == s.ID {
		s.out.Reads = append(s.out.Reads, ReadState{ID: r.id, Index: r.index})
		return
	}
	s.send(r.from, &ReadIndexReply{ID: r.id, Index: r.index})
}

// holdsLease reports whether the leader's lease is still valid, meaning that no other leader can have
// been elected yet. The lease is counted from when the leader sent the latest message that a majority
// has replied to. This errs on the safe side, because the other servers withhold their votes for
// ElectionTicks after receiving that message.
func (s *Server) holdsLease() bool {
	s.self().acked = s.stamp()
	sent := reachedByMajority(s, func(p *peer) int64 { return p.acked.SentAt })
	return !s.reading.noLease && s.clock-sent < s.leaseTicks()
}

// leaseTicks returns the length of the leader's lease. The calculation starts from the election timeout
// and subtracts one tick, because the first tick may be almost over when counting begins. The result is
// then scaled down, in case the leader's clock runs slow and a voter's clock runs fast.
func (s *Server) leaseTicks() int64 {
	return int64(s.ElectionTicks-1) * int64(100-s.DriftPercent) / int64(100+s.DriftPercent)
}
