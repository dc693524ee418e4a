package extensions

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/internal/servers"
)

// Task 2D.3: serving reads without appending to the log.

// Round 1 of the heartbeats began before the read, so replies to it do not count. The read needs two followers to
// reply to round 2. A leader without followers answers immediately. The arguments of Acknowledge are the follower,
// the last index that it has, and the round of heartbeats.
func TestAReadNeedsALaterRound(t *testing.T) {
	s := leader(t, 4)
	s.read(7)
	expect(s, ruleRound, labelAnswered, "[]", s.answered())

	s.Acknowledge(2, 3, 1)
	s.Acknowledge(3, 3, 1)
	s.Acknowledge(4, 3, 2)
	expect(s, ruleRound, labelAnswered, "[]", s.answered())

	s.Acknowledge(3, 3, 2)
	expect(s, ruleRound, labelAnswered, "[read 7 at index 3]", s.answered())

	s = leader(t, 1)
	s.read(7)
	expect(s, ruleShared, labelAnswered, "[read 7 at index 3]", s.answered())
}

// The leader's log ends at 5, and is committed up to 4 when read 7 arrives. The reply that confirms the read also
// commits entry 5. The arguments of Acknowledge are the follower, the last index that it has, and the round of
// heartbeats.
func TestAReadUsesTheCommitIndexAtItsStart(t *testing.T) {
	s := leader(t, 3)
	s.Write()
	s.Write()
	s.Acknowledge(2, 4, 1)
	s.read(7)
	s.Acknowledge(2, 5, 2)
	expect(s, ruleIndex, labelAnswered, "[read 7 at index 4]", s.answered())

	// If the leader has not committed its empty entry yet, the read uses that entry's index, which is 3.
	// Reads 8 and 9 arrive while read 7 is still waiting. They share a round, but entry 5 is committed between them.
	s = start(t, 3, servers.InTerm(6))
	s.Lead()
	s.Write()
	s.Write()
	s.read(7)
	s.Acknowledge(2, 4, 1)
	s.read(8)
	s.Acknowledge(2, 5, 1)
	s.read(9)
	s.Acknowledge(2, 5, 2)
	s.Acknowledge(2, 5, 3)
	expect(s, ruleIndex, labelAnswered, "[read 7 at index 3 read 8 at index 4 read 9 at index 5]", s.answered())
}

// The leader has committed up to index 3. Read 7 starts round 2 of the heartbeats. Reads 8 and 9 arrive while that
// round is unconfirmed, and share round 3. The arguments of Acknowledge are the follower, the last index that it
// has, and the round of heartbeats.
func TestReadsShareARound(t *testing.T) {
	s := leader(t, 3)
	s.read(7)
	expect(s, ruleShared, labelHeartbeatsTo, "[2 3]", s.sentTo(paper.KindAppendEntries))

	s.read(8)
	s.read(9)
	expect(s, ruleShared, labelHeartbeatsTo, "[]", s.sentTo(paper.KindAppendEntries))

	s.Acknowledge(2, 3, 2)
	expect(s, ruleRound, labelAnswered, "[read 7 at index 3]", s.answered())
	s.Acknowledge(2, 3, 3)
	expect(s, ruleShared, labelAnswered, "[read 8 at index 3 read 9 at index 3]", s.answered())

	// What matters is whether the latest round is confirmed, and not whether other reads are waiting. Read 7 finds
	// round 1 unconfirmed. Read 8 finds it confirmed, while read 7 still waits for the empty entry.
	s = start(t, 3)
	s.Lead()
	s.Output()
	s.read(7)
	expect(s, ruleShared, labelHeartbeatsTo, "[]", s.sentTo(paper.KindAppendEntries))
	s.Acknowledge(2, 2, 1)
	s.Output()
	s.read(8)
	expect(s, ruleShared, labelHeartbeatsTo, "[2 3]", s.sentTo(paper.KindAppendEntries))
}

// The queue remembers which server asked for a read, so that the reply goes to that server, even if another has used
// the same ID. It holds at most maxReads reads, which is 1024, and drops those that come later, whoever asks.
func TestReadsWaitInALimitedQueue(t *testing.T) {
	s := leader(t, 3)
	s.Receive(2, 3, &paper.ReadIndex{ID: 7})
	s.Receive(3, 3, &paper.ReadIndex{ID: 7})
	expect(s, ruleBusy, lang.Text{EN: "reads accepted", ZH: "被接受的讀請求數"}, 1022, s.flood())
	s.Receive(3, 3, &paper.ReadIndex{ID: 8})

	s.Acknowledge(2, 3, 2)
	s.Acknowledge(2, 3, 3)
	expect(s, ruleBusy, labelReadReplyTo, "[2 3]", s.sentTo(paper.KindReadIndexReply))
}

// flood starts 2000 reads, and returns how many of them the server accepts.
func (s *server) flood() (accepted int) {
	s.Tell(lang.Text{EN: "clients ask for 2000 reads, and no follower answers", ZH: "客戶端發起2000個讀請求，但沒有Follower回應心跳"})
	for id := range uint64(2000) {
		if s.Read(100+id) == nil {
			accepted++
		}
	}
	return accepted
}

// A leader with a valid lease answers a read immediately, and does not answer it again after the next round of
// heartbeats. In each case, a follower first replies to a heartbeat that is c.age ticks old, and acknowledges the
// log up to c.match.
func TestALeaseReadNeedsNoRound(t *testing.T) {
	for _, c := range []struct {
		leaseRead bool
		match     uint64
		age       int64
		want      string
	}{
		{true, 3, 0, "[read 7 at index 3]"},
		{true, 4, servers.Shortest - 2, "[read 7 at index 4]"},
		{false, 3, 0, "[]"},
		{true, 2, 0, "[]"},                    // the empty entry is not committed
		{true, 3, servers.Shortest - 1, "[]"}, // the lease has expired
	} {
		s := start(t, 3, func(config *paper.Config, disk *paper.Stored) {
			config.LeaseRead, config.CheckQuorum, disk.Applied = c.leaseRead, true, 2
		})
		s.Lead()
		s.Write()
		s.Write()
		s.Tell(lang.Text{
			EN: "LeaseRead is %t; a lease lasts 9 ticks, and the stamp of the next reply is %d ticks old",
			ZH: "LeaseRead是%t，租約長9個tick；接下來收到的回應，對應的是%d個tick之前發出的心跳",
		}, c.leaseRead, c.age)
		// The leader's clock is at servers.Timeout, because Lead let that many ticks pass.
		stamp := paper.Stamp{Round: 1, SentAt: servers.Timeout - c.age}
		s.Receive(2, 3, &paper.AppendEntriesReply{Success: true, MatchIndex: c.match, Stamp: stamp})

		s.read(7)
		expect(s, ruleLease, labelAnswered, c.want, s.answered())
		if c.want != "[]" {
			s.Acknowledge(2, 3, 2)
			expect(s, ruleLease, lang.Text{EN: "answered again", ZH: "重複得到結果的讀請求"}, "[]", s.answered())
		}
	}

	// The queue fills up before the leader has a lease. The lease then serves a forwarded read all the same.
	s := start(t, 3, func(config *paper.Config, _ *paper.Stored) { config.LeaseRead = true })
	s.Lead()
	s.Output()
	s.flood()
	stamp := paper.Stamp{Round: 1, SentAt: servers.Timeout}
	s.Receive(2, 3, &paper.AppendEntriesReply{Success: true, MatchIndex: 3, Stamp: stamp})
	s.Tell(lang.Text{EN: "LeaseRead is set, and the lease is now valid", ZH: "啟用了LeaseRead，現在租約有效"})
	s.Receive(3, 3, &paper.ReadIndex{ID: 7})
	expect(s, ruleLease, labelReadReplyTo, "[3]", s.sentTo(paper.KindReadIndexReply))
}
