package replication

import (
	"testing"

	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/explain"
	"insideetcd/labs/servers"
)

// Task 2.2.2: the follower. Server 2 is its leader.

func TestThePreviousEntryMustMatch(t *testing.T) {
	s := start(t, 3, 1, 2, 2)
	expect(s, rulePrevious, "reply", "conflict after 5: try 4", s.answer(after(5, 2, 3), 1))
	expect(s, rulePrevious, "reply", "conflict after 3: try 2, mine is of t2", s.answer(after(3, 3), 1))
	expect(s, rulePrevious, "terms of the log", "[1 2 2]", s.terms())
	s.expectCommit(rulePrevious, 0)
	expect(s, rulePrevious, "success", true, s.answer(after(3, 2, 3), 0).Success)
	expect(s, rulePrevious, "success", true, s.answer(after(0, 0), 0).Success)
}

func TestOnlyAConflictCutsTheLog(t *testing.T) {
	for _, c := range []struct {
		reason  string
		request *paper.AppendEntries
		want    string
	}{
		{"new entries", after(4, 2, 2, 3), "[1 1 2 2 2 3]"},
		{"known and new entries", after(2, 1, 2, 2, 3), "[1 1 2 2 3]"},
		{"a late request", after(1, 1, 1, 2), "[1 1 2 2]"},
		{"a late heartbeat", after(1, 1), "[1 1 2 2]"},
		{"a conflict at entry 3", after(1, 1, 1, 3), "[1 1 3]"},
		{"a conflict at the last entry", after(3, 2, 3, 3), "[1 1 2 3 3]"},
	} {
		s := start(t, 3, 1, 1, 2, 2)
		s.answer(c.request, 0)
		expect(s, ruleCut, explain.Sprintf("terms of the log after %s", explain.Phrase(c.reason)), c.want, s.terms())
	}
	s := start(t, 3, 1, 2, 2)
	s.Receive(2, leaderTerm, after(1, 1, 3))
	expect(s, ruleSaved, "entries to be saved", 1, len(s.Output().Save.Entries))
}

func TestARequestProvesOnlyItsOwnEntries(t *testing.T) {
	s := start(t, 3, 1, 1, 1, 2, 2)
	expect(s, ruleProved, "reply", "success match 2", s.answer(after(1, 1, 1), 1))
	s.expectCommit(ruleFollow, 1)
	expect(s, ruleProved, "reply", "success match 3", s.answer(after(3, 1), 5))
	s.expectCommit(ruleFollow, 3)
	s.answer(after(1, 1), 5)
	s.expectCommit(ruleFollow, 3)
}

func TestEveryRequestIsAHeartbeat(t *testing.T) {
	for _, a := range []*paper.AppendEntries{after(1, 1), after(5, 1)} {
		s := start(t, 3, 1)
		s.Ticks(servers.Timeout - 1)
		a.Stamp = paper.Stamp{Round: 7, SentAt: 30}
		expect(s, ruleReply, "Stamp", a.Stamp, s.answer(a, 0).Stamp)
		s.Ticks(servers.Timeout - 1)
		expect(s, ruleHeard, "role", paper.Follower, s.Status().Role)
		expect(s, ruleHeard, "leader", 2, s.Status().Leader)
	}
}

func TestCommittedEntriesStay(t *testing.T) {
	s := &server{servers.Start(t, map[string]string{"P4": ruleCommitted}, 3, func(_ *paper.Config, disk *paper.Stored) {
		disk.Snapshot, disk.Applied = paper.Snapshot{Index: 3, Term: 1}, 3
	})}
	s.Tell("a snapshot has replaced the entries up to 3")
	for _, c := range []struct {
		request *paper.AppendEntries
		replies int
	}{{after(1, 1, 1, 1, 2), 1}, {after(3, 1, 3), 0}} {
		c.request.LeaderCommit = 4
		s.Receive(2, leaderTerm, c.request)
		expect(s, ruleCommitted, "terms of the log from 4 on", "[2]", s.terms())
		expect(s, ruleCommitted, "replies", c.replies, len(s.Output().SendAfterSave))
	}
}

func TestAFollowerNamesItsRules(t *testing.T) {
	s := start(t, 3, 1, 1)
	s.Receive(2, leaderTerm, after(2, 2))
	s.ExpectFired(paper.RuleAppendEntries2)
	s.Receive(2, leaderTerm, after(1, 1, 2))
	s.ExpectFired(paper.RuleAppendEntries3, paper.RuleAppendEntries4)
}
