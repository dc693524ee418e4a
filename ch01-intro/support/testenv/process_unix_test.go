//go:build unix

package testenv

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestTheLogHasBothStreamsOfEveryLaunch(t *testing.T) {
	p := Launch(t, &Process{Binary: "sh", Args: []string{"-c", "echo out; echo err >&2; exit 3"}})
	<-p.Done()
	require.NoError(t, p.Launch())
	<-p.Done()
	require.Equal(t, "exit status 3", p.ExitStatus())
	require.Equal(t, "out\nerr\nout\nerr\n", p.Log())

	p.Close()
	require.NoFileExists(t, p.LogFile)
}

func TestAwaitGivesUpWithTheLastError(t *testing.T) {
	p := Launch(t, &Process{Binary: "sleep", Args: []string{"60"}, ReadyWithin: 30 * time.Millisecond})
	refused := errors.New("connection refused")
	require.ErrorIs(t, p.Await(func(context.Context) error { return refused }), refused)
	require.Empty(t, p.ExitStatus()) // The process is still running.
}
