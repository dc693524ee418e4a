package main

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The "where" command looks up a function, a file or a section of the book, and its output fits on one screen.
// Outside the project's top folder, it must fail and say why.
func TestWhere(t *testing.T) {
	t.Setenv("LC_ALL", "en")
	for _, c := range []struct {
		args   string
		status int
		want   string
	}{
		{"maybeCommit", 0, "ch03-etcdraft/raft/"},
		{"3.1.4", 0, "ch03-etcdraft/book/en/3.1.4.md"}, // a section of the book
		{"6.2.1", 0, "6.2.1d The store"},               // a section with several walks (guided readings)
		{"readwaitc", 0, "EtcdServer.readwaitc"},       // a field
		{"stepLeader", 0, "walk    3.1.5"},
		{"raft.go", 0, "\n…\n"}, // too many matches to list
		// Our own name, even in lower case, leads to etcd's maybeCommit.
		{"advancecommitindex", 0, "https://github.com/etcd-io/etcd/blob/v3.3.8/raft/raft.go#L549"},
		{"raft.maybeCommit -lang zh", 0, "ch03-etcdraft/book/zh-CN/3.1."},
		{"noSuchName", 1, "No walk lists"},
		// A name that no walk lists is still found in our source code.
		{"demo.doctorTool", 0, "ch01-intro/demo/doctor.go:"},
		{"maybeComit", 1, "Did you mean maybeCommit?"},
		{"", 2, "Name a function"},
		{"two names", 2, "Name a function"},
	} {
		var out strings.Builder
		require.Equal(t, c.status, where(os.DirFS("../../.."), strings.Fields(c.args), &out, &out), c.args)
		require.Contains(t, out.String(), c.want)
		require.Less(t, strings.Count(out.String(), "\n"), 24, "%s does not fit on a screen", c.args)
	}
	var out strings.Builder
	require.Equal(t, 1, where(os.DirFS("."), []string{"maybeCommit"}, &out, &out))
	unfolded := strings.Join(strings.Fields(out.String()), " ")
	require.Contains(t, unfolded, "run this in the top folder")
}
