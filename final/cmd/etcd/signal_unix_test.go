//go:build unix

package main

import (
	"net"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
)

// Debian's systemd unit for etcd has Type=notify, so systemd waits for these notifications.
func TestTheServiceManagerIsNotified(t *testing.T) {
	socket := testenv.SocketPath(t)
	manager, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: socket, Net: "unixgram"})
	require.NoError(t, err)
	defer manager.Close()
	require.NoError(t, manager.SetReadDeadline(time.Now().Add(20*time.Second)))
	nextState := func() string {
		b := make([]byte, 100)
		n, err := manager.Read(b)
		require.NoError(t, err)
		return string(b[:n])
	}
	s := startServerIn(t, []string{"NOTIFY_SOCKET=" + socket})
	require.Equal(t, "READY=1", nextState())
	require.NoError(t, s.Signal(syscall.SIGTERM))
	require.Equal(t, "STOPPING=1", nextState())

	s = startServerIn(t, []string{"NOTIFY_SOCKET=" + socket + ".gone"})
	require.Eventually(t, func() bool { return strings.Contains(s.Log(), "sending READY=1 to the service manager") },
		10*time.Second, 10*time.Millisecond, "a missing socket is only a warning")
}

// After SIGINT or SIGTERM, the server must shut down promptly and cleanly. Its exit status must then name that
// signal.
func TestSignalsStopCleanlyWithTheirStatus(t *testing.T) {
	for _, sig := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM} {
		s := startServer(t)
		start := time.Now()
		require.NoError(t, s.Signal(sig))
		<-s.Done()
		require.Equal(t, "signal: "+sig.String(), s.ExitStatus(), "the signal ends the process, as with etcd")
		require.Less(t, time.Since(start), 3*time.Second)
		require.Contains(t, s.Log(), "msg=stopped")
	}
}

// The member asks a peer that never responds, so its startup would take many seconds to fail.
func TestASignalInterruptsTheStartup(t *testing.T) {
	peer, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer peer.Close()
	cmd := command(t, "--data-dir", t.TempDir(), "--initial-cluster-state", "existing",
		"--listen-client-urls", "http://127.0.0.1:0", "--advertise-client-urls", "http://127.0.0.1:1",
		"--listen-peer-urls", "http://127.0.0.1:0", "--initial-advertise-peer-urls", "http://127.0.0.1:2",
		"--initial-cluster", "default=http://127.0.0.1:2,silent=http://"+peer.Addr().String())
	require.NoError(t, cmd.Start())
	request, err := peer.Accept()
	require.NoError(t, err)
	defer request.Close()

	require.NoError(t, cmd.Process.Signal(syscall.SIGTERM))
	require.EqualError(t, cmd.Wait(), "signal: terminated")
}
