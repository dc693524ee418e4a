package paper

// Linearizable reads without a log entry (§8; dissertation §6.4). Two things can go wrong: another
// leader may have been elected without this one knowing it, and a new leader does not know yet what
// earlier leaders committed.
//
//	1. The leader waits until the empty entry of its term (termStart) is committed.
//	2. readIndex is its commitIndex when the read arrived, at least termStart.
//	3. A majority answers a round of heartbeats that began after the read arrived. So no
//	   other leader had committed anything at that time.
//	4. Once readIndex is applied the read may be answered, at any server.
//
// A round serves all reads that wait for it. Rounds are numbered within a term, and replies contain
// the number (Stamp), so an old reply cannot confirm a newer round. If a round is lost, the next
// heartbeat begins another one.
//
// With LeaseRead step 3 is skipped while the leader has a lease (§6.4.1 there): a majority answered
// a message that it sent less than leaseTicks ago. During this time none of them votes for another
// server (disrupts), and a new leader would need one of their votes. This holds only if no clock is
// fast or slow by more than Config.DriftPercent, and none stops while its server runs: when a
// virtual machine is moved, its clock may stop, and reads may be stale.

// maxReads may wait at one server.
const maxReads = 1024

type reads struct {
	round   uint64   // the newest one
	waiting []read   // at the leader, in order of arrival
	asked   []uint64 // IDs of the reads that this server has sent to its leader
	noLease bool     // TimeoutNow was sent: its receiver may campaign at any time
}

type read struct {
	id    uint64
	from  uint64 // server that the client contacted
	index uint64 // the read index
	round uint64 // first round of heartbeats that can confirm the read
}

// ReadState answers Read: once everything up to Index is applied, the state contains every write
// that was acknowledged before the read began.
type ReadState struct {
	ID, Index uint64
}

// Read requests the index of a read; id is new for every attempt. The reply comes in Output.Reads,
// or never, if the leader changes or messages are lost. A follower sends the request to its leader.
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

// onReadIndex handles a follower's read at the leader.
func (s *Server) onReadIndex(m Message) { s.addRead(m.Body.(*ReadIndex).ID, m.From) }

// onReadIndexReply handles the leader's reply. If it arrives twice, it counts once.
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

// addRead answers at once if the leader has a lease. Otherwise the read waits for a round that
// begins after it.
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

// stamp returns the stamp for an AppendEntries or InstallSnapshot that is sent now.
func (s *Server) stamp() Stamp { return Stamp{Round: s.reading.round, SentAt: s.clock} }

// noteReply records that p has answered a message with this stamp, so p followed this leader then.
func (s *Server) noteReply(p *peer, stamp Stamp) {
	p.heardAt = s.clock
	p.acked.Round = max(p.acked.Round, stamp.Round)
	p.acked.SentAt = max(p.acked.SentAt, stamp.SentAt)
	s.confirmReads()
}

// confirmedRound returns the newest round that a majority has answered.
func (s *Server) confirmedRound() uint64 {
	s.self().acked = s.stamp()
	return reachedByMajority(s, func(p *peer) uint64 { return p.acked.Round })
}

// confirmReads answers the reads whose round is confirmed, and begins a new round for the others.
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

// holdsLease reports whether no other leader can have been elected yet. The lease begins when the
// newest message that a majority has answered was SENT. Votes are refused for ElectionTicks after
// it was received, which is later.
func (s *Server) holdsLease() bool {
	s.self().acked = s.stamp()
	sent := reachedByMajority(s, func(p *peer) int64 { return p.acked.SentAt })
	return !s.reading.noLease && s.clock-sent < s.leaseTicks()
}

// leaseTicks is shorter than the election timeout: by one tick, because a tick may be almost over
// when counting begins, and by the drift between a slow leader's clock and a fast voter's.
func (s *Server) leaseTicks() int64 {
	return int64(s.ElectionTicks-1) * int64(100-s.DriftPercent) / int64(100+s.DriftPercent)
}
