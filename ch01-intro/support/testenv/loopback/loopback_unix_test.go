//go:build unix

package loopback

import (
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// The duplicate of the listener stands for the copy that a child process has until it starts its program.
func TestAPortIsFreeOnlyWhenEveryCopyOfItsListenerIsClosed(t *testing.T) {
	l, err := Listen()
	require.NoError(t, err)
	duplicate, err := l.(*net.TCPListener).File()
	require.NoError(t, err)
	time.AfterFunc(50*time.Millisecond, func() { duplicate.Close() })

	require.NoError(t, release(l))
	server, err := net.Listen("tcp", l.Addr().String())
	require.NoError(t, err)
	require.NoError(t, server.Close())
}
