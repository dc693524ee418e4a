package main

import (
	"context"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/final/test/storm"
)

// startStorm runs the storm command in an empty directory, which also holds its temporary files. The
// channel receives the exit status.
func startStorm(t *testing.T, ctx context.Context, args ...string) (*program, chan int) {
	dir := t.TempDir()
	t.Chdir(dir)
	t.Setenv("TMPDIR", dir)
	t.Setenv("TMP", dir) // for Windows
	c, status := &program{t: t}, make(chan int, 1)
	go func() { status <- runStorm(ctx, append([]string{"-lang", "en", "-seed", "1"}, args...), c) }()
	return c, status
}

func TestAnInterruptedStormReportsAndCleansUp(t *testing.T) {
	testenv.Long(t)
	ctx, interrupt := context.WithCancel(t.Context())
	c, status := startStorm(t, ctx, "-for", "1h", "-faults", "kill,partition,compact")
	page := c.await(`(http\S+)en/live`)[1]
	// Only the storm may inject faults, so a request from the page is refused.
	response, err := http.Post(page+"members/m1/kill", "", nil)
	require.NoError(t, err)
	response.Body.Close()
	require.Equal(t, http.StatusConflict, response.StatusCode)

	c.await(`violations .*\n`)
	interrupt()
	require.Equal(t, noViolation, <-status, c)
	require.Regexp(t, `(?s)Interrupted.* [1-9]\d* requests answered.*no violation`, c.String())
	left, _ := os.ReadDir(".")
	require.Empty(t, left)
}

func TestAStormNoticesAWriteThatItDidNotMake(t *testing.T) {
	testenv.Long(t)
	c, status := startStorm(t, t.Context(), "-for", "1h", "-n", "1", "-faults", "", "-clients", "put")
	endpoint := c.await(`members: (\S+)`)[1]
	c.await(`violations`)
	response, err := http.Post("http://"+endpoint+"/v3/kv/put", "", strings.NewReader(`{"key": "YQ=="}`))
	require.NoError(t, err)
	response.Body.Close()
	require.Equal(t, violated, <-status, c)
	require.Regexp(t, `(?s)no request explains.*VIOLATED.*storm .*-seed 1`, c.String())
	require.FileExists(t, "storm-1.html")
}

// Each entry of the map is an expected message and the arguments that cause it. In the last entry, the go command
// stands for a server that starts but exits immediately.
func TestAStormExplainsWhyItCannotStart(t *testing.T) {
	for want, args := range map[string][]string{
		`"flood" is not one of kill,`: {"-faults", "kill,flood"},
		"go run ./labs cluster":       {"-node", "./mynode"},
		"start member m2":             {"-use", "2=no-such-program"},
		"m1: the process ended":       {"-n", "1", "-use", "1=go"},
	} {
		c, status := startStorm(t, t.Context(), args...)
		require.Equal(t, notStarted, <-status)
		require.Contains(t, c.String(), want)
	}
}

func TestRepeatCommandKeepsTheSeedAndTheArguments(t *testing.T) {
	for want, args := range map[string][]string{
		`-seed=7`:                         {"-seed=7"},
		`-use ./no-seed -seed 7`:          {"-use", "./no-seed"},
		`-use "my etcd" -seed 7`:          {"-use", "my etcd"},
		`"-use=my etcd" -seed 7`:          {"-use=my etcd"},
		`-faults "" -clients put -seed 7`: {"-faults", "", "-clients", "put"},
	} {
		require.Equal(t, "go run ./final/cmd/cluster storm "+want, repeatCommand(args, 7))
	}

	// The labs program puts its own flags and -labs before what the user typed. Those must be left out.
	fromLabs := []string{"-use", "./host", "-labs", "-for", "1m"}
	require.Equal(t, "go run ./labs cluster storm -for 1m -seed 7", repeatCommand(fromLabs, 7))
}

// A storm is inconclusive if more than 90% of its requests got no response, unless it has found a violation.
func TestAStormInWhichNearlyAllRequestsFailIsInconclusive(t *testing.T) {
	for _, c := range []struct {
		verdict storm.Verdict
		status  int
		want    string
	}{
		{storm.Verdict{Answered: 100, Unanswered: 900}, noViolation, "no violation"},
		{storm.Verdict{Answered: 30, Unanswered: 970}, inconclusive, "INCONCLUSIVE.* 970 of 1000"},
		{storm.Verdict{Answered: 30, Unanswered: 970, Violations: []storm.Violation{{}}}, violated, "VIOLATED"},
	} {
		var out strings.Builder
		require.Equal(t, c.status, reportVerdict(newScreen(&out, options{}), c.verdict, 1))
		require.Regexp(t, c.want, out.String())
	}
}
