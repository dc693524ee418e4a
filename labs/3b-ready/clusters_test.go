package ready

import (
	"testing"

	"insideetcd/ch02-raft/sim"
	"insideetcd/ch03-etcdraft/sim/raftengine"
	"insideetcd/labs/internal/clusters"
	"insideetcd/labs/internal/seeds"
)

// TestClusters is the checkpoint: whole clusters, with faults, small windows and changes of members, in
// virtual time.
func TestClusters(t *testing.T) {
	engine := raftengine.Engine{Tune: raftengine.DrawLimits}
	seeds.Each(20, 8, func(seed uint64, tried int) {
		clusters.Play(t, engine, sim.DrawFor(engine, 3+int(seed%3), seed), tried, "3.2")
	})
	// No seed counts without the central rule of the lab, which a random run may miss.
	TestANewTermOrVoteMakesEverythingWait(t)
	TestPromisesWaitForTheSave(t)
}
