package handlers

import (
	"testing"

	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch04-rafthttp/rafthttp"
)

// TestMutant is yours. It must pass on the reference, and fail by an assertion on each mutant that
// README.md lists. The README also names the helpers that it can use.
func TestMutant(t *testing.T) {
	play(t, func(s *story) {
		m, _ := s.sender()
		s.open(message)
		s.open(msgApp)
		m.expectChannel(pb.MsgHeartbeat, rafthttp.ChannelMessage)
		m.expectChannel(pb.MsgSnap, rafthttp.ChannelPipeline)
	})
	play(t, func(s *story) {
		m := s.start(local)
		m.expectStatus(ruleRefused, 412, m.post(remote, body(vote(remote, 0xc, 1)), nil))
		m.Remove(0xdead)
		m.expectStatus(ruleRefused, 403, m.post(0xdead, body(vote(0xdead, local, 1)), nil))
	})
}
