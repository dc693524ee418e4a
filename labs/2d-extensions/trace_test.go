package extensions

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/seeds"
)

// TestTrace prints the messages that a leader and a follower receive. The questions in lab.json ask how they
// respond.
func TestTrace(t *testing.T) {
	rnd := seeds.Trace(25)
	s := leader(explain.Silent(t), 3)
	for range 8 {
		s.Write()
	}

	first, second := 3+rnd.Uint64N(4), 7+rnd.Uint64N(4)
	s.Acknowledge(2, first, 1)
	s.read(1)
	s.Acknowledge(3, second, 1)
	early, late := 1+rnd.Uint64N(5), 1+rnd.Uint64N(3)
	for i := range early + late {
		if i == early {
			s.Acknowledge(2, 11, 2)
		}
		s.read(2 + i)
	}
	s.Acknowledge(3, 11, 3)
	reads := s.Output().Reads

	f, grants := start(explain.Silent(t), 3), 0
	f.Tell(lang.Text{EN: "ElectionTicks is %d", ZH: "ElectionTicks是%d"}, f.ElectionTicks)
	f.Receive(2, 2, &paper.AppendEntries{})
	for range 7 {
		f.Tick()
	}

	var reply paper.Message
	for i := range uint64(6) {
		f.Tick()
		f.Tell(lang.Text{EN: "ticks since the heartbeat: %d", ZH: "距離上次收到心跳已有%d個tick"}, 8+i)
		index, term := 1+rnd.Uint64N(4), 1+rnd.Uint64N(3)
		switch i {
		case 1: // The log is up to date, but the follower has heard from its leader too recently.
			index, term = index+1, 2
		case 3: // The leader has been silent for long enough, but the log is out of date.
			index, term = index+2, 1
		}
		reply = f.preVote(3+3*i+rnd.Uint64N(3), index, term)
		if reply.Body.(*paper.PreVoteReply).VoteGranted {
			grants++
		}
	}

	format := lang.Text{EN: "%s\n\nanother cluster:\n%s", ZH: "%s\n\n另一個叢集：\n%s"}
	text := explain.Sprintf(format, s.Text(), f.Text())
	explain.Ask(t, text, reads[0].Index, reads[1].Index, len(reads), grants, reply.Term)
}
