package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch08-client/v3rpc/v3rpctest"
	"insideetcd/final/cmd/etcdctl/console"
)

// The tests in this file cover what people type or paste. Unless a comment says otherwise, etcdctl 3.4
// and 3.7 give the same results.

// typeIn replaces standard input with text until the test ends.
func typeIn(t *testing.T, text string) {
	path := filepath.Join(t.TempDir(), "input")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	input, err := os.Open(path)
	require.NoError(t, err)

	stdin := os.Stdin
	os.Stdin = input
	t.Cleanup(func() {
		os.Stdin = stdin
		input.Close()
	})
}

func TestTheFormsOfATransaction(t *testing.T) {
	member := v3rpctest.Start(t)
	for _, c := range []struct {
		name, input string
		value       string // what the transaction stores, or "" if it is rejected
	}{
		{"Windows line endings", "ver(\"k\") = \"0\"\r\n\r\nput k v\r\n\r\nput k no\r\n\r\n", "v"},
		{"spaces around the lines", "  ver(\"k\") = \"0\" \n \n\tput k v\u3000\n\t\n\n", "v"},
		{"a form feed between words", "\nput k \fv\n\n\n", "v"},
		{"an abbreviated request", "\npu k v\n\n\n", "v"},
		{"an apostrophe", "\nput k it's\n\n\n", "it's"},
		{"a backslash in single quotes", "\nput k 'C:\\dir x'\n\n\n", `C:\dir x`}, // 3.4 truncates the value
		{"an invalid escape sequence", "\nput k \"C:\\dir x\"\n\n\n", ""},
		{"an unclosed quote", "\nput k \"a b\n\n\n", ""}, // 3.4 and 3.7 store "a"
		{"no final empty line", "\nput k v\n\n", ""},
		{"a note after a request", "\nput k v # a note\n\n\n", "v"},
		{"a note after a condition", "ver(\"k\") = \"0\" # a note\n\nput k v\n\n\n", "v"},
		{"JSON in single quotes", "\nput k '{\"port\": 80}'\n\n\n", `{"port": 80}`},

		// 3.4 and 3.7 drop the rest of these lines.
		{"a value of two words", "\nput k hello world\n\n\n", ""},
		{"quotes within quotes", "\nput k \"{\"port\": 80}\"\n\n\n", ""},
		{"a get of three keys", "\nput k v\nget a b c\n\n\n", ""},
		{"two conditions on a line", "ver(\"k\") = \"0\" && ver(\"b\") = \"9\"\n\nput k v\n\n\n", ""},
		{"quotes within a condition", "val(\"k\") = \"{\"a\": 1}\"\n\n\nput k v\n\n", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			prints(t, exitSuccess, "--endpoints", member, "del", "k")
			status := exitSuccess
			if c.value == "" {
				status = exitInvalidInput
			}

			typeIn(t, c.input)
			warns(t, status, "--endpoints", member, "txn")
			value := prints(t, exitSuccess, "--endpoints", member, "get", "k", "--print-value-only")
			require.Equal(t, c.value, strings.TrimSuffix(value, "\n"))
		})
	}
}

func TestATruncatedTransactionNamesWhatIsMissing(t *testing.T) {
	typeIn(t, "\nput k v\n\n")
	require.Contains(t, warns(t, exitInvalidInput, "txn"), "empty line")
}

// 3.4 and 3.7 store only the first word of the value.
func TestAPutWithSurplusWordsIsRefused(t *testing.T) {
	member := v3rpctest.Start(t)
	require.Contains(t, warns(t, exitBadArgs, "--endpoints", member, "put", "k", "hello", "world"), `"hello world"`)
	require.Empty(t, prints(t, exitSuccess, "--endpoints", member, "get", "k"))

	prints(t, exitSuccess, "--endpoints", member, "put", "k", "v", "#", "a", "note")
	require.Equal(t, "k\nv\n", prints(t, exitSuccess, "--endpoints", member, "get", "k"))
}

// commandLine returns the arguments that run line on member. Like a shell, it splits the line only at ASCII spaces.
func commandLine(t *testing.T, member, line string) []string {
	t.Helper()
	words, err := console.SplitWords(line)
	require.NoError(t, err)
	return append([]string{"--endpoints", member}, words...)
}

// refuses runs a command that must fail with the given status, and returns its standard error. The command must
// print nothing to standard output, and must not repeat the word "secret".
func refuses(t *testing.T, status int, args ...string) string {
	t.Helper()
	stderr := outputOf(t, &os.Stderr, func() { require.Empty(t, prints(t, status, args...)) })
	require.NotContains(t, stderr, "secret")
	return stderr
}

// A surplus word may be a flag with a pasted dash, and so contain a password.
func TestSurplusWordsAreRefusedWithoutBeingPrinted(t *testing.T) {
	member := v3rpctest.Start(t)
	at := func(line string) []string { return commandLine(t, member, line) }
	prints(t, exitSuccess, at("role add r")...)
	prints(t, exitSuccess, at("role grant-permission r read /x/ /y/ # a note")...)
	role := prints(t, exitSuccess, at("role get r")...)

	for _, c := range []struct{ line, remedy string }{
		{"put k v —user=root:secret", "two hyphens"},
		{"put k v --prev-kv true", "--flag=value"},
		{"role grant-permission r read /a/ /b/ /c/", "one key or range"},
		{"role grant-permission r read -- /a/ /b/ /c/", "one key or range"},
		{"role grant-permission r read /a/ /b/ —user=root:secret", "two hyphens"},
		{"role revoke-permission r /x/ /y/ /z/", "one key or range"},
		{"lease grant 10 m", "seconds"},
		{"lease grant —user=root:secret 10", "two hyphens"},
	} {
		t.Run(c.line, func(t *testing.T) {
			require.Contains(t, refuses(t, exitBadArgs, at(c.line)...), c.remedy)
		})
	}
	typeIn(t, "\nput k v —user=root:secret\n\n\n")
	require.Contains(t, refuses(t, exitInvalidInput, at("txn")...), "two hyphens")

	require.Empty(t, prints(t, exitSuccess, at("get k")...))
	require.Equal(t, role, prints(t, exitSuccess, at("role get r")...))
	require.Equal(t, "found 0 leases\n", prints(t, exitSuccess, at("lease list")...))
	prints(t, exitSuccess, at("lease grant 600 # a note")...)
	prints(t, exitSuccess, at("role revoke-permission r /x/ /y/ # a note")...)
}

func TestTheHintAboutUnusedArgumentsDoesNotPrintThem(t *testing.T) {
	member := v3rpctest.Start(t)
	for _, line := range []string{"get a b", "member list", "put k v #"} {
		stderr := warns(t, exitSuccess, commandLine(t, member, line+" —user=root:secret")...)
		assert.Contains(t, stderr, "unused arguments", line)
		assert.NotContains(t, stderr, "secret", line)
	}
}

// If T is not set, "$T" "${T}0" is a range that includes every key that begins with a slash. 3.4 accepts it.
func TestARangeWithAnEmptyKeyIsNotGranted(t *testing.T) {
	member := v3rpctest.Start(t)
	at := func(line string) []string { return commandLine(t, member, line) }
	prints(t, exitSuccess, at("role add r")...)
	role := prints(t, exitSuccess, at("role get r")...)

	for _, keys := range []string{`"" 0`, `-- "" 0`, `"" secret`} {
		require.Contains(t, refuses(t, exitBadArgs, at("role grant-permission r readwrite "+keys)...), `"" --prefix`)
	}
	require.Equal(t, role, prints(t, exitSuccess, at("role get r")...))

	// The first step grants the range that an empty KEY stands for, which a shell could not pass.
	for _, step := range []struct{ grant, revoke string }{
		{`"\x00" 0`, `"" 0`},
		{`"" --prefix`, `"" --prefix`},
		{`"" --from-key`, `"" --from-key`},
		{`"" ""`, `""`},
	} {
		prints(t, exitSuccess, at("role grant-permission r read "+step.grant)...)
		prints(t, exitSuccess, at("role revoke-permission r "+step.revoke)...)
		require.Equal(t, role, prints(t, exitSuccess, at("role get r")...), step.grant)
	}
}

// A web page may turn the two hyphens of a flag into a dash, or put a special character before them. 3.4 takes that
// word, or a "true" after a boolean flag, as one end of a range, which then includes unrelated keys.
func TestAFlagWithAPastedDashIsNotARangeEnd(t *testing.T) {
	member := v3rpctest.Start(t)
	at := func(line string) []string { return commandLine(t, member, line) }
	prints(t, exitSuccess, at("put /users/1 al")...)
	prints(t, exitSuccess, at("role add r")...)
	refused := func(status int, line string) {
		t.Helper()
		stderr := refuses(t, status, at(line)...)
		require.Contains(t, stderr, "two hyphens")
		require.Contains(t, stderr, "--flag=true")
	}

	for _, line := range []string{
		"del —prefix 缓存/",
		"del —prefix -- 缓存/",
		"del /cache/ \u00a0--prefix",
		"del /cache/ \u3000--prefix",
		"del /cache/ \u200b--prefix",
		"del /cache/ “--prefix”",
		"del “my key”",
		"del /cache/1 --prev-kv true",
		"del --prev-kv FALSE users",
		"get /cache/1 --keys-only True",
		"get —user=root:secret /cache/",
		"role grant-permission r read —prefix /cache/",
		"role grant-permission r read /cache/ \ufeff--prefix",
		"role grant-permission r read /cache/ true",
		"del /cache/ —prefix",
		"del /cache/ －－prefix",
		"del --prev-kv /cache/ −prefix",
		"del /cache/ —prefix --",
		"get /cache/ –-prefix",
		"get /cache/ —user=root:secret",
		"get /cache/ —prefix -- x",
		"get /cache/ —user root:secret",
		"get /cache/ --prefix —keys-only",
		"role grant-permission r readwrite /cache/ –prefix=true",
		"role grant-permission r readwrite /cache/ –prefix=true --",
	} {
		refused(exitBadArgs, line)
	}
	for _, request := range []string{
		"del /cache/ —prefix", `d /cache/ "—prefix"`, "get /cache/ '—prefix' # a note", "get a —user root:secret",
		"del —prefix 缓存/", "de /cache/ \u00a0--prefix", "del /cache/1 --prev-kv true", "g --keys-only false z",
	} {
		typeIn(t, "\nput /users/1 bo\n"+request+"\n\n\n")
		refused(exitInvalidInput, "txn")
	}
	require.Equal(t, "/users/1\nal\n", prints(t, exitSuccess, at("get /users/1")...))
	require.NotContains(t, prints(t, exitSuccess, at("role get r")...), "/cache/")
}

func TestKeysAndValuesMayBeginWithADash(t *testing.T) {
	member := v3rpctest.Start(t)
	for _, step := range []struct{ line, input, want string }{
		{line: "put —a —Shakespeare", want: "OK"},
		{line: "get —a", want: "—Shakespeare"},
		{line: "get a 中—", want: "—Shakespeare"},
		{line: "get + - --count-only", want: "0"},
		{line: "get --keys-only -- —a —b", want: "—a"},
		{line: "get a -- —b", want: "—Shakespeare"},
		{line: "put true false", want: "OK"},
		{line: "get true --keys-only=true", want: "true"},
		{line: "get trud truer", want: "false"},
		{line: "del -- true “", want: "2"},
		{line: "txn", input: "\np —a true\nget —a\n\n\n", want: "—a\ntrue"},
		{line: "txn", input: "\npu false —Jonson\nget false\n\n\n", want: "false\n—Jonson"},
		{line: "txn", input: "\nput —a —Marlowe\nget -- —a —b\n\n\n", want: "—a\n—Marlowe"},
		{line: "del -- —a —b", want: "1"},
		{line: "role add r", want: "created"},
		{line: "role grant-permission r read —a", want: "updated"},
		{line: "role grant-permission r read -- /cache/ –prefix", want: "updated"},
		{line: "role revoke-permission r /cache/ –prefix", want: "revoked"},
	} {
		typeIn(t, step.input)
		args := append([]string{"--endpoints", member}, strings.Fields(step.line)...)
		require.Contains(t, prints(t, exitSuccess, args...), step.want, step.line)
	}
}

// A script that passes --user "$USER:$PASSWORD" must also work without authentication, when both are empty.
func TestAUserWithoutANameIsNoUser(t *testing.T) {
	member := v3rpctest.Start(t)
	for _, user := range []string{":", ":secret"} {
		require.Equal(t, "OK\n", prints(t, exitSuccess, "--endpoints", member, "--user", user, "put", "a", "1"))
	}
}

// A role may only read the prefix /app/. Its user's put is denied, and root grants what the hint suggests.
func TestTheHintAboutAPermissionTakesNothingAway(t *testing.T) {
	e, err := startIn(t, filepath.Join(t.TempDir(), "data"))
	require.NoError(t, err)
	member := e.Clients[0].Addr().String()
	as := func(user, line string) []string {
		return append(strings.Fields(line), "--endpoints", member, "--user", user)
	}
	for _, line := range []string{
		"user add root:pw", "user grant-role root root", "user add al:pw", "role add app", "user grant-role al app",
		"role grant-permission app read /app/ --prefix", "auth enable",
	} {
		prints(t, exitSuccess, as("root:pw", line)...)
	}

	hint := warns(t, exitError, as("al:pw", "del /app/ --prefix")...)
	grant := regexp.MustCompile(`role grant-permission ROLE \S+ KEY`).FindString(hint)
	require.Contains(t, hint, "--prefix")
	prints(t, exitSuccess, as("root:pw", strings.NewReplacer("ROLE", "app", "KEY", "/app/ --prefix").Replace(grant))...)
	prints(t, exitSuccess, as("al:pw", "del /app/ --prefix")...)
	prints(t, exitSuccess, as("al:pw", "get /app/ --prefix")...)
}

// The password for --user is the first line of the input, and the command gets all of the rest.
func TestAPasswordCanPrecedeOtherInput(t *testing.T) {
	member := v3rpctest.Start(t)
	typeIn(t, "secret\n\nput k v\n\n\n")
	require.Contains(t, prints(t, exitSuccess, "--endpoints", member, "--user", "al", "txn"), "SUCCESS")

	typeIn(t, "secret\nwatch\r\nwatch k -i\r\nbye\r\n")
	stderr := warns(t, exitInvalidInput, "--endpoints", member, "--user", "al", "watch", "-i")
	require.Contains(t, stderr, "key is not provided")
	require.Contains(t, stderr, "Invalid command bye")
}

func TestWhiteSpaceAroundAPasswordIsIgnored(t *testing.T) {
	for _, c := range []struct {
		input       string
		interactive bool
		want        string
	}{
		{" a b \r\na b", true, "a b"},
		{"a\r\n", false, "a"},
		{" a\t", false, "a"},
		{"\na\n", false, ""},
	} {
		typeIn(t, c.input)
		stdoutOf(t, func() {
			password, err := newPassword("al", c.interactive)
			assert.NoError(t, err, "%q", c.input)
			assert.Equal(t, c.want, password, "%q", c.input)
		})
	}
}

// An invalid variable does not stop a command, except for the list of endpoints, which 3.4 and 3.7
// replace with this machine's address. They print no warning either.
func TestInvalidEnvironmentVariables(t *testing.T) {
	var c *ctl
	prepare := func(variable string) (stderr string, err error) {
		c = &ctl{environ: []string{variable}}
		root := c.rootCommand()
		root.SetArgs([]string{"version"})
		stderr = outputOf(t, &os.Stderr, func() { stdoutOf(t, func() { err = root.Execute() }) })
		return stderr, err
	}

	stderr, err := prepare("ETCDCTL_COMMAND_TIMEOUT=3")
	require.NoError(t, err)
	require.Regexp(t, "ETCDCTL_COMMAND_TIMEOUT.*using 5s", stderr)
	require.Equal(t, "5s", c.globals.commandTimeout.String())

	_, err = prepare("ETCDCTL_INSECURE_TRANSPORT=no")
	require.NoError(t, err)
	require.False(t, c.globals.insecureTransport)

	_, err = prepare(`ETCDCTL_ENDPOINTS="m1:2379", "m2:2379"`)
	require.ErrorContains(t, err, "ETCDCTL_ENDPOINTS")
}

// Only this project's etcdctl has this hint. It must cover every command that v2 has and v3 does not.
func TestAV2CommandLineGetsAHint(t *testing.T) {
	lines := []string{
		"set a b --ttl 5", "ls --recursive /", "watch --forever a", "user remove al",
		"--peers m1:2379 get a", "-C m1:2379 member list", "--ca-file ca.pem cluster-health",
	}
	help := stdoutOf(t, func() { run([]string{"help"}, []string{"ETCDCTL_API=2"}) })
	_, commands, _ := strings.Cut(help, "COMMANDS:")
	commands, _, _ = strings.Cut(commands, "OPTIONS:")
	for _, name := range regexp.MustCompile(`(?m)^   \S+`).FindAllString(commands, -1) {
		if _, _, err := new(ctl).rootCommand().Find(strings.Fields(name)); err != nil {
			lines = append(lines, name)
		}
	}
	require.Contains(t, lines, "   cluster-health")

	for _, line := range lines {
		assert.Contains(t, warns(t, exitError, strings.Fields(line)...), "ETCDCTL_API=2", line)
	}
	for _, typo := range []string{"gte a", "get a --endpointz m1:2379"} {
		assert.NotContains(t, warns(t, exitError, strings.Fields(typo)...), "ETCDCTL_API=2", typo)
	}
}
