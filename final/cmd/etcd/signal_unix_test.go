//go:build unix

package main

import (
	"net"
	"os/signal"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch08-client/v3rpc/stub"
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

// A service manager signals every process of a service. If a start script also passes the signal on, the server gets
// two signals, and must still finish its shutdown. Only a user who presses Ctrl-C means to cut it short.
func TestOnlyCtrlCCutsTheShutdownShort(t *testing.T) {
	for _, first := range []syscall.Signal{syscall.SIGTERM, syscall.SIGINT} {
		t.Run("SIGTERM after "+first.String(), func(t *testing.T) {
			s, client := startShutdown(t, first)
			require.NoError(t, s.Signal(syscall.SIGTERM))
			require.NoError(t, client.Close())
			<-s.Done()
			require.Contains(t, s.Log(), "msg=stopped")
			require.Equal(t, "signal: "+first.String(), s.ExitStatus())
		})
		t.Run("SIGINT after "+first.String(), func(t *testing.T) {
			s, _ := startShutdown(t, first)
			require.NoError(t, s.Signal(syscall.SIGINT))
			<-s.Done()
			require.NotContains(t, s.Log(), "msg=stopped")
			require.Equal(t, "signal: interrupt", s.ExitStatus())
		})
	}
}

// startShutdown starts a server, sends it sig, and returns once the shutdown has begun. The shutdown is then waiting
// for a call on the returned connection, whose request never arrives.
func startShutdown(t *testing.T, sig syscall.Signal) (*server, *grpc.ClientConn) {
	t.Helper()

	// A shell's background job ignores SIGINT, and so would the server, unless this process handles the signal.
	_, stop := signal.NotifyContext(t.Context(), syscall.SIGINT)
	s := startServer(t)
	stop()

	client, err := grpc.NewClient("passthrough:///"+s.client, grpc.WithTransportCredentials(insecure.NewCredentials()))
	require.NoError(t, err)
	t.Cleanup(func() { _ = client.Close() })
	_, err = client.NewStream(t.Context(), &grpc.StreamDesc{ClientStreams: true}, "/etcdserverpb.KV/Put")
	require.NoError(t, err)

	// The response to a later call on the same connection proves that the server has seen the first call.
	_, err = stub.NewMaintenanceClient(client).Status(t.Context(), &pb.StatusRequest{})
	require.NoError(t, err)

	require.NoError(t, s.Signal(sig))
	require.Eventually(t, func() bool { return strings.Contains(s.Log(), "shutting down") },
		10*time.Second, 10*time.Millisecond)
	return s, client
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
