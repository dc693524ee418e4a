package main

import (
	"io"
	"log/slog"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/stub"
	"insideetcd/ch08-client/v3rpc/v3rpctest"
)

// The tests in this file cover features that Debian's etcdctl 3.4.23 does not have.

// prints runs a command in this process, checks its exit status, and returns its standard output.
func prints(t *testing.T, status int, args ...string) string {
	t.Helper()
	return stdoutOf(t, func() { require.Equal(t, status, run(args, nil), "etcdctl %s", strings.Join(args, " ")) })
}

// warns is like prints, but returns the command's standard error.
func warns(t *testing.T, status int, args ...string) string {
	t.Helper()
	return outputOf(t, &os.Stderr, func() { prints(t, status, args...) })
}

func stdoutOf(t *testing.T, do func()) string {
	t.Helper()
	return outputOf(t, &os.Stdout, do)
}

func outputOf(t *testing.T, stream **os.File, do func()) string {
	t.Helper()
	terminal := *stream
	defer func() { *stream = terminal }()
	out, err := os.CreateTemp(t.TempDir(), "out")
	require.NoError(t, err)
	defer out.Close()
	*stream = out
	do()
	_, err = out.Seek(0, io.SeekStart)
	require.NoError(t, err)
	b, err := io.ReadAll(out)
	require.NoError(t, err)
	return string(b)
}

// The test runs commands and flags that were added after etcdctl 3.4. The three puts create revisions 2 to 4.
// The last two commands fail because their flags exclude each other.
func TestCommandsOfLaterVersions(t *testing.T) {
	member := v3rpctest.Start(t)
	for _, c := range []struct{ command, want string }{
		{"put a 1", "OK\n"}, {"put b 2", "OK\n"}, {"put a 3", "OK\n"},
		{"get --from-key a --count-only", "2\n"},
		{"get --from-key a --max-create-rev 2", "a\n3\n"},
		{"get --from-key a --min-mod-rev 4", "a\n3\n"},
		{"del a b --range", "1\n"},
		{"auth status", "Authentication Status: false\nAuthRevision: 1\n"},
	} {
		args := append([]string{"--endpoints", member}, strings.Fields(c.command)...)
		require.Equal(t, c.want, prints(t, exitSuccess, args...), c.command)
	}
	members := prints(t, exitSuccess, "--endpoints", member, "member", "list", "--consistency", "l")
	require.Contains(t, members, "started, m1")
	authStatus := prints(t, exitSuccess, "--endpoints", member, "auth", "status", "-w", "fields")
	require.Contains(t, authStatus, `"Enabled" : false`)
	require.Contains(t, prints(t, exitSuccess, "--endpoints", member, "alarm", "list", "-w", "json"), `{"header":{`)
	prints(t, exitBadArgs, "--endpoints", member, "get", "a", "--count-only", "--keys-only")
	prints(t, exitBadConnection, "--endpoints", member, "--user", "a:b", "--auth-jwt-token", "x", "get", "a")
}

func TestV2HelpDoesNotShowThePassword(t *testing.T) {
	environ := []string{"ETCDCTL_API=2", "ETCDCTL_USERNAME=root:s3cret"}
	help := stdoutOf(t, func() { require.Equal(t, exitSuccess, run([]string{"--help"}, environ)) })
	require.Contains(t, help, "-username")
	require.NotContains(t, help, "s3cret")
}

func TestAnUnknownVariableIsMentionedByNameOnly(t *testing.T) {
	stderr := outputOf(t, &os.Stderr, func() {
		stdoutOf(t, func() { run([]string{"version"}, []string{"ETCDCTL_PASWORD=s3cret"}) })
	})
	require.Contains(t, stderr, "unrecognized environment variable ETCDCTL_PASWORD")
	require.NotContains(t, stderr, "s3cret")
}

// A script that misspells a command must get an error.
func TestAnUnknownSubcommandIsAnError(t *testing.T) {
	for _, group := range (&ctl{}).rootCommand().Commands() {
		if group.HasSubCommands() {
			require.Equal(t, exitError, run([]string{group.Name(), "promte"}, nil),
				"an unknown command must fail: etcdctl %s promte", group.Name())
			require.Contains(t, prints(t, exitSuccess, group.Name()), "USAGE", group.Name())
		}
	}
}

// After a restore with --bump-revision, revisions continue above any that clients may have seen. The old
// revisions are marked as compacted, so that watches on the lost history are canceled.
func TestARestoreCanRaiseTheRevision(t *testing.T) {
	t.Chdir(t.TempDir())
	at := []string{"--endpoints", v3rpctest.Start(t)}
	prints(t, exitSuccess, append(at, "put", "a", "1")...)
	prints(t, exitSuccess, append(at, "snapshot", "save", "s.db")...)
	restore := []string{"snapshot", "restore", "s.db", "--data-dir", "d", "--bump-revision"}
	// The first restore lacks --mark-compacted, and the second would overflow the revision.
	prints(t, exitBadArgs, append(restore, "5")...)
	prints(t, exitError, append(restore, "18446744073709551615", "--mark-compacted")...)
	require.NoDirExists(t, "d", "a failed restore can be repeated")
	prints(t, exitSuccess, append(restore, "1000", "--mark-compacted")...)

	quiet := slog.New(slog.DiscardHandler)
	b, err := backend.Open(backend.Config{Path: "d/member/snap/db", Logger: quiet})
	require.NoError(t, err)
	defer b.Close()
	s, err := mvcc.NewStore(quiet, b, mvcc.Config{})
	require.NoError(t, err)
	defer s.Close()
	require.EqualValues(t, 1002, s.Rev(), "revisions must continue above those that clients have seen")
	_, err = s.Range(interval.Point([]byte("a")), mvcc.RangeOptions{Rev: 2})
	require.ErrorIs(t, err, mvcc.ErrCompacted)
	r, err := s.Range(interval.Point([]byte("a")), mvcc.RangeOptions{})
	require.NoError(t, err)
	require.Len(t, r.KVs, 1)
}

// etcd 3.4 raises the CORRUPT alarm for member 0, and later versions may raise it for a healthy member. Every
// command that runs into the alarm must therefore advise saving and comparing, and not mention the member.
func TestTheAdviceOnCorruptionDoesNotTrustTheAlarm(t *testing.T) {
	for id, text := range map[uint64]string{0: "alarm:CORRUPT ", 0xbad: "memberID:2989 alarm:CORRUPT "} {
		member := v3rpctest.Start(t)
		client := v3rpctest.Client(t, member)
		_, err := stub.NewMaintenanceClient(client.ActiveConnection()).Alarm(t.Context(),
			&pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, MemberID: id, Alarm: pb.AlarmType_CORRUPT})
		require.NoError(t, err)
		status, err := client.Status(t.Context(), member)
		require.NoError(t, err)
		assert.Equal(t, []string{text}, status.Errors, "the text must match etcd 3.4")

		for command, exit := range map[string]int{
			"alarm list": exitSuccess, "endpoint status": exitSuccess,
			"endpoint health": exitError, "put k v": exitError,
		} {
			stderr := warns(t, exit, append(strings.Fields(command), "--endpoints", member)...)
			assert.Contains(t, stderr, "save every member's data. Then compare etcdctl endpoint hashkv", command)
			assert.NotContains(t, stderr, "bad", command)
		}
	}
}

// The status of a member lists its alarms as text, whose spacing differs between etcd 3.4 and 3.7.
func TestAlarmsAreFoundInAStatus(t *testing.T) {
	as34And37 := []string{
		"etcdserver: no leader", "alarm:CORRUPT ", "memberID:7 alarm:NOSPACE ", "memberID:7  alarm:CORRUPT",
	}
	assert.EqualError(t, alarmsOf(&clientv3.StatusResponse{Errors: as34And37}),
		"Active Alarm(s): CORRUPT NOSPACE CORRUPT")
}

func TestTablesAlignWideCharacters(t *testing.T) {
	names := table{header: []string{"NAME"}, rows: [][]string{{"節點一"}, {"cafe\u0301"}, {"一二三四五六 七八九十"}}}
	require.Equal(t, `+-----------------------+
|         NAME          |
+-----------------------+
|                節點一 |
|                  cafe`+"\u0301"+` |
| 一二三四五六 七八九十 |
+-----------------------+
`, stdoutOf(t, func() { require.NoError(t, names.draw()) }))
}

func TestThePasswordIsRequestedOnlyOnce(t *testing.T) {
	typeIn(t, "secret\n")
	member := v3rpctest.Start(t)
	out := prints(t, exitSuccess, "endpoint", "health", "--endpoints", member+","+member, "--user", "al")
	require.Equal(t, 1, strings.Count(out, "Password: "))
}

// A timeout of 0 means that there is no limit.
func TestACommandWithoutATimeout(t *testing.T) {
	prints(t, exitSuccess, "endpoint", "health", "--endpoints", v3rpctest.Start(t), "--command-timeout", "0")
}
