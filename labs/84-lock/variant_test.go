package lock

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"insideetcd/ch08-client/clientv3/concurrency"
	"insideetcd/labs/seeds"
)

// The numbers of the variant, see README.md. An assignment replaces the zeros.
var retries = 0
var pauseMillis = 0

func TestTryLockTriesAgain(t *testing.T) {
	times := []time.Duration{0}
	for n := 1; n <= retries; n++ {
		times = append(times, times[n-1]+time.Duration(n*pauseMillis)*time.Millisecond)
	}
	seeds.Drawn(func(rnd *rand.Rand) {
		serve(t, func(s *server, a, b, c *user) {
			a.lock()
			b.tryLock()
			b.expect(ruleRetry, concurrency.ErrLocked, 0)
			expect(s, ruleRetry, "times of the requests", times, s.requests)

			failed := rnd.IntN(retries + 1)
			s.faults = append(slices.Repeat([]fault{answered}, failed), func(_ context.Context, execute func() error) error {
				s.Tell("attempt %d is about to arrive", failed+1)
				s.delete("jobs/a")
				return execute()
			})
			b.tryLock()
			b.expect(ruleRetry, ok, 4)
			expect(s, ruleRetry, "times of the requests", times[:failed+1], s.requests)

			c.call("TryLock with a timeout of 1 ms", func(ctx context.Context) error {
				ctx, cancel := context.WithTimeout(ctx, time.Millisecond)
				defer cancel()
				return c.TryLock(ctx)
			})
			c.expect(ruleRetry, concurrency.ErrLocked, 0)
			s.inject("the next request is refused", refused)
			c.tryLock()
			c.expect(ruleRetry, errRefused, 0)
		})
	})
}
