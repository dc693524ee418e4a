package e2e

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"
)

// A conversation is an exchange that lasts for several steps of a test script, either with a program
// that keeps running (such as "etcdctl watch") or over a gRPC stream. Its function fields give both
// kinds the same interface.
//
// Output is not recorded until a step asks for it. If a script needs some output to have arrived before
// it makes further changes, it must therefore ask for that output first.
type conversation struct {
	name      string
	items     <-chan item             // delivers the output, and is closed when the output ends
	send      func(text string) error // sends a line of input or a request
	close     func() error            // closes the input
	kill      func()                  // ends the conversation immediately; safe to call again
	interrupt func() error            // sends Ctrl-C to a program; nil for a stream
	status    func() string           // returns the exit or gRPC status; valid once items is closed
}

// An item is one line of a program's output, or one message from a stream.
type item struct {
	text    string
	message proto.Message // nil for a line
}

// next waits for the next line or message of output. If the program or stream has ended, ok is false
// and the returned item's text holds the exit code or gRPC status.
func (c *conversation) next(ctx context.Context) (it item, ok bool, err error) {
	select {
	case it, ok = <-c.items:
		if !ok {
			it.text = c.status()
		}
		return it, ok, nil
	case <-ctx.Done():
		return item{}, false, fmt.Errorf("%s: no more output: %w", c.name, ctx.Err())
	}
}

// recv returns the text of the next n lines or messages. If the program or stream ends before then, recv
// returns the output received so far, followed by the exit code or gRPC status.
func (c *conversation) recv(ctx context.Context, n int) (string, error) {
	var b strings.Builder
	for range n {
		it, ok, err := c.next(ctx)
		if err != nil {
			return "", fmt.Errorf("%w; so far:\n%s", err, b.String())
		}
		b.WriteString(it.text)
		if !ok {
			break
		}
	}
	return b.String(), nil
}

// finish closes the input of the program or stream, and returns all remaining output followed by the
// exit code or gRPC status.
func (c *conversation) finish(ctx context.Context) (string, error) {
	if err := c.close(); err != nil {
		return "", err
	}
	return c.recv(ctx, math.MaxInt)
}

// startProgram starts cmd and returns a [conversation] for writing lines to the program and reading its
// output. The program's standard error is buffered and reported at the end, along with its exit code.
func startProgram(name string, cmd *exec.Cmd) (*conversation, error) {
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	cmd.WaitDelay = time.Second // do not wait forever for a child that keeps standard error open
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}

	items := make(chan item)
	stopped := make(chan struct{})
	done := make(chan struct{})
	go func() {
		defer close(done)
		readLines(stdout, items, stopped)
		_ = cmd.Wait() // the exit code is read from ProcessState instead
		close(items)
	}()

	return &conversation{
		name:  name,
		items: items,
		send: func(text string) error {
			_, err := io.WriteString(stdin, text+"\n")
			return err
		},
		close: func() error {
			stdin.Close() // fails harmlessly if the program has exited and Wait has closed the pipe
			return nil
		},
		interrupt: func() error { return cmd.Process.Signal(os.Interrupt) },
		kill: sync.OnceFunc(func() {
			close(stopped)
			_ = cmd.Process.Kill() // fails only if the program has already exited
			stdin.Close()
			stdout.Close() // unblocks readLines even if a child still has the pipe open
			<-done
		}),
		status: func() string { return exitLines(cmd, stderr.String()) },
	}, nil
}

// readLines sends each line of r on the channel named to, until r is exhausted or stopped is closed.
func readLines(r io.Reader, to chan<- item, stopped <-chan struct{}) {
	reader := bufio.NewReader(r)
	for {
		line, err := reader.ReadString('\n')
		if line != "" {
			select {
			case to <- item{text: wholeLines(line)}:
			case <-stopped:
				return
			}
		}
		if err != nil {
			return
		}
	}
}

// wholeLines makes sure that output ends with a newline. If the newline is missing, wholeLines adds a
// visible mark along with it, so that the omission still shows up as a difference between transcripts.
func wholeLines(output string) string {
	if output != "" && !strings.HasSuffix(output, "\n") {
		output += "⏎\n"
	}
	return output
}

// exitLines formats the standard error and exit code of a finished program for the transcript.
func exitLines(cmd *exec.Cmd, stderr string) string {
	var b strings.Builder
	for line := range strings.Lines(stderr) {
		b.WriteString("stderr: " + line)
	}
	return wholeLines(b.String()) + fmt.Sprintf("[exit %d]\n", cmd.ProcessState.ExitCode())
}

// conversationStep executes a step of a test script, such as "send" or "recv", that operates on a named
// program or gRPC stream. The text argument is the rest of the script's line, after the verb and step.Name.
func (r *run) conversationStep(ctx context.Context, step Step, text string) (string, error) {
	if step.Verb == "open" {
		return "", r.open(step.Name, step, text)
	}
	c := r.conversations[step.Name]
	if c == nil {
		return "", fmt.Errorf("%q is not open", step.Name)
	}

	switch step.Verb {
	case "send":
		return "", c.send(text)
	case "close":
		delete(r.conversations, step.Name)
		defer c.kill()
		return c.finish(ctx)
	case "interrupt":
		if c.interrupt == nil {
			return "", fmt.Errorf("%q is a stream, and only a program can be interrupted", step.Name)
		}
		if err := c.interrupt(); err != nil {
			return "", err
		}
		delete(r.conversations, step.Name)
		defer c.kill()
		return c.finish(ctx)
	case "stop":
		delete(r.conversations, step.Name)
		c.kill()
		return "", nil
	}

	n, err := strconv.Atoi(text)
	if err != nil {
		return "", fmt.Errorf("%s: want a number, not %q", step.Verb, text)
	}
	if step.Verb == "collect" {
		return c.collect(ctx, n)
	}
	return c.recv(ctx, n)
}

// open starts the program or gRPC stream that command describes, and registers it under the given name
// so that later steps can refer to it.
func (r *run) open(name string, step Step, command string) error {
	if r.conversations[name] != nil {
		return fmt.Errorf("%q is already open", name)
	}
	c, err := r.startConversation(step, command)
	if err != nil {
		return err
	}
	r.conversations[name] = c
	return nil
}

func (r *run) startConversation(step Step, command string) (*conversation, error) {
	program, rest, _ := strings.Cut(command, " ")
	if program == "grpc" {
		return startStream(r.server.Conn, rest)
	}
	cmd, err := r.command(context.Background(), program, step.Env, rest)
	if err != nil {
		return nil, err
	}
	return startProgram(program, cmd)
}

// until implements the script's "until" step, which runs a program that would never exit on its own. It
// writes the input to the program, waits for step.Count lines of output, and then kills the program.
func (r *run) until(ctx context.Context, step Step, command, input string) (string, error) {
	c, err := r.startConversation(step, command)
	if err != nil {
		return "", err
	}
	defer c.kill()

	for line := range strings.Lines(input) {
		if err := c.send(strings.TrimSuffix(line, "\n")); err != nil {
			return "", err
		}
	}
	return c.recv(ctx, step.Count)
}

// endConversations kills any programs and streams that the script has left open.
func (r *run) endConversations() {
	for _, c := range r.conversations {
		c.kill()
	}
}
