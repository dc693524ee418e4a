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
	expect(s, rulePrevious, labelReply, "conflict after 3: try 2, mine is of t2", s.answer(after(3, 3), 1))
	expect(s, rulePrevious, labelReply, "conflict after 4: try 4", s.answer(after(4, 2), 1))
	expect(s, rulePrevious, labelReply, "conflict after 3: try 2, mine is of t2", s.answer(after(3, 1, 3), 1))
	expect(s, rulePrevious, lang.Text{EN: "terms of the log", ZH: "日誌中各條目的任期"}, "[1 2 2]", s.terms())
	s.expectCommit(rulePrevious, 0)

	for _, a := range []*paper.AppendEntries{after(3, 2, 3), after(0, 0)} {
		expect(s, rulePrevious, "Success", true, s.answer(a, 0).Success)
	}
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
		{lang.Text{EN: "a conflict with an earlier term", ZH: "與任期更小的條目發生衝突"}, after(2, 1, 1), "[1 1 1]"},
	} {
		s := start(t, 3, 1, 1, 2, 2)
		s.answer(c.request, 0)
		what := lang.Text{EN: "terms of the log after %s", ZH: "%s之後，日誌中各條目的任期"}
		expect(s, ruleCut, explain.Sprintf(what, explain.Phrase(c.reason)), c.want, s.terms())
	}

	// An entry that replaces saved entries must be saved too.
	s := start(t, 3, 1, 2, 2)
	a := after(1, 1, 3)
	s.Receive(2, leaderTerm, a)
	expect(s, ruleSaved, lang.Text{EN: "entries to be saved (index, term, command)", ZH: "要落盤的條目（索引、任期、內容）"},
		a.Entries, s.Output().Save.Entries)
}

// The follower has five entries, but those past the end of a request may be from an old leader, so it neither
// acknowledges nor commits them. A late request, which covers less than an earlier one or has a lower
// LeaderCommit, does not lower the commit index.
//
// A request is written as after(prevIndex, prevTerm, termsOfNewEntries...). The second argument of s.answer is the
// leader's commit index.
func TestAFollowerCommitsOnlyWhatTheRequestCovers(t *testing.T) {
	s := start(t, 3, 1, 1, 1, 2, 2)
	expect(s, ruleProved, labelReply, "success match 2", s.answer(after(1, 1, 1), 1))
	s.expectCommit(ruleFollow, 1)

	s.answer(after(1, 1, 1), 5)
	s.expectCommit(ruleFollow, 2)

	expect(s, ruleProved, labelReply, "success match 3", s.answer(after(3, 1), 5))
	s.expectCommit(ruleFollow, 3)

	expect(s, ruleProved, labelReply, "success match 1", s.answer(after(1, 1), 5))
	s.expectCommit(ruleFollow, 3)
	s.answer(after(4, 2), 2)
	s.expectCommit(ruleFollow, 3)
}

// The server has one entry, and is a candidate in the term that server 2 has won. Server 2 sends it the same request
// twice. A request that follows entry 1 is accepted, and one that follows entry 5 is refused. Each of them must make
// the server follow the leader, and each reply must echo the request's stamp.
func TestEveryRequestIsAHeartbeat(t *testing.T) {
	for _, a := range []*paper.AppendEntries{after(1, 1), after(5, 1), after(1, 1, 2), after(5, 1, 2)} {
		s := start(t, 3, 1)
		s.Receive(3, leaderTerm-1, &paper.TimeoutNow{})
		a.Stamp = paper.Stamp{Round: 7, SentAt: 30}
		for range 2 {
			s.Ticks(3)
			expect(s, ruleReply, "Stamp", a.Stamp, s.answer(a, 0).Stamp)
			s.expectFollowing()
		}
	}
}

// expectFollowing checks that the server has just heard from its leader, server 2.
func (s *server) expectFollowing() {
	s.T.Helper()
	expect(s, ruleHeard, lang.Text{EN: "role", ZH: "角色"}, paper.Follower, s.Status().Role)
	expect(s, ruleHeard, lang.Text{EN: "leader", ZH: "它認定的Leader"}, 2, s.Status().Leader)
	expect(s, ruleHeard, lang.Text{EN: "ticks until the election timeout", ZH: "距離選舉逾時還有幾個tick"},
		servers.Timeout, s.TicksLeft())
	now, heard, _ := s.Lease()
	expect(s, ruleHeard, "s.sinceLeader", 0, now-heard)
}

// The follower's log has the terms 1, 1, 1, 2, 2, 2, 2. A snapshot has replaced the entries up to 3, and those up to
// 5 are committed. Each case sends one request whose LeaderCommit is 9. It lists the replies, the terms of the log
// from index 4 on, and the commit index afterward.
//
// A request is written as after(prevIndex, prevTerm, termsOfNewEntries...).
func TestCommittedEntriesStay(t *testing.T) {
	const unchanged = "[2 2 2 2]"
	for _, c := range []struct {
		rule           string
		request        *paper.AppendEntries
		replies, terms string
		commit         int
	}{
		// These requests begin in the snapshot, or at its end.
		{ruleCommitted, after(1, 1, 1), "[success match 2]", unchanged, 5},
		{ruleCommitted, after(1, 1, 1, 1, 2, 2, 2, 2, 3), "[success match 8]", "[2 2 2 2 3]", 8},
		{ruleCut, after(3, 1, 2, 2, 3), "[success match 6]", "[2 2 3]", 6},

		// The previous entry must match as long as it can be looked up, even if it is committed.
		{rulePrevious, after(3, 2), "[conflict after 3: try 8]", unchanged, 5},
		{rulePrevious, after(4, 1), "[conflict after 4: try 6, mine is of t2]", unchanged, 5},

		// These requests conflict with the committed entries 5, 4 and 3, and must be dropped.
		{ruleCommitted, after(4, 2, 3, 3), "[]", unchanged, 5},
		{ruleCommitted, after(3, 1, 3), "[]", unchanged, 5},
		{ruleCommitted, after(2, 1, 3), "[]", unchanged, 5},
	} {
		s := restart(t, 3, 3, 3, 1, 1, 1, 2, 2, 2, 2)
		s.answer(after(5, 2), 5)
		s.Ticks(3)

		c.request.LeaderCommit = 9
		s.Receive(2, leaderTerm, c.request)
		sent, _ := servers.Sent(s.Output(), paper.KindAppendEntriesReply)
		var replies []paper.Body
		for _, m := range sent {
			replies = append(replies, m.Body)
		}
		expect(s, c.rule, labelReply, c.replies, replies)
		expect(s, c.rule, lang.Text{EN: "terms of the log from 4 on", ZH: "從索引4起，各條目的任期"}, c.terms, s.terms())
		s.expectCommit(ruleFollow, c.commit)
		s.expectFollowing()
	}
}
