package e2e

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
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
	name  string
	items <-chan item                  // closed at the end
	send  func(text string) error      // a line or a request
	close func() error                 // ends the input
	kill  func()                       // ends the conversation at once; a second call does nothing
	stop  func() error                 // what Ctrl-C does to a program; nil for a stream
	ended func() (how string, e error) // once items is closed
}

// item is one line of a program's output, or one message of a stream.
type item struct {
	text    string
	message proto.Message // nil for a line
}

// next waits for the next item. At the end ok is false, and how is the exit status or the code.
func (c *conversation) next(ctx context.Context) (s item, how string, ok bool, err error) {
	select {
	case s, ok = <-c.items:
		if !ok {
			how, err = c.ended()
		}
		return s, how, ok, err
	case <-ctx.Done():
		return s, "", false, fmt.Errorf("%s: no more output: %w", c.name, ctx.Err())
	}
}

// recv returns the next n items in their order; at the end fewer, and how the conversation ended.
func (c *conversation) recv(ctx context.Context, n int) (string, error) {
	var b strings.Builder
	for range n {
		s, how, ok, err := c.next(ctx)
		if err != nil {
			return "", fmt.Errorf("%w; so far:\n%s", err, b.String())
		}
		b.WriteString(s.text + how)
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
	var b strings.Builder
	for {
		s, how, ok, err := c.next(ctx)
		if err != nil {
			return "", fmt.Errorf("%w; so far:\n%s", err, b.String())
		}
		b.WriteString(s.text + how)
		if !ok {
			return b.String(), nil
		}
	}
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
	items, stopped := make(chan item), make(chan struct{})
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
		stop: func() error { return cmd.Process.Signal(os.Interrupt) },
		kill: sync.OnceFunc(func() {
			close(stopped)
			_ = cmd.Process.Kill() // an error means it has ended already
			stdin.Close()
			stdout.Close() // which a child may hold too
			<-done
		}),
		ended: func() (string, error) {
			return errorLines(stderr.String()) + fmt.Sprintf("[exit %d]\n", cmd.ProcessState.ExitCode()), nil
		},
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

func errorLines(stderr string) string {
	var b strings.Builder
	for line := range strings.Lines(stderr) {
		b.WriteString("stderr: " + line)
	}
	return wholeLines(b.String())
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
		if c.stop == nil {
			return "", fmt.Errorf("%q is no program", step.Name)
		}
		if err := c.stop(); err != nil {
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

func (r *run) open(name string, step Step, command string) (err error) {
	if r.conversations[name] != nil {
		return fmt.Errorf("%q is open already", name)
	}
	program, rest, _ := strings.Cut(command, " ")
	var c *conversation
	if program == "grpc" {
		c, err = startStream(r.server.Conn, rest)
	} else {
		var cmd *exec.Cmd
		if cmd, err = r.command(context.Background(), program, step.Env, rest); err == nil {
			c, err = startProgram(program, cmd)
		}
	}
	if err == nil {
		r.conversations[name] = c
	}
	return err
}

// until runs a program that does not end by itself: it sends all the input and stops the program
// after step.Count lines of output.
func (r *run) until(ctx context.Context, step Step, command, input string) (string, error) {
	const name = "until"
	if err := r.open(name, step, command); err != nil {
		return "", err
	}
	c := r.conversations[name]
	defer delete(r.conversations, name)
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
