package main

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch01-intro/support/testenv/loopback"
)

// TestMain runs the etcd command instead of the tests if RUN_AS_THE_COMMAND is set. This lets a test
// start the test binary as a server, without building anything.
func TestMain(m *testing.M) {
	if os.Getenv("RUN_AS_THE_COMMAND") == "1" {
		os.Unsetenv("RUN_AS_THE_COMMAND")
		main()
	}
	os.Exit(m.Run())
}

// command returns the command, to be run in an empty directory.
func command(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	exe, err := os.Executable()
	require.NoError(t, err)
	cmd := exec.Command(exe, args...)
	cmd.Env = []string{"RUN_AS_THE_COMMAND=1", "PATH=" + os.Getenv("PATH")}
	if testing.CoverMode() != "" { // otherwise the command would print a warning about this variable
		cmd.Env = append(cmd.Env, "GOCOVERDIR="+t.TempDir())
	}
	cmd.Dir = t.TempDir()
	return cmd
}

// finish runs the command and waits for it to exit. It kills the command after 20 seconds.
func finish(t *testing.T, cmd *exec.Cmd) (stdout, stderr string, status int) {
	t.Helper()
	var out, errOut bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errOut
	timer := time.AfterFunc(20*time.Second, func() { _ = cmd.Process.Kill() })
	defer timer.Stop()
	err := cmd.Run()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		require.NoError(t, err)
	}
	return out.String(), errOut.String(), cmd.ProcessState.ExitCode()
}

// server is a running process.
type server struct {
	*testenv.Process
	client string // HOST:PORT
}

func startServer(t *testing.T, args ...string) *server {
	t.Helper()
	return startServerIn(t, nil, args...)
}

// startServerIn is like startServer, but sets additional environment variables.
func startServerIn(t *testing.T, environ []string, args ...string) *server {
	t.Helper()
	exe, err := os.Executable()
	require.NoError(t, err)
	s := &server{client: loopback.Free(t)}
	s.Process = testenv.Launch(t, &testenv.Process{
		Binary: exe,
		Args: append([]string{
			"--listen-client-urls", "http://" + s.client, "--advertise-client-urls", "http://" + s.client,
			"--listen-peer-urls", "http://" + loopback.Free(t),
		}, args...),
		Environ: append(environ, "RUN_AS_THE_COMMAND=1"),
		WorkDir: t.TempDir(),
	})
	require.Eventually(t, func() bool { return strings.Contains(s.Log(), "ready to serve client requests") },
		10*time.Second, 10*time.Millisecond, "scripts wait for this line")
	return s
}

// Scripts wait for the log line "ready to serve client requests", as startServer does, so the server must respond
// to requests as soon as it has logged that line. The test also checks two other lines of the startup log, and the
// default data directory.
func TestTheServerRespondsOnceItLogsReady(t *testing.T) {
	s := startServer(t)
	resp, err := http.Get("http://" + s.client + "/health")
	require.NoError(t, err)
	defer resp.Body.Close()
	require.Equal(t, 200, resp.StatusCode)
	require.Contains(t, s.Log(), "published")
	require.Eventually(t, func() bool { return strings.Contains(s.Log(), "enabled capabilities for version") },
		5*time.Second, 10*time.Millisecond)
	require.DirExists(t, filepath.Join(s.WorkDir, "default.etcd", "member", "wal"))
}

// Each error is one line on standard error, the exit status is 1 or 2, and no file is written.
func TestConfigurationErrorsAreOneLine(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer taken.Close()
	busy := "http://" + taken.Addr().String()
	belowAFile := filepath.Join(command(t).Path, "x")
	free := []string{
		"--listen-client-urls", "http://127.0.0.1:0", "--advertise-client-urls", "http://x:1",
		"--listen-peer-urls", "http://127.0.0.1:0",
	}

	for _, c := range []struct {
		name string
		args []string
		env  string
		want string
	}{
		{"unknown flag", []string{"--bogus"}, "", "wrong flag: unknown flag: --bogus"},
		{"unknown flag, one dash", []string{"-bogus"}, "", "wrong flag: unknown flag: --bogus"},
		{"stray argument", []string{"stray"}, "", "'stray' is not a valid flag"},
		{"the proxy", []string{"grpc-proxy", "start", "--endpoints=a:1"}, "",
			"'etcd grpc-proxy' is not implemented: run the one from etcd"},
		{"the gateway", []string{"gateway", "start", "--endpoints", "a:1", "--listen-addr=b:2"}, "",
			"'etcd gateway' is not implemented"},
		{"no value", []string{"--data-dir"}, "", "wrong flag: --data-dir"},
		{"not a number", []string{"--snapshot-count=x"}, "", "wrong flag: --snapshot-count"},
		{"not a URL", []string{"--listen-client-urls", "bogus"}, "",
			`wrong flag: URL scheme must be http, https, unix, or unixs: bogus`},
		{"no port", []string{"--listen-peer-urls", "http://127.0.0.1"}, "",
			`wrong flag: URL address does not have the form "host:port": http://127.0.0.1`},
		{"a name to listen on", []string{"--listen-peer-urls", "http://foo:2380"}, "",
			"expected IP in URL for binding (http://foo:2380)"},
		{"TLS", []string{"--listen-peer-urls", "https://127.0.0.1:0"}, "",
			"needs a certificate: give --peer-cert-file and --peer-key-file, or --peer-auto-tls"},
		{"no such certificate", []string{
			"--listen-client-urls", "https://127.0.0.1:0", "--advertise-client-urls", "https://127.0.0.1:0",
			"--listen-peer-urls", "http://127.0.0.1:0", "--cert-file", "nowhere.pem", "--key-file",
			"nowhere.key",
		}, "",
			"TLS for clients: transport: certificate nowhere.pem with key nowhere.key: open nowhere.pem"},
		{"listening without advertising", []string{"--listen-client-urls", "http://127.0.0.1:0"}, "",
			"--advertise-client-urls is required when --listen-client-urls is set explicitly"},
		{"election and heartbeat", []string{"--election-timeout=200"}, "",
			"--election-timeout[200ms] should be at least as 5 times as --heartbeat-interval[100ms]"},
		{"flag and variable", []string{"--name=a"}, "ETCD_NAME=b",
			`conflicting environment variable "ETCD_NAME" is shadowed by corresponding command-line flag`},
		{"bad variable", nil, "ETCD_SNAPSHOT_COUNT=x", "environment variable ETCD_SNAPSHOT_COUNT: invalid argument"},
		{"an unsupported flag", []string{"--discovery=http://x"}, "",
			"not supported: --discovery (name the members in --initial-cluster)"},
		{"an unknown feature gate", []string{"--feature-gates=Any=true"}, "",
			`wrong flag: invalid argument "Any=true" for "--feature-gates" flag: unrecognized feature gate: Any`},
		{"no such file", []string{"--config-file=nowhere.yaml"}, "", "--config-file: open nowhere.yaml"},
		{"no such logger", []string{"--logger=loud"}, "", `--logger "loud" is not one of`},
		{"log level", []string{"--log-level=loud"}, "", `--log-level "loud" is not one of`},
		{"client port in use", append(free[4:], "--listen-client-urls", busy, "--advertise-client-urls", busy), "",
			"cannot listen on " + busy},
		{"peer port in use", append(free[:4:4], "--listen-peer-urls", busy), "", "cannot listen on " + busy},
		{"unwritable data directory", append(free, "--data-dir", belowAFile), "",
			"cannot use data directory " + belowAFile},
		{"advertised elsewhere", append(free, "--initial-advertise-peer-urls=http://localhost:1"), "",
			"both must name the same URLs"},
	} {
		t.Run(c.name, func(t *testing.T) {
			cmd := command(t, c.args...)
			if c.env != "" {
				cmd.Env = append(cmd.Env, c.env)
			}
			stdout, stderr, status := finish(t, cmd)
			wantStatus := 1
			want, isWrongFlag := strings.CutPrefix(c.want, "wrong flag: ")
			if isWrongFlag {
				require.Contains(t, stderr, "wrong flag: ")
				wantStatus = 2 // etcd uses this status too.
			}
			require.Equal(t, wantStatus, status, stderr)
			require.Empty(t, stdout)
			require.Equal(t, 1, strings.Count(stderr, "\n"), "one line: %s", stderr)
			require.Contains(t, stderr, want)
			left, err := os.ReadDir(cmd.Dir)
			require.NoError(t, err)
			require.Empty(t, left, "nothing was written")
		})
	}
}

// A misspelled setting is often the reason why a start fails, whether that is noticed before or after the log is open.
func TestAFailedStartNamesWhatItIgnored(t *testing.T) {
	const listen = "listen-client-urls: http://127.0.0.1:0\nlisten-peer-urls: http://127.0.0.1:0\n"
	const misspelled = "ETCD_INITIAL_ADVERTISE_PEER_URL"
	for _, c := range []struct {
		args, environ []string
		want          string
	}{
		{
			args: []string{
				"--listen-client-urls=http://127.0.0.1:0", "--advertise-client-urls=http://x:1",
				"--listen-peer-urls=http://127.0.0.1:0",
			},
			environ: []string{"ETCD_NAME=a", "ETCD_INITIAL_CLUSTER=a=http://127.0.0.1:1", misspelled + "=http://127.0.0.1:1"},
			want:    misspelled,
		},
		{args: []string{"--election-timeout=200"}, environ: []string{"ETCD_HEARTBEAT=10"}, want: "ETCD_HEARTBEAT"},
		{args: []string{"--log-level=loud"}, environ: []string{"ETCD_TYPO=1"}, want: "ETCD_TYPO"},
		{args: []string{"--config-file", file(t, "election-timeout: 200\nhartbeat-interval: 10")}, want: "hartbeat-interval"},
		{
			args:    []string{"--config-file", file(t, listen+"initial-cluster: a=http://localhost:2380"), "--name=a"},
			environ: []string{"ETCD_MAX_WALS=9"},
			want:    "--name, ETCD_MAX_WALS",
		},
	} {
		cmd := command(t, c.args...)
		cmd.Env = append(cmd.Env, c.environ...)
		_, stderr, status := finish(t, cmd)
		require.Equal(t, 1, status, stderr)
		require.Contains(t, stderr, c.want)
	}
}

// A second server on the same data directory must exit with a one-line error, and leave the first one running.
func TestADataDirectoryInUse(t *testing.T) {
	s := startServer(t)
	cmd := command(t, "--data-dir", filepath.Join(s.WorkDir, "default.etcd"),
		"--listen-client-urls", "http://127.0.0.1:0", "--advertise-client-urls", "http://x:1",
		"--listen-peer-urls", "http://127.0.0.1:0")
	_, stderr, status := finish(t, cmd)
	require.Equal(t, 1, status)
	require.Equal(t, 1, strings.Count(stderr, "\n"), "one line: %s", stderr)
	require.Contains(t, stderr, "in use by another process")

	resp, err := http.Get("http://" + s.client + "/health")
	require.NoError(t, err)
	require.NoError(t, resp.Body.Close())
	require.Equal(t, 200, resp.StatusCode, "the first server is not disturbed")
}

// --version prints its lines in the format of etcd, and --help omits unsupported flags. Both write only to
// standard output, and exit with status 0.
func TestVersionAndHelp(t *testing.T) {
	stdout, stderr, status := finish(t, command(t, "--version"))
	require.Zero(t, status)
	require.Empty(t, stderr)
	lines := strings.Split(stdout, "\n")
	require.Equal(t, "etcd Version: 3.4.45", lines[0])
	require.Regexp(t, "^Git SHA: ", lines[1])
	require.Equal(t, "Go Version: "+runtime.Version(), lines[2])
	require.Equal(t, fmt.Sprintf("Go OS/Arch: %s/%s", runtime.GOOS, runtime.GOARCH), lines[3])
	require.Equal(t, 1, strings.Count(strings.ToLower(stdout), "etcd version"), "scripts search for this text")

	stdout, stderr, status = finish(t, command(t, "--help"))
	require.Zero(t, status)
	require.Empty(t, stderr)
	require.Contains(t, stdout, "--listen-client-urls")
	require.NotContains(t, stdout, "--discovery", "the help has only supported flags")
}
