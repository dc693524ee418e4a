//go:build unix

package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// terminatesParent stands in for the cluster. It sends SIGTERM to its parent, and waits to be interrupted.
const terminatesParent = `package main

import ("os"; "os/signal"; "syscall"; "time")

func main() {
	interrupted := make(chan os.Signal, 1)
	signal.Notify(interrupted, os.Interrupt)
	syscall.Kill(os.Getppid(), syscall.SIGTERM)
	select {
	case <-interrupted:
		os.Stdout.WriteString("cleaned up")
	case <-time.After(time.Minute):
	}
}
`

// When its parent exits, a process gets a new parent ID. The fake ID here first changes after one minute.
func TestLabsStopsWhenItsParentExits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		changesEveryMinute := func() int { return int(time.Since(began).Minutes()) }
		var stopped time.Duration

		stopWithParent(t.Context(), changesEveryMinute, func() { stopped = time.Since(began) })
		require.Equal(t, time.Minute, stopped)
	})
}

// If the labs command gets SIGTERM, it must interrupt the program that it has started. Here that program sends the
// SIGTERM itself, and prints "cleaned up" once it has been interrupted.
func TestASignalStopsTheProgramThatLabsHasStarted(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "main.go"), []byte(terminatesParent), 0o644))
	var out strings.Builder
	o := &own{program: &program{root: dir, out: &out}}

	require.NoError(t, o.goRun(t.Context(), "main.go"))
	require.Contains(t, out.String(), "cleaned up")
}
