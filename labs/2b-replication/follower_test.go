package replication

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/servers"
)

// Task 2B.2: handling AppendEntries on a follower. In these tests, server 2 is the leader.

// The follower's log has the terms 1, 2, 2. It refuses a request whose previous entry is past the end of its log or
// has another term, and tells the leader which index to try next. A refusal changes nothing.
//
// A request is written as after(prevIndex, prevTerm, termsOfNewEntries...). The second argument of s.answer is the
// leader's commit index.
func TestThePreviousEntryMustMatch(t *testing.T) {
	s := start(t, 3, 1, 2, 2)
	expect(s, rulePrevious, labelReply, "conflict after 5: try 4", s.answer(after(5, 2, 3), 1))
	expect(s, rulePrevious, labelReply, "conflict after 3: try 2, mine is of t2", s.answer(after(3, 3), 1))
	expect(s, rulePrevious, lang.Text{EN: "terms of the log", ZH: "日誌中各條目的任期"}, "[1 2 2]", s.terms())
	s.expectCommit(rulePrevious, 0)

	expect(s, rulePrevious, lang.Text{EN: "success", ZH: "請求是否被接受"}, true, s.answer(after(3, 2, 3), 0).Success)
	expect(s, rulePrevious, lang.Text{EN: "success", ZH: "請求是否被接受"}, true, s.answer(after(0, 0), 0).Success)
}

// A follower removes entries only if a request conflicts with them, and never because a request is late or short.
// Each case starts with a log of the terms 1, 1, 2, 2, and lists the terms afterward.
//
// A request is written as after(prevIndex, prevTerm, termsOfNewEntries...).
func TestOnlyAConflictTruncatesTheLog(t *testing.T) {
	for _, c := range []struct {
		reason  lang.Text
		request *paper.AppendEntries
		want    string
	}{
		{lang.Text{EN: "new entries", ZH: "收到新的條目"}, after(4, 2, 2, 3), "[1 1 2 2 2 3]"},
		{lang.Text{EN: "known and new entries", ZH: "同時收到已有的條目和新條目"}, after(2, 1, 2, 2, 3), "[1 1 2 2 3]"},
		{lang.Text{EN: "a late request", ZH: "收到遲到的請求"}, after(1, 1, 1, 2), "[1 1 2 2]"},
		{lang.Text{EN: "a late heartbeat", ZH: "收到遲到的心跳"}, after(1, 1), "[1 1 2 2]"},
		{lang.Text{EN: "a conflict at entry 3", ZH: "條目3發生衝突"}, after(1, 1, 1, 3), "[1 1 3]"},
		{lang.Text{EN: "a conflict at the last entry", ZH: "最後一個條目發生衝突"}, after(3, 2, 3, 3), "[1 1 2 3 3]"},
	} {
		s := start(t, 3, 1, 1, 2, 2)
		s.answer(c.request, 0)
		what := lang.Text{EN: "terms of the log after %s", ZH: "%s之後，日誌中各條目的任期"}
		expect(s, ruleCut, explain.Sprintf(what, explain.Phrase(c.reason)), c.want, s.terms())
	}

	// An entry that replaces saved entries must be saved too.
	s := start(t, 3, 1, 2, 2)
	s.Receive(2, leaderTerm, after(1, 1, 3))
	expect(s, ruleSaved, lang.Text{EN: "entries to be saved", ZH: "要落盤的條目數"}, 1, len(s.Output().Save.Entries))
}

// The follower has five entries, but those past the end of a request may be from an old leader, so it neither
// acknowledges nor commits them. A request that covers less than an earlier one does not lower the commit index.
//
// A request is written as after(prevIndex, prevTerm, termsOfNewEntries...). The second argument of s.answer is the
// leader's commit index.
func TestAFollowerCommitsOnlyWhatTheRequestCovers(t *testing.T) {
	s := start(t, 3, 1, 1, 1, 2, 2)
	expect(s, ruleProved, labelReply, "success match 2", s.answer(after(1, 1, 1), 1))
	s.expectCommit(ruleFollow, 1)

	expect(s, ruleProved, labelReply, "success match 3", s.answer(after(3, 1), 5))
	s.expectCommit(ruleFollow, 3)

	s.answer(after(1, 1), 5)
	s.expectCommit(ruleFollow, 3)
}

// The follower has one entry, and server 2 sends it a request without entries. In the first case, the request
// follows entry 1 and is accepted. In the second, it follows entry 5 and is refused. Both must reset the election
// timer and identify the leader, and both replies must echo the request's stamp.
func TestEveryRequestIsAHeartbeat(t *testing.T) {
	for _, a := range []*paper.AppendEntries{after(1, 1), after(5, 1)} {
		s := start(t, 3, 1)
		s.Ticks(servers.Timeout - 1)
		a.Stamp = paper.Stamp{Round: 7, SentAt: 30}
		expect(s, ruleReply, "Stamp", a.Stamp, s.answer(a, 0).Stamp)
		s.Ticks(servers.Timeout - 1)
		expect(s, ruleHeard, lang.Text{EN: "role", ZH: "角色"}, paper.Follower, s.Status().Role)
		expect(s, ruleHeard, lang.Text{EN: "leader", ZH: "它認定的Leader"}, 2, s.Status().Leader)
	}
}

// TestCommittedEntriesStay sends two requests to a follower that has a snapshot up to index 3. The first carries the
// entries 2/t1, 3/t1 and 4/t2. It overlaps the snapshot, must be accepted, and commits entry 4. The second carries
// 4/t3, which conflicts with that committed entry, and must be dropped without a reply.
func TestCommittedEntriesStay(t *testing.T) {
	withSnapshot := func(_ *paper.Config, disk *paper.Stored) {
		disk.Snapshot, disk.Applied = paper.Snapshot{Index: 3, Term: 1}, 3
	}
	// If the server violates invariant P4 of paper.Server, the failure message cites ruleCommitted.
	s := &server{servers.Start(t, map[string]string{"P4": ruleCommitted}, 3, withSnapshot)}
	s.Tell(lang.Text{EN: "a snapshot has replaced the entries up to 3", ZH: "條目1到3已經被快照代替"})

	for _, c := range []struct {
		request *paper.AppendEntries
		replies int
	}{
		{after(1, 1, 1, 1, 2), 1},
		{after(3, 1, 3), 0},
	} {
		c.request.LeaderCommit = 4
		s.Receive(2, leaderTerm, c.request)
		expect(s, ruleCommitted, lang.Text{EN: "terms of the log from 4 on", ZH: "從索引4起，各條目的任期"}, "[2]", s.terms())
		expect(s, ruleCommitted, lang.Text{EN: "replies", ZH: "回應的個數"}, c.replies, len(s.Output().SendAfterSave))
	}
}
