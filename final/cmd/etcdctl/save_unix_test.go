//go:build unix

package main

import (
	"os"
	"os/exec"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// A signal ends a save, which then leaves nothing behind and keeps the previous backup. The exception is a hangup
// under nohup, which the save must survive.
func TestSignalsDuringASave(t *testing.T) {
	binary := buildOurs(t)
	t.Chdir(t.TempDir())
	handleHangups(t)

	previous := servePaused(t, 1)
	cmd := exec.CommandContext(t.Context(), "nohup", append([]string{binary}, previous.saveArgs()...)...)
	require.NoError(t, cmd.Start())
	previous.awaitPause(t)
	sendRepeatedly(cmd, syscall.SIGHUP)
	close(previous.resume)
	require.NoError(t, cmd.Wait())
	info, err := os.Stat("s.db")
	require.NoError(t, err)
	require.EqualValues(t, 0o600, info.Mode())

	for _, sig := range []os.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP} {
		s := servePaused(t, 2)
		cmd := exec.CommandContext(t.Context(), binary, s.saveArgs()...)
		require.NoError(t, cmd.Start())
		s.awaitPause(t)
		require.NoError(t, cmd.Process.Signal(sig))
		require.Error(t, cmd.Wait())
		require.Equal(t, exitInterrupted, cmd.ProcessState.ExitCode(), sig)
		requireNoParts(t)
		previous.requireSaved(t)
	}
}
