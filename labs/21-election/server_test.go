package election

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/explain"

	"github.com/stretchr/testify/require"
)

// shortest is the shortest election timeout, in ticks.
const shortest = 10

// timeout is after how many ticks the timer of a server runs out in these tests.
const timeout = shortest + 4

// fixedRand is a source of randomness that always says the same, so that the test knows when
// the timer runs out: after shortest ticks plus this number.
type fixedRand int

func (e fixedRand) IntN(n int) int { return min(int(e), n-1) }

// server is the one server that a test looks at: number 1 of a cluster of n. The others are
// the test itself.
type server struct {
	*paper.Server
	*explain.Story // what was done to it
}

// start makes a server that knows nothing yet.
func start(t *testing.T, n int, change ...func(*paper.Config, *paper.Stored)) *server {
	t.Helper()
	cfg := paper.Config{ID: 1, ElectionTicks: shortest, HeartbeatTicks: 2, Rand: fixedRand(timeout - shortest), Explain: true}
	for id := range n {
		cfg.Servers = append(cfg.Servers, uint64(id)+1)
	}
	var disk paper.Stored
	for _, f := range change {
		f(&cfg, &disk)
	}
	s, err := paper.New(cfg, disk)
	require.NoError(t, err)
	m := &server{Server: s, Story: explain.Begin(t)}
	m.Tell("server 1 of %d starts %s", n, m.state())
	return m
}

// withLog gives the server's log entries of these terms, from index 1 on.
func withLog(terms ...uint64) func(*paper.Config, *paper.Stored) {
	return func(_ *paper.Config, disk *paper.Stored) {
		for i, term := range terms {
			disk.Entries = append(disk.Entries, paper.Entry{Index: uint64(i) + 1, Term: term, Command: []byte("x")})
			disk.CurrentTerm = max(disk.CurrentTerm, term)
		}
	}
}

// inTerm has the server start in a term, without a vote.
func inTerm(term uint64) func(*paper.Config, *paper.Stored) {
	return func(_ *paper.Config, disk *paper.Stored) { disk.CurrentTerm = term }
}

func withCheckQuorum(c *paper.Config, _ *paper.Stored) { c.CheckQuorum = true }

func (s *server) state() string {
	st := s.Status()
	return fmt.Sprintf("as %v in term %d, vote %d, log up to %d/t%d", st.Role, st.Term, st.VotedFor, st.LastIndex, st.LastTerm)
}

// broken is the rule behind an invariant.
func broken(text string) string {
	if strings.Contains(text, "invariant P2") {
		return ruleOneVote
	}
	if strings.Contains(text, "invariant P7") {
		return rulePeers
	}
	return ruleInvariants
}

// tick lets n ticks pass.
func (s *server) tick(n int) {
	s.T.Helper()
	s.Run(fmt.Sprintf("%d ticks pass", n), broken, func() {
		for range n {
			s.Tick()
		}
	})
	s.Tell("after %d ticks: %s", n, s.state())
}

// receive hands in a message from another server.
func (s *server) receive(from, term uint64, body paper.Body) {
	s.T.Helper()
	what := fmt.Sprintf("server %d sends %v (term %d) %v", from, body.Kind(), term, body)
	s.Run(what, broken, func() { s.Step(paper.Message{From: from, To: 1, Term: term, Body: body}) })
	s.Tell("%s: now %s", what, s.state())
}

// campaigns has the leader of the term, server 2, hand over: a way to a candidacy that
// needs no timer. What the candidate wants to be done is done.
func (s *server) campaigns(term uint64) {
	s.T.Helper()
	s.receive(2, term, &paper.TimeoutNow{})
	s.take()
	require.Equal(s.T, paper.Candidate, s.Status().Role, "after TimeoutNow")
}

// take is what the server wants done; it is told at once that its disk has done it.
func (s *server) take() paper.Output {
	out, _ := s.Take()
	s.Saved()
	return out
}

// sent are the messages of one kind, and whether all of them wait for the save.
func sent(out paper.Output, kind paper.Kind) (messages []paper.Message, afterSave bool) {
	is := func(m paper.Message) bool { return m.Body.Kind() == kind }
	for _, m := range slices.Concat(out.Send, out.SendAfterSave) {
		if is(m) {
			messages = append(messages, m)
		}
	}
	return messages, !slices.ContainsFunc(out.Send, is)
}

// receivers of messages, sorted.
func receivers(messages []paper.Message) []uint64 {
	var ids []uint64
	for _, m := range messages {
		ids = append(ids, m.To)
	}
	slices.Sort(ids)
	return ids
}

// expect ends the test with an explanation unless got is want.
var expect = explain.Expect

// answer is what server 1 says to a RequestVote.
func (s *server) answer(from, term uint64, ask *paper.RequestVote) (granted, afterSave bool) {
	s.T.Helper()
	s.take()
	s.receive(from, term, ask)
	out := s.take()
	replies, afterSave := sent(out, paper.KindRequestVoteReply)
	expect(s, ruleAnswer, "RequestVoteReply to", []uint64{from}, receivers(replies))
	granted = replies[0].Body.(*paper.RequestVoteReply).VoteGranted
	s.Tell("server 1 answers: %v", replies[0].Body)
	return granted, afterSave
}

// vote is an answer to the candidate's request.
func (s *server) vote(from uint64, granted bool) {
	s.receive(from, s.Status().Term, &paper.RequestVoteReply{VoteGranted: granted})
}

// expectFired expects that the server has named these rules since the last take.
func (s *server) expectFired(rules ...paper.Rule) {
	s.T.Helper()
	fired := s.take().Rules
	for _, rule := range rules {
		expect(s, ruleFire, fmt.Sprintf("the rule %q is named", rule), true, slices.Contains(fired, rule))
	}
}
