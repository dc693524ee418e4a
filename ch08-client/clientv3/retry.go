package clientv3

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/ch08-client/v3rpc/stub"
)

const (
	maxAttempts = 100                    // of one read
	firstPause  = 25 * time.Millisecond  // after each endpoint was tried once
	longPause   = 500 * time.Millisecond // limit of the pauses, which double
	jitter      = 0.1                    // the part by which a pause varies
)

// repeatable marks a call that changes nothing, so that it may be sent twice. It is a call option
// without effect in gRPC.
type repeatable struct{ grpc.EmptyCallOption }

func isRepeatable(options []grpc.CallOption) bool {
	for _, o := range options {
		if _, ok := o.(repeatable); ok {
			return true
		}
	}
	return false
}

// retryUnary retries reads that failed because a member was not available. It retries a write only if
// the write certainly had no effect: once if its token was too old, and at the other endpoints if a
// learner rejected it. The balancer picks the next member for each attempt.
func (c *Client) retryUnary(
	ctx context.Context, method string, req, reply any,
	conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption,
) error {
	signedIn := false
	for attempt := 0; ; attempt++ {
		err := invoke(ctx, method, req, reply, conn, options...)
		if err == nil {
			return nil
		}
		c.cfg.Logger.Warn("retrying of unary invoker failed", "target", conn.CanonicalTarget(), "attempt", attempt, "error", err.Error())
		if c.cfg.DisableRetry || ctx.Err() != nil {
			return err
		}
		if !signedIn && method != stub.Auth_Authenticate_FullMethodName && c.renewToken(ctx, err) {
			signedIn = true
			continue
		}
		mayRetry := isRepeatable(options) && status.Code(err) == codes.Unavailable || c.canAvoidLearner(err)
		if !mayRetry || uint(attempt+1) >= c.cfg.MaxUnaryRetries {
			return err
		}
		if !c.pause(ctx, attempt) {
			return err
		}
	}
}

// canAvoidLearner reports whether a learner rejected the call and there is another endpoint to try.
func (c *Client) canAvoidLearner(err error) bool {
	return isFromLearner(err) && len(c.endpoints.get()) > 1
}

// pause waits before the next attempt, unless there is an endpoint that was not tried yet. It returns
// false when the context ended first.
func (c *Client) pause(ctx context.Context, attempt int) bool {
	endpoints := max(1, len(c.endpoints.get()))
	if (attempt+1)%endpoints != 0 {
		return true
	}
	round := (attempt + 1) / endpoints
	return sleep(ctx, pauseBefore(round, c.cfg.BackoffWaitBetween, c.cfg.BackoffJitterFraction))
}

// backoffFor returns the pause before attempt round+1 to open a stream.
func backoffFor(round int) time.Duration { return pauseBefore(round+1, firstPause, jitter) }

// pauseBefore returns the pause before a round, which is 1 or more. Pauses double from the first on,
// and vary by spread, so that clients that failed together do not retry together.
func pauseBefore(round int, first time.Duration, spread float64) time.Duration {
	d := max(first, min(longPause, first<<min(round-1, 10)))
	return d + time.Duration((rand.Float64()*2-1)*spread*float64(d))
}

func sleep(ctx context.Context, d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// isNoLeader reports the failure that WithRequireLeader asks for.
func isNoLeader(err error) bool { return errors.Is(rpctypes.Error(err), rpctypes.ErrNoLeader) }

// isFromLearner reports whether a learner rejected the call. It goes by the message, because the status
// code is Unavailable up to etcd 3.5 and FailedPrecondition since 3.6.
func isFromLearner(err error) bool {
	return errors.Is(rpctypes.Error(err), rpctypes.ErrNotSupportedForLearner)
}
