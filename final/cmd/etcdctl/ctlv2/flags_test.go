package ctlv2

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestFlagsMayFollowArguments checks how flagsFirst reorders a command line, and which key and program exec-watch
// then finds in it.
//
// As in etcdctl 3.4, a known flag moves to the front together with the next word, unless the flag contains "=". An
// unknown flag such as -l is an argument. The arguments are then either KEY -- PROGRAM or PROGRAM KEY.
func TestFlagsMayFollowArguments(t *testing.T) {
	for _, row := range []struct{ typed, moved, key, program string }{
		{"ls k", "ls k", "k", "ls"},
		{"ls -l k --after-index 5", "--after-index 5 ls -l k", "k", "ls -l"},
		{"ls --after-index=5 k", "--after-index=5 ls k", "k", "ls"},
		{"-r k -- ls -r", "-r k -- ls -r", "k", "ls -r"},
		// A surprising case: "--" moves to the front and is dropped by the parser, so the last word becomes the
		// key.
		{"k -- ls -r", "-- k ls -r", "-r", "k ls"},
		{"-r -- ls k", "-r -- ls k", "k", "ls"},
		{"k", "k", "", ""},
		{"-r k --", "-r k --", "k", ""},
		{"", "", "", ""},
	} {
		t.Run(row.typed, func(t *testing.T) {
			flags := newFlags()
			new(watchOptions).declare(flags)
			words := flagsFirst(flags, strings.Fields(row.typed))
			require.Equal(t, row.moved, strings.Join(words, " "), "the word after a flag goes with it")
			require.NoError(t, flags.Parse(words))
			key, program := keyAndProgram(flags.Args())
			require.Equal(t, row.key, key)
			require.Equal(t, row.program, strings.Join(program, " "))
		})
	}
}

func TestRolePathsAreCanonicalizedLikeTheServers(t *testing.T) {
	for given, want := range map[string]string{
		"a": "/a", "/a/": "/a/", "/a//b*": "/a/b*", "*": "/*", "/": "/", "a/../b": "/b",
	} {
		require.Equal(t, want, canonical(given))
	}
}
