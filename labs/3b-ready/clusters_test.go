package ready

import (
	"testing"

	"insideetcd/ch02-raft/sim"
	"insideetcd/ch03-etcdraft/sim/raftengine"
	"insideetcd/labs/internal/clusters"
	"insideetcd/labs/internal/seeds"
)

// TestClusters is the lab's checkpoint. It runs whole clusters in virtual time, with faults, small windows and
// membership changes.
func TestClusters(t *testing.T) {
	engine := raftengine.Engine{Tune: raftengine.DrawLimits}
	seeds.Each(20, 8, func(seed uint64, tried int) {
		clusters.Play(t, engine, sim.DrawFor(engine, 3+int(seed%3), seed), tried, "3.2")
	})

	// Random runs may miss a bug that loses data or breaks a central rule, so also test for those directly.
	TestAReadyIsSavedInOrder(t)
	TestAnErrorEndsTheSave(t)
	TestANewTermOrVoteMakesEverythingWait(t)
	TestVotesAndAcksWaitForTheSave(t)
	TestALeaderSendsWhileItWrites(t)
	TestOnlyStoredEntriesAreAppliedEarly(t)
	TestTheWindowSlides(t)
	TestAChangeWaitsUntilTheLastOneIsApplied(t)
	TestTwoChangesInOneProposal(t)
	TestAnImpossibleChangeIsRefused(t)
}
