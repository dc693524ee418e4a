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
			expect(s, ruleWin, lang.Text{EN: "leader", ZH: "它認定的Leader"}, 1, s.Status().Leader)
		})
	}
}

// The candidate needs three of five votes. Neither a repeated vote from server 4 nor a refusal brings it closer. The
// call vote(from, granted) delivers a reply to the candidate.
func TestEachServerCountsOnce(t *testing.T) {
	s := start(t, 5)
	s.Receive(2, 1, &paper.AppendEntries{})
	s.campaigns(1)
	for range 3 {
		s.vote(4, true)
		expect(s, ruleOnce, labelRole, paper.Candidate, s.Status().Role)
	}

	s.vote(3, false)
	s.vote(5, false)
	expect(s, ruleOnce, labelRole, paper.Candidate, s.Status().Role)

	s.vote(2, true)
	expect(s, ruleOnce, lang.Text{EN: "role with the votes of 1, 4 and 2", ZH: "得到節點1、4、2的票之後的角色"},
		paper.Leader, s.Status().Role)
}

// The server has two entries of term 1, and wins term 2. As the new leader, it appends an empty entry and sends it
// to both followers. It assumes that their logs end where its own log ended before the election, but does not count
// any of their entries as matching yet.
func TestTheFirstEntryOfALeaderIsEmpty(t *testing.T) {
	s := start(t, 3, servers.WithLog(1, 1))
	s.campaigns(1)
	s.vote(3, true)
	out := s.Output()

	st := s.Status()
	last := fmt.Sprintf("%d/t%d", st.LastIndex, st.LastTerm)
	expect(s, ruleLeader, lang.Text{EN: "last entry index/term", ZH: "最後一個條目"}, "3/t2", last)

	e, _ := s.EntryAt(3)
	command := "none"
	if e.Command != nil {
		command = fmt.Sprintf("%q", e.Command)
	}
	expect(s, ruleLeader, lang.Text{EN: "its command", ZH: "這個條目的內容（none表示空）"}, "none", command)

	heartbeats, _ := servers.Sent(out, paper.KindAppendEntries)
	expect(s, ruleLeader, lang.Text{EN: "AppendEntries to", ZH: "AppendEntries的接收方"},
		[]uint64{2, 3}, servers.Receivers(heartbeats))

	s.EachPeer(func(id, next, match uint64) {
		expect(s, rulePeers, explain.Sprintf(lang.Text{EN: "matchIndex of %d", ZH: "節點%d的matchIndex"}, id), 0, match)
	})

	for _, m := range heartbeats {
		a := m.Body.(*paper.AppendEntries)
		expect(s, rulePeers, lang.Text{
			EN: "previous entry in the first AppendEntries",
			ZH: "第一個AppendEntries中的PrevLogIndex和PrevLogTerm",
		}, "2/t1", fmt.Sprintf("%d/t%d", a.PrevLogIndex, a.PrevLogTerm))
	}
}

// wins makes the follower win the election for the next term. The cluster must have three servers.
func (s *server) wins() {
	s.T.Helper()
	s.campaigns(s.Status().Term)
	s.vote(3, true)
}

// acknowledge waits for the next heartbeat and has server 3 reply that its log matches up to index match.
// It returns the number of reads that the leader answers in the meantime.
func (s *server) acknowledge(match uint64) (reads int) {
	s.T.Helper()
	s.Ticks(s.HeartbeatTicks)
	out := s.Output()
	heartbeats, _ := servers.Sent(out, paper.KindAppendEntries)
	expect(s, ruleLeader, lang.Text{EN: "AppendEntries are sent", ZH: "是否發出了AppendEntries"}, true, len(heartbeats) > 0)
	stamp := heartbeats[len(heartbeats)-1].Body.(*paper.AppendEntries).Stamp
	s.Receive(3, s.Status().Term, &paper.AppendEntriesReply{Success: true, MatchIndex: match, Stamp: stamp})
	return len(out.Reads) + len(s.Output().Reads)
}

// read starts a linearizable read.
func (s *server) read() {
	s.T.Helper()
	s.Tell(lang.Text{EN: "a client asks for a linearizable read", ZH: "客戶端發起一個線性一致讀"})
	require.NoError(s.T, s.Read(1))
}

// With CheckQuorum, a leader steps down if it does not hear from a majority for an election timeout. The ticks that
// passed before the election must not count toward that timeout. The constant "shortest" is the minimum election
// timeout, in ticks.
func TestANewLeaderDoesNotStepDownEarly(t *testing.T) {
	s := start(t, 3, servers.InTerm(1), withCheckQuorum)
	s.Ticks(shortest)
	s.wins()
	s.Ticks(shortest - 1)
	expect(s, ruleHeard, labelRole, paper.Leader, s.Status().Role)
}

// A new leader must not answer a read until its empty entry, here entry 3, is committed. The call s.acknowledge(i)
// makes a follower acknowledge the log up to i, and returns the number of reads that the leader then answers.
func TestAReadWaitsForTheEmptyEntry(t *testing.T) {
	s := start(t, 3, servers.WithLog(1, 1))
	s.Receive(2, 1, &paper.AppendEntries{PrevLogIndex: 2, PrevLogTerm: 1, LeaderCommit: 2})
	s.wins()
	s.read()
	expect(s, ruleTermStart, lang.Text{EN: "reads answered before entry 3 is committed", ZH: "條目3提交之前，得到結果的讀請求數"},
		0, s.acknowledge(2))
	expect(s, ruleTermStart, lang.Text{EN: "reads answered after entry 3 is committed", ZH: "條目3提交之後，得到結果的讀請求數"},
		1, s.acknowledge(3))
}

// The server leads term 2, steps down, and then leads term 4. What the followers acknowledged in term 2 must
// count neither toward their matchIndex nor toward confirming a read.
func TestASecondLeadershipResetsThePeers(t *testing.T) {
	s := start(t, 3, servers.InTerm(1))
	s.wins()
	s.acknowledge(1)

	s.Receive(2, 3, &paper.AppendEntries{})
	s.wins()
	s.Output()
	s.EachPeer(func(id, _, match uint64) {
		expect(s, rulePeers, explain.Sprintf(lang.Text{EN: "matchIndex of %d", ZH: "節點%d的matchIndex"}, id), 0, match)
	})

	s.read()
	// This reply commits the new empty entry, but it responds to a heartbeat from before the read.
	s.Receive(2, 4, &paper.AppendEntriesReply{Success: true, MatchIndex: 2, Stamp: paper.Stamp{Round: 1}})
	expect(s, rulePeers, lang.Text{
		EN: "reads answered without a reply to a later heartbeat",
		ZH: "新一輪心跳還沒有回應時，得到結果的讀請求數",
	}, 0, len(s.Output().Reads))
}
