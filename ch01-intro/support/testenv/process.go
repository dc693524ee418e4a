package testenv

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"
)

const (
	readyTimeout = 30 * time.Second
	stopTimeout  = 20 * time.Second
	pollInterval = 10 * time.Millisecond
)

// A Process is a program that runs in the background, usually a server. Only the Binary field is
// required.
//
// After the process has exited, its fields may be changed and it may be launched again. The methods
// are safe for concurrent use, except that none may run concurrently with Launch.
type Process struct {
	Binary  string
	Args    []string
	Environ []string // environment variables to add to those that [Command] sets
	WorkDir string   // if empty, the caller's working directory

	// LogFile collects the standard output and standard error of all launches. If it is empty, Launch
	// creates a temporary file.
	LogFile string

	// Output, if set, receives the output instead of LogFile.
	Output io.Writer

	// OnExit, if set, is called after the last output has been written and before Done is closed.
	OnExit func()

	// ReadyWithin limits how long Await waits. The default is 30 seconds.
	ReadyWithin time.Duration

	cmd    *exec.Cmd
	exited chan struct{}
}

// Launch starts the process without waiting for it to become ready.
func (p *Process) Launch() error {
	output := p.Output
	if output == nil {
		log, err := p.openLog()
		if err != nil {
			return fmt.Errorf("opening the log of %s: %w", p.Binary, err)
		}
		defer log.Close() // the child has its own descriptor
		p.LogFile = log.Name()
		output = log
	}

	cmd := Command(context.Background(), p.Binary, p.Args...)
	cmd.Env = append(cmd.Env, p.Environ...)
	cmd.Dir = p.WorkDir
	cmd.Stdout, cmd.Stderr = output, output
	if err := cmd.Start(); err != nil {
		return err
	}

	exited := make(chan struct{})
	p.cmd, p.exited = cmd, exited
	go func() {
		_ = cmd.Wait() // ExitStatus reports the result
		if p.OnExit != nil {
			p.OnExit()
		}
		close(exited)
	}()
	return nil
}

func (p *Process) openLog() (*os.File, error) {
	if p.LogFile == "" {
		return os.CreateTemp("", "etcd-*.log")
	}
	return os.OpenFile(p.LogFile, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
}

// Await calls ready repeatedly until ready returns nil. If the process exits or p.ReadyWithin elapses
// first, Await returns an error that includes the process's log.
func (p *Process) Await(ready func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), cmp.Or(p.ReadyWithin, readyTimeout))
	defer cancel()
	if err := p.Poll(ctx, pollInterval, ready); err != nil {
		return fmt.Errorf("%s: %w\n%s", p.Binary, err, p.Log())
	}
	return nil
}

// Poll calls ready at the given interval until ready returns nil. Poll returns an error if the
// process exits or ctx is done first.
func (p *Process) Poll(ctx context.Context, interval time.Duration, ready func(context.Context) error) error {
	for {
		err := ready(ctx)
		if err == nil {
			return nil
		}
		select {
		case <-p.exited:
			return fmt.Errorf("the process ended before it was ready: %s", p.ExitStatus())
		case <-ctx.Done():
			return fmt.Errorf("the process did not become ready in time: %w", err)
		case <-time.After(interval):
		}
	}
}

// Signal sends a signal to the process, which must have been launched.
func (p *Process) Signal(signal os.Signal) error { return p.cmd.Process.Signal(signal) }

// Stop sends SIGTERM, as a service manager does, waits for the process to exit, and returns its exit
// status. If that takes more than 20 seconds, Stop kills the process and returns an error. Windows
// has no SIGTERM, so on Windows Stop kills the process immediately.
func (p *Process) Stop() (string, error) {
	if runtime.GOOS == "windows" {
		p.Kill()
	} else if err := p.Signal(syscall.SIGTERM); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return "", fmt.Errorf("stop %s: %w", p.Binary, err)
	}

	select {
	case <-p.exited:
		return p.ExitStatus(), nil
	case <-time.After(stopTimeout):
		p.Kill()
		return "", fmt.Errorf("%s was still running %s after SIGTERM\n%s", p.Binary, stopTimeout, p.Log())
	}
}

// Kill kills the process, if it is running, and waits for it to exit. The process's files are left as
// they would be after a crash.
func (p *Process) Kill() {
	if p.cmd == nil {
		return
	}
	_ = p.cmd.Process.Kill() // an error means that it has already exited
	<-p.exited
}

// Close kills the process and removes its log file.
func (p *Process) Close() {
	p.Kill()
	_ = os.Remove(p.LogFile)
}

// Done returns a channel that is closed when the most recently launched process has exited.
func (p *Process) Done() <-chan struct{} { return p.exited }

// ExitStatus returns a string such as "exit status 1" or "signal: killed", or "" if the process has
// not exited.
func (p *Process) ExitStatus() string {
	select {
	case <-p.exited:
		return p.cmd.ProcessState.String()
	default:
		return ""
	}
}

// PID returns the ID of the most recently launched process.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Log returns the last 16 KiB of the log file, or "" if there is none.
func (p *Process) Log() string {
	if p.LogFile == "" {
		return ""
	}
	text, err := os.ReadFile(p.LogFile)
	if err != nil {
		return err.Error()
	}
	const keep = 16 << 10
	if cut := len(text) - keep; cut > 0 {
		text = append([]byte("…"), text[cut:]...)
	}
	return string(text)
}

// Command prepares to run an etcd program. The program does not inherit this process's etcd or
// proxy settings, and on Linux it is killed if this process dies.
func Command(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env = environ()
	killWithParent(cmd)
	return cmd
}

// environ returns this process's environment without the settings for etcd and its clients.
func environ() []string {
	settings := slices.DeleteFunc(os.Environ(), func(setting string) bool {
		name, _, _ := strings.Cut(setting, "=")
		return strings.HasPrefix(name, "ETCD") || strings.HasSuffix(strings.ToLower(name), "_proxy")
	})
	if runtime.GOARCH != "amd64" {
		// Without this, etcd 3.4 refuses to start.
		settings = append(settings, "ETCD_UNSUPPORTED_ARCH="+runtime.GOARCH)
	}
	return settings
}
