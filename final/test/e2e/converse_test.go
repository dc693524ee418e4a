package e2e

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
)

// partners holds the programs that the tests in this file converse with. TestMain runs the one that is named on
// the command line. Each returns its exit status.
var partners = map[string]func() int{
	"echo": func() int {
		for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
			fmt.Printf("<%s>\n", lines.Text())
		}
		fmt.Fprintln(os.Stderr, "last")
		fmt.Print("end")
		return 3
	},
	"early": func() int {
		fmt.Println(1)
		return 0
	},
	"parent": func() int {
		child := exec.Command(os.Args[0], "echo")
		child.Stdin, child.Stdout, child.Stderr = os.Stdin, os.Stdout, os.Stderr
		_ = child.Run()
		return 0
	},
}

// startPartner runs one of the partners, and returns a conversation with it.
func startPartner(t *testing.T, name string) *conversation {
	t.Helper()
	c, err := startProgram(name, exec.Command(os.Args[0], name))
	require.NoError(t, err)
	t.Cleanup(c.kill)
	return c
}

// A conversation sends lines to a running program and receives its replies. The method finish closes the input, and
// returns the remaining output, stderr and the exit status. The sign ⏎ marks a missing final newline.
func TestConversationWithAProgram(t *testing.T) {
	ctx := t.Context()
	c := startPartner(t, "echo")
	require.NoError(t, c.send("one"))
	require.NoError(t, c.send("two"))
	text, err := c.recv(ctx, 2)
	require.NoError(t, err)
	require.Equal(t, "<one>\n<two>\n", text)
	text, err = c.finish(ctx)
	require.NoError(t, err)
	require.Equal(t, "end⏎\nstderr: last\n[exit 3]\n", text)
}

// Waiting for the output of a program must not hang. The method recv returns when the program exits before it has
// printed enough lines, and fails if the context is canceled while the program is silent.
func TestConversationThatEndsEarlyOrIsSilent(t *testing.T) {
	early := startPartner(t, "early")
	text, err := early.recv(t.Context(), 2)
	require.NoError(t, err)
	require.Equal(t, "1\n[exit 0]\n", text, "if the program exits early, recv returns its output and its exit status")
	_, err = early.finish(t.Context())
	require.NoError(t, err, "an interrupted program may end before its input is closed")

	expired, cancel := context.WithCancel(t.Context())
	cancel()
	silent := startPartner(t, "parent")
	_, err = silent.recv(expired, 1)
	require.ErrorContains(t, err, "parent: no more output")

	// Killing the program must return even though its child outlives it, and doing so twice must be harmless.
	silent.kill()
	silent.kill()
}

// The output of collect must not depend on how the server has divided the events among its responses.
func TestCollectGroupsEventsByWatcher(t *testing.T) {
	answer := func(id int64, keys ...string) item {
		r := &pb.WatchResponse{WatchId: id}
		for _, key := range keys {
			r.Events = append(r.Events, &mvccpb.Event{Kv: &mvccpb.KeyValue{Key: []byte(key)}})
		}
		return item{"whole answer\n", r}
	}
	collected := func(n int, answers ...item) string {
		items := make(chan item, len(answers))
		for _, a := range answers {
			items <- a
		}
		text, err := (&conversation{items: items}).collect(t.Context(), n)
		require.NoError(t, err)
		return text
	}
	want := "watcher 0: kv: {key: \"a\"}\nwatcher 0: kv: {key: \"b\"}\n" +
		"watcher 1: kv: {key: \"a\"}\nwatcher 1: kv: {key: \"b\"}\n"
	require.Equal(t, want, collected(4, answer(0, "a", "b"), answer(1, "a", "b")))
	require.Equal(t, want, collected(4, answer(1, "a"), answer(0, "a"), answer(1, "b"), answer(0, "b")))
	require.NotEqual(t, want, collected(4, answer(1, "b"), answer(0, "a"), answer(1, "a"), answer(0, "b")),
		"the order of one watcher's events matters")

	// A response without events is printed as a whole.
	require.Equal(t, "watcher 2: whole answer\n", collected(1, answer(2)))
}
