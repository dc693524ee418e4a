package client

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"google.golang.org/grpc/codes"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/labs/explain"
	"insideetcd/labs/seeds"
)

// The numbers of the variant, see README.md. An assignment replaces the zeros.
var busyAttempts = 0
var busyMillis = 0

func TestABusyServer(t *testing.T) {
	most := max(1, busyAttempts)
	seeds.Drawn(func(rnd *rand.Rand) {
		for _, refusals := range []int{most - 1, most, rnd.IntN(2 * most)} {
			serve(t, clientv3.Config{}, func(s *server) {
				start, attempts, end := time.Now(), refusals+1, " ok"
				if attempts > most {
					attempts, end = most, " error"
				}
				got := s.call("Range", failing(codes.ResourceExhausted, refusals)...)
				explain.Expect(s, ruleBusy, "calls", fmt.Sprint(slices.Repeat([]string{"Range"}, attempts), end), got)
				explain.Expect(s, ruleBusy, "milliseconds", (attempts-1)*busyMillis, time.Since(start).Milliseconds())
			})
		}
	})
	serve(t, clientv3.Config{}, func(s *server) {
		explain.Expect(s, ruleBusy, "calls", "[Put] error", s.call("Put", failing(codes.ResourceExhausted, 1)...))
	})
	serve(t, clientv3.Config{MaxUnaryRetries: 2}, func(s *server) {
		s.Tell("MaxUnaryRetries is 2")
		s.call("Range", append(failing(codes.Unavailable, 1), failing(codes.ResourceExhausted, most)...)...)
		explain.Expect(s, ruleBusy, "attempts", max(2, most), len(s.calls))
	})
}
