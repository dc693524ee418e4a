package testenv

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// The test binary also serves as the programs that the tests launch.
func TestMain(m *testing.M) {
	flag.Parse()
	switch flag.Arg(0) {
	case "fail":
		fmt.Println("out")
		fmt.Fprintln(os.Stderr, "err")
		os.Exit(3)
	case "sleep":
		time.Sleep(time.Minute)
	default:
		m.Run()
	}
}

func TestTheLogHasBothStreamsOfEveryLaunch(t *testing.T) {
	p := Launch(t, &Process{Binary: os.Args[0], Args: []string{"fail"}})
	<-p.Done()
	require.NoError(t, p.Launch())
	<-p.Done()
	require.Equal(t, "exit status 3", p.ExitStatus())
	require.Equal(t, "out\nerr\nout\nerr\n", p.Log())

	p.Close()
	require.NoFileExists(t, p.LogFile)
}

func TestAwaitGivesUpWithTheLastError(t *testing.T) {
	p := Launch(t, &Process{Binary: os.Args[0], Args: []string{"sleep"}, ReadyWithin: 30 * time.Millisecond})
	refused := errors.New("connection refused")
	require.ErrorIs(t, p.Await(func(context.Context) error { return refused }), refused)
	require.Empty(t, p.ExitStatus()) // The process is still running.
}
