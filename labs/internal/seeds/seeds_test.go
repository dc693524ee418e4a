package seeds

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// By default, Each(6, 2, ...) plays the seeds 1 to 6. If the flag -lab.seed is set, as it is for grading, Each
// plays two seeds starting at the flag's value, and the trace changes too.
func TestStudentsShareSeedsButGradingUsesOthers(t *testing.T) {
	played := func() (all []uint64) {
		Each(6, 2, func(seed uint64, tried int) {
			require.Equal(t, len(all)+1, tried)
			all = append(all, seed)
		})
		return all
	}
	was := *firstSeed
	defer func() { *firstSeed = was }()
	*firstSeed = 0
	open := []uint64{1, 2, 3, 4, 5, 6}
	if testing.Short() {
		open = open[:short]
	}
	require.Equal(t, open, played())
	first := Trace(1).Uint64()
	*firstSeed = 100
	require.Equal(t, []uint64{100, 101}, played())
	require.NotEqual(t, first, Trace(1).Uint64(), "a different seed gives a different trace")
	require.Equal(t, "seed 101", Replay(101))
}
