package paper

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// A server that was cut off rejoins the cluster. Without PreVote, its term has grown, so it deposes the leader.
// With PreVote, server 1 must remain the leader of term 1 (book §2.5.3).
func TestPreVoteKeepsARejoiningServerFromDisrupting(t *testing.T) {
	for _, preVote := range []bool{false, true} {
		c := newCluster(t, 3, func(cfg *Config) { cfg.PreVote = preVote })
		c.Elect(1)
		c.Isolate(3)
		c.Tick(100)
		if preVote {
			require.EqualValues(t, 1, c.servers[3].currentTerm,
				"it asks first, and gets no answer: the term stays (PreVote, dissertation §9.6)")
		} else {
			require.Greater(t, c.servers[3].currentTerm, uint64(3), "it campaigns again and again")
		}
		c.Heal()
		c.Tick(60)
		require.Equal(t, preVote, c.servers[1].currentTerm == 1 && c.OneLeader() == 1,
			"PreVote is %v, and only PreVote keeps the leader undisturbed (dissertation §9.6)", preVote)
	}
}

// Server 2 grants a pre-vote only if it has not heard from a leader for an election timeout (10 ticks) and
// the candidate's log is up to date. Granting one changes neither its term nor its disk. An empty
// PreVoteReply is a refusal.
func TestWhenAPreVoteIsGranted(t *testing.T) {
	ask := Message{From: 3, To: 2, Term: 1, Body: &PreVote{LastLogIndex: 2, LastLogTerm: 1}}
	c := newCluster(t, 3, withPreVote)
	c.Elect(1)
	c.Propose(1, "a")
	state := *c.disks[2]
	require.Equal(t, &PreVoteReply{}, c.Ask(ask), "it hears a leader (PreVote, dissertation §9.6)")
	c.Crash(1)
	c.servers[2].sinceLeader = 10
	require.Equal(t, &PreVoteReply{VoteGranted: true}, c.Ask(ask))
	short := Message{From: 3, To: 2, Term: 1, Body: &PreVote{LastLogIndex: 1, LastLogTerm: 1}}
	require.Equal(t, &PreVoteReply{}, c.Ask(short), "the candidate's log is shorter (PreVote, §5.4.1)")
	ask.Term = 50
	require.Equal(t, &PreVoteReply{VoteGranted: true}, c.Ask(ask), "a pre-vote with a higher term is granted too")
	require.EqualValues(t, 1, c.servers[2].currentTerm, "a pre-vote changes no term (PreVote, dissertation §9.6)")
	require.Equal(t, state, *c.disks[2], "a pre-vote changes nothing on disk")
}

// Servers 1 and 2 have logs that end in term 5, and the log of server 3 is empty. Server 3 must learn the
// term from their refusals of its pre-vote, and must not become the leader.
func TestAPreCandidateThatIsBehindLearnsTheTerm(t *testing.T) {
	c := newCluster(t, 3, withPreVote)
	c.Logs(1, 1, 5)
	c.Logs(2, 1, 5)
	c.Campaign(3)
	require.EqualValues(t, 5, c.servers[3].currentTerm)
	c.Tick(60)
	require.NotEqual(t, uint64(3), c.OneLeader())
}

// With each combination of options, the cluster must elect a leader and replace it after a crash. The old
// leader must then catch up when it restarts.
func TestPreVoteElectsWithEveryFlag(t *testing.T) {
	for _, change := range [][]func(*Config){
		{withPreVote}, {withCheckQuorum}, {withPreVote, withCheckQuorum}, {withPreVote, withLease},
	} {
		c := newCluster(t, 5, change...)
		c.Tick(60)
		leader := c.OneLeader()
		c.Propose(leader, "a")
		c.Crash(leader)
		c.Tick(80)
		next := c.OneLeader()
		c.Propose(next, "b")
		c.Start(leader)
		c.Tick(10)
		require.Equal(t, []string{"a", "b"}, c.applied[leader])
	}
}

// With both PreVote and CheckQuorum, server 3 risks being locked out forever. It refuses the leader because its
// own term is higher, while the leader's followers ignore its requests for votes. The leader must prevent that
// by adopting the higher term from the refusal.
func TestAServerWithAHigherTermRejoins(t *testing.T) {
	c := newCluster(t, 3, withPreVote, withCheckQuorum)
	c.Elect(1)
	c.Isolate(3)
	c.servers[3].startElection(false) // as if it had won the pre-vote just before it was cut off
	c.Tick(4)
	require.EqualValues(t, 2, c.servers[3].currentTerm)
	c.Heal()
	c.Tick(60)
	leader := c.OneLeader()
	c.Propose(leader, "a")
	c.Tick(2)
	require.Equal(t, []string{"a"}, c.applied[3],
		"the leader learns the term from the refusal, and after a new election all servers are in the new term")
}

// The leader can reach only one of its four followers. With CheckQuorum, it steps down after an election
// timeout and refuses proposals. Without CheckQuorum, it remains the leader and accepts them.
func TestALeaderWithoutMajorityStepsDown(t *testing.T) {
	for _, check := range []bool{false, true} {
		c := newCluster(t, 5, func(cfg *Config) { cfg.CheckQuorum = check })
		s := c.Elect(1)
		c.Isolate(3, 4, 5)
		c.Tick(12)
		require.Equal(t, check, s.role != Leader, "with CheckQuorum %v (dissertation §6.2)", check)
		require.Equal(t, check, c.servers[1].Propose([]byte("x")) != nil,
			"clients get an error, and need not wait for a timeout")
	}
}

func TestCheckQuorumKeepsALeaderThatHasAMajority(t *testing.T) {
	c := newCluster(t, 5, withCheckQuorum)
	c.Elect(1)
	c.Isolate(4, 5)
	c.Tick(100)
	require.EqualValues(t, 1, c.OneLeader())
	require.EqualValues(t, 1, c.servers[1].currentTerm)
}
