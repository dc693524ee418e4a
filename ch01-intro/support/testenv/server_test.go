package testenv

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"
)

// A server keeps its data and its addresses across restarts, whether it was stopped or killed.
func TestAReferenceIsStoppedKilledAndStartedAgain(t *testing.T) {
	// The server must not inherit this variable, because etcd refuses to start if --data-dir is given as well.
	t.Setenv("ETCD_DATA_DIR", "of another server")
	etcd := StartReference(t, t.TempDir(), "--enable-v2")
	key := "http://" + etcd.ClientAddr + "/v2/keys/a"
	resp, err := http.PostForm(key, url.Values{"value": {"kept"}})
	require.NoError(t, err)
	require.NoError(t, resp.Body.Close())

	status, err := etcd.Stop()
	require.NoError(t, err)
	require.Equal(t, "signal: terminated", status)
	require.NoError(t, etcd.Start())
	require.Empty(t, etcd.ExitStatus())
	etcd.Kill()
	require.Equal(t, "signal: killed", etcd.ExitStatus())
	require.NoError(t, etcd.Start())

	resp, err = http.Get(key + "?recursive=true")
	require.NoError(t, err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	require.Contains(t, string(body), "kept")
}

func TestAFailedStartReturnsTheLog(t *testing.T) {
	etcd := NewReference(t, t.TempDir(), "--no-such-flag")
	require.ErrorContains(t, etcd.Start(), "flag provided but not defined")
}

func TestAServerUsesOtherPortsIfItsPortIsTaken(t *testing.T) {
	etcd := NewReference(t, t.TempDir())
	taken := etcd.ClientAddr
	l, err := net.Listen("tcp", taken)
	require.NoError(t, err)
	other := &http.Server{Handler: http.NotFoundHandler()}
	go other.Serve(l)
	defer other.Close()
	require.NoError(t, etcd.Start())
	require.NotEqual(t, taken, etcd.ClientAddr)
}

// skipping is a T that records the call of Skipf or Fatalf.
type skipping struct {
	T
	ended string
}

func (s *skipping) Helper() {}
func (s *skipping) Skipf(format string, args ...any) {
	s.ended += "skip: " + fmt.Sprintf(format, args...)
}
func (s *skipping) Fatalf(format string, args ...any) {
	s.ended += "fail: " + fmt.Sprintf(format, args...)
}

// If etcd is not installed, Reference normally skips the test. If the environment variable named by allTests is
// set, Reference fails the test instead.
func TestAMissingProgramSkipsOrFailsTheTest(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	wants := map[string]string{"": "skip: NOT COMPARED: ", "1": "fail: " + allTests + " is set, but "}
	for required, want := range wants {
		t.Setenv(allTests, required)
		var test skipping // This fake test records whether it was skipped or failed.
		Reference(&test)
		require.Contains(t, test.ended, want)
		require.Contains(t, test.ended, `exec: "etcd"`)
	}
}
