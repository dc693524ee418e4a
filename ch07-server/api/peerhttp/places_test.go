package peerhttp

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/memnet"
	"insideetcd/ch04-rafthttp/rafthttp"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch07-server/api/limit"
	"insideetcd/ch07-server/membership"
)

// leaderOfNothing is a fake leader that has no leases.
type leaderOfNothing struct{ *decided }

func (leaderOfNothing) RenewHere(context.Context, lease.ID) (int64, error) {
	return 0, lease.ErrLeaseNotFound
}

// When the peer port is nearly full, the server closes the connection of a forwarded request right after the
// response, to leave room for Raft. This is needed because an etcd 3.4 member opens a connection for each request
// that it forwards concurrently, and keeps up to 1,024 of them open.
func TestForwardedRequestsLeaveConnectionsForRaft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const maxConns = 8
		lg, network := slog.New(slog.DiscardHandler), memnet.New()
		l, err := network.Host("leader").Listen("leader:2380")
		require.NoError(t, err)
		raft := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) })
		handler := NewPeerHandler(lg, recorded, leaderOfNothing{&decided{err: membership.ErrIDNotFound}}, raft)
		port := rafthttp.Server(lg, limit.Protect(handler))
		go func() { _ = port.Serve(limit.NewLimiter(lg, maxConns).Listener(l)) }()
		defer port.Close()
		onNewConnection := func(path string) (isKept bool) {
			client := &http.Client{Transport: &http.Transport{DialContext: network.Host("follower").DialContext}}
			resp, err := client.Post("http://leader:2380"+path, "", nil)
			require.NoError(t, err)
			_, err = io.Copy(io.Discard, resp.Body) // the connection is reused only if the body has been read
			require.NoError(t, errors.Join(err, resp.Body.Close()))
			synctest.Wait()
			return !resp.Close
		}

		began := time.Now()
		require.True(t, onNewConnection(promotePath+"1"), "below the limit, a connection must be kept for reuse")

		// Forward four times as many requests as the port allows connections, each on a new connection.
		for range maxConns {
			for _, path := range []string{LeasePrefix, LeaseInternalPrefix, promotePath + "1", hashPath} {
				onNewConnection(path)
			}
		}
		require.True(t, onNewConnection(rafthttp.RaftPrefix), "raft keeps its connections")
		require.Zero(t, time.Since(began), "no request may wait for an idle connection to be closed")
	})
}
