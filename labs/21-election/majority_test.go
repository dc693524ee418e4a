package election

import (
	"fmt"
	"testing"

	"insideetcd/ch02-raft/paper"
	"insideetcd/labs/explain"
	"insideetcd/labs/servers"

	"github.com/stretchr/testify/require"
)

// Task 2.1.3: counting votes and becoming leader.

func TestAMajorityMakesALeader(t *testing.T) {
	for n := 2; n <= 7; n++ {
		t.Run(fmt.Sprintf("%d servers", n), func(t *testing.T) {
			s := start(t, n, servers.InTerm(3))
			s.campaigns(3)
			needed := map[int]int{2: 2, 3: 2, 4: 3, 5: 3, 6: 4, 7: 4}[n]
			for votes := 1; votes < needed; votes++ { // its own is the first
				expect(s, ruleWin, explain.Sprintf("role with %d of %d votes", votes, n), paper.Candidate, s.Status().Role)
				s.vote(uint64(votes)+1, true)
			}
			expect(s, ruleWin, explain.Sprintf("role with %d of %d votes", needed, n), paper.Leader, s.Status().Role)
			expect(s, ruleWin, "term", 4, s.Status().Term)
			expect(s, ruleWin, "leader", 1, s.Status().Leader)
		})
	}
}

func TestEachServerCountsOnce(t *testing.T) {
	s := start(t, 5)
	s.Receive(2, 1, &paper.AppendEntries{})
	s.campaigns(1)
	for range 3 {
		s.vote(4, true)
		expect(s, ruleOnce, "role", paper.Candidate, s.Status().Role)
	}
	s.vote(3, false)
	s.vote(5, false)
	expect(s, ruleOnce, "role", paper.Candidate, s.Status().Role)
	s.vote(2, true)
	expect(s, ruleOnce, "role with the votes of 1, 4 and 2", paper.Leader, s.Status().Role)
}

func TestTheFirstEntryOfALeaderIsEmpty(t *testing.T) {
	s := start(t, 3, servers.WithLog(1, 1))
	s.campaigns(1)
	s.vote(3, true)
	out := s.Output()
	st := s.Status()
	expect(s, ruleLeader, "last entry index/term", "3/2", fmt.Sprintf("%d/%d", st.LastIndex, st.LastTerm))
	e, _ := s.EntryAt(3)
	expect(s, ruleLeader, "its command", "none", map[bool]string{true: "none", false: fmt.Sprintf("%q", e.Command)}[e.Command == nil])
	heartbeats, _ := servers.Sent(out, paper.KindAppendEntries)
	expect(s, ruleLeader, "AppendEntries to", []uint64{2, 3}, servers.Receivers(heartbeats))
	s.EachPeer(func(id, next, match uint64) {
		expect(s, rulePeers, explain.Sprintf("matchIndex of %d", id), 0, match)
	})
	for _, m := range heartbeats {
		a := m.Body.(*paper.AppendEntries)
		expect(s, rulePeers, "previous entry in the first AppendEntries", "2/t1", fmt.Sprintf("%d/t%d", a.PrevLogIndex, a.PrevLogTerm))
	}
}

// wins makes the follower the leader of the next term, in a cluster of three.
func (s *server) wins() {
	s.T.Helper()
	s.campaigns(s.Status().Term)
	s.vote(3, true)
}

// acknowledge lets server 3 answer the next heartbeat: it has the log up to match. The result is the number
// of reads that the leader answers then.
func (s *server) acknowledge(match uint64) (reads int) {
	s.T.Helper()
	s.Ticks(s.HeartbeatTicks)
	out := s.Output()
	heartbeats, _ := servers.Sent(out, paper.KindAppendEntries)
	expect(s, ruleLeader, "AppendEntries are sent", true, len(heartbeats) > 0)
	stamp := heartbeats[len(heartbeats)-1].Body.(*paper.AppendEntries).Stamp
	s.Receive(3, s.Status().Term, &paper.AppendEntriesReply{Success: true, MatchIndex: match, Stamp: stamp})
	return len(out.Reads) + len(s.Output().Reads)
}

func (s *server) read() {
	s.T.Helper()
	s.Tell("a client asks for a linearizable read")
	require.NoError(s.T, s.Read(1))
}

func TestANewLeaderDoesNotStepDownAtOnce(t *testing.T) {
	s := start(t, 3, servers.InTerm(1), withCheckQuorum)
	s.Ticks(shortest)
	s.wins()
	s.Ticks(shortest - 1)
	expect(s, ruleHeard, "role", paper.Leader, s.Status().Role)
}

func TestAReadWaitsForTheEmptyEntry(t *testing.T) {
	s := start(t, 3, servers.WithLog(1, 1))
	s.Receive(2, 1, &paper.AppendEntries{PrevLogIndex: 2, PrevLogTerm: 1, LeaderCommit: 2})
	s.wins()
	s.read()
	expect(s, ruleTermStart, "reads answered before entry 3 is committed", 0, s.acknowledge(2))
	expect(s, ruleTermStart, "reads answered after entry 3 is committed", 1, s.acknowledge(3))
}

func TestASecondLeadershipResetsThePeers(t *testing.T) {
	s := start(t, 3, servers.InTerm(1))
	s.wins()
	s.acknowledge(1)
	s.Receive(2, 3, &paper.AppendEntries{})
	s.wins()
	s.Output()
	s.EachPeer(func(id, _, match uint64) { expect(s, rulePeers, explain.Sprintf("matchIndex of %d", id), 0, match) })
	s.read()
	s.Receive(2, 4, &paper.AppendEntriesReply{Success: true, MatchIndex: 2, Stamp: paper.Stamp{Round: 1}})
	expect(s, rulePeers, "reads answered without a reply to a later heartbeat", 0, len(s.Output().Reads))
}

func TestANewLeaderNamesItsRules(t *testing.T) {
	s := start(t, 3, servers.InTerm(1))
	s.wins()
	s.ExpectFired(paper.RuleCandidates2, paper.RuleLeaders1)
}
