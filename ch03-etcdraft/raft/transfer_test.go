package raft

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// A transfer to a member that cannot take over is canceled by a transfer to the leader itself, even if
// that is requested through a follower. The leader then accepts proposals again immediately.
func TestATransferToTheLeaderCancelsTheCurrentOne(t *testing.T) {
	for _, asked := range []uint64{1, 2} {
		c := newTestCluster(t, 3)
		c.elect(1)
		c.isolated[3] = true
		c.propose(1, "a")
		c.settle()
		c.node(1).TransferLeader(3)
		require.ErrorIs(t, c.node(1).Propose([]byte("b")), ErrProposalDropped)
		c.node(asked).TransferLeader(1)
		c.settle()
		require.Equal(t, None, c.node(1).BasicStatus().LeadTransferee,
			"the transfer should be canceled by a request to member %d", asked)
		c.propose(1, "b")
		c.settle()
		c.requireApplied(2, "a", "b")
	}
}
