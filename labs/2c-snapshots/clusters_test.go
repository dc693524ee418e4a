package snapshots

import (
	"testing"

	"insideetcd/ch02-raft/sim"
	"insideetcd/ch02-raft/sim/paperengine"
	"insideetcd/labs/internal/clusters"
	"insideetcd/labs/internal/seeds"
)

// TestSnapshots is the lab's checkpoint. It runs whole clusters in virtual time, with faults. The servers
// compact their logs so often that a follower soon needs a snapshot.
func TestSnapshots(t *testing.T) {
	seeds.Each(20, 8, func(seed uint64, tried int) {
		c := sim.Draw("paper", 3+int(seed%3), seed)
		c.Rates.CompactEvery = 2 + seed%7
		// The last argument is the section of the book that a failure message cites.
		clusters.Play(t, paperengine.Engine{}, c, tried, "2.4")
	})

	// Random runs may miss a bug that loses data or breaks a central rule, so also test for those directly.
	TestASnapshotReplacesTheBeginningOfTheLog(t)
	TestOnlyAppliedEntriesAreCompacted(t)
	TestACompactedIndexChangesNothing(t)
	TestAFollowerFarBehindIsSentTheSnapshot(t)
	TestASnapshotReplacesAShortOrConflictingLog(t)
	TestTheLogContinuesAfterTheSnapshot(t)
	TestALogThatHoldsTheSnapshotIsKept(t)
	TestALateSnapshotChangesNothing(t)
	TestEverySnapshotIsAnswered(t)
}
