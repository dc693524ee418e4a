package interop

import (
	"bytes"
	"flag"
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
)

var update = flag.Bool("update", false, "record the transcripts with an official client and Debian's etcd; then review the changes")

// buildServer builds this project's server in its own module, and returns the path of the binary.
func buildServer(t *testing.T) string { return goBuild(t, "../../cmd/etcd") }

// onBothServers runs a test in parallel on this project's server and on Debian's etcd.
func onBothServers(t *testing.T, test func(t *testing.T, binary string)) {
	t.Run("ours", func(t *testing.T) {
		t.Parallel()
		test(t, buildServer(t))
	})
	t.Run("debian", func(t *testing.T) {
		t.Parallel()
		test(t, testenv.Reference(t))
	})
}

// startServer runs a server with a new data directory until the test ends.
func startServer(t *testing.T, binary string, flags ...string) *testenv.Server {
	server, err := testenv.New(binary, t.TempDir(), flags...)
	require.NoError(t, err)
	server.CloseAfter(t)
	require.NoError(t, server.Start())
	return server
}

// outputOf runs a program, which must succeed, and returns its standard output.
func outputOf(t *testing.T, program string, args ...string) string {
	var stderr bytes.Buffer
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Stderr = &stderr
	stdout, err := cmd.Output()
	require.NoError(t, err, "%s%s", stdout, &stderr)
	return string(stdout)
}

func requireTranscript(t *testing.T, file, got string) {
	want, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Equal(t, string(want), got, "the transcript differs from %s, which was recorded with etcd 3.4", file)
}
