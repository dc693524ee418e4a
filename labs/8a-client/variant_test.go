package client

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"google.golang.org/grpc/codes"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/seeds"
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
				explain.Expect(s, ruleBusy, lang.Text{EN: "calls", ZH: "送出的呼叫與結果"}, fmt.Sprint(slices.Repeat([]string{"Range"}, attempts), end), got)
				explain.Expect(s, ruleBusy, lang.Text{EN: "milliseconds", ZH: "經過的毫秒數"}, (attempts-1)*busyMillis, time.Since(start).Milliseconds())
			})
		}
	})
	serve(t, clientv3.Config{}, func(s *server) {
		explain.Expect(s, ruleBusy, lang.Text{EN: "calls", ZH: "送出的呼叫與結果"}, "[Put] error", s.call("Put", failing(codes.ResourceExhausted, 1)...))
	})
	serve(t, clientv3.Config{MaxUnaryRetries: 2}, func(s *server) {
		s.Tell(lang.Text{EN: "MaxUnaryRetries is 2", ZH: "MaxUnaryRetries是2"})
		s.call("Range", append(failing(codes.Unavailable, 1), failing(codes.ResourceExhausted, most)...)...)
		explain.Expect(s, ruleBusy, lang.Text{EN: "attempts", ZH: "嘗試次數"}, max(2, most), len(s.calls))
	})
}
