package extensions

import (
	"fmt"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/servers"
)

// server is server 1 of a cluster, with the helpers of this lab.
type server struct{ *servers.Server }

// expect fails the test with an explanation unless want and got print the same.
var expect = explain.Expect

// These labels say which value a failed call to expect was checking.
var (
	labelAnswered     = lang.Text{EN: "answered", ZH: "得到結果的讀請求"}
	labelHeartbeatsTo = lang.Text{EN: "heartbeats to", ZH: "心跳的接收方"}
	labelReadReplyTo  = lang.Text{EN: "ReadIndexReply to", ZH: "ReadIndexReply的接收方"}
	labelReply        = lang.Text{EN: "reply", ZH: "回應"}
	labelRole         = lang.Text{EN: "role", ZH: "角色"}
	labelTicksLeft    = lang.Text{EN: "ticks until the election timeout", ZH: "距離選舉逾時的tick數"}
	labelTimeoutNowTo = lang.Text{EN: "TimeoutNow to", ZH: "TimeoutNow的接收方"}
)

// start returns a follower in term 2, in a cluster of n servers. Its log is 1/t1, 2/t2.
func start(t testing.TB, n int, options ...servers.Option) *server {
	t.Helper()
	return &server{servers.Start(t, nil, n, append(options, servers.WithLog(1, 2))...)}
}

// withPreVote is an option for start that enables PreVote.
func withPreVote(c *paper.Config, _ *paper.Stored) { c.PreVote = true }

// leader returns the leader of term 3. All servers have answered round 1, so its empty entry 3 is committed.
func leader(t testing.TB, n int, options ...servers.Option) *server {
	t.Helper()
	s := start(t, n, options...)
	s.Lead()
	s.Output()

	for _, id := range s.Servers[1:] {
		s.Acknowledge(id, 3, 1)
	}

	s.Output()
	return s
}

// sentTo returns the servers that have been sent a message of this kind since the last call to Output.
func (s *server) sentTo(kind paper.Kind) []uint64 {
	messages, _ := servers.Sent(s.Output(), kind)
	return servers.Receivers(messages)
}

// expectElection checks that the server has just asked for real votes in term 3, with the given request.
func (s *server) expectElection(rule, request string) {
	s.T.Helper()
	asked, _ := servers.Sent(s.Output(), paper.KindRequestVote)
	expect(s, rule, lang.Text{EN: "RequestVote to", ZH: "RequestVote的接收方"}, s.Servers[1:], servers.Receivers(asked))
	expect(s, rule, lang.Text{EN: "request", ZH: "請求"}, request, asked[0].Body)
	expect(s, rule, lang.Text{EN: "term of the request", ZH: "請求的任期"}, 3, asked[0].Term)
}

// preVote delivers a PreVote from server 3 and returns the reply. The arguments are the term of server 3, and
// the index and term of its last entry.
func (s *server) preVote(term, index, lastTerm uint64) paper.Message {
	s.T.Helper()
	s.Receive(3, term, &paper.PreVote{LastLogIndex: index, LastLogTerm: lastTerm})
	replies, afterSave := servers.Sent(s.Output(), paper.KindPreVoteReply)
	expect(s, ruleReply, lang.Text{EN: "PreVoteReply to", ZH: "PreVoteReply的接收方"}, "[3]", servers.Receivers(replies))
	expect(s, ruleReply, "From", 1, replies[0].From)
	expect(s, ruleReply, lang.Text{EN: "the reply waits for the save", ZH: "回應是否等到落盤才發出"}, true, afterSave)
	return replies[0]
}

// read starts a linearizable read and expects the server to accept it.
func (s *server) read(id uint64) {
	s.T.Helper()
	s.Tell(lang.Text{EN: "a client asks for read %d", ZH: "客戶端發起讀請求%d"}, id)
	expect(s, ruleBusy, lang.Text{EN: "error", ZH: "錯誤"}, nil, s.Read(id))
}

// answered returns the reads that have been answered since the last call to Output, as "read 7 at index 3".
func (s *server) answered() (reads []string) {
	for _, r := range s.Output().Reads {
		reads = append(reads, fmt.Sprintf("read %d at index %d", r.ID, r.Index))
	}
	return reads
}

// transfer starts a leadership transfer to the given server.
func (s *server) transfer(to uint64) {
	s.T.Helper()
	s.Tell(lang.Text{EN: "Transfer(%d) is called", ZH: "呼叫Transfer(%d)"}, to)
	s.Transfer(to)
}

// expectPropose proposes a command and checks that Propose returns want.
func (s *server) expectPropose(rule string, want error) {
	s.T.Helper()
	expect(s, rule, lang.Text{EN: "error of Propose", ZH: "Propose傳回的錯誤"}, want, s.Propose([]byte("x")))
}
