package paper

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// While its disk is busy, the leader continues to send entries and to commit those that its followers have
// saved. Everything that it needs to save in the meantime is combined into one disk write. The log has 21
// entries: the leader's empty entry and 20 commands.
func TestASlowDiskBatchesWrites(t *testing.T) {
	c := newCluster(t, 3)
	s := c.Elect(1)
	c.slow[1] = true
	c.Fill(1, 1, 20)
	// Only the empty entry is on the leader's disk so far.
	require.Len(t, c.disks[1].Entries, 1, "the first of 20 is being written")
	require.EqualValues(t, 21, s.commitIndex, "both followers have all 20 on disk")
	c.Tick(3)
	require.EqualValues(t, 21, c.servers[2].commitIndex)
	c.Flush(1)
	c.Deliver()
	require.Len(t, c.writing[1][0].Save.Entries, 19, "the other 19 are one write")
	c.Flush(1)
	c.Deliver()
	require.Len(t, c.applied[1], 20)
}

// A server whose disk is stalled must not keep starting new terms. Otherwise all its queued vote requests would
// be sent once the disk works again, each with a higher term than the last.
func TestAServerWithABusyDiskDoesNotCampaign(t *testing.T) {
	c := newCluster(t, 3)
	c.slow[3] = true
	c.TickOnly(3, 200)
	require.Equal(t, Candidate, c.servers[3].role)
	require.EqualValues(t, 1, c.servers[3].currentTerm, "its first campaign waits for the disk")
	c.Flush(3)
	c.Deliver()
	require.Equal(t, Leader, c.servers[3].role)
}

// Server 2 has a slow disk, whose writes finish only when the test calls Flush. It must not apply "a" or "b"
// before it has saved them, even though they are committed. The first Flush saves "a", and the second saves "b".
func TestACommandIsNotAppliedBeforeItIsOnDisk(t *testing.T) {
	c := newCluster(t, 3)
	c.Elect(1)
	c.slow[2] = true
	c.Propose(1, "a")
	c.Propose(1, "b")
	c.Tick(2)
	require.Empty(t, c.applied[2], "\"a\" is committed, and being written here (Save, then Committed)")
	require.Zero(t, c.disks[2].Applied)
	c.Flush(2)
	c.Deliver()
	c.Flush(2)
	c.Tick(2)
	require.Equal(t, []string{"a", "b"}, c.applied[2])
}
