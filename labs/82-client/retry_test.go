package client

import (
	"testing"
	"time"

	"google.golang.org/grpc/codes"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/labs/explain"
)

func TestAReadIsRetried(t *testing.T) {
	serve(t, clientv3.Config{}, func(s *server) {
		start := time.Now()
		explain.Expect(s, ruleRead, "calls", "[Range Range Range] ok", s.call("Range", failing(codes.Unavailable, 2)...))
		explain.Expect(s, ruleRead, "both pauses, without their jitter", 75*time.Millisecond, time.Since(start).Round(25*time.Millisecond))
		explain.Expect(s, ruleRead, "calls", "[Range] error", s.call("Range", failing(codes.InvalidArgument, 1)...))
	})
}

func TestAWriteIsSentOnce(t *testing.T) {
	serve(t, clientv3.Config{}, func(s *server) {
		explain.Expect(s, ruleWrite, "calls", "[Put] ok", s.call("Put"))
		explain.Expect(s, ruleWrite, "calls", "[Put] error", s.call("Put", failing(codes.Unavailable, 1)...))
	})
}

func TestRetriesEnd(t *testing.T) {
	for _, c := range []struct {
		given string
		cfg   clientv3.Config
		want  string
	}{
		{"MaxUnaryRetries is 3", clientv3.Config{MaxUnaryRetries: 3}, "[Range Range Range] error"},
		{"DisableRetry is set", clientv3.Config{DisableRetry: true}, "[Range] error"},
		{"the context ends during the first pause", clientv3.Config{BackoffWaitBetween: time.Hour}, "[Range] error"},
	} {
		serve(t, c.cfg, func(s *server) {
			s.Tell("%s", explain.Phrase(c.given))
			explain.Expect(s, ruleLimit, "calls", c.want, s.call("Range", failing(codes.Unavailable, 5)...))
		})
	}
	serve(t, clientv3.Config{Endpoints: []string{"http://other.invalid:2379"}}, func(s *server) {
		s.Tell("the context ends during the first attempt; there is a second endpoint, so c.pause returns true at once")
		s.delay = 2 * time.Minute
		explain.Expect(s, ruleLimit, "calls", "[Range] error", s.call("Range", failing(codes.Unavailable, 5)...))
	})
}

func TestATokenIsRenewedOnce(t *testing.T) {
	serve(t, clientv3.Config{Username: "ada", Password: "secret"}, func(s *server) {
		old := rpctypes.ErrGRPCInvalidAuthToken
		explain.Expect(s, ruleToken, "calls", "[Put Authenticate Put] ok", s.call("Put", old))
		explain.Expect(s, ruleToken, "calls", "[Put Authenticate Put] error", s.call("Put", old, nil, old))
		explain.Expect(s, ruleToken, "calls", "[Put Authenticate] error", s.call("Put", old, old))
	})
	serve(t, clientv3.Config{Username: "ada", Password: "secret", MaxUnaryRetries: 3}, func(s *server) {
		s.Tell("MaxUnaryRetries is 3")
		failures := append([]error{rpctypes.ErrGRPCInvalidAuthToken, nil}, failing(codes.Unavailable, 5)...)
		explain.Expect(s, ruleCounted, "calls", "[Range Authenticate Range Range] error", s.call("Range", failures...))
	})
}
