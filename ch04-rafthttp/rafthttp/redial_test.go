package rafthttp

import (
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/memnet"
)

// When a peer refuses a stream, the first attempts are defaultRetryInterval (100 ms) apart. The interval then
// grows to 800 ms (invariant 2 of streamReader), which makes 10 dials in 8 seconds. After a successful dial,
// the interval is short again.
func TestARefusedStreamIsDialedLessOften(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		a, b := start(t, n, 0xa), start(t, n, 0xb)
		defer stopAll(a, b)
		const path = "/raft/stream/msgapp/b"
		b.tr.AddPeer(a.id, []string{a.url()}) // a does not know b: 404
		time.Sleep(4 * defaultRetryInterval)
		require.InDelta(t, 4, a.dialsOf(path), 1, "the first failures may only mean that the peer starts later")
		time.Sleep(10 * time.Second)
		before := a.dialsOf(path)
		time.Sleep(8 * time.Second)
		require.InDelta(t, 10, a.dialsOf(path)-before, 1, "one dial in 8 × DialRetryInterval: invariant 2")

		a.tr.AddPeer(b.id, []string{b.url()})
		time.Sleep(time.Second)
		require.True(t, a.streaming(b))
		a.tr.RemovePeer(b.id) // closes the streams; b redials immediately and is refused once
		time.Sleep(defaultRetryInterval / 2)
		a.tr.AddPeer(b.id, []string{b.url()})
		time.Sleep(2 * defaultRetryInterval)
		require.True(t, a.streaming(b), "after a success failures are counted from 0")
	})
}

// Before etcd 2.1, the URL path of a stream had a different meaning, so status 200 alone does not prove that a
// stream is open. The response must also carry a version of at least 2.1.0. The peer counts as active only if
// its stream was accepted.
func TestAStreamFromAnOldServerIsRefused(t *testing.T) {
	for _, c := range []struct {
		version  string
		accepted bool
	}{{"", false}, {"2.0.9", false}, {"no version", false}, {"2.1.0", true}, {"3.4.23", true}} {
		synctest.Test(t, func(t *testing.T) {
			n := memnet.New()
			a := start(t, n, 0xa)
			defer a.stop()
			l, err := n.Host("old").Listen("old:1")
			require.NoError(t, err)
			server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if c.version != "" {
					w.Header().Set(versionHeader, c.version)
				}
				w.WriteHeader(http.StatusOK)
				_ = http.NewResponseController(w).Flush()
				<-r.Context().Done()
			})}
			go func() { _ = server.Serve(l) }()
			defer server.Close()
			a.tr.AddPeer(0xb, []string{"http://old:1"})
			time.Sleep(time.Second)
			require.Equal(t, c.accepted, !a.tr.ActiveSince(0xb).IsZero(),
				"a stream from a server of version %q", c.version)
		})
	}
}
