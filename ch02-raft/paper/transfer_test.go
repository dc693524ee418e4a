package paper

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// A transfer needs no ticks, because the chosen server campaigns immediately. Neither PreVote nor the leader's
// lease may keep it from winning term 2.
func TestLeadershipIsTransferred(t *testing.T) {
	for _, change := range []func(*Config){func(*Config) {}, withPreVote, withLease} {
		c := newCluster(t, 3, change)
		s := c.Elect(1)
		c.Propose(1, "a")
		c.Tick(2)
		s.Transfer(3)
		c.Deliver()
		require.EqualValues(t, 3, c.OneLeader(),
			"it needs no timeout, and leases do not prevent it (dissertation §3.10)")
		require.EqualValues(t, 2, c.servers[3].currentTerm)
		c.Propose(3, "b")
		c.Tick(2)
		require.Equal(t, []string{"a", "b"}, c.applied[1])
	}
}

// The leadership is transferred to server 3, which is cut off and lacks 20 entries. Server 1 refuses
// proposals but remains the leader until server 3 has caught up.
func TestTheChosenServerIsBroughtUpToDateFirst(t *testing.T) {
	c := newCluster(t, 3)
	s := c.Elect(1)
	c.Isolate(3)
	c.Fill(1, 1, 20)
	s.Transfer(3)
	require.ErrorIs(t, s.Propose([]byte("x")), ErrTransferring)
	c.Tick(2)
	require.EqualValues(t, 1, c.OneLeader())
	c.Heal()
	c.Tick(4)
	require.EqualValues(t, 3, c.OneLeader())
	require.EqualValues(t, 22, c.servers[3].log.last(), "20 commands and two empty entries (dissertation §3.10)")
}

// Server 3 is cut off, so the transfer cannot finish. The leader refuses proposals for one election timeout,
// which is 10 ticks, and then gives up.
func TestAFailedTransferIsAbandoned(t *testing.T) {
	c := newCluster(t, 3)
	s := c.Elect(1)
	c.Isolate(3)
	s.Transfer(3)
	c.Tick(9)
	require.ErrorIs(t, s.Propose([]byte("x")), ErrTransferring)
	c.Tick(1)
	require.NoError(t, s.Propose([]byte("x")),
		"after an election timeout the leader accepts commands again (dissertation §3.10)")
}

// The test asks the leader to transfer to itself and to an unknown server, and asks a follower to start a
// transfer. Server 1 must remain the leader and keep accepting proposals.
func TestInvalidTransfersAreIgnored(t *testing.T) {
	c := newCluster(t, 3)
	s := c.Elect(1)
	s.Transfer(1)
	s.Transfer(9)
	c.servers[2].Transfer(3)
	c.Deliver()
	require.NoError(t, s.Propose(nil))
	require.EqualValues(t, 1, c.OneLeader())
}
