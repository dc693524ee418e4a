package verify

import (
	"context"
	"fmt"
	"time"

	"insideetcd/labs/overlay"
	"insideetcd/labs/runner"
	"insideetcd/labs/texts"
)

// repetitions runs all tests of the lab many times, each time in another order.
func (v Verifier) repetitions(ctx context.Context) (string, error) {
	times, limit := 2, 2*time.Minute
	if v.Effort == Everything {
		times, limit = 50, time.Hour // in each of four ways: 200 in all
	}
	runs := 0
	for _, race := range []bool{false, true} {
		if race && v.Effort != Everything {
			continue // it would have to build everything again
		}
		binary, err := runner.Build(ctx, overlay.New(v.Root), v.Lab.Folder, runner.Options{Race: race})
		if err != nil {
			return "", refusal(err)
		}
		defer binary.Close()
		if binary.RealTime() && v.Effort != Everything {
			times = 1
		}
		for _, threads := range []int{1, 8} {
			status, output, err := binary.Repeat(ctx, times, threads, limit)
			if err != nil {
				return "", err
			}
			if status != runner.Passed {
				return "", fmt.Errorf("%d times on %d threads, race detector %t: %s\n%s", times, threads, race, status, output)
			}
			runs += times
		}
	}
	return v.say(texts.Runs, runs, v.Effort == Everything), nil
}
