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
	s := leader(t, 5)
	s.read(7)
	expect(s, ruleRound, labelAnswered, "[]", s.answered())

	s.Acknowledge(2, 3, 1)
	s.Acknowledge(3, 3, 1)
	s.Acknowledge(4, 3, 2)
	expect(s, ruleRound, labelAnswered, "[]", s.answered())

	s.Acknowledge(5, 3, 2)
	expect(s, ruleRound, lang.Text{EN: "reads answered", ZH: "得到結果的讀請求數"}, 1, len(s.answered()))

	s = leader(t, 1)
	s.read(7)
	expect(s, ruleShared, lang.Text{EN: "reads answered", ZH: "得到結果的讀請求數"}, 1, len(s.answered()))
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
	s = start(t, 3)
	s.Lead()
	s.Output()
	s.read(7)
	s.Acknowledge(2, 3, 1)
	s.Acknowledge(2, 3, 2)
	expect(s, ruleIndex, labelAnswered, "[read 7 at index 3]", s.answered())
}

// The leader has committed up to index 3. Read 7 starts round 2 of the heartbeats. Reads 8 and 9 arrive while that
// round is unconfirmed, and share round 3. The arguments of Acknowledge are the follower, the last index that it
// has, and the round of heartbeats.
func TestReadsShareARound(t *testing.T) {
	s := leader(t, 3)
	s.read(7)
	expect(s, ruleShared, lang.Text{EN: "heartbeats to", ZH: "心跳的接收方"}, "[2 3]", s.sentTo(paper.KindAppendEntries))

	s.read(8)
	s.read(9)
	expect(s, ruleShared, lang.Text{
		EN: "recipients of more heartbeats while the round is unconfirmed",
		ZH: "上一輪還沒確認時，又給哪些節點發了心跳",
	}, "[]", s.sentTo(paper.KindAppendEntries))

	s.Acknowledge(2, 3, 2)
	expect(s, ruleRound, labelAnswered, "[read 7 at index 3]", s.answered())
	s.Acknowledge(2, 3, 3)
	expect(s, ruleShared, labelAnswered, "[read 8 at index 3 read 9 at index 3]", s.answered())
}

// The queue remembers which server asked for a read, so that the reply goes to that server. It holds at most
// maxReads reads, which is 1024.
func TestReadsWaitInALimitedQueue(t *testing.T) {
	s := leader(t, 3)
	s.Receive(3, 3, &paper.ReadIndex{ID: 7})
	s.Output()
	s.Acknowledge(2, 3, 2)
	expect(s, ruleBusy, lang.Text{EN: "ReadIndexReply to", ZH: "ReadIndexReply的接收方"},
		"[3]", s.sentTo(paper.KindReadIndexReply))

	s.Tell(lang.Text{EN: "clients ask for 2000 reads, and no follower answers", ZH: "客戶端發起2000個讀請求，但沒有Follower回應心跳"})
	accepted := 0
	for id := range uint64(2000) {
		if s.Read(id) == nil {
			accepted++
		}
	}
	expect(s, ruleBusy, lang.Text{EN: "reads accepted", ZH: "被接受的讀請求數"}, 1024, accepted)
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
		{false, 3, 0, "[]"},
		{true, 2, 0, "[]"},                // the empty entry is not committed
		{true, 3, servers.Shortest, "[]"}, // the lease has expired
	} {
		s := start(t, 3, func(config *paper.Config, _ *paper.Stored) { config.LeaseRead = c.leaseRead })
		s.Lead()
		s.Output()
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
}
