package election

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/servers"
)

// shortest is the minimum election timeout, and timeout is the one that the server always picks in these
// tests. Both are in ticks.
const shortest, timeout = servers.Shortest, servers.Timeout

// server is server 1 of a cluster, with the helpers of this lab.
type server struct{ *servers.Server }

// start returns server 1 of a cluster of n servers, as a follower.
func start(t *testing.T, n int, options ...servers.Option) *server {
	t.Helper()
	s := &server{servers.Start(t, map[string]string{"P2": ruleOneVote, "P7": rulePeers}, n, options...)}
	if s.PreVote || s.CheckQuorum || s.LeaseRead {
		s.Tell("PreVote = %t, CheckQuorum = %t, LeaseRead = %t", s.PreVote, s.CheckQuorum, s.LeaseRead)
	}
	if first := s.Status().FirstIndex; first > 1 {
		s.Tell(lang.Text{EN: "a snapshot has replaced the entries up to %d", ZH: "索引不超過%d的條目已經被快照代替"}, first-1)
	}
	return s
}

// withCheckQuorum is an option for start that enables CheckQuorum.
func withCheckQuorum(c *paper.Config, _ *paper.Stored) { c.CheckQuorum = true }

// withSnapshot is an option for start that replaces the first n entries of the log with a snapshot. Those entries
// count as committed.
func withSnapshot(n int) servers.Option {
	return func(_ *paper.Config, disk *paper.Stored) {
		for _, e := range disk.Entries[:n] {
			disk.Snapshot, disk.Applied = paper.Snapshot{Index: e.Index, Term: e.Term}, e.Index
		}
		disk.Entries = disk.Entries[n:]
	}
}

// campaigns makes the server a candidate without using the election timer. Server 2, acting as the leader of
// the given term, sends it TimeoutNow. The candidate's output is then processed and discarded.
func (s *server) campaigns(term uint64) {
	s.T.Helper()
	s.Receive(2, term, &paper.TimeoutNow{})
	s.Output()

	rule := explain.Rule(lang.Text{
		EN: "campaigns: term is at least 1 and no lower than the server's own, and there are other servers (\"Your own test\")",
		ZH: "campaigns：term至少是1，且不小於節點的任期；叢集中還要有其他節點（見「自己寫測試」）",
	})
	expect(s, rule, labelRole, paper.Candidate, s.Status().Role)
}

// expect fails the test with an explanation unless want and got print the same.
var expect = explain.Expect

// These labels say which value a failed call to expect was checking.
var (
	labelGranted        = lang.Text{EN: "granted", ZH: "是否同意投票"}
	labelLeader         = lang.Text{EN: "leader", ZH: "它認定的Leader"}
	labelRole           = lang.Text{EN: "role", ZH: "角色"}
	labelTerm           = lang.Text{EN: "term", ZH: "任期"}
	labelTicksLeft      = lang.Text{EN: "ticks until the election timeout", ZH: "距離選舉逾時還有幾個tick"}
	labelVote           = lang.Text{EN: "vote", ZH: "投給了誰（0表示沒有投）"}
	labelVoteRequestsTo = lang.Text{EN: "RequestVote to", ZH: "RequestVote的接收方"}
)

// answer delivers a RequestVote. It reports whether the server grants its vote, and whether the reply is held
// back until the server's state has been saved.
func (s *server) answer(from, term uint64, ask *paper.RequestVote) (granted, afterSave bool) {
	s.T.Helper()
	rule := explain.Rule(lang.Text{
		EN: "answer: the argument term must be greater than LastLogTerm, or the request is dropped (\"Your own test\")",
		ZH: "answer：參數term必須大於LastLogTerm，否則請求會被丟棄（見「自己寫測試」）",
	})
	expect(s, rule, "term > LastLogTerm", true, term > ask.LastLogTerm)

	s.Output()
	s.Receive(from, term, ask)
	out := s.Output()
	replies, afterSave := servers.Sent(out, paper.KindRequestVoteReply)
	expect(s, ruleAnswer, lang.Text{EN: "RequestVoteReply to", ZH: "RequestVoteReply的接收方"},
		[]uint64{from}, servers.Receivers(replies))
	granted = replies[0].Body.(*paper.RequestVoteReply).VoteGranted
	s.Tell(lang.Text{EN: "server 1 answers: %v", ZH: "節點1回應：%v"}, replies[0].Body)
	return granted, afterSave
}

// vote delivers another server's reply to the candidate's RequestVote.
func (s *server) vote(from uint64, granted bool) {
	s.Receive(from, s.Status().Term, &paper.RequestVoteReply{VoteGranted: granted})
}
