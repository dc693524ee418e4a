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

// expect fails the test with an explanation unless want and got print the same.
var expect = explain.Expect

// These labels say which value a failed call to expect was checking.
var (
	labelEntriesToApply  = lang.Text{EN: "entries to be applied", ZH: "等待套用的條目"}
	labelEntriesToSave   = lang.Text{EN: "entries to be saved", ZH: "要落盤的條目"}
	labelHandedOut       = lang.Text{EN: "entries that Take handed out earlier", ZH: "Take之前交出的條目"}
	labelSnapshotTo      = lang.Text{EN: "InstallSnapshot to", ZH: "InstallSnapshot的接收方"}
	labelSnapshotToApply = lang.Text{EN: "snapshot for the state machine", ZH: "交給狀態機的快照"}
	labelSnapshotToSave  = lang.Text{EN: "snapshot to be saved", ZH: "要落盤的快照"}
)

// start returns a follower whose log begins with entries from term 1 and continues with entries from term 2.
// The arguments ones and twos say how many there are of each. The log is committed and applied up to applied.
func start(t testing.TB, ones, twos int, applied uint64, options ...servers.Option) *server {
	t.Helper()
	terms := append(slices.Repeat([]uint64{1}, ones), slices.Repeat([]uint64{2}, twos)...)
	withApplied := func(_ *paper.Config, disk *paper.Stored) { disk.Applied = applied }
	options = append([]servers.Option{servers.WithLog(terms...), withApplied}, options...)
	s := &server{servers.Start(t, nil, 3, options...)}
	s.Tell(lang.Text{
		EN: "the entries up to %d are of term 1, later ones of term 2; committed and applied up to %d",
		ZH: "前%d個條目屬於任期1，其餘屬於任期2；已經提交並套用到索引%d",
	}, ones, applied)
	return s
}

// leader returns the leader of term 3. It has applied the entries up to 50 and saved its empty entry, 51.
func leader(t testing.TB, options ...servers.Option) *server {
	t.Helper()
	s := start(t, 20, 30, 50, options...)
	s.Lead()
	s.Output()
	return s
}

// stateAt returns the contents of the state machine at an index.
func stateAt(index uint64) []byte { return fmt.Append(nil, "state ", index) }

// show formats a snapshot as its index, term and state. It returns "none" for nil.
func show(s *paper.Snapshot) string {
	if s == nil {
		return "none"
	}
	return fmt.Sprintf("%d/t%d %q", s.Index, s.Term, s.State)
}

// indexes returns the index of each entry.
func indexes(entries []paper.Entry) (all []uint64) {
	for _, e := range entries {
		all = append(all, e.Index)
	}
	return all
}

// compact calls Compact and expects it to succeed. The entry at index must have been applied.
func (s *server) compact(rule string, index uint64) {
	s.T.Helper()
	s.Tell("Compact(%d)", index)
	expect(s, rule, lang.Text{EN: "error", ZH: "錯誤"}, nil, s.Compact(index, stateAt(index)))
}

// expectLog checks the index of the snapshot and the last index of the log.
func (s *server) expectLog(rule string, snapshot, last uint64) {
	s.T.Helper()
	expect(s, rule, lang.Text{EN: "index of the snapshot", ZH: "快照的索引"}, snapshot, s.Status().FirstIndex-1)
	expect(s, rule, lang.Text{EN: "last index", ZH: "最後索引"}, last, s.Status().LastIndex)
}

// leaderTerm is the term in which server 2 leads.
const leaderTerm = 5

// leaderStamp is the stamp on the snapshots that server 2 sends.
var leaderStamp = paper.Stamp{Round: 7, SentAt: 70}

// receiveSnapshot delivers a snapshot from server 2.
func (s *server) receiveSnapshot(index, term uint64) {
	s.T.Helper()
	snapshot := paper.Snapshot{Index: index, Term: term, State: stateAt(index)}
	s.Receive(2, leaderTerm, &paper.InstallSnapshot{Snapshot: snapshot, Stamp: leaderStamp})
}

// answer processes the server's output and returns its reply to a snapshot.
func (s *server) answer() *paper.InstallSnapshotReply {
	s.T.Helper()
	replies, afterSave := servers.Sent(s.Output(), paper.KindInstallSnapshotReply)
	expect(s, ruleReply, lang.Text{EN: "InstallSnapshotReply to", ZH: "InstallSnapshotReply的接收方"},
		"[2]", servers.Receivers(replies))
	expect(s, ruleReply, lang.Text{EN: "the reply waits for the save", ZH: "回應是否等到落盤才發出"}, true, afterSave)
	return replies[0].Body.(*paper.InstallSnapshotReply)
}

// refuse has server 2, whose log ends at index last, refuse the request whose previous entry is at index prev.
func (s *server) refuse(prev, last uint64) {
	s.T.Helper()
	s.Receive(2, s.Status().Term, &paper.AppendEntriesReply{PrevLogIndex: prev, ConflictIndex: last + 1})
}

// confirm has server 2 reply to a snapshot that was sent in the given round.
// The snapshot of round 1 was sent at tick 15, that of round 2 at tick 16, and so on.
func (s *server) confirm(match, round uint64) {
	s.T.Helper()
	stamp := paper.Stamp{Round: round, SentAt: servers.Timeout + int64(round)}
	s.Receive(2, s.Status().Term, &paper.InstallSnapshotReply{MatchIndex: match, Stamp: stamp})
}

// progress returns the leader's nextIndex and matchIndex for server 2.
func (s *server) progress() (next, match uint64) {
	s.EachPeer(func(id, n, m uint64) {
		if id == 2 {
			next, match = n, m
		}
	})
	return next, match
}

// sentEntries processes the server's output and returns the indexes of the entries that it sends to server 2.
func (s *server) sentEntries() (sent []uint64) {
	for _, m := range s.Output().Send {
		if a, ok := m.Body.(*paper.AppendEntries); ok && m.To == 2 {
			sent = append(sent, indexes(a.Entries)...)
		}
	}
	return sent
}
