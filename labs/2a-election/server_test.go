package election

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/servers"

	"github.com/stretchr/testify/require"
)

// The shortest election timeout, and the one that the server draws.
const shortest, timeout = servers.Shortest, servers.Timeout

// server is server 1 of a cluster, with the helpers of this lab.
type server struct{ *servers.Server }

func start(t *testing.T, n int, options ...servers.Option) *server {
	t.Helper()
	return &server{servers.Start(t, map[string]string{"P2": ruleOneVote, "P7": rulePeers}, n, options...)}
}

func withCheckQuorum(c *paper.Config, _ *paper.Stored) { c.CheckQuorum = true }

// campaigns has the leader of the term, server 2, hand over: a way to a candidacy that
// needs no timer. What the candidate wants to be done is done.
func (s *server) campaigns(term uint64) {
	s.T.Helper()
	s.Receive(2, term, &paper.TimeoutNow{})
	s.Output()
	require.Equal(s.T, paper.Candidate, s.Status().Role, "after TimeoutNow")
}

// expect ends the test with an explanation unless got is want.
var expect = explain.Expect

// answer is what server 1 says to a RequestVote.
func (s *server) answer(from, term uint64, ask *paper.RequestVote) (granted, afterSave bool) {
	s.T.Helper()
	s.Output()
	s.Receive(from, term, ask)
	out := s.Output()
	replies, afterSave := servers.Sent(out, paper.KindRequestVoteReply)
	expect(s, ruleAnswer, lang.Text{EN: "RequestVoteReply to", ZH: "RequestVoteReply的接收方"}, []uint64{from}, servers.Receivers(replies))
	granted = replies[0].Body.(*paper.RequestVoteReply).VoteGranted
	s.Tell(lang.Text{EN: "server 1 answers: %v", ZH: "節點1回應：%v"}, replies[0].Body)
	return granted, afterSave
}

// vote is an answer to the candidate's request.
func (s *server) vote(from uint64, granted bool) {
	s.Receive(from, s.Status().Term, &paper.RequestVoteReply{VoteGranted: granted})
}
