//go:build unix

package main

import (
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// A signal ends a save, which then leaves nothing behind and keeps the previous backup. The exception is a hangup
// under nohup, which the save must survive.
func TestSignalsDuringASave(t *testing.T) {
	binary := buildOurs(t)
	t.Chdir(t.TempDir())
	interrupt := func(s *pausedSnapshot, cmd *exec.Cmd, sig os.Signal) {
		require.NoError(t, cmd.Start())
		s.awaitPause(t)
		require.NoError(t, cmd.Process.Signal(sig))
	}

	// If this test itself runs under nohup, the commands would inherit that, unless the test handles the signal.
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	defer signal.Stop(hangups)

	previous := servePaused(t, 1)
	cmd := exec.CommandContext(t.Context(), "nohup", append([]string{binary}, previous.saveArgs()...)...)
	interrupt(previous, cmd, syscall.SIGHUP)
	close(previous.resume)
	require.NoError(t, cmd.Wait())
	info, err := os.Stat("s.db")
	require.NoError(t, err)
	require.EqualValues(t, 0o600, info.Mode())

	for _, sig := range []os.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP} {
		s := servePaused(t, 2)
		cmd := exec.CommandContext(t.Context(), binary, s.saveArgs()...)
		interrupt(s, cmd, sig)
		require.Error(t, cmd.Wait())
		require.Equal(t, exitInterrupted, cmd.ProcessState.ExitCode(), sig)
		requireNoParts(t)
		previous.requireSaved(t)
	}
}
