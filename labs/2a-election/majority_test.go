package election

import (
	"fmt"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/servers"

	"github.com/stretchr/testify/require"
)

// Task 2A.3: counting votes and becoming leader.

// Server 1 starts in term 3 and campaigns for term 4. The other servers then vote for it, one at a time.
func TestAMajorityElectsALeader(t *testing.T) {
	for n := 2; n <= 7; n++ {
		t.Run(fmt.Sprintf("%d servers", n), func(t *testing.T) {
			s := start(t, n, servers.InTerm(3))
			s.campaigns(3)
			role := lang.Text{EN: "role with %d of %d votes", ZH: "得到%d票時的角色（共%d個節點）"}
			needed := map[int]int{2: 2, 3: 2, 4: 3, 5: 3, 6: 4, 7: 4}[n]
			// The candidate starts with one vote, its own.
			for votes := 1; votes < needed; votes++ {
				expect(s, ruleWin, explain.Sprintf(role, votes, n), paper.Candidate, s.Status().Role)
				s.vote(uint64(votes)+1, true)
			}

			expect(s, ruleWin, explain.Sprintf(role, needed, n), paper.Leader, s.Status().Role)
			expect(s, ruleWin, labelTerm, 4, s.Status().Term)
			expect(s, ruleWin, labelLeader, 1, s.Status().Leader)
		})
	}
}

// The candidate needs three of five votes. Neither a repeated vote from server 4 nor a refusal brings it closer.
// Replies can arrive in any order, so a refusal does not take back a vote, and a server that has refused may still
// grant one. The candidate keeps waiting even if a majority refuses. The call vote(from, granted) delivers a reply.
func TestEachServerCountsOnce(t *testing.T) {
	s := start(t, 5)
	s.Receive(2, 1, &paper.AppendEntries{})
	s.campaigns(1)
	s.Ticks(3)
	for range 3 {
		s.vote(4, true)
		expect(s, ruleOnce, labelRole, paper.Candidate, s.Status().Role)
	}

	for _, from := range []uint64{3, 5, 2, 4} {
		s.vote(from, false)
		expect(s, ruleOnce, labelRole, paper.Candidate, s.Status().Role)
	}
	expect(s, ruleAgain, labelTicksLeft, timeout-3, s.TicksLeft())

	s.vote(2, true)
	expect(s, ruleOnce, lang.Text{EN: "role with the votes of 1, 4 and 2", ZH: "得到節點1、4、2的票之後的角色"},
		paper.Leader, s.Status().Role)
}

// The server has two entries of term 1, of which only the first is committed, and wins term 2. As the new leader, it
// appends an empty entry and sends it to both followers. The IDs of servers need not be consecutive.
func TestTheFirstEntryOfALeaderIsEmpty(t *testing.T) {
	ids := func(c *paper.Config, _ *paper.Stored) { c.Servers = []uint64{1, 2, 8} }
	s := start(t, 3, servers.WithLog(1, 1), withSnapshot(1), ids)
	s.Tell(lang.Text{EN: "the IDs of the servers are %v", ZH: "各節點的ID是%v"}, s.Servers)
	s.campaigns(1)
	s.vote(8, true)
	s.expectNewLeader(s.Output(), "prev 2/t1 entry 3/t2 commit 1")
}

// expectNewLeader checks a new leader whose empty entry has index 3, and whose commit index must still be 1. The
// leader assumes that the followers lack only the empty entry, so out must hold the given request for each of them.
// It does not count any of their entries as matching yet. The result is the stamp of those requests.
func (s *server) expectNewLeader(out paper.Output, request string) paper.Stamp {
	s.T.Helper()
	expect(s, ruleTermStart, "commitIndex", 1, s.Status().CommitIndex)

	e, _ := s.EntryAt(3)
	expect(s, ruleLeader, lang.Text{EN: "the Command of entry 3 is nil", ZH: "條目3的Command是否為nil"},
		true, e.Command == nil)

	heartbeats, _ := servers.Sent(out, paper.KindAppendEntries)
	expect(s, ruleLeader, lang.Text{EN: "AppendEntries to", ZH: "AppendEntries的接收方"},
		s.Servers[1:], servers.Receivers(heartbeats))

	s.EachPeer(func(id, next, match uint64) {
		expect(s, rulePeers, explain.Sprintf(lang.Text{EN: "matchIndex of %d", ZH: "節點%d的matchIndex"}, id), 0, match)
	})

	for _, m := range heartbeats {
		what := explain.Sprintf(lang.Text{EN: "first AppendEntries to %d", ZH: "發給節點%d的第一個AppendEntries"}, m.To)
		expect(s, ruleLeader, what, request, m.Body)
	}
	return heartbeats[0].Body.(*paper.AppendEntries).Stamp
}

// wins makes the follower win the election for the next term. The cluster must have three servers.
func (s *server) wins() {
	s.T.Helper()
	s.campaigns(s.Status().Term)
	s.vote(3, true)
}

// acknowledge waits for the next heartbeat and has both followers reply that their logs match up to index match.
// It returns the read index of each read that the leader answers in the meantime.
func (s *server) acknowledge(match uint64) (indexes []uint64) {
	s.T.Helper()
	s.Ticks(s.HeartbeatTicks)
	out := s.Output()
	heartbeats, _ := servers.Sent(out, paper.KindAppendEntries)
	expect(s, ruleLeader, lang.Text{EN: "AppendEntries are sent", ZH: "是否發出了AppendEntries"}, true, len(heartbeats) > 0)
	stamp := heartbeats[len(heartbeats)-1].Body.(*paper.AppendEntries).Stamp
	for _, id := range s.Servers[1:] {
		s.Receive(id, s.Status().Term, &paper.AppendEntriesReply{Success: true, MatchIndex: match, Stamp: stamp})
	}

	for _, r := range append(out.Reads, s.Output().Reads...) {
		indexes = append(indexes, r.Index)
	}
	return indexes
}

// labelReads is the label for the result of acknowledge.
var labelReads = lang.Text{EN: "read indexes of the answered reads", ZH: "得到結果的讀請求要等待的索引"}

// read starts a linearizable read.
func (s *server) read() {
	s.T.Helper()
	s.Tell(lang.Text{EN: "a client asks for a linearizable read", ZH: "客戶端發起一個線性一致讀"})
	require.NoError(s.T, s.Read(1))
}

// With CheckQuorum, a leader steps down if it does not hear from a majority for an election timeout. That time is
// counted from the election, each time the server wins one. The constant "shortest" is the minimum election timeout,
// in ticks.
func TestANewLeaderDoesNotStepDownEarly(t *testing.T) {
	s := start(t, 3, servers.InTerm(1), withCheckQuorum)
	for range 2 {
		s.Ticks(shortest)
		s.wins()
		s.Ticks(shortest - 1)
		expect(s, ruleHeard, labelRole, paper.Leader, s.Status().Role)
		s.Ticks(1)
		expect(s, ruleHeard, labelRole, paper.Follower, s.Status().Role)
	}
}

// A new leader must not answer a read until its empty entry, here entry 3, is committed, and the read must see all
// entries up to that one. The call s.acknowledge(i) makes the followers acknowledge the log up to i.
func TestAReadWaitsForTheEmptyEntry(t *testing.T) {
	s := start(t, 3, servers.WithLog(1, 1), withSnapshot(1))
	s.wins()
	s.read()
	expect(s, ruleTermStart, labelReads, "[]", s.acknowledge(2))
	expect(s, ruleTermStart, labelReads, "[3]", s.acknowledge(3))
}

// The server leads term 2, steps down, and then leads term 4. Nothing that it recorded in term 2 may count any longer,
// neither about the followers nor about itself.
func TestASecondLeadershipResetsThePeers(t *testing.T) {
	// In term 2, the leader saves three entries. The followers acknowledge only the first, and one refuses a request.
	s := start(t, 3, servers.InTerm(1))
	s.wins()
	s.Write()
	s.Write()
	s.acknowledge(1)
	s.Receive(2, 2, &paper.AppendEntriesReply{PrevLogIndex: 3, ConflictIndex: 2})

	// The leader of term 3 replaces the other two entries with its own empty entry.
	s.Receive(2, 3, &paper.AppendEntries{PrevLogIndex: 1, PrevLogTerm: 2, Entries: []paper.Entry{{Index: 2, Term: 3}}})
	s.wins()
	s.Tell(lang.Text{EN: "its own disk is slow", ZH: "它自己的磁碟很慢，空條目還沒有落盤"})
	out, _ := s.Take()
	stamp := s.expectNewLeader(out, "prev 2/t3 entry 3/t4 commit 1")

	// This reply responds to a heartbeat from before the read. It commits the empty entry once the leader has saved it.
	s.read()
	s.Receive(2, 4, &paper.AppendEntriesReply{Success: true, MatchIndex: 3, Stamp: stamp})
	expect(s, rulePeers, "commitIndex", 1, s.Status().CommitIndex)
	s.Tell(lang.Text{EN: "it saves its log", ZH: "它的日誌落盤了"})
	s.Saved()
	expect(s, rulePeers, lang.Text{
		EN: "reads answered without a reply to a later heartbeat",
		ZH: "新一輪心跳還沒有回應時，得到結果的讀請求數",
	}, 0, len(s.Output().Reads))
	expect(s, ruleTermStart, labelReads, "[3]", s.acknowledge(3))
}
