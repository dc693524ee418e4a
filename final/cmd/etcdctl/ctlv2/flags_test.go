package ctlv2

import (
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// TestFlagsMayFollowArguments checks which key and program exec-watch finds in a command line. An unknown flag such
// as -l is an argument. The arguments are either KEY -- PROGRAM or PROGRAM KEY. An empty program means a refusal.
func TestFlagsMayFollowArguments(t *testing.T) {
	for _, row := range []struct {
		typed, key, program string
		flags               int // how many flags of exec-watch are set
	}{
		{"k -- ls", "k", "ls", 0},
		{"k -- ls -r", "k", "ls -r", 0},
		{"k -- ls -- -r", "k", "ls -- -r", 0},
		{"-r k -- ls -r", "k", "ls -r", 1},
		{"k -r -- ls -r", "k", "ls -r", 1},
		{"--after-index 5 k -- ls", "k", "ls", 1},
		{"k --after-index=5 -- ls", "k", "ls", 1},
		{"-r k --after-index 5 -- ls -h", "k", "ls -h", 2},
		{"-- -k -- ls", "-k", "ls", 0},

		{"ls k", "k", "ls", 0},
		{"ls -l k --after-index 5", "k", "ls -l", 1},
		{"ls --after-index=5 k", "k", "ls", 1},
		{"ls -r k", "k", "ls", 1},
		{"-r ls -l k", "k", "ls -l", 1},
		{"-- ls -r k", "k", "ls -r", 0},
		{"-r -- ls k", "k", "ls", 1},
		{"--after-index 5 -- ls k", "k", "ls", 1},

		{"-r k --", "k", "", 1},
		{"k", "", "", 0},
		{"--", "", "", 0},
		{"", "", "", 0},
	} {
		t.Run(row.typed, func(t *testing.T) {
			cmd := new(ctl).execWatchCommand()
			require.NoError(t, cmd.flags.Parse(cmd.flagsFirst(strings.Fields(row.typed))))
			key, program := keyAndProgram(cmd.flags.Args())
			require.Equal(t, row.key, key)
			require.Equal(t, row.program, strings.Join(program, " "))
			require.Equal(t, row.flags, cmd.flags.NFlag())
		})
	}
}

func TestOnlyAFlagWithAValueMovesWithTheNextWord(t *testing.T) {
	for typed, moved := range map[string]string{
		"k --in-order v":         "--in-order k v",
		"k --in-order=true v":    "--in-order=true k v",
		"--in-order k v --ttl 5": "--in-order --ttl 5 k v",
		"k -ttl -5 v":            "-ttl -5 k v",
		"k --ttl=5 v":            "--ttl=5 k v",
		"k -h v":                 "-h k v",
		"k -5":                   "k -5",
		"k ttl":                  "k ttl",
		"k -- -5":                "-- k -5",
		"k -- --":                "-- k --",
		"--in-order k -- --ttl":  "--in-order -- k --ttl",
	} {
		words := new(ctl).mkCommand().flagsFirst(strings.Fields(typed))
		assert.Equal(t, moved, strings.Join(words, " "), typed)
	}
}

// A refusal must come before any request, and must not print an argument, which may be a password.
func TestCommandsRefuseWhatTheyWouldIgnore(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		assert.Fail(t, "a request was sent", r.URL.String())
	}))
	defer server.Close()
	t.Chdir(t.TempDir())

	for message, lines := range map[string][]string{
		"too many arguments": {
			"set k two secret", "set k v --swap-with-valeu secret", "set k -- v secret", "update k two secret",
			"mk k two secret", "mk k --in-order true secret", "rm k --secret", "rm k secret", "rm k -r false",
			"rmdir d secret", "mkdir d secret", "setdir d --tll=5", "updatedir d --tll secret",
			"backup --data-dir d --backup-dir b secret", "backup --data-dir d --backup-dir b --with-v3 false",
		},
		"may come before --": {
			"exec-watch k secret -- ls", "exec-watch k --recursiv -- ls", "exec-watch sh -c -- secret k",
		},
		"cannot be a condition": {
			"set k secret --swap-with-value=", "set k secret --swap-with-index 0", "set k v --swap-with-index 0x0",
			"set k v --swap-with-value secret --swap-with-index 0", "rm secret --with-value=", "rm k --with-index=0",
		},
	} {
		for _, line := range lines {
			stderr, err := os.Create("stderr")
			require.NoError(t, err)
			original := os.Stderr
			os.Stderr = stderr
			status := Run(strings.Fields("--endpoints "+server.URL+" "+line), func(string) string { return "" })
			os.Stderr = original
			require.NoError(t, stderr.Close())

			printed, err := os.ReadFile("stderr")
			require.NoError(t, err)
			assert.Equal(t, exitError, status, line)
			assert.Contains(t, string(printed), message, line)
			assert.NotContains(t, string(printed), "secret", line)
		}
	}
}

func TestRolePathsAreCanonicalizedLikeTheServers(t *testing.T) {
	for given, want := range map[string]string{
		"a": "/a", "/a/": "/a/", "/a//b*": "/a/b*", "*": "/*", "/": "/", "a/../b": "/b",
	} {
		require.Equal(t, want, canonical(given))
	}
}
