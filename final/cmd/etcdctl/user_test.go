package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/ch08-client/v3rpc/v3rpctest"
)

// startWithAuth starts a member with authentication enabled. It returns a function that turns a line into the
// arguments that run it as root, and a function that signs in with a password, which may be empty.
func startWithAuth(t *testing.T) (asRoot func(line string) []string, signIn func(user, password string) error) {
	e, err := startIn(t, filepath.Join(t.TempDir(), "data"))
	require.NoError(t, err)
	member := e.Clients[0].Addr().String()
	asRoot = func(line string) []string { return commandLine(t, member, "--user root:pw "+line) }
	for _, line := range []string{"user add root:pw", "user grant-role root root", "auth enable"} {
		prints(t, exitSuccess, asRoot(line)...)
	}

	client, err := clientv3.New(clientv3.Config{Endpoints: []string{member}})
	require.NoError(t, err)
	t.Cleanup(func() { client.Close() })
	signIn = func(user, password string) error {
		_, err := client.Authenticate(t.Context(), user, password)
		return err
	}
	return asRoot, signIn
}

// 3.4 sets the empty password, with which anybody can sign in.
func TestAUserWithAnEmptyPasswordGetsARandomOne(t *testing.T) {
	asRoot, signIn := startWithAuth(t)
	for _, c := range []struct{ user, line, input string }{
		{"al", "user add al:", ""},
		{"bo", "user add bo --interactive=false", ""},
		{"cy", `user add cy --interactive=false --new-user-password ""`, " \r\n"},
	} {
		typeIn(t, c.input)
		stderr := warns(t, exitSuccess, asRoot(c.line)...)
		require.ErrorIs(t, signIn(c.user, ""), rpctypes.ErrAuthFailed, c.line)
		require.Contains(t, stderr, "user passwd")
		require.NotRegexp(t, "[A-Z2-7]{26}", stderr, "the random password must not be printed")
	}

	require.NotContains(t, warns(t, exitError, asRoot("user add al:")...), "random", "al already exists")
	require.Empty(t, warns(t, exitSuccess, asRoot("user add di --no-password")...))

	typeIn(t, "new\n")
	prints(t, exitSuccess, asRoot("user passwd al --interactive=false")...)
	require.NoError(t, signIn("al", "new"))
}

func TestRootIsNotAddedWithAnEmptyPassword(t *testing.T) {
	member := v3rpctest.Start(t)
	for _, line := range []string{"user add root:", "user add root --interactive=false"} {
		typeIn(t, "")
		require.Contains(t, refuses(t, exitBadArgs, commandLine(t, member, line)...), "--no-password")
	}
	require.Empty(t, prints(t, exitSuccess, commandLine(t, member, "user list")...))
	prints(t, exitSuccess, commandLine(t, member, "user add root --no-password")...)
}

func TestAPasswordIsNotChangedToAnEmptyOne(t *testing.T) {
	asRoot, signIn := startWithAuth(t)
	for _, input := range []string{"", " \r\n", "\nsecret\n"} {
		typeIn(t, input)
		stderr := refuses(t, exitBadArgs, asRoot("user passwd root --interactive=false")...)
		require.Contains(t, stderr, "empty password")
	}
	require.NoError(t, signIn("root", "pw"))
}

// 3.4 takes the first word as the password.
func TestAPasswordIsNotCutAtASpace(t *testing.T) {
	asRoot, signIn := startWithAuth(t)
	for _, line := range []string{"user add al", "user passwd root"} {
		for _, space := range []string{" ", "\t", "\u3000"} {
			typeIn(t, "secret"+space+"river\n")
			stderr := refuses(t, exitBadArgs, asRoot(line+" --interactive=false")...)
			require.Contains(t, stderr, "leave out --interactive=false")
		}
	}
	require.Equal(t, "root\n", prints(t, exitSuccess, asRoot("user list")...))

	typeIn(t, strings.Repeat("blue river stone\n", 2))
	prints(t, exitSuccess, asRoot("user add al")...)
	require.NoError(t, signIn("al", "blue river stone"))
}
