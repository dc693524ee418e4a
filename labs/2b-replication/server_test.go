package replication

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

// labelReply says which value a failed call to expect was checking.
var labelReply = lang.Text{EN: "reply", ZH: "回應"}

// start returns a follower in a cluster of n servers. Its log has one entry for each of the given terms.
func start(t testing.TB, n int, terms ...uint64) *server {
	t.Helper()
	return restart(t, n, 0, 0, terms...)
}

// restart is like start, but the entries up to index commit are committed, and a snapshot has replaced those up to
// index snapshot.
func restart(t testing.TB, n int, snapshot, commit uint64, terms ...uint64) *server {
	t.Helper()
	compact := func(_ *paper.Config, disk *paper.Stored) {
		for _, e := range disk.Entries[:snapshot] {
			disk.Snapshot = paper.Snapshot{Index: e.Index, Term: e.Term}
		}
		disk.Entries, disk.Applied = disk.Entries[snapshot:], commit
	}
	rules := map[string]string{"P1": ruleFollow, "P4": ruleCommitted, "P7": ruleMatched}
	s := &server{servers.Start(t, rules, n, servers.WithLog(terms...), compact)}
	s.Tell(lang.Text{EN: "the terms of its log are %v", ZH: "它的日誌中，各條目的任期是%v"}, terms)
	if commit > 0 {
		s.Tell("commitIndex = %d, s.log.snapshot.Index = %d", commit, snapshot)
	}
	return s
}

// leader is like start, but makes the server the leader of the next term and saves its empty entry.
func leader(t testing.TB, n int, terms ...uint64) *server {
	t.Helper()
	s := start(t, n, terms...)
	s.Lead()
	s.save()
	return s
}

// save processes the server's output, which saves its log.
func (s *server) save() {
	s.T.Helper()
	s.Tell(lang.Text{EN: "it saves its log", ZH: "它的日誌落盤了"})
	s.Output()
}

// terms returns the term of each entry that follows the snapshot.
func (s *server) terms() (terms []uint64) {
	for i := s.Status().FirstIndex; i <= s.Status().LastIndex; i++ {
		e, _ := s.EntryAt(i)
		terms = append(terms, e.Term)
	}
	return terms
}

// expectCommit checks the server's commit index.
func (s *server) expectCommit(rule string, want int) {
	s.T.Helper()
	expect(s, rule, "commitIndex", want, s.Status().CommitIndex)
}

// after returns a request whose previous entry has the given index and term. The request carries one new
// entry for each of the terms.
func after(index, term uint64, terms ...uint64) *paper.AppendEntries {
	a := &paper.AppendEntries{PrevLogIndex: index, PrevLogTerm: term}
	for i, term := range terms {
		a.Entries = append(a.Entries, paper.Entry{Index: index + 1 + uint64(i), Term: term, Command: []byte("y")})
	}
	return a
}

// leaderTerm is the term in which server 2 leads.
const leaderTerm = 9

// answer delivers a request from server 2 with the given commit index, and returns the reply.
func (s *server) answer(a *paper.AppendEntries, commit uint64) *paper.AppendEntriesReply {
	s.T.Helper()
	a.LeaderCommit = commit
	s.Receive(2, leaderTerm, a)

	replies, afterSave := servers.Sent(s.Output(), paper.KindAppendEntriesReply)
	expect(s, ruleReply, lang.Text{EN: "AppendEntriesReply to", ZH: "AppendEntriesReply的接收方"},
		[]uint64{2}, servers.Receivers(replies))
	expect(s, ruleSaved, lang.Text{EN: "the reply waits for the save", ZH: "回應是否等到落盤才發出"}, true, afterSave)
	return replies[0].Body.(*paper.AppendEntriesReply)
}

// refuse has server 2 refuse the request whose previous entry is at index prev. It returns the messages that
// the leader sends in response.
func (s *server) refuse(prev, conflictIndex, conflictTerm uint64) (sent []string) {
	s.T.Helper()
	s.Take()
	refusal := &paper.AppendEntriesReply{PrevLogIndex: prev, ConflictIndex: conflictIndex, ConflictTerm: conflictTerm}
	s.Receive(2, s.Status().Term, refusal)

	out, _ := s.Take()
	for _, m := range out.Send {
		sent = append(sent, fmt.Sprintf("to %d: %v", m.To, m.Body))
	}
	return sent
}

// nextIndex returns the leader's nextIndex for server 2.
func (s *server) nextIndex() (index uint64) {
	s.EachPeer(func(id, next, _ uint64) {
		if id == 2 {
			index = next
		}
	})
	return index
}
