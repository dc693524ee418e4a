package handlers

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/lang"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch04-rafthttp/rafthttp"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/members"
	"insideetcd/labs/internal/seeds"
)

// The checkpoint: two members on a bad network, a stream that breaks off, and
// messages of unknown and removed members.

// TestTraffic plays three scenes with chances of a seed's own.
func TestTraffic(t *testing.T) {
	seeds.Each(20, 8, func(seed uint64, _ int) {
		for scene, act := range []func(*story, *rand.Rand){exchange, truncate, postMessages} {
			play(t, func(s *story) {
				s.Tell("%s", seeds.Replay(seed))
				act(s, rand.New(rand.NewPCG(seed, uint64(43+scene))))
			})
		}
	})
	// No seed counts without the central rule of the lab, which a random run may miss.
	TestAMessageThatIsNotForUsIsRefused(t)
	TestARemovedMemberIsRefused(t)
}

// exchange lets two members send to each other while the link between them suffers.
func exchange(s *story, rnd *rand.Rand) {
	a, b := s.start(local), s.start(remote)
	a.Tr.AddPeer(remote, []string{members.URL(remote)})
	b.Tr.AddPeer(local, []string{members.URL(local)})
	both := []*sender{{member: a, to: b, rnd: rnd, sent: map[uint64]pb.Message{}}, {member: b, to: a, rnd: rnd, sent: map[uint64]pb.Message{}}}
	for range 3 + rnd.IntN(4) {
		time.Sleep(12 * time.Second) // longer than any patience: all streams are there again
		for _, p := range both {
			p.sendDrawn(1+rnd.IntN(12), true)
		}
		for _, p := range both {
			p.checkReceived(true)
		}
		disturb(s, rnd, both)
		for _, p := range both {
			p.checkReceived(false)
		}
	}
}

// disturb breaks or cuts the link, with messages on it.
func disturb(s *story, rnd *rand.Rand, both []*sender) {
	broken := rnd.IntN(2) == 0
	if broken {
		s.Tell(lang.Text{EN: "all connections break", ZH: "所有連線中斷"})
		s.n.Reset(members.Host(local), members.Host(remote))
	} else {
		s.Tell(lang.Text{EN: "the link is cut", ZH: "網路被切斷"})
		s.n.Cut(members.Host(local), members.Host(remote))
	}
	for range rnd.IntN(4) {
		time.Sleep(time.Duration(rnd.IntN(4000)) * time.Millisecond)
		both[rnd.IntN(2)].sendDrawn(1+rnd.IntN(3), false)
	}
	s.n.Heal(members.Host(local), members.Host(remote))
	time.Sleep(12 * time.Second)
}

// sender is a member that sends.
type sender struct {
	*member
	to   *member
	rnd  *rand.Rand
	last uint64 // number of the last message: its commit index
	log  uint64 // index of the last entry that was sent
	sent map[uint64]pb.Message
	due  []uint64 // numbers that have to arrive
	seen []uint64 // that did
}

// sendDrawn sends so many messages; sure says that the link is whole.
func (p *sender) sendDrawn(n int, sure bool) {
	for range n {
		p.last++
		msg := p.draw()
		p.sent[p.last] = msg
		p.send(msg)
		if !sure {
			continue
		}
		p.due = append(p.due, p.last)
		channel := rafthttp.ChannelMessage
		if msg.Type == pb.MsgApp {
			channel = rafthttp.ChannelMsgApp
		}
		expect(p.story, ruleChannel, lang.Text{EN: "channel of the last message", ZH: "最後一個訊息的通道"}, channel, p.ChannelOf(p.last))
	}
}

// draw makes a message, which may be an append that goes on where the last one ended.
func (p *sender) draw() pb.Message {
	if p.rnd.IntN(3) == 0 {
		typ := others[p.rnd.IntN(5)]
		return pb.Message{Type: typ, From: uint64(p.ID), To: uint64(p.to.ID), Term: 3, Commit: p.last}
	}
	m := drawAppend(p.rnd, &p.log, p.last)
	m.From, m.To = uint64(p.ID), uint64(p.to.ID)
	return m
}

// drawAppend makes an append that most often begins at *log, and moves it.
func drawAppend(rnd *rand.Rand, log *uint64, commit uint64) pb.Message {
	at, logTerm, term := *log, uint64(3), uint64(3)
	switch rnd.IntN(8) {
	case 0:
		at = rnd.Uint64N(*log + 3)
	case 1:
		term = 4
	case 2:
		logTerm = 2
	}
	m := appendAfter(at, logTerm, term, rnd.IntN(4), commit)
	*log = at + uint64(len(m.Entries))
	return m
}

// checkReceived compares what the other member got with what was sent.
func (p *sender) checkReceived(all bool) {
	p.T.Helper()
	streams := map[string]uint64{} // the last message on each
	for _, got := range p.to.Received() {
		number := got.Commit
		expect(p.story, ruleDelivered, lang.Text{EN: "message", ZH: "訊息"}, show(p.sent[number]), show(got))
		expect(p.story, ruleDelivered, explain.Sprintf(lang.Text{EN: "has message %s come before", ZH: "訊息%s先前已經收到過"}, show(got)), false, slices.Contains(p.seen, number))
		p.seen = append(p.seen, number)
		if channel := p.ChannelOf(number); channel != rafthttp.ChannelPipeline {
			expect(p.story, ruleDelivered, explain.Sprintf(lang.Text{EN: "on the %s, does %s come behind a later one", ZH: "在%s上，%s比之後送出的訊息晚到"}, channel, show(got)), false, number < streams[channel])
			streams[channel] = number
		}
	}
	for _, number := range p.due {
		expect(p.story, ruleDelivered, explain.Sprintf(lang.Text{EN: "has arrived: %s", ZH: "%s已經送達"}, show(p.sent[number])), true, !all || slices.Contains(p.seen, number))
	}
	p.due = nil
}

// truncate reads a stream that breaks off anywhere: what is whole comes, and nothing else.
func truncate(s *story, rnd *rand.Rand) {
	log, term, index := 10+rnd.Uint64N(5), uint64(0), uint64(0)
	var stream []byte
	var ends []int
	var sent []pb.Message
	for n := range 2 + rnd.Uint64N(8) {
		msg := reversed(drawAppend(rnd, &log, n+1))
		if msg.Index == index && msg.LogTerm == term && msg.Term == term {
			stream = append(stream, members.Short(msg.Commit, msg.Entries...)...)
		} else {
			stream = append(stream, members.Whole(msg)...)
		}
		sent, ends = append(sent, msg), append(ends, len(stream))
		term, index = msg.Term, log
	}
	cut := rnd.IntN(len(stream))
	complete := 0
	for complete < len(ends) && ends[complete] <= cut {
		complete++
	}
	s.Tell(lang.Text{EN: "a stream of %d appends breaks off at byte %d of %d: %d are whole", ZH: "有%d個追加訊息的stream在位元組%d中斷（全長%d）：%d個完整送達"}, len(sent), cut, len(stream), complete)
	m, e := s.reader(stream[:cut])
	m.expectReceived(ruleHalf, sent[:complete]...)
	m.expectNewRequest(ruleHalf, e)
}

// postMessages posts messages that may be for another member, or from a removed one.
func postMessages(s *story, rnd *rand.Rand) {
	m := s.start(local)
	m.Remove(0xdead)
	m.Remove(0xbad)
	for n := range uint64(20) {
		from := []ids.ID{remote, 0xe, 0xdead, 0xbad}[rnd.IntN(4)]
		to := []ids.ID{local, local, remote, 0xc}[rnd.IntN(4)]
		msg := vote(from, to, n+1)
		s.Tell(lang.Text{EN: "POST /raft: %s; members dead and bad have been removed", ZH: "POST /raft：%s；成員dead和bad已被移除"}, show(msg))
		answer := m.post(remote, body(msg), nil)
		switch {
		case to != local:
			m.expectStatus(ruleRefused, 412, answer)
			m.expectReceived(ruleRefused)
		case m.IsIDRemoved(uint64(from)):
			m.expectStatus(ruleRefused, 403, answer)
			m.expectReceived(ruleRefused)
		default:
			m.expectStatus(ruleAdmitted, 204, answer)
			m.expectReceived(ruleAdmitted, msg)
		}
	}
}
