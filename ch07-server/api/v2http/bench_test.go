package v2http

import (
	"bufio"
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func BenchmarkRequest(b *testing.B) {
	for _, method := range []string{"PUT", "GET"} {
		b.Run(method, func(b *testing.B) {
			m := newTestMember(b)
			m.put("/a")
			h := NewHandler(nil, m, nil, nil, nil)
			b.ReportAllocs()
			for b.Loop() {
				askHandler(h, method, "/v2/keys/a", "value=v")
			}
		})
	}
}

// BenchmarkWatchers delivers events to 1,000 clients, each on its own connection. One operation is the
// delivery of one event to all of them.
func BenchmarkWatchers(b *testing.B) {
	const watchers = 1000
	m := newTestMember(b)
	at, _ := m.serve()
	got := make(chan error, watchers)
	for range watchers {
		conn, err := net.Dial("tcp", at.Host)
		require.NoError(b, err)
		b.Cleanup(func() { _ = conn.Close() })
		fmt.Fprintf(conn, "GET /v2/keys/a?wait=true&stream=true HTTP/1.1\r\nHost: x\r\n\r\n")
		go func() {
			for lines := bufio.NewReader(conn); ; {
				line, err := lines.ReadString('\n')
				if err != nil || strings.HasPrefix(line, `{"action":`) {
					got <- err
				}
				if err != nil {
					return
				}
			}
		}()
	}
	eventually(b, func() bool { return m.watchers() == watchers }, "all clients must be watching")
	b.ReportAllocs()
	for b.Loop() {
		m.put("/a")
		for range watchers {
			require.NoError(b, <-got)
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/watchers, "ns/delivery")
}
