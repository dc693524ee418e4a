package demo

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
)

func runDoctor(args ...string) (status int, output string) {
	var out strings.Builder
	status = doctor(append([]string{"-lang", "en"}, args...), &out, &out)
	return status, out.String()
}

// The doctor warns about the misspelled variable and suggests the right name, but does not mention the valid
// variables or print any value. It must also leave no files in the directory whose disk it measures.
func TestAMisspelledVariableIsOnlyAWarning(t *testing.T) {
	t.Setenv("ETCD_DATA_DRI", "secret")
	t.Setenv("ETCD_NAME", "secret")
	t.Setenv("ETCDCTL_API", "3")
	dir := t.TempDir()

	// The long election timeout keeps a slow disk from failing the check of the timeouts.
	status, output := runDoctor("-dir", dir, "-election", "50s")

	require.Equal(t, 0, status, output)
	require.Contains(t, output, "warn  env       etcd does not know ETCD_DATA_DRI")
	require.Contains(t, output, "Did you mean ETCD_DATA_DIR?")
	require.NotRegexp(t, "secret|ETCD_NAME|ETCDCTL_API", output)
	left, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Empty(t, left)
}

// The check "modules" runs the go command, which an empty PATH hides. The check "disk" writes to the directory,
// which does not exist.
func TestDoctorFailsWithoutGoAndWithoutADirectory(t *testing.T) {
	t.Setenv("PATH", "")

	status, output := runDoctor("-dir", filepath.Join(t.TempDir(), "missing"))

	require.Equal(t, 1, status)
	require.Contains(t, output, "FAIL  modules")
	require.Contains(t, output, "FAIL  disk")
}

func TestDoctorRefusesAWrongCommandLine(t *testing.T) {
	for _, arg := range []string{"-unknown", "/var/lib/etcd"} {
		status, output := runDoctor(arg)
		require.Equal(t, 2, status, arg)
		require.Contains(t, output, "-dir", arg)
	}
}

// The doctor warns about a disk if the 99th percentile of its fsync time exceeds 10 ms. It warns about the
// timeouts if that fsync time reaches the heartbeat interval, and rejects them if it reaches the election
// timeout. Like etcd, it also requires a positive heartbeat interval, and an election timeout between five
// heartbeats and 50 s.
func TestDoctorJudgesDiskLatencyAndTimeouts(t *testing.T) {
	const ms = time.Millisecond
	for _, c := range []struct {
		name                     string
		heartbeat, election, p99 time.Duration
		disk, timeouts           verdict
	}{
		{"the defaults on a good disk", 100 * ms, 1000 * ms, 10 * ms, verdictOK, verdictOK},
		{"a slow disk", 100 * ms, 1000 * ms, 11 * ms, verdictWarn, verdictOK},
		{"an fsync as long as a heartbeat", 100 * ms, 1000 * ms, 100 * ms, verdictWarn, verdictWarn},
		{"an fsync as long as the election timeout", 100 * ms, 1000 * ms, 1000 * ms, verdictWarn, verdictFail},
		{"five heartbeats", 100 * ms, 500 * ms, ms, verdictOK, verdictOK},
		{"fewer than five heartbeats", 100 * ms, 499 * ms, ms, verdictOK, verdictFail},
		{"no heartbeat", 0, 1000 * ms, ms, verdictOK, verdictFail},
		{"more than 50 s", 100 * ms, 50001 * ms, ms, verdictOK, verdictFail},
	} {
		require.Equal(t, c.disk, checkDisk(c.p99, nil).verdict, c.name)
		require.Equal(t, c.timeouts, checkTimeouts(c.heartbeat, c.election, c.p99).verdict, c.name)
	}
}

// The doctor recognizes ETCD_ variables by the flags that etcd-flags.txt lists, so the list must include every
// flag in etcd's help text. Finding more than 60 flags shows that the pattern still matches that text.
func TestDoctorKnowsEveryFlagOfTheInstalledEtcd(t *testing.T) {
	help, err := testenv.Command(t.Context(), testenv.Reference(t), "--help").CombinedOutput()
	require.NoError(t, err)
	flags := regexp.MustCompile(`(?m)^ *--([a-z0-9-]+)`).FindAllStringSubmatch(string(help), -1)
	require.Greater(t, len(flags), 60, "the help text was understood: %s", help)
	for _, match := range flags {
		require.Contains(t, strings.Fields(etcdFlags), match[1], "add it to etcd-flags.txt")
	}
}
