package extensions

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/internal/servers"
)

// Task 2D.3: reads without an entry.

func TestAReadNeedsALaterRound(t *testing.T) {
	s := leader(t, 5)
	s.read(7)
	expect(s, ruleRound, lang.Text{EN: "answered", ZH: "已回覆的讀取"}, "[]", s.answered())
	s.Acknowledge(2, 3, 1)
	s.Acknowledge(3, 3, 1)
	s.Acknowledge(4, 3, 2)
	expect(s, ruleRound, lang.Text{EN: "answered", ZH: "已回覆的讀取"}, "[]", s.answered())
	s.Acknowledge(5, 3, 2)
	expect(s, ruleRound, lang.Text{EN: "reads answered", ZH: "已回覆的讀取數"}, 1, len(s.answered()))

	s = leader(t, 1)
	s.read(7)
	expect(s, ruleShared, lang.Text{EN: "reads answered", ZH: "已回覆的讀取數"}, 1, len(s.answered()))
}

func TestTheIndexOfARead(t *testing.T) {
	s := leader(t, 3)
	s.Write()
	s.Write()
	s.Acknowledge(2, 4, 1)
	s.read(7)
	s.Acknowledge(2, 5, 2)
	expect(s, ruleIndex, lang.Text{EN: "answered", ZH: "已回覆的讀取"}, "[read 7 at index 4]", s.answered())

	s = start(t, 3)
	s.Lead()
	s.Output()
	s.read(7)
	s.Acknowledge(2, 3, 1)
	s.Acknowledge(2, 3, 2)
	expect(s, ruleIndex, lang.Text{EN: "answered", ZH: "已回覆的讀取"}, "[read 7 at index 3]", s.answered())
}

func TestReadsShareARound(t *testing.T) {
	s := leader(t, 3)
	s.read(7)
	expect(s, ruleShared, lang.Text{EN: "heartbeats to", ZH: "心跳的收件者"}, "[2 3]", s.sentTo(paper.KindAppendEntries))
	s.read(8)
	s.read(9)
	expect(s, ruleShared, lang.Text{EN: "more heartbeats to", ZH: "額外心跳的收件者"}, "[]", s.sentTo(paper.KindAppendEntries))
	s.Acknowledge(2, 3, 2)
	expect(s, ruleRound, lang.Text{EN: "answered", ZH: "已回覆的讀取"}, "[read 7 at index 3]", s.answered())
	s.Acknowledge(2, 3, 3)
	expect(s, ruleShared, lang.Text{EN: "answered", ZH: "已回覆的讀取"}, "[read 8 at index 3 read 9 at index 3]", s.answered())
}

func TestReadsWaitInALimitedQueue(t *testing.T) {
	s := leader(t, 3)
	s.Receive(3, 3, &paper.ReadIndex{ID: 7})
	s.Output()
	s.Acknowledge(2, 3, 2)
	expect(s, ruleBusy, lang.Text{EN: "ReadIndexReply to", ZH: "ReadIndexReply的收件者"}, "[3]", s.sentTo(paper.KindReadIndexReply))
	s.Tell(lang.Text{EN: "clients ask for 2000 reads, and no follower answers", ZH: "客戶端送來2000個讀取，但沒有Follower回覆"})
	accepted := 0
	for id := range uint64(2000) {
		if s.Read(id) == nil {
			accepted++
		}
	}
	expect(s, ruleBusy, lang.Text{EN: "reads accepted", ZH: "接受的讀取數"}, 1024, accepted)
}

func TestALeaseSavesTheRound(t *testing.T) {
	for _, c := range []struct {
		leaseRead bool
		match     uint64
		age       int64
		want      string
	}{
		{true, 3, 0, "[read 7 at index 3]"},
		{false, 3, 0, "[]"},
		{true, 2, 0, "[]"},                // the empty entry is not committed
		{true, 3, servers.Shortest, "[]"}, // the lease is over
	} {
		s := start(t, 3, func(config *paper.Config, _ *paper.Stored) { config.LeaseRead = c.leaseRead })
		s.Lead()
		s.Output()
		s.Tell(lang.Text{EN: "LeaseRead is %t; a lease lasts 9 ticks, and the stamp of the next reply is %d ticks old", ZH: "LeaseRead是%t；租約為期9個tick，下一個回覆帶的是%d個tick之前的Stamp"}, c.leaseRead, c.age)
		s.Receive(2, 3, &paper.AppendEntriesReply{Success: true, MatchIndex: c.match, Stamp: paper.Stamp{Round: 1, SentAt: servers.Timeout - c.age}})
		s.read(7)
		expect(s, ruleLease, lang.Text{EN: "answered", ZH: "已回覆的讀取"}, c.want, s.answered())
		if c.want != "[]" {
			s.Acknowledge(2, 3, 2)
			expect(s, ruleLease, lang.Text{EN: "answered again", ZH: "重複回覆的讀取"}, "[]", s.answered())
		}
	}
}
