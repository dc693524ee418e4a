package clientv2

import (
	"io"
	"net/http"
	"net/http/httptrace"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// slowNetwork is a network with four hosts. "healthy" responds immediately, and "late" responds after an
// hour. "hangs" receives a request but never responds, and "gone" does not accept connections.
type slowNetwork struct{}

func (slowNetwork) RoundTrip(r *http.Request) (*http.Response, error) {
	trace := httptrace.ContextClientTrace(r.Context())
	trace.GetConn(r.URL.Host)
	if r.URL.Host != "gone" {
		trace.GotConn(httptrace.GotConnInfo{})
	}
	late := make(<-chan time.Time)
	switch r.URL.Host {
	case "healthy":
		late = time.After(0)
	case "late":
		late = time.After(time.Hour)
	}
	select {
	case <-r.Context().Done():
		return nil, r.Context().Err()
	case <-late:
		return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(setAnswer))}, nil
	}
}

func (slowNetwork) CancelRequest(*http.Request) {}

// If no response header arrives within 3 s, the client tries the next endpoint, unless the request is a write that
// has already been sent. A watch has no such timeout.
//
// The host name tells slowNetwork how to behave: "healthy" responds immediately, "late" responds after an hour,
// "hangs" receives a request but never responds, and "gone" never accepts the connection.
func TestHeaderTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		keys := func(endpoints ...string) KeysAPI {
			cfg := Config{Transport: slowNetwork{}, HeaderTimeoutPerRequest: 3 * time.Second}
			return NewKeysAPI(open(t, cfg, endpoints...))
		}
		begin := time.Now()
		took := func() time.Duration {
			d := time.Since(begin)
			begin = time.Now()
			return d
		}

		_, err := keys("hangs", "gone", "healthy").Get(t.Context(), "k", nil)
		require.NoError(t, err)
		require.Equal(t, 6*time.Second, took(), "a read is sent to the next endpoint after each timeout")
		_, err = keys("gone", "healthy").Set(t.Context(), "k", "v", nil)
		require.NoError(t, err, "a write that was not sent is retried")
		require.Equal(t, 3*time.Second, took())
		_, err = keys("hangs", "healthy").Set(t.Context(), "k", "v", nil)
		require.True(t, MayHaveTakenEffect(err), "%v", err)
		require.ErrorIs(t, err, errHeaderTimeout)
		require.Equal(t, 3*time.Second, took())
		_, err = keys("gone").Get(t.Context(), "k", nil)
		require.ErrorContains(t, err, "no connection to http://gone: ")
		took()
		_, err = keys("late").Watcher("k", nil).Next(t.Context())
		require.NoError(t, err)
		require.Equal(t, time.Hour, took(), "the header timeout does not apply to a watch")
	})
}
