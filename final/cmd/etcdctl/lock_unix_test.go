//go:build unix

package main

import (
	"bufio"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"

	"insideetcd/ch07-server/etcdserver/servertest"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/ch08-client/v3rpc/v3rpctest"
)

// handleHangups keeps the commands that a test starts from ignoring SIGHUP, even if the test runs under nohup.
func handleHangups(t *testing.T) {
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	t.Cleanup(func() { signal.Stop(hangups) })
}

// sendRepeatedly sends a signal many times. A process handles a signal in the background, and several of one kind
// can merge into one, so a single signal could still be on its way when the test continues.
func sendRepeatedly(cmd *exec.Cmd, sig os.Signal) {
	for range 20 {
		_ = cmd.Process.Signal(sig) // if the process has exited, Wait reports that
		time.Sleep(5 * time.Millisecond)
	}
}

// If a signal ended etcdctl, the lease would expire, and the next holder would run while the program still does.
func TestSignalsDoNotEndALockWhileItsProgramRuns(t *testing.T) {
	binary := buildOurs(t)
	member := v3rpctest.Start(t)
	handleHangups(t)

	for launcher, ignoresHangups := range map[string]string{"env": "false", "nohup": "true"} {
		t.Run(launcher, func(t *testing.T) {
			done := filepath.Join(t.TempDir(), "done")
			cmd := exec.CommandContext(t.Context(), launcher, binary,
				"--endpoints", member, "lock", launcher, "--", os.Args[0], "wait-for-file", done)
			stdout, err := cmd.StdoutPipe()
			require.NoError(t, err)
			cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // so that a failed test also ends the program
			cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
			require.NoError(t, cmd.Start())
			greeting, err := bufio.NewReader(stdout).ReadString('\n')
			require.NoError(t, err)

			for _, sig := range []os.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP} {
				sendRepeatedly(cmd, sig)
			}
			held := prints(t, exitSuccess, "--endpoints", member, "get", "--prefix", launcher)

			require.NoError(t, os.WriteFile(done, nil, 0o600))
			require.NoError(t, cmd.Wait())
			require.NotEmpty(t, held)
			require.Empty(t, prints(t, exitSuccess, "--endpoints", member, "get", "--prefix", launcher))
			require.Equal(t, "ignores hangups: "+ignoresHangups+"\n", greeting)
		})
	}
}

// serveWithOptions starts a member whose gRPC server has additional options, and returns its endpoint.
func serveWithOptions(t *testing.T, options ...grpc.ServerOption) string {
	members := servertest.New()
	t.Cleanup(members.Close)
	member, err := members.Start(members.Config(t.TempDir(), "m", "m"))
	require.NoError(t, err)
	<-member.ReadyNotify()

	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	server := v3rpc.NewServer(member, v3rpc.Options{AdditionalGRPCOptions: options})
	go server.Serve(l)
	t.Cleanup(server.Stop)
	return l.Addr().String()
}

// A Go program survives a SIGPIPE that is merely sent to it, so this test makes etcdctl write to a closed pipe. The
// member refuses the token of the first stream of renewals. The client then signs in again, and logs a warning,
// because authentication is off. It can open a second stream only if it has survived that.
func TestAClosedPipeDoesNotEndALockWhileItsProgramRuns(t *testing.T) {
	binary := buildOurs(t)
	pipeClosed, survived := make(chan struct{}), make(chan struct{})
	var streams atomic.Int32
	refuseFirst := func(server any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, serve grpc.StreamHandler) error {
		switch streams.Add(1) {
		case 1:
			<-pipeClosed
			return rpctypes.ErrGRPCInvalidAuthToken
		case 2:
			close(survived)
		}
		return serve(server, stream)
	}
	member := serveWithOptions(t, grpc.ChainStreamInterceptor(refuseFirst))

	done := filepath.Join(t.TempDir(), "done")
	cmd := exec.CommandContext(t.Context(), binary, "--endpoints", member, "--user=u:p", "--dial-timeout=1m",
		"lock", "job", "--ttl=600", "--", os.Args[0], "wait-for-file", done)
	stdout, err := cmd.StdoutPipe()
	require.NoError(t, err)
	stderr, err := cmd.StderrPipe()
	require.NoError(t, err)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	require.NoError(t, cmd.Start())
	defer syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // so that a failed test also ends the program

	_, err = bufio.NewReader(stdout).ReadString('\n')
	assert.NoError(t, err, "the program must have started")
	assert.NoError(t, stderr.Close())
	close(pipeClosed)

	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait() }()
	select {
	case err := <-exited:
		t.Fatalf("etcdctl exited while its program was running: %v", err)
	case <-survived:
	}

	require.NotEmpty(t, prints(t, exitSuccess, "--endpoints", member, "get", "--prefix", "job"))
	require.NoError(t, os.WriteFile(done, nil, 0o600))
	require.NoError(t, <-exited)
	require.Empty(t, prints(t, exitSuccess, "--endpoints", member, "get", "--prefix", "job"))
}

func TestOneSignalEndsTheWaitForALock(t *testing.T) {
	binary := buildOurs(t)
	member := v3rpctest.Start(t)
	client := v3rpctest.Client(t, member)
	holder, err := client.Put(t.Context(), "job/holder", "")
	require.NoError(t, err)

	cmd := exec.CommandContext(t.Context(), binary, "--endpoints", member, "lock", "job", "--", os.Args[0], "exit-with-42")
	require.NoError(t, cmd.Start())
	<-client.Watch(t.Context(), "job/", clientv3.WithPrefix(), clientv3.WithRev(holder.Header.Revision+1))
	require.NoError(t, cmd.Process.Signal(syscall.SIGTERM))

	require.Error(t, cmd.Wait())
	require.Equal(t, exitError, cmd.ProcessState.ExitCode())
}
