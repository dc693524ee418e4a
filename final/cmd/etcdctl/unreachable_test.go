package main

import (
	"context"
	"net"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv/loopback"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc"
	"insideetcd/ch08-client/v3rpc/v3rpctest"
	"insideetcd/final/embed"
)

// When no server is listening, our etcdctl must print the same text and exit with the same status as Debian's.
func TestOutputWithoutAServerMatchesDebian(t *testing.T) {
	needDebian(t)
	ours := buildOurs(t)
	address := loopback.Free(t)
	// gRPC's text differs between versions.
	inner := regexp.MustCompile(`"error":"rpc error: code = DeadlineExceeded.*"`)
	tell := func(binary, command string) string {
		args := append([]string{"--endpoints", address, "--command-timeout", "300ms"}, strings.Fields(command)...)
		cmd := exec.Command(binary, args...)
		cmd.Env = []string{"ETCDCTL_API=3"}
		var out strings.Builder
		cmd.Stdout, cmd.Stderr = &out, &out
		timer := time.AfterFunc(30*time.Second, func() { _ = cmd.Process.Kill() })
		defer timer.Stop()
		_ = cmd.Run()
		return inner.ReplaceAllString(mask(out.String(), ""), "E") + cmd.ProcessState.String()
	}
	for _, command := range []string{
		"get a", "put a b", "del a", "member list", "alarm list", "alarm disarm", "compaction 3", "lease grant 5",
		"lease revoke 1", "endpoint status", "endpoint status -w json",
		"endpoint health", "endpoint health -w json", "endpoint hashkv", "endpoint status --cluster",
		"defrag", "defrag --cluster",
		"--endpoints= get a", "--endpoints https://" + address + " get a", "--insecure-transport=false get a",
	} {
		t.Run(command, func(t *testing.T) {
			t.Parallel()
			require.Equal(t, tell(debianCtl, command), tell(ours, command))
		})
	}
}

// With --command-timeout, every command that opens a stream limits how long it waits for the first
// response. It then prints an error and leaves no files behind. In etcdctl 3.4, most of these commands
// wait forever.
func TestCommandTimeoutLimitsTheFirstResponse(t *testing.T) {
	t.Chdir(t.TempDir())
	address := loopback.Free(t)
	for command, want := range map[string]int{
		"watch a":                   exitInterrupted,
		"snapshot save x.db":        exitInterrupted,
		"lease keep-alive 1":        exitBadConnection, // No member said that the lease has expired.
		"lease keep-alive --once 1": exitBadConnection,
		"lease timetolive 1":        exitError,
		"lock l":                    exitError,
		"elect e me":                exitError,
		"elect -l e":                exitError,
		"make-mirror " + address:    exitError,
		"check perf":                exitError,
		"check datascale":           exitError,
	} {
		ended := make(chan int, 1)
		args := append([]string{"--endpoints", address, "--command-timeout", "50ms"}, strings.Fields(command)...)
		go func() { ended <- run(args, nil) }()
		select {
		case got := <-ended:
			require.Equal(t, want, got, "the exit status of etcdctl %s when no server responds", command)
		case <-time.After(20 * time.Second):
			t.Fatalf("etcdctl %s is still waiting for its first response, despite the timeout", strings.Join(args, " "))
		}
	}
	left, err := os.ReadDir(".")
	require.NoError(t, err)
	require.Empty(t, left, "a snapshot that received no data must leave no file")
}

// Unless --command-timeout is given explicitly, a command that opens a stream waits for its first response
// without a limit, because a script may start a watch or a lock before the server is up.
func TestWithoutACommandTimeoutTheFirstResponseIsAwaited(t *testing.T) {
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{loopback.Free(t)}})
	require.NoError(t, err)
	defer client.Close()
	c := new(ctl)
	c.rootCommand()
	c.globals.commandTimeout = time.Millisecond // This changes the default, without setting the flag.

	got, err := firstResponse(t.Context(), c, client, func(ctx context.Context) (string, error) {
		select {
		case <-time.After(50 * time.Millisecond):
			return "late response", nil
		case <-ctx.Done():
			return "", ctx.Err()
		}
	})
	require.NoError(t, err)
	require.Equal(t, "late response", got)
}

// The first endpoint is a member without a leader, which would keep a renewal waiting. The client picks its first
// member at random, so the command runs several times.
func TestARenewalAvoidsAMemberWithoutALeader(t *testing.T) {
	cfg := embed.NewConfig()
	cfg.Dir, cfg.Logger = t.TempDir(), quiet
	cfg.ListenPeerUrls[0].Host, cfg.ListenClientUrls[0].Host = "127.0.0.1:0", "127.0.0.1:0"
	cfg.InitialCluster = "default=http://localhost:2380,absent=http://" + loopback.Free(t)
	cutOff, err := embed.StartEtcd(cfg)
	require.NoError(t, err)
	defer cutOff.Close()

	// A member serves its own port only once it is ready.
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	server := v3rpc.NewServer(cutOff.Server, v3rpc.Options{})
	go func() { _ = server.Serve(l) }()
	defer server.Stop()

	healthy := v3rpctest.Start(t)
	lease, err := v3rpctest.Client(t, healthy).Grant(t.Context(), 600)
	require.NoError(t, err)
	endpoints, id := l.Addr().String()+","+healthy, strconv.FormatInt(int64(lease.ID), 16)
	for range 10 {
		prints(t, exitSuccess, "--endpoints", endpoints, "lease", "keep-alive", "--once", id)
	}
}
