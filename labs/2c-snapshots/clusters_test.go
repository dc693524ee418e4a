package snapshots

import (
	"testing"

	"insideetcd/ch02-raft/sim"
	"insideetcd/ch02-raft/sim/paperengine"
	"insideetcd/labs/internal/clusters"
	"insideetcd/labs/internal/seeds"
)

// TestSnapshots is the checkpoint: whole clusters with faults, in virtual time. They compact so often that a
// follower soon needs a snapshot.
func TestSnapshots(t *testing.T) {
	seeds.Each(20, 8, func(seed uint64, tried int) {
		c := sim.Draw("paper", 3+int(seed%3), seed)
		c.Rates.CompactEvery = 2 + seed%7
		clusters.Play(t, paperengine.Engine{}, c, tried, "2.4")
	})
	// No seed counts without the central rule of the lab, which a random run may miss.
	TestASnapshotReplacesAShortOrConflictingLog(t)
	TestALogThatHoldsTheSnapshotIsKept(t)
	TestALateSnapshotChangesNothing(t)
}
