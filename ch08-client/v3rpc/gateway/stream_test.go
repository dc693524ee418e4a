package gateway_test

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const renewal = `{"ID":"5"}`

// readResponse reads one whole response from an HTTP/1 connection.
func (m *limited) readResponse(r *bufio.Reader) *http.Response {
	response, err := http.ReadResponse(r, nil)
	require.NoError(m.t, err)
	_, err = io.Copy(io.Discard, response.Body)
	require.NoError(m.t, err)
	require.NoError(m.t, response.Body.Close())
	return response
}

// withTimeout adds the header Grpc-Timeout to a request.
func withTimeout(request []byte, timeout string) []byte {
	return bytes.Replace(request, []byte("\r\n"), []byte("\r\nGrpc-Timeout: "+timeout+"\r\n"), 1)
}

// Python's http.client hides the socket of a response that says "Connection: close", and Patroni needs that
// socket to end a watch. However a stream with a short body ends, its connection must serve the next request.
func TestAStreamWithACompleteBodyLeavesItsConnectionUsable(t *testing.T) {
	withLimits(t, 2, func(m *limited) {
		conn := m.dial(nil)
		responses := bufio.NewReader(conn)
		for range 50 {
			for _, c := range []struct {
				name    string
				request []byte
				status  int
			}{
				{"a renewal", post("/v3/lease/keepalive", renewal, 0), 200},
				{"an empty body", post("/v3/lease/keepalive", "", 0), 200},
				{"invalid JSON", post("/v3/watch", "[}"+renewal, 0), 500},
				{"an invalid timeout", withTimeout(post("/v3/watch", "{}", 0), "soon"), 400},
				{"a watch that times out", withTimeout(post("/v3/watch", `{"create_request":{}}`, 0), "1S"), 200},
			} {
				_, err := conn.Write(c.request)
				require.NoError(m.t, err, c.name)
				response := m.readResponse(responses)
				require.Equal(m.t, c.status, response.StatusCode, c.name)
				require.False(m.t, response.Close, c.name)
			}
		}
	})
}

// The call times out before the client sends the rest of the body, which looks like a request of its own.
func TestTheRestOfABodyIsNotServedAsARequest(t *testing.T) {
	rest := post("/v3/kv/put", `{"key":"YQ=="}`, 0)
	chunked := "POST /v3/lease/keepalive HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n"
	for name, beginning := range map[string][]byte{
		"short":   post("/v3/lease/keepalive", renewal, len(rest)),
		"long":    post("/v3/lease/keepalive", renewal, 64<<10),
		"chunked": fmt.Appendf(nil, "%s%x\r\n%s", chunked, len(renewal)+len(rest), renewal),
	} {
		t.Run(name, func(t *testing.T) {
			withLimits(t, 2, func(m *limited) {
				before := m.member.KV().Rev()
				conn := m.dial(withTimeout(beginning, "500m"))
				time.AfterFunc(2*time.Second, func() { _, _ = conn.Write(rest) })

				response := m.readResponse(bufio.NewReader(conn))
				require.Equal(m.t, name != "short", response.Close, "whether the connection is closed")
				time.Sleep(5 * time.Second)
				require.Equal(m.t, before, m.member.KV().Rev(), "the put must not be executed")
			})
		})
	}
}
