// Package servers lets the labs of chapter 2 drive a single Raft server (ch02-raft/paper) by hand, one
// message or tick at a time.
package servers

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/internal/explain"

	"github.com/stretchr/testify/require"
)

var ruleInvariants = explain.Rule(lang.Text{
	EN: "the numbered invariants in the comment on type Server (ch02-raft/paper/server.go)",
	ZH: "Server型別的註解中列出的不變量必須始終成立（ch02-raft/paper/server.go）",
})

// Shortest is the shortest possible election timeout, in ticks.
const Shortest = 10

// Timeout is the number of ticks after which the election timer actually fires in these tests.
const Timeout = Shortest + 4

// FixedRand is a random number source that always returns the same number. It lets a test know that
// the election timer will fire after [Shortest] ticks plus that number.
type FixedRand int

// IntN returns the fixed number, or n-1 if that is smaller.
func (e FixedRand) IntN(n int) int { return min(int(e), n-1) }

// Server is the server under test, which has ID 1. The test itself plays all the other servers in the
// cluster.
type Server struct {
	*paper.Server
	*explain.Story // what has happened to the server so far

	rules map[string]string // the rule to cite for each invariant; see Start
}

// An Option changes a server's configuration or stored state before it starts.
type Option = func(*paper.Config, *paper.Stored)

// Start starts server 1 in a cluster of n servers. Its disk is empty unless an option changes that.
// If the server violates one of the invariants of [paper.Server], the test fails. The rules map says which
// rule the failure message cites for each invariant, and has keys such as "P2".
func Start(t testing.TB, rules map[string]string, n int, change ...Option) *Server {
	t.Helper()
	cfg := paper.Config{
		ID:             1,
		ElectionTicks:  Shortest,
		HeartbeatTicks: 2,
		Rand:           FixedRand(Timeout - Shortest),
		Explain:        true,
	}
	for id := range n {
		cfg.Servers = append(cfg.Servers, uint64(id)+1)
	}
	var disk paper.Stored
	for _, f := range change {
		f(&cfg, &disk)
	}

	s, err := paper.New(cfg, disk)
	require.NoError(t, err)
	m := &Server{Server: s, Story: explain.Begin(t), rules: rules}
	m.Tell(lang.Text{EN: "server 1 of %d starts %s", ZH: "節點1啟動（共%d個節點）：%s"}, n, m.state())
	return m
}

// WithLog starts the server with a log that has one entry for each given term, beginning at index 1.
func WithLog(terms ...uint64) Option {
	return func(_ *paper.Config, disk *paper.Stored) {
		for i, term := range terms {
			disk.Entries = append(disk.Entries, paper.Entry{Index: uint64(i) + 1, Term: term, Command: []byte("x")})
			disk.CurrentTerm = max(disk.CurrentTerm, term)
		}
	}
}

// InTerm starts the server in the given term.
func InTerm(term uint64) Option {
	return func(_ *paper.Config, disk *paper.Stored) { disk.CurrentTerm = term }
}

// state describes the server's role, term, vote and last log entry.
func (s *Server) state() string {
	st := s.Status()
	return explain.Sprintf(lang.Text{
		EN: "as %v in term %d, vote %d, log up to %d/t%d",
		ZH: "角色是%v，任期是%d，votedFor是%d，最後一個條目是%d/t%d",
	}, st.Role, st.Term, st.VotedFor, st.LastIndex, st.LastTerm)
}

// broken takes the panic message of a violated invariant, and returns the rule that the test should cite.
func (s *Server) broken(text string) string {
	_, text, _ = strings.Cut(text, "invariant ")
	number, _, _ := strings.Cut(text, ":")
	return cmp.Or(s.rules[number], ruleInvariants)
}

// Ticks advances the server's clock by n ticks.
func (s *Server) Ticks(n int) {
	s.T.Helper()
	s.Run(explain.Sprintf(lang.Text{EN: "%d ticks pass", ZH: "經過%d個tick"}, n), s.broken, func() {
		for range n {
			s.Tick()
		}
	})
	s.Tell(lang.Text{EN: "after %d ticks: %s", ZH: "經過%d個tick：%s"}, n, s.state())
}

// Receive delivers a message from another server.
func (s *Server) Receive(from, term uint64, body paper.Body) {
	s.T.Helper()
	what := explain.Sprintf(lang.Text{
		EN: "server %d sends %v (term %d) %v",
		ZH: "節點%d發來%v（任期%d）%v",
	}, from, body.Kind(), term, body)
	s.Run(what, s.broken, func() { s.Step(paper.Message{From: from, To: 1, Term: term, Body: body}) })
	s.Tell(lang.Text{EN: "%s: now %s", ZH: "%s；節點1現在的%s"}, what, s.state())
}

// Output returns the server's pending output, and immediately tells the server that its state has
// been saved to disk.
func (s *Server) Output() paper.Output {
	s.T.Helper()
	out, _ := s.Take()

	// Log these lines without calling Tell, so that they appear in a full trace but not in a failure message.
	for _, rule := range out.Rules {
		s.T.Log(explain.Sprintf(lang.Text{EN: "it followed the rule %v", ZH: "它執行了規則%v"}, rule))
	}
	for _, m := range slices.Concat(out.Send, out.SendAfterSave) {
		s.T.Log(explain.Sprintf(lang.Text{
			EN: "it sends server %d %v (term %d) %v",
			ZH: "它向節點%d發出%v（任期%d）%v",
		}, m.To, m.Body.Kind(), m.Term, m.Body))
	}

	s.Saved()
	return out
}

// Sent returns the messages of the given kind in out. It also reports whether all of them are held
// back until the server's state has been saved.
func Sent(out paper.Output, kind paper.Kind) (messages []paper.Message, afterSave bool) {
	is := func(m paper.Message) bool { return m.Body.Kind() == kind }
	for _, m := range slices.Concat(out.Send, out.SendAfterSave) {
		if is(m) {
			messages = append(messages, m)
		}
	}
	return messages, !slices.ContainsFunc(out.Send, is)
}

// Receivers returns the sorted IDs of the servers that the messages are addressed to.
func Receivers(messages []paper.Message) []uint64 {
	var ids []uint64
	for _, m := range messages {
		ids = append(ids, m.To)
	}
	slices.Sort(ids)
	return ids
}

// Lead turns a follower into the leader, by letting its election timer fire and having all other
// servers vote for it. The empty entry that a new leader appends is not saved until the next call to
// [Server.Output].
func (s *Server) Lead() {
	s.T.Helper()
	for range Timeout {
		s.Tick()
	}
	s.Output()

	for _, id := range s.Servers[1:] {
		vote := &paper.RequestVoteReply{VoteGranted: true}
		s.Step(paper.Message{From: id, To: 1, Term: s.Status().Term, Body: vote})
	}
	s.Tell(lang.Text{
		EN: "it wins an election and sends its empty entry in round 1: now %s",
		ZH: "它當選了，並在第1輪心跳中發出空條目；現在的%s",
	}, s.state())
}

// Acknowledge delivers a follower's successful reply to the given round of heartbeats. The reply
// states that the follower's log matches the leader's up to index match.
func (s *Server) Acknowledge(from, match, round uint64) {
	s.T.Helper()
	what := explain.Sprintf(lang.Text{
		EN: "server %d replies to round %d: it has saved the log up to %d",
		ZH: "節點%d回應第%d輪心跳：日誌已落盤到索引%d",
	}, from, round, match)
	body := &paper.AppendEntriesReply{Success: true, MatchIndex: match, Stamp: paper.Stamp{Round: round}}
	s.Run(what, s.broken, func() { s.Step(paper.Message{From: from, To: 1, Term: s.Status().Term, Body: body}) })
	s.Tell("%s", what)
}

// Write proposes a command as a client would, and lets the leader save the new entry.
func (s *Server) Write() {
	s.T.Helper()
	require.NoError(s.T, s.Propose([]byte("x")))
	s.Tell(lang.Text{
		EN: "a client writes: the leader saves and sends entry %d",
		ZH: "客戶端發起寫入：Leader追加條目%d，落盤並發給Follower",
	}, s.Status().LastIndex)
	s.Output()
}
