package extensions

import (
	"testing"

	"insideetcd/ch02-raft/sim"
	"insideetcd/ch02-raft/sim/paperengine"
	"insideetcd/labs/internal/clusters"
	"insideetcd/labs/internal/seeds"
)

// TestExtensions is the checkpoint: whole clusters with PreVote, reads, transfers and faults, in virtual time.
func TestExtensions(t *testing.T) {
	seeds.Each(20, 8, func(seed uint64, tried int) {
		c := sim.Draw("paper", 3+int(seed%3), seed)
		c.Rates.PreVote = true
		clusters.Play(t, paperengine.Engine{}, c, tried, "2.5")
	})
	// No seed counts without the central rule of the lab, which a random run may miss.
	TestAReadNeedsALaterRound(t)
}
