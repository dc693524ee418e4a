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

// conversation is an exchange that continues across steps, with a program that keeps running
// (etcdctl watch, a streaming curl) or over a gRPC stream.
//
// Output waits until the script receives it. So a script that needs an order receives BEFORE it
// changes anything else.
type conversation struct {
	name      string
	items     <-chan item             // delivers the output, and is closed when it ends
	send      func(text string) error // sends a line of input or a request
	close     func() error            // closes the input
	kill      func()                  // ends the conversation immediately; safe to call again
	interrupt func() error            // sends Ctrl-C to a program; nil for a stream
	status    func() string           // describes how it ended; valid once items is closed
}

// item is one line of a program's output, or one message of a stream.
type item struct {
	text    string
	message proto.Message // nil for a line
}

// next waits for the next item. At the end ok is false, and how is the exit status or the code.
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

// recv returns the next n items in their order; at the end fewer, and how the conversation ended.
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

// finish ends the input and returns everything until the end.
func (c *conversation) finish(ctx context.Context) (string, error) {
	if err := c.close(); err != nil {
		return "", err
	}
	return c.recv(ctx, math.MaxInt)
}

// startProgram runs cmd, whose input and output are lines. Its standard error is returned at its
// end.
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
	cmd.WaitDelay = time.Second // a child of the program may hold standard error
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	items := make(chan item)
	stopped := make(chan struct{})
	done := make(chan struct{})
	go func() {
		defer close(done)
		readLines(stdout, items, stopped)
		_ = cmd.Wait() // its error is the exit status, read from ProcessState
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
			stdin.Close() // fails if the program has ended: Wait has closed the pipe then
			return nil
		},
		interrupt: func() error { return cmd.Process.Signal(os.Interrupt) },
		kill: sync.OnceFunc(func() {
			close(stopped)
			_ = cmd.Process.Kill() // an error means it has ended already
			stdin.Close()
			stdout.Close() // which a child may hold too
			<-done
		}),
		status: func() string { return exitLines(cmd, stderr.String()) },
	}, nil
}

// readLines sends the lines of r until its end, or until stopped is closed.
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

// wholeLines marks a missing newline at the end of an output, because it is part of the response.
func wholeLines(output string) string {
	if output != "" && !strings.HasSuffix(output, "\n") {
		output += "⏎\n"
	}
	return output
}

func exitLines(cmd *exec.Cmd, stderr string) string {
	var b strings.Builder
	for line := range strings.Lines(stderr) {
		b.WriteString("stderr: " + line)
	}
	return wholeLines(b.String()) + fmt.Sprintf("[exit %d]\n", cmd.ProcessState.ExitCode())
}

// conversationStep executes a step of a conversation; text is what follows the name.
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

// until runs a program that does not end by itself: it sends all the input and stops the program
// after step.Count lines of output.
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

// until runs a program that would never exit on its own. It sends the program all of input, and kills
// it once it has printed step.Count lines.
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

// endConversations ends the conversations that the script has left open.
func (r *run) endConversations() {
	for _, c := range r.conversations {
		c.kill()
	}
}
