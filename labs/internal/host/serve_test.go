package main

import (
	"net"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv/loopback"
	"insideetcd/labs/own/node"
)

// Clusters of real nodes are tested in labs/own.

// A lease's TTL counts from when its last successful grant or renewal was sent. Here the TTL is 25 seconds and each
// response takes 10, so such a request leaves 15 seconds. A failed grant and a put do not renew the lease, so it
// runs down to 5 seconds and then to 0. A revoked lease has no time left.
func TestRemainingLeaseTimeFollowsTheNodesResponses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(Config{SharedDir: t.TempDir()})
		for i, step := range []struct {
			op, err   string
			remaining time.Duration
		}{
			{"grant", "", 15 * time.Second},
			{"grant", node.LeaseExists, 5 * time.Second},
			{"put", "", 0},
			{"keepalive", "", 15 * time.Second},
			{"revoke", "", 0},
			{"keepalive", "", 0}, // this response was overtaken by that of the revocation
		} {
			sent := time.Now()
			time.Sleep(10 * time.Second)
			s.recordLease(node.Request{Op: step.op, Lease: 7, TTL: 25}, node.Response{Error: step.err}, sent)

			_, remaining := s.readLease(7)
			require.Equal(t, step.remaining, remaining, "step %d", i)
		}
	})
}

func TestRunLeavesNothingBehindIfAPortIsTaken(t *testing.T) {
	taken, err := loopback.Listen()
	require.NoError(t, err)
	defer taken.Close()
	clientAddr, err := loopback.FreeAddr()
	require.NoError(t, err)
	dir := filepath.Join(t.TempDir(), "data")

	err = Run(t.Context(), Config{Dir: dir, ClientAddr: clientAddr, PeerAddr: taken.Addr().String()})
	require.Error(t, err)

	again, err := net.Listen("tcp", clientAddr)
	require.NoError(t, err, "the client port is still open")
	again.Close()
	require.NoDirExists(t, dir)
}
