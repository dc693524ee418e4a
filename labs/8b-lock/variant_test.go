package lock

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch08-client/clientv3/concurrency"
	"insideetcd/labs/internal/seeds"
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
			expect(s, ruleRetry, lang.Text{EN: "times of the requests", ZH: "各個請求的時間"}, times, s.requests)

			failed := rnd.IntN(retries + 1)
			s.faults = append(slices.Repeat([]fault{answered}, failed), func(_ context.Context, execute func() error) error {
				s.Tell(lang.Text{EN: "attempt %d is about to arrive", ZH: "第%d次嘗試的請求即將送達"}, failed+1)
				s.delete("jobs/a")
				return execute()
			})
			b.tryLock()
			b.expect(ruleRetry, ok, 4)
			expect(s, ruleRetry, lang.Text{EN: "times of the requests", ZH: "各個請求的時間"}, times[:failed+1], s.requests)

			c.call(lang.Text{EN: "TryLock with a timeout of 1 ms", ZH: "TryLock（1毫秒後逾時）"}, func(ctx context.Context) error {
				ctx, cancel := context.WithTimeout(ctx, time.Millisecond)
				defer cancel()
				return c.TryLock(ctx)
			})
			c.expect(ruleRetry, concurrency.ErrLocked, 0)
			s.inject(lang.Text{EN: "the next request is refused", ZH: "下一個請求會被拒絕"}, refused)
			c.tryLock()
			c.expect(ruleRetry, errRefused, 0)
		})
	})
}
