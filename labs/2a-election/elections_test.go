package election

import (
	"testing"

	"insideetcd/ch02-raft/sim"
	"insideetcd/ch02-raft/sim/paperengine"
	"insideetcd/labs/internal/clusters"
	"insideetcd/labs/internal/seeds"
)

// The checkpoint: whole clusters, with everything that can go wrong, in virtual time.

// TestElections runs clusters of a seed's own size, with its own timeouts and faults, and
// lets the simulator look at its invariants after every event.
func TestElections(t *testing.T) {
	seeds.Each(40, 12, func(seed uint64, tried int) {
		c := clusters.Plain(sim.Draw("paper", 3+int(seed%5), seed))
		clusters.Play(t, paperengine.Engine{}, c, tried, "2.1")
	})
	// No seed counts without the central rule of the lab, which a random run may miss.
	TestOneVotePerTerm(t)
	TestOnlyAnUpToDateLogGetsTheVote(t)
}
