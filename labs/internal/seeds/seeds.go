// Package seeds selects the random seeds for the tests of a lab. All learners have the same seeds, so they can
// talk about the same run. Grading uses others, which no learner has seen.
package seeds

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"
)

// firstSeed is set when grading, or to repeat a run. 0 stands for the seeds that all learners have.
var firstSeed = flag.Uint64("lab.seed", 0, "start at this seed instead of using the public seeds")

// short is how many seeds are tried with -short.
const short = 4

// Each calls play with the seeds from 1 to open, or with -lab.seed=S with own seeds from S on. tried counts
// the calls.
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

// Drawn calls play with the random sources of a few seeds.
func Drawn(play func(rnd *rand.Rand)) {
	Each(short, short, func(seed uint64, _ int) { play(rand.New(rand.NewPCG(seed, 0))) })
}

// Replay names a seed, and the flag with which go test begins with it. A check needs none: its seeds are fixed.
func Replay(seed uint64) string {
	return fmt.Sprintf("seed %d (go test -lab.seed=%[1]d)", seed)
}

// Own returns the seed of a trace.
func Own() uint64 { return max(1, *firstSeed) }

// Trace returns the random source of a trace. Each lab has another stream.
func Trace(stream uint64) *rand.Rand { return rand.New(rand.NewPCG(Own(), stream)) }
