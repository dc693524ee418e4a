// Package seeds selects the random seeds for a lab's tests. All students get the same public seeds, so
// that they can discuss the same run. Grading passes other seeds, which no student has seen, with the
// -lab.seed flag.
package seeds

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"
)

// firstSeed is set for grading, or to reproduce a run. Zero selects the public seeds.
var firstSeed = flag.Uint64("lab.seed", 0, "start at this seed instead of using the public seeds")

// short is the maximum number of public seeds to try in -short mode.
const short = 4

// Each calls play once for each seed. By default the seeds are 1 through public. With -lab.seed=S,
// they are the chosen consecutive seeds starting at S. The argument tried is the number of seeds so
// far, including the current one.
func Each(public, chosen int, play func(seed uint64, tried int)) {
	first, n := uint64(1), public
	if testing.Short() {
		n = min(public, short)
	}
	if *firstSeed != 0 {
		first, n = *firstSeed, chosen
	}

	for i := range n {
		play(first+uint64(i), i+1)
	}
}

// Drawn calls play a few times, each time with a random number generator for a different seed.
func Drawn(play func(rnd *rand.Rand)) {
	Each(short, short, func(seed uint64, _ int) { play(rand.New(rand.NewPCG(seed, 0))) })
}

// Replay describes a seed for a failure message, including the go test flag that reproduces the run.
// The check command needs no flag, because it always uses the same seeds.
func Replay(seed uint64) string {
	return fmt.Sprintf("seed %d (go test -lab.seed=%[1]d)", seed)
}

// Own returns the seed for a student's own trace: the value of -lab.seed, or 1 if it is not set.
func Own() uint64 { return max(1, *firstSeed) }

// Trace returns the random number generator for a student's own trace. Each lab passes a different
// stream, so that the same seed leads to unrelated choices in different labs.
func Trace(stream uint64) *rand.Rand { return rand.New(rand.NewPCG(Own(), stream)) }
