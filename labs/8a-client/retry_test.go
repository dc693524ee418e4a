package client

import (
	"context"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/labs/internal/explain"
)

var (
	callsLabel  = lang.Text{EN: "calls, and the pauses between them", ZH: "發出的請求，以及其間等待的時間"}
	resultLabel = lang.Text{EN: "result of retryUnary", ZH: "retryUnary的傳回值"}

	errNoLeader = rpctypes.ErrGRPCNoLeader // its code is Unavailable
	errTimeout  = rpctypes.ErrGRPCTimeout  // so is this one's
	errLearner  = rpctypes.ErrGRPCNotSupportedForLearner
	errToken    = rpctypes.ErrGRPCInvalidAuthToken

	// Before etcd 3.6, a learner's error had the code Unavailable.
	errOldLearner = rpctypes.ErrGPRCNotSupportedForLearner
)

// serveTwo is like serve, but the client has two endpoints and a user name.
func serveTwo(t *testing.T, cfg clientv3.Config, test func(*server)) {
	cfg.Endpoints, cfg.Username, cfg.Password = []string{"http://other.invalid:2379"}, "ada", "secret"
	serve(t, cfg, func(s *server) {
		s.Tell(lang.Text{
			EN: "the client has a user name and two endpoints, so c.pause waits only after attempts 1, 3, 5 and so on",
			ZH: "客戶端配置了使用者名稱，可以連兩個成員，所以c.pause只在序號為1、3、5……的嘗試之後才等待",
		})
		test(s)
	})
}

// expectCall makes a call, and checks the client's requests and pauses, as in "[Range 25ms Range]". The call must
// end with the result of its last request.
func (s *server) expectCall(rule, want, method string, failures ...error) {
	s.T.Helper()
	s.call(method, failures...)
	explain.Expect(s, rule, callsLabel, want, s.timeline)
	explain.Expect(s, ruleResult, resultLabel, rpctypes.Error(s.lastError), rpctypes.Error(s.result))
}

// A read that fails with Unavailable is retried after a pause of about 25 ms. A read that fails with any other code
// is not retried.
func TestAReadIsRetried(t *testing.T) {
	serve(t, clientv3.Config{}, func(s *server) {
		s.expectCall(ruleRead, "[Range 25ms Range 25ms Range]", "Range", errNoLeader, errOldLearner)
		s.expectCall(ruleRead, "[Range 25ms Range]", "Range", errTimeout, rpctypes.ErrGRPCCompacted)

		for code := codes.Canceled; code <= codes.Unauthenticated; code++ {
			if code != codes.Unavailable {
				s.expectCall(ruleRead, "[Range]", "Range", failing(code, 1)...)
			}
		}
	})
}

// A write is not retried, because it may already have been executed. The exception is a write that a learner
// has rejected.
func TestAWriteIsSentOnce(t *testing.T) {
	checkUncertainWrites(t)

	serveTwo(t, clientv3.Config{}, func(s *server) {
		s.expectCall(ruleLearner, "[Put Put 25ms Put]", "Put", errLearner, errOldLearner)
		s.expectCall(ruleLearner, "[Range Range]", "Range", errLearner)
	})

	serve(t, clientv3.Config{}, func(s *server) {
		s.Tell(lang.Text{EN: "the client has one endpoint and no user name", ZH: "客戶端只能連一個成員，也沒有配置使用者名稱"})
		s.expectCall(ruleLearner, "[Put]", "Put", errLearner)
		s.expectCall(ruleToken, "[Put]", "Put", errToken)
	})
}

// checkUncertainWrites checks that no write is sent again after an error that leaves its outcome unknown.
func checkUncertainWrites(t *testing.T) {
	for _, method := range []string{"Put", "DeleteRange", "Txn"} {
		serveTwo(t, clientv3.Config{}, func(s *server) {
			// The first attempt has no effect, but that says nothing about the second. A refused token also
			// causes a sign-in, which is one more request.
			label := lang.Text{EN: "the write is sent again after its timeout", ZH: "寫請求超時後是否又被重發"}
			s.call(method, errLearner, errTimeout)
			explain.Expect(s, ruleWrite, label, false, len(s.calls) > 2)
			s.call(method, errToken, nil, errTimeout)
			explain.Expect(s, ruleWrite, label, false, len(s.calls) > 3)

			once := "[" + method + "]"
			s.expectCall(ruleWrite, once, method, errNoLeader)
			for code := range codes.Unauthenticated + 1 {
				s.expectCall(ruleWrite, once, method, failing(code, 1)...)
			}
		})
	}
}

// The client stops retrying when it reaches its configured limit, or when the call's context is done. The timeout is
// one minute here. The client must stop after each of the errors that it would otherwise retry.
func TestRetriesAreLimited(t *testing.T) {
	serve(t, clientv3.Config{MaxUnaryRetries: 3}, func(s *server) {
		s.Tell(lang.Text{EN: "MaxUnaryRetries is 3", ZH: "MaxUnaryRetries是3"})
		s.expectCall(ruleLimit, "[Range 25ms Range 25ms Range]", "Range", errNoLeader, errNoLeader, errTimeout)
	})

	for _, c := range []struct {
		given   lang.Text
		cfg     clientv3.Config
		delay   time.Duration
		cancels bool
	}{
		{
			given: lang.Text{EN: "MaxUnaryRetries is 1", ZH: "MaxUnaryRetries是1"},
			cfg:   clientv3.Config{MaxUnaryRetries: 1},
		},
		{
			given: lang.Text{EN: "DisableRetry is set", ZH: "DisableRetry為true"},
			cfg:   clientv3.Config{DisableRetry: true},
		},
		{
			given: lang.Text{EN: "the context times out during the first attempt", ZH: "context在第一次嘗試期間超時"},
			delay: 2 * time.Minute,
		},
		{
			given:   lang.Text{EN: "the context is canceled during the first attempt", ZH: "context在第一次嘗試期間被取消"},
			delay:   2 * time.Second,
			cancels: true,
		},
	} {
		serveTwo(t, c.cfg, func(s *server) {
			s.Tell(c.given)
			s.delay, s.cancels = c.delay, c.cancels
			for _, err := range []error{errTimeout, errLearner, errToken, nil} {
				s.expectCall(ruleLimit, "[Range]", "Range", err)
			}
		})
	}

	serve(t, clientv3.Config{BackoffWaitBetween: time.Hour}, func(s *server) {
		s.Tell(lang.Text{EN: "the context times out during the first pause", ZH: "context在第一次等待期間超時"})
		s.call("Range", errTimeout)
		explain.Expect(s, rulePause, callsLabel, "[Range 1m0s]", s.timeline)
		explain.Expect(s, rulePause, resultLabel, status.FromContextError(context.DeadlineExceeded).Err(), s.result)

		s.Tell(lang.Text{EN: "the context is canceled during the first pause", ZH: "context在第一次等待期間被取消"})
		s.cancels = true
		s.call("Range", errTimeout)
		explain.Expect(s, rulePause, resultLabel, status.FromContextError(context.Canceled).Err(), s.result)
	})
}

// If the server rejects the token, the client authenticates and repeats the call, even if it is a write. The server
// responds to successive requests, including Authenticate, with the errors that s.expectCall is given. A nil error
// means success.
func TestATokenIsRenewed(t *testing.T) {
	serveTwo(t, clientv3.Config{}, func(s *server) {
		s.expectCall(ruleToken, "[Put Authenticate Put Authenticate Put]", "Put",
			errToken, nil, rpctypes.ErrGRPCAuthOldRevision)
		s.expectCall(ruleToken, "[Put Authenticate]", "Put", errToken, errToken)
		s.expectCall(ruleToken, "[Range Range Authenticate]", "Range", errTimeout, errToken, rpctypes.ErrGRPCAuthFailed)

		// Authenticate is repeatable, so it is retried like a read.
		s.expectCall(ruleRead, "[Put Authenticate Authenticate Put]", "Put", errToken, errNoLeader)
	})

	// An attempt whose token is rejected counts toward MaxUnaryRetries, and toward the number that c.pause gets.
	serveTwo(t, clientv3.Config{MaxUnaryRetries: 3}, func(s *server) {
		s.Tell(lang.Text{EN: "MaxUnaryRetries is 3", ZH: "MaxUnaryRetries是3"})
		s.expectCall(ruleCounted, "[Put Authenticate Put Authenticate Put]", "Put",
			errToken, nil, errToken, nil, errToken)
		s.expectCall(ruleCounted, "[Range Range Authenticate Range]", "Range", errTimeout, errToken, nil, errTimeout)
		s.expectCall(rulePause, "[Range Authenticate Range 25ms Range]", "Range", errToken, nil, errTimeout)
	})
}
