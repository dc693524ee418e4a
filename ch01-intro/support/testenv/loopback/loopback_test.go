package loopback

import (
	"net"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAddressesAreFreeAndDiffer(t *testing.T) {
	a, b := Free(t), Free(t)
	require.NotEqual(t, a, b)
	l, err := net.Listen("tcp", a)
	require.NoError(t, err)
	defer l.Close()
	taken, err := Listen()
	require.NoError(t, err)
	defer taken.Close()
	require.NotEqual(t, a, taken.Addr().String())
}

func TestAPortIsNotChosenAgainBeforeItsServerListens(t *testing.T) {
	chosen := Free(t)
	next.Add(-1) // Rewind the port counter, as if another process had reached the same port.
	require.NotEqual(t, chosen, Free(t))
}
