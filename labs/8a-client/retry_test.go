package client

import (
	"testing"
	"time"

	"google.golang.org/grpc/codes"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/labs/internal/explain"
)

var callsLabel = lang.Text{EN: "calls and final result", ZH: "發出的請求和最終結果"}

// A read that fails with Unavailable is retried after a pause of about 25 ms. A read that fails with InvalidArgument
// or ResourceExhausted is not retried.
func TestAReadIsRetried(t *testing.T) {
	serve(t, clientv3.Config{}, func(s *server) {
		start := time.Now()
		calls := s.call("Range", failing(codes.Unavailable, 2)...)
		explain.Expect(s, ruleRead, callsLabel, "[Range Range Range] ok", calls)

		label := lang.Text{EN: "both pauses, without their jitter", ZH: "兩次等待的總時間（不計隨機抖動）"}
		paused := time.Since(start).Round(25 * time.Millisecond)
		explain.Expect(s, ruleRead, label, 50*time.Millisecond, paused)

		calls = s.call("Range", failing(codes.InvalidArgument, 1)...)
		explain.Expect(s, ruleRead, callsLabel, "[Range] error", calls)

		calls = s.call("Range", failing(codes.ResourceExhausted, 1)...)
		explain.Expect(s, ruleRead, callsLabel, "[Range] error", calls)
	})
}

// A write is not retried, because it may already have been executed. The exception is a write that a learner
// has rejected.
func TestAWriteIsSentOnce(t *testing.T) {
	serve(t, clientv3.Config{}, func(s *server) {
		explain.Expect(s, ruleWrite, callsLabel, "[Put] ok", s.call("Put"))
		explain.Expect(s, ruleWrite, callsLabel, "[Put] error", s.call("Put", failing(codes.Unavailable, 1)...))
	})

	serve(t, clientv3.Config{Endpoints: []string{"http://learner.invalid:2379"}}, func(s *server) {
		s.Tell(lang.Text{
			EN: "one of two endpoints is a learner, which rejects the write",
			ZH: "客戶端可以連兩個成員，其中一個是Learner，會拒絕寫請求",
		})
		calls := s.call("Put", rpctypes.ErrGRPCNotSupportedForLearner)
		explain.Expect(s, ruleLearner, callsLabel, "[Put Put] ok", calls)
	})
}

// The client stops retrying when it reaches its configured limit, or when the call's context times out, which takes
// one minute here. The server is set to fail five attempts. Each expected result lists the attempts that reach the
// server, and how the call ends.
func TestRetriesAreLimited(t *testing.T) {
	for _, c := range []struct {
		given lang.Text
		cfg   clientv3.Config
		want  string
	}{
		{
			given: lang.Text{EN: "MaxUnaryRetries is 3", ZH: "MaxUnaryRetries是3"},
			cfg:   clientv3.Config{MaxUnaryRetries: 3},
			want:  "[Range Range Range] error",
		},
		{
			given: lang.Text{EN: "DisableRetry is set", ZH: "DisableRetry為true"},
			cfg:   clientv3.Config{DisableRetry: true},
			want:  "[Range] error",
		},
		{
			given: lang.Text{EN: "the context ends during the first pause", ZH: "context在第一次等待期間結束"},
			cfg:   clientv3.Config{BackoffWaitBetween: time.Hour},
			want:  "[Range] error",
		},
	} {
		serve(t, c.cfg, func(s *server) {
			s.Tell(c.given)
			explain.Expect(s, ruleLimit, callsLabel, c.want, s.call("Range", failing(codes.Unavailable, 5)...))
		})
	}

	serve(t, clientv3.Config{Endpoints: []string{"http://other.invalid:2379"}}, func(s *server) {
		s.Tell(lang.Text{
			EN: "the context ends during the first attempt; there is a second endpoint, so c.pause returns true immediately",
			ZH: "context在第一次嘗試期間結束；因為還有一個成員沒試過，c.pause不會等待，直接傳回true",
		})
		s.delay = 2 * time.Minute
		explain.Expect(s, ruleLimit, callsLabel, "[Range] error", s.call("Range", failing(codes.Unavailable, 5)...))
	})
}

// If the server rejects the token, the client authenticates and repeats the call, even if it is a write. The server
// responds to successive requests, including Authenticate, with the errors that s.call is given. A nil error means
// success.
func TestATokenIsRenewed(t *testing.T) {
	serve(t, clientv3.Config{Username: "ada", Password: "secret"}, func(s *server) {
		old := rpctypes.ErrGRPCInvalidAuthToken
		explain.Expect(s, ruleToken, callsLabel, "[Put Authenticate Put] ok", s.call("Put", old))
		calls := s.call("Put", old, nil, old)
		explain.Expect(s, ruleToken, callsLabel, "[Put Authenticate Put Authenticate Put] ok", calls)
		explain.Expect(s, ruleToken, callsLabel, "[Put Authenticate] error", s.call("Put", old, old))
	})

	// An attempt whose token is rejected counts toward MaxUnaryRetries.
	serve(t, clientv3.Config{Username: "ada", Password: "secret", MaxUnaryRetries: 3}, func(s *server) {
		s.Tell(lang.Text{EN: "MaxUnaryRetries is 3", ZH: "MaxUnaryRetries是3"})
		failures := append([]error{rpctypes.ErrGRPCInvalidAuthToken, nil}, failing(codes.Unavailable, 5)...)
		calls := s.call("Range", failures...)
		explain.Expect(s, ruleCounted, callsLabel, "[Range Authenticate Range Range] error", calls)

		old := rpctypes.ErrGRPCInvalidAuthToken
		calls = s.call("Put", old, nil, old, nil, old)
		explain.Expect(s, ruleCounted, callsLabel, "[Put Authenticate Put Authenticate Put] error", calls)
	})
}
