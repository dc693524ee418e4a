//go:build unix

package drill

import (
	"bytes"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch01-intro/support/testenv/loopback"
)

// A slowWriter delays each write that contains a certain text.
type slowWriter struct {
	io.Writer
	text string
}

func (w slowWriter) Write(data []byte) (int, error) {
	if bytes.Contains(data, []byte(w.text)) {
		time.Sleep(2 * callTimeout)
	}
	return w.Writer.Write(data)
}

// delayRequests returns the URL of a proxy for the given URL, which delays the requests that contain text.
func delayRequests(t *testing.T, url, text string) string {
	listener, err := loopback.Listen()
	require.NoError(t, err)
	t.Cleanup(func() { listener.Close() })

	relay := func(client net.Conn) {
		defer client.Close()
		server, err := net.Dial("tcp", strings.TrimPrefix(url, "http://"))
		if err != nil {
			return
		}
		defer server.Close()
		go func() { _, _ = io.Copy(client, server) }()
		_, _ = io.Copy(slowWriter{server, text}, client)
	}
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go relay(client)
		}
	}()
	return "http://" + listener.Addr().String()
}

// On a busy machine, a healthy member may need seconds to list its metrics or all of the shop's keys. Here m2 is
// slow at the first, and m3 at the second. The drill must still report nothing but the incident itself.
func TestSlowResponsesAreNotFailedReads(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	p := play(t, "no-prices", ourPrograms(t))
	p.cancel() // the drill's own checks must not read the URLs while they change
	p.running.Wait()
	p.m2.ClientURL = delayRequests(t, p.m2.ClientURL, "/metrics")
	p.m3.ClientURL = delayRequests(t, p.m3.ClientURL, shopPrefix)

	require.EventuallyWithT(t, func(c *assert.CollectT) {
		sentence, _ := p.observe(t.Context()).problem()
		assert.Equal(c, pricesMissing.EN, sentence.EN)
	}, 30*time.Second, checkInterval)
}
