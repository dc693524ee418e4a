package replication

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/paper"

	"github.com/stretchr/testify/require"
)

// Task 2B.1: deciding when an entry is committed.

// The leader's empty entry is committed as soon as a majority has it, and no earlier. The arguments of Acknowledge
// are the follower, the last index that it has, and the round of heartbeats.
func TestAMajorityCommits(t *testing.T) {
	for n := 1; n <= 7; n++ {
		s := leader(t, n)
		for id := 2; id <= n/2+1; id++ {
			s.expectCommit(ruleMajority, 0)
			s.Acknowledge(uint64(id), 1, 1)
		}
		s.expectCommit(ruleMajority, 1)
	}

	// The leader and server 2 have entry 3, and server 4 has entry 2. The highest index on three servers is 2.
	s := leader(t, 5)
	s.Write()
	s.Write()
	s.Acknowledge(2, 3, 1)
	s.Acknowledge(4, 2, 1)
	s.expectCommit(ruleMajority, 2)

	// The commit index keeps advancing, by as many entries as the majority has saved.
	s.Write()
	s.Acknowledge(2, 4, 1)
	s.Acknowledge(5, 4, 1)
	s.expectCommit(ruleMajority, 4)
}

// Server 2 acknowledges the leader's empty entry, which is entry 1. That makes a majority of the three servers only
// once the leader has saved the entry too.
func TestTheLeaderCountsOnlyWhatItHasSaved(t *testing.T) {
	s := start(t, 3)
	s.Lead()
	s.Tell(lang.Text{EN: "its own disk is slow", ZH: "它自己的磁碟很慢，空條目還沒有落盤"})
	s.Acknowledge(2, 1, 1)
	s.expectCommit(ruleMajority, 0)

	s.save()
	s.expectCommit(ruleMajority, 1)

	// The same is true of later entries. However, two followers are a majority even without the leader.
	s.Tell(lang.Text{
		EN: "a client writes: the leader sends entry 2 and begins to save it, but its disk is slow",
		ZH: "客戶端發起寫入：Leader發出條目2，並開始寫磁碟，但還沒有落盤",
	})
	require.NoError(t, s.Propose([]byte("x")))
	s.Take()
	s.Acknowledge(2, 2, 1)
	s.expectCommit(ruleMajority, 1)
	s.Acknowledge(3, 2, 1)
	s.expectCommit(ruleMajority, 2)
}

// TestFigure8 replays Figure 8 of the Raft paper. An entry from an earlier term reaches a majority, but the leader
// must not commit it until an entry from its own term has reached a majority too. Server 1 of five starts with the
// entries 1/t1 and 2/t2, wins term 4, and appends its empty entry at index 3. The arguments of Acknowledge are the
// follower, the last index that it has, and the round of heartbeats.
func TestFigure8(t *testing.T) {
	s := start(t, 5, 1, 2)
	s.Tell(lang.Text{
		EN: "server 5 has led term 3, and has an entry 2/t3 that no other server has",
		ZH: "節點5當過任期3的Leader，留下了別的節點都沒有的條目2/t3",
	})
	s.Receive(5, 3, &paper.RequestVote{LastLogIndex: 1, LastLogTerm: 1})
	s.Lead()
	s.save()

	s.Acknowledge(2, 2, 1)
	s.Acknowledge(3, 2, 1)
	s.Tell(lang.Text{
		EN: "2/t2 is on a majority, but server 5 can still win the votes of 2, 3 and 4, and replace it",
		ZH: "2/t2已經複製到多數派，但節點5仍然可能靠節點2、3、4的票當選，然後覆蓋它",
	})
	s.expectCommit(ruleOwnTerm, 0)

	s.Acknowledge(2, 3, 1)
	s.Acknowledge(3, 3, 1)
	s.expectCommit(ruleOwnTerm, 3)

	// The rule has no exceptions. Here entry 2 is from the term just before the leader's, it follows a committed entry
	// of the same term, and all three servers have it.
	s = restart(t, 3, 0, 1, 1, 1)
	s.Lead()
	s.save()
	s.Acknowledge(2, 2, 1)
	s.Acknowledge(3, 2, 1)
	s.expectCommit(ruleOwnTerm, 1)
}

// A read that arrives before the leader's empty entry is committed must be answered when that entry commits, alone or
// together with a later one. Here the empty entry has index 2, and two writes follow it. Server 2 acknowledges it in
// reply to round 2 of the heartbeats, which began after the read.
func TestACommitAnswersWaitingReads(t *testing.T) {
	for _, match := range []uint64{2, 3} {
		s := restart(t, 3, 0, 1, 1)
		s.Lead()
		s.Write()
		s.Write()
		s.Tell(lang.Text{EN: "a client asks for a linearizable read", ZH: "客戶端發起一個線性一致讀"})
		require.NoError(t, s.Read(1))
		s.Ticks(s.HeartbeatTicks)
		s.Acknowledge(2, match, 2)
		expect(s, ruleReads, lang.Text{EN: "reads answered", ZH: "得到結果的讀請求數"}, 1, len(s.Output().Reads))
	}
}
