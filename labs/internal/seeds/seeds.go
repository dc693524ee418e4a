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

// firstSeed is set during grading, or to reproduce a run. Zero selects the default seeds, which are the
// same for all students.
var firstSeed = flag.Uint64("lab.seed", 0, "start at this seed instead of using the public seeds")

// short is the maximum number of default seeds to try in -short mode.
const short = 4

// Each calls play once for each seed. By default, the seeds are in the range [1, public], or fewer in
// -short mode. With the flag -lab.seed=S, they are in the range [S, S+chosen). The second argument to
// play is the number of seeds tried so far, including the current one.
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

// Replay names a seed in a failure message. It gives no command, because check prints its own, which repeats the
// run by using the same seeds.
func Replay(seed uint64) string { return fmt.Sprintf("seed %d", seed) }

// Own returns the seed that generates the execution trace for a student's questions. It is the value of
// the -lab.seed flag, or 1 if the flag is not set.
func Own() uint64 { return max(1, *firstSeed) }

// Trace returns a random number generator that is seeded with the result of [Own]. Each lab passes a
// different stream number, so that the same seed leads to unrelated choices in different labs.
func Trace(stream uint64) *rand.Rand { return rand.New(rand.NewPCG(Own(), stream)) }
