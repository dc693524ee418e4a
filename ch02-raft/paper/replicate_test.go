package paper

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestACommandReachesEveryServer(t *testing.T) {
	c := newCluster(t, 3)
	c.Elect(1)
	c.Propose(1, "a", "b", "c")
	require.Equal(t, []string{"a", "b", "c"}, c.applied[1], "the leader applies when a majority has it")
	require.Empty(t, c.applied[2], "a follower does not know yet")
	c.Tick(2)
	for _, id := range c.ids {
		require.Equal(t, []string{"a", "b", "c"}, c.applied[id], "server %d knows with the next heartbeat", id)
	}
	require.ErrorIs(t, c.servers[2].Propose([]byte("d")), ErrNotLeader)
}

// This is Figure 7 of the Raft paper. A leader of term 8 has six followers, whose logs are in various
// states that crashes and partitions can cause. All of them must end up with the leader's log.
func TestFigure7(t *testing.T) {
	c := newCluster(t, 7)
	leader := []uint64{1, 1, 1, 4, 4, 5, 5, 6, 6, 6}
	c.Logs(1, leader...)
	c.Logs(2, 1, 1, 1, 4, 4, 5, 5, 6, 6)          // (a) one is missing
	c.Logs(3, 1, 1, 1, 4)                         // (b) many are missing
	c.Logs(4, 1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6)    // (c) one too many
	c.Logs(5, 1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7) // (d) extra entries from term 7
	c.Logs(6, 1, 1, 1, 4, 4, 4, 4)                // (e) missing and extra entries
	c.Logs(7, 1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3)    // (f) the same, over two terms
	for _, id := range c.ids {
		c.servers[id].currentTerm = 7
	}
	c.Elect(1)
	c.Tick(6)
	for _, id := range c.ids {
		require.Equal(t, append(leader, 8), c.Terms(id), "server %d's log is the leader's (§5.3)", id)
	}
	require.Equal(t, c.applied[1], c.applied[7], "and the same commands are applied (State Machine Safety, §5.4.3)")
	require.Contains(t, c.rules, RuleAppendEntries3)
	require.Contains(t, c.rules, RuleLeaders3Conflict)
}

// Repairing a log with many conflicting entries takes one message for each conflicting term, not one for each
// entry. Server 3 has 500 entries of term 2 where the others have term 4. The limit of 60 messages is generous,
// but far below one for each entry.
func TestConflictsSkipBackATermAtATime(t *testing.T) {
	c := newCluster(t, 3)
	right, wrong := []uint64{1}, []uint64{1}
	for range 500 {
		right, wrong = append(right, 4), append(wrong, 2)
	}
	c.Logs(1, right...)
	c.Logs(2, right...)
	c.Logs(3, wrong...)
	c.Elect(1)
	c.delivered = 0
	c.Tick(4)
	require.Equal(t, c.Terms(1), c.Terms(3))
	require.Less(t, c.delivered, 60, "messages to replace 500 entries of one term (fast back-up, end of §5.3)")
}

// A follower must handle AppendEntries as Figure 2 of the Raft paper prescribes. Each row sends one request to a
// follower whose entries have the terms 1, 1, 2, 2, 2. The last three columns are the expected reply, the terms
// in the follower's log afterward, and its commit index.
func TestFollowerRepliesToAppendEntries(t *testing.T) {
	log := []uint64{1, 1, 2, 2, 2}
	entries := func(first uint64, terms ...uint64) (out []Entry) {
		for i, term := range terms {
			out = append(out, Entry{Index: first + uint64(i), Term: term})
		}
		return out
	}
	for _, row := range []struct {
		why    string
		term   uint64
		a      AppendEntries
		answer AppendEntriesReply
		log    []uint64
		commit uint64
	}{
		{"an old term", 1, AppendEntries{PrevLogIndex: 5, PrevLogTerm: 1}, AppendEntriesReply{PrevLogIndex: 5}, log, 0},
		{"the log is too short", 3, AppendEntries{PrevLogIndex: 9, PrevLogTerm: 3},
			AppendEntriesReply{PrevLogIndex: 9, ConflictIndex: 6}, log, 0},
		{"the previous entry has a different term", 3, AppendEntries{PrevLogIndex: 5, PrevLogTerm: 3},
			AppendEntriesReply{PrevLogIndex: 5, ConflictIndex: 3, ConflictTerm: 2}, log, 0},
		{"it fits at the end", 3, AppendEntries{PrevLogIndex: 5, PrevLogTerm: 2, Entries: entries(6, 3, 3)},
			AppendEntriesReply{Success: true, MatchIndex: 7}, []uint64{1, 1, 2, 2, 2, 3, 3}, 0},
		{"the entries are already there, so later ones stay", 3,
			AppendEntries{PrevLogIndex: 1, PrevLogTerm: 1, Entries: entries(2, 1, 2)},
			AppendEntriesReply{Success: true, MatchIndex: 3}, log, 0},
		{"a conflicting entry and all later ones are removed", 3,
			AppendEntries{PrevLogIndex: 2, PrevLogTerm: 1, Entries: entries(3, 2, 3)},
			AppendEntriesReply{Success: true, MatchIndex: 4}, []uint64{1, 1, 2, 3}, 0},
		{"only entries that are known to match are committed", 3,
			AppendEntries{PrevLogIndex: 3, PrevLogTerm: 2, LeaderCommit: 5},
			AppendEntriesReply{Success: true, MatchIndex: 3}, log, 3},
		{"from the very beginning", 3, AppendEntries{Entries: entries(1, 1), LeaderCommit: 1},
			AppendEntriesReply{Success: true, MatchIndex: 1}, log, 1},
	} {
		c := newCluster(t, 3)
		c.Logs(1, log...)
		answer := c.Ask(Message{From: 2, To: 1, Term: row.term, Body: &row.a})
		require.Equal(t, &row.answer, answer, "AppendEntries receiver 1 to 5, %s", row.why)
		require.Equal(t, row.log, c.Terms(1), "AppendEntries receiver 3 and 4, %s", row.why)
		require.Equal(t, row.commit, c.servers[1].commitIndex,
			"AppendEntries receiver 5: min(leaderCommit, last new entry), %s", row.why)
	}
}

// Messages can be reordered. A delayed append must not remove entries that a newer one delivered and
// that the follower has already acknowledged.
func TestALateAppendDoesNotTruncateTheLog(t *testing.T) {
	c := newCluster(t, 5)
	c.Elect(1)
	c.Isolate(3, 4, 5) // so that nothing more is committed
	c.hold = func(m Message) bool { a, ok := m.Body.(*AppendEntries); return ok && m.To == 2 && len(a.Entries) > 0 }
	c.Propose(1, "a")
	late := c.held[0]
	c.hold, c.held = nil, nil
	c.Propose(1, "b", "c")
	c.Tick(4)
	// Server 2 has the leader's empty entry and the three commands, all of term 1.
	require.Equal(t, []uint64{1, 1, 1, 1}, c.Terms(2))
	c.deliver(late)
	require.Equal(t, []uint64{1, 1, 1, 1}, c.Terms(2),
		"entries that agree stay, with what follows them (AppendEntries receiver 3, §5.3)")
}

func TestLostAppendsAreRepairedByTheHeartbeat(t *testing.T) {
	c := newCluster(t, 3)
	c.Elect(1)
	c.Isolate(3)
	c.Fill(1, 1, 300) // Propose the numbers 1 to 300 on server 1.
	c.Heal()
	c.Tick(3)
	require.Equal(t, c.Terms(1), c.Terms(3))
	require.Len(t, c.applied[1], 300)
	c.Tick(2)
	require.Equal(t, c.applied[1], c.applied[3])
}

// Server 3 receives nothing while the leader commits 2,000 commands. The leader must limit both the number
// and the size of its messages to server 3, which must still catch up once they are delivered.
func TestADeadFollowerIsNotFlooded(t *testing.T) {
	c := newCluster(t, 3)
	s := c.Elect(1)
	c.hold = func(m Message) bool { return m.To == 3 }
	c.Fill(1, 1, 2000)
	// Sending pauses at maxWindow unacknowledged entries, each of which went out in its own message. The limit
	// allows two messages to spare.
	require.LessOrEqual(t, len(c.held), maxWindow+2, "messages to a follower that does not answer")
	for _, m := range c.held {
		if a, ok := m.Body.(*AppendEntries); ok {
			require.LessOrEqual(t, len(a.Entries), maxEntries)
		}
	}
	require.EqualValues(t, 2001, s.commitIndex) // The leader's empty entry comes before the commands.
	c.Release()
	c.Tick(4)
	require.Equal(t, c.Terms(1), c.Terms(3))
}

// Replies can be reordered too, and a delayed reply must not undo a follower's progress. Server 2 has
// acknowledged four entries (the leader's empty entry and three commands), so its matchIndex must stay 4 and its
// nextIndex 5.
func TestMatchIndexOnlyGrows(t *testing.T) {
	c := newCluster(t, 3)
	s := c.Elect(1)
	c.Propose(1, "a", "b", "c")
	p := s.peer(2)
	require.EqualValues(t, 4, p.matchIndex)
	s.Step(Message{From: 2, To: 1, Term: 1, Body: &AppendEntriesReply{Success: true, MatchIndex: 2}})
	require.EqualValues(t, 4, p.matchIndex, "an old reply says 2 (matchIndex increases monotonically, Figure 2)")
	s.Step(Message{From: 2, To: 1, Term: 1, Body: &AppendEntriesReply{PrevLogIndex: 3, ConflictIndex: 1}})
	require.EqualValues(t, 5, p.nextIndex,
		"an old refusal of an acknowledged entry is ignored (nextIndex > matchIndex, Figure 2)")
}

// Server 3 refuses an append that follows entry 1, and gives no ConflictIndex. The leader must go back to
// entry 1 rather than to index 0, and must then repair the follower's log.
func TestNextIndexStaysAboveZero(t *testing.T) {
	c := newCluster(t, 3)
	// Servers 1 and 2 each have one entry of term 1, and the log of server 3 is empty.
	c.Logs(1, 1)
	c.Logs(2, 1)
	s := c.Elect(1)
	*s.peer(3) = peer{id: 3, nextIndex: 2}
	c.hold = func(m Message) bool { return m.To == 3 }
	s.Step(Message{From: 3, To: 1, Term: s.currentTerm, Body: &AppendEntriesReply{PrevLogIndex: 1}})
	c.Deliver()
	require.Len(t, c.held, 1)
	require.Equal(t, KindAppendEntries, c.held[0].Body.Kind(),
		"there is no entry 0 to go back to (nextIndex > matchIndex, Figure 2)")
	require.EqualValues(t, 1, s.peer(3).nextIndex)
	c.hold = nil
	c.Tick(4)
	require.Equal(t, c.Terms(1), c.Terms(3))
}

// A reply from an earlier term says nothing about the current leader's log.
func TestAReplyOfAnOldTermIsIgnored(t *testing.T) {
	c := newCluster(t, 3)
	c.Logs(2, 1, 1) // Server 2 has two entries of term 1.
	c.hold = func(m Message) bool { return m.Body.Kind() == KindAppendEntries }
	s := c.Elect(2)
	s.Step(Message{From: 1, To: 2, Term: s.currentTerm - 1, Body: &AppendEntriesReply{Success: true, MatchIndex: 2}})
	require.Zero(t, s.peer(1).matchIndex,
		"server 1 answered an append of an earlier term (a reply of an old term is dropped, §5.1)")
}

// This is Figure 8 of the Raft paper, with servers S1 to S5. Entry 2 of term 2 reaches a majority during
// term 4. That does not commit it, because S5 can still win an election and replace it.
func TestFigure8(t *testing.T) {
	c := newCluster(t, 5)
	// The arguments of Logs are a server and the terms of its entries. The letters (c) to (e) are the panels of
	// the figure.
	c.Logs(1, 1, 2)
	c.Logs(2, 1, 2)
	c.Logs(3, 1)
	c.Logs(4, 1)
	c.Logs(5, 1, 3)
	c.servers[1].currentTerm = 3 // (c) S1 comes back and wins term 4
	c.hold = func(m Message) bool {
		a, ok := m.Body.(*AppendEntries) // hold back the entry that S1 appends in term 4
		return ok && m.From == 1 && len(a.Entries) > 0 && a.Entries[len(a.Entries)-1].Term == 4
	}
	c.Isolate(5)
	s := c.Elect(1)
	require.EqualValues(t, 4, s.currentTerm)
	// Give S3 entry 2 without the entry of term 4, and then tell S1 that both S3 and S2 have entry 2.
	c.Ask(Message{
		From: 1,
		To:   3,
		Term: 4,
		Body: &AppendEntries{PrevLogIndex: 1, PrevLogTerm: 1, Entries: s.log.entries[1:2]},
	})
	s.Step(Message{From: 3, To: 1, Term: 4, Body: &AppendEntriesReply{Success: true, MatchIndex: 2}})
	s.Step(Message{From: 2, To: 1, Term: 4, Body: &AppendEntriesReply{Success: true, MatchIndex: 2}})
	require.Zero(t, s.commitIndex,
		"entry 2 of term 2 is on 3 of 5 servers, the leader is of term 4: not committed by counting (§5.4.2, Figure 8)")

	c.hold, c.held = nil, nil // (d) S1 crashes, S5 wins term 5 with the votes of S3 and S4
	c.Crash(1)
	c.Heal()
	c.Isolate(2)
	c.servers[5].currentTerm = 4
	c.Elect(5)
	c.Tick(4)
	require.Equal(t, []uint64{1, 3, 5}, c.Terms(3),
		"(d) the entry of term 2 is replaced, and it was never acknowledged")

	c = newCluster(t, 5) // (e) the other outcome: an entry of term 4 gets onto a majority first
	c.Logs(1, 1, 2)
	c.Logs(2, 1, 2)
	c.Logs(3, 1)
	c.Logs(4, 1)
	c.Logs(5, 1, 3)
	c.servers[1].currentTerm = 3
	c.Isolate(5)
	s = c.Elect(1)
	c.Tick(2)
	require.EqualValues(t, 3, s.commitIndex, "(e) the entry of term 4 is committed, along with all earlier ones")
	c.Heal()
	c.Campaign(5)
	require.NotEqual(t, Leader, c.servers[5].role, "(e) S5 cannot win: its log is not up-to-date (§5.4.1)")
}

// The leader counts itself toward an entry's majority only after the entry is on its own disk (invariant P8 of
// Server). Entry 1 is the leader's empty entry, "a" is entry 2, and "b" is entry 3.
func TestTheLeaderCountsItselfWhenItHasSaved(t *testing.T) {
	c := newCluster(t, 3)
	s := c.Elect(1)
	c.slow[1] = true
	c.Isolate(3)
	c.Propose(1, "a")
	require.EqualValues(t, 1, s.commitIndex, "server 2 has it on disk, the leader has not: 1 of 3 (P8, §5.3)")
	c.Flush(1)
	require.EqualValues(t, 2, s.commitIndex)
	c.slow[1] = false
	c.Heal()
	c.slow[1] = true
	c.Propose(1, "b")
	require.EqualValues(t, 3, s.commitIndex, "both followers have it on disk, so the leader's disk is not needed")
}

func TestEntriesAreAppliedOnceAcrossARestart(t *testing.T) {
	c := newCluster(t, 3)
	c.Elect(1)
	c.Propose(1, "a", "b")
	c.Tick(2)
	for _, id := range c.ids {
		c.Restart(id)
		// The three entries are the leader's empty entry, "a" and "b".
		require.EqualValues(t, 3, c.servers[id].commitIndex, "what was applied was committed")
	}
	c.Elect(2)
	c.Propose(2, "c")
	c.Tick(2)
	for _, id := range c.ids {
		require.Equal(t, []string{"a", "b", "c"}, c.applied[id], "server %d (All servers 1: lastApplied, §5.3)", id)
	}
}

// The entries in a message must not change after it has been sent, even if the log is overwritten. A message
// shares its entries with the log, so the log must never overwrite an element of its array (invariant 1 of
// raftLog).
func TestSentEntriesDoNotChange(t *testing.T) {
	c := newCluster(t, 3)
	c.Elect(1)
	c.Isolate(1)
	c.hold = func(m Message) bool { return false }
	require.NoError(t, c.servers[1].Propose([]byte("old")))
	out, _ := c.servers[1].Take()
	sent := out.Send[0].Body.(*AppendEntries)
	require.Equal(t, "old", string(sent.Entries[0].Command))
	c.servers[1].Step(Message{From: 2, To: 1, Term: 2, Body: &AppendEntries{PrevLogIndex: 1, PrevLogTerm: 1,
		Entries: []Entry{{Index: 2, Term: 2, Command: []byte("new")}}}})
	require.Equal(t, "old", string(sent.Entries[0].Command),
		"the log was cut and appended to, the message was not (invariant 1)")
	require.Equal(t, "new", string(c.servers[1].log.entries[1].Command))
}

// The 40 appends to server 3 are delivered in reverse order, and each of them twice. Its log must still end up
// the same as the leader's. The limit of 600 messages is a loose one, which only rules out a flood of retries.
func TestPipelinedAppendsArriveInAnyOrder(t *testing.T) {
	c := newCluster(t, 3)
	c.Elect(1)
	c.hold = func(m Message) bool { return m.To == 3 }
	c.Fill(1, 1, 40) // Propose the numbers 1 to 40 on server 1.
	for i, j := 0, len(c.held)-1; i < j; i, j = i+1, j-1 {
		c.held[i], c.held[j] = c.held[j], c.held[i]
	}
	c.held = append(c.held, c.held...)
	c.delivered = 0
	c.Release()
	c.Tick(4)
	require.Equal(t, c.Terms(1), c.Terms(3))
	require.Less(t, c.delivered, 600, fmt.Sprintf("%d messages", c.delivered))
}
