//go:build unix

package main

import (
	"bufio"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch08-client/clientv3"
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
