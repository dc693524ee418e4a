package client

import (
	"testing"

	"google.golang.org/grpc/codes"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/labs/internal/explain"
)

// TestMutant is the test that you write. It must pass on the reference solution, and must fail an assertion
// on each mutant that README.md lists. The README also describes the helpers that you can use.
func TestMutant(t *testing.T) {
	serve(t, clientv3.Config{}, func(s *server) {
		// A broken watch must resume after its last event (4), not after the revision in the header (9).
		w := s.watch(2)
		s.send(9, 4, 4)
		explain.Expect(s, ruleOnce, "reports", "[4 4] header 9", reports(w))
		explain.Expect(s, ruleResume, "resumes at", 5, s.breakStream())

		// A put that may have been executed must not be retried.
		explain.Expect(s, ruleWrite, "calls", "[Put] error", s.call("Put", failing(codes.Unavailable, 1)...))
	})
}
