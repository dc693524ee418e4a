package serve

import (
	"net"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv/loopback"
)

// Clusters of real nodes are tested in labs/own.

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
