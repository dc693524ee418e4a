package snapshots

import (
	"fmt"
	"slices"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/servers"
)

// server is server 1 of three, with the helpers of this lab.
type server struct{ *servers.Server }

// expect ends the test with an explanation unless got is want.
var expect = explain.Expect

// start makes a follower whose log has ones entries of term 1, then twos entries of term 2. It is committed
// and applied up to applied.
func start(t testing.TB, ones, twos int, applied uint64) *server {
	t.Helper()
	terms := append(slices.Repeat([]uint64{1}, ones), slices.Repeat([]uint64{2}, twos)...)
	s := &server{servers.Start(t, nil, 3, servers.WithLog(terms...), func(_ *paper.Config, disk *paper.Stored) { disk.Applied = applied })}
	s.Tell(lang.Text{EN: "the entries up to %d are of term 1, later ones of term 2; committed and applied up to %d", ZH: "前%d個條目屬於任期1，其餘屬於任期2；已經提交並套用到索引%d"}, ones, applied)
	return s
}

// leader makes the leader of term 3. It has applied the entries up to 50, and saved its empty entry 51.
func leader(t testing.TB) *server {
	t.Helper()
	s := start(t, 20, 30, 50)
	s.Lead()
	s.Output()
	return s
}

func stateAt(index uint64) []byte { return fmt.Append(nil, "state ", index) }

func show(s *paper.Snapshot) string {
	if s == nil {
		return "none"
	}
	return fmt.Sprintf("%d/t%d %q", s.Index, s.Term, s.State)
}

func indexes(entries []paper.Entry) (all []uint64) {
	for _, e := range entries {
		all = append(all, e.Index)
	}
	return all
}

// compact calls Compact with an index that is applied.
func (s *server) compact(rule string, index uint64) {
	s.T.Helper()
	s.Tell("Compact(%d)", index)
	expect(s, rule, lang.Text{EN: "error", ZH: "錯誤"}, nil, s.Compact(index, stateAt(index)))
}

// expectLog expects where the snapshot ends, and where the log ends.
func (s *server) expectLog(rule string, snapshot, last uint64) {
	s.T.Helper()
	expect(s, rule, lang.Text{EN: "index of the snapshot", ZH: "快照的索引"}, snapshot, s.Status().FirstIndex-1)
	expect(s, rule, lang.Text{EN: "last index", ZH: "最後索引"}, last, s.Status().LastIndex)
}

// leaderTerm is the term in which server 2 leads.
const leaderTerm = 5

// leaderStamp is the stamp of its snapshots.
var leaderStamp = paper.Stamp{Round: 7, SentAt: 70}

// receiveSnapshot hands in a snapshot of server 2.
func (s *server) receiveSnapshot(index, term uint64) {
	s.T.Helper()
	s.Receive(2, leaderTerm, &paper.InstallSnapshot{Snapshot: paper.Snapshot{Index: index, Term: term, State: stateAt(index)}, Stamp: leaderStamp})
}

// answer takes the Output, and returns the reply to a snapshot.
func (s *server) answer() *paper.InstallSnapshotReply {
	s.T.Helper()
	replies, afterSave := servers.Sent(s.Output(), paper.KindInstallSnapshotReply)
	expect(s, ruleReply, lang.Text{EN: "InstallSnapshotReply to", ZH: "InstallSnapshotReply的接收方"}, "[2]", servers.Receivers(replies))
	expect(s, ruleReply, lang.Text{EN: "the reply waits for the save", ZH: "回應是否等到落盤才發出"}, true, afterSave)
	return replies[0].Body.(*paper.InstallSnapshotReply)
}

// refuse lets server 2 refuse what follows the entry prev, because its log ends at last.
func (s *server) refuse(prev, last uint64) {
	s.T.Helper()
	s.Receive(2, s.Status().Term, &paper.AppendEntriesReply{PrevLogIndex: prev, ConflictIndex: last + 1})
}

// confirm lets server 2 answer a snapshot that was sent in this round.
func (s *server) confirm(match, round uint64) {
	s.T.Helper()
	s.Receive(2, s.Status().Term, &paper.InstallSnapshotReply{MatchIndex: match, Stamp: paper.Stamp{Round: round}})
}

// progress returns nextIndex and matchIndex of server 2.
func (s *server) progress() (next, match uint64) {
	s.EachPeer(func(id, n, m uint64) {
		if id == 2 {
			next, match = n, m
		}
	})
	return next, match
}

// sentEntries takes the Output, and returns the indexes of the entries for server 2.
func (s *server) sentEntries() (sent []uint64) {
	for _, m := range s.Output().Send {
		if a, ok := m.Body.(*paper.AppendEntries); ok && m.To == 2 {
			sent = append(sent, indexes(a.Entries)...)
		}
	}
	return sent
}
