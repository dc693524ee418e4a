// Package runner runs each test in its own process and returns the result.
//
// Code under test is not trusted: it may panic, end the process, print the output of a passed test, run
// forever, or fill the disk. So each test runs alone, with limits for time and output. It has passed only if
//
//  1. the JSON events of the test binary (`go tool test2json`) say that this test passed and none failed,
//  2. the process ended by itself with status 0, and
//  3. the process printed the proof, if Options.Proof is set: a number that the binary
//     prints only after the tests have returned. After it, a test that cannot pass must fail.
//
// Read runner.go first, then events.go for 1 and proof.go for 3. tools.go builds the programs that tests start,
// and program.go runs a program instead of a test.
package runner

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/overlay"
	"insideetcd/labs/internal/sandbox"
)

// Status is the result of one test.
type Status string

// The statuses of a test.
const (
	Passed        Status = "passed"
	Failed        Status = "failed"   // an assertion failed, or the code panicked
	Todo          Status = "todo"     // it called a function that has not been written yet
	TimedOut      Status = "timeout"  // it exceeded the time limit
	TooMuchOutput Status = "output"   // it exceeded the output limit
	Vanished      Status = "vanished" // the process exited normally, but without passing the test
	OutOfMemory   Status = "memory"   // it exceeded the memory limit of the sandbox or of RunProgram
	Tampered      Status = "tampered" // it passed, but so did a test that always fails
)

// TodoMark begins the panic message of an emptied function. The ID of the task follows.
const TodoMark = "todo: task "

var todoLine = regexp.MustCompile(regexp.QuoteMeta(TodoMark) + `([\w.]*\w)`)

// outOfMemory matches the last words of the Go runtime.
var outOfMemoryLine = regexp.MustCompile(`(?m)^fatal error: .*(out of memory|cannot allocate memory)`)

// Result is one run of one test.
type Result struct {
	Status  Status
	Task    string // if Todo: the task of the emptied function
	Output  string
	Elapsed time.Duration
}

// Limits of one run. Zero means the default.
type Limits struct {
	Time   time.Duration // default 10 s; 3 minutes in real time
	Output int           // bytes, default 1 MiB
}

// TimeLimit returns the default of Limits.Time.
func (b *Binary) TimeLimit() time.Duration {
	if b.RealTime() {
		return 3 * time.Minute
	}
	return Limits{}.orDefault().Time
}

func (l Limits) orDefault() Limits {
	return Limits{Time: cmp.Or(l.Time, 10*time.Second), Output: cmp.Or(l.Output, 1<<20)}
}

// BuildError has the output of the compiler.
type BuildError struct{ Output string }

// Error includes all of the output.
func (e *BuildError) Error() string { return "does not compile:\n" + strings.TrimSpace(e.Output) }

// Binary is the built tests of one package.
type Binary struct {
	path    string
	root    string // of the tree
	folder  string // of the package; tests run there
	pkg     string // import path from the module's root, with slashes
	secret  string // "" without Options.Proof
	canary  string // see proofSource
	scratch string
	in      lang.Language
	tools   sandbox.Companions // see toolsFile
	sandbox sandbox.Level
}

// Options of a build.
type Options struct {
	Race    bool
	Proof   bool          // see the package comment; the package must not have a TestMain
	In      lang.Language // of the tests' environment
	Keep    string        // a folder in which the binary stays, so that unchanged code is not linked again
	Sandbox sandbox.Level // of the build, and of Run
}

// Build compiles the tests of pkg, a folder relative to the root of o. Close removes the binary. Errors of
// the compiler are returned as a *BuildError.
func Build(ctx context.Context, o *overlay.Overlay, pkg string, opts Options) (*Binary, error) {
	scratch, err := os.MkdirTemp("", "labs-")
	if err != nil {
		return nil, fmt.Errorf("runner: %w", err)
	}
	b := &Binary{
		path:    filepath.Join(cmp.Or(opts.Keep, scratch), "tests.exe"), // Windows runs no other ending
		root:    o.Root,
		folder:  filepath.Join(o.Root, filepath.FromSlash(pkg)),
		pkg:     pkg,
		scratch: scratch,
		in:      opts.In,
		sandbox: opts.Sandbox,
	}
	if err := b.build(ctx, o, opts); err != nil {
		b.Close()
		return nil, err
	}
	return b, nil
}

func (b *Binary) build(ctx context.Context, o *overlay.Overlay, opts Options) error {
	if opts.Proof {
		o = o.Clone()
		if err := b.addProof(o); err != nil {
			return err
		}
	}
	// go vet and the information for debuggers would only take time.
	arguments := []string{"test", "-c", "-vet=off", "-ldflags=-s -w", "-o", b.path}
	if opts.Race {
		arguments = append(arguments, "-race")
	}
	if err := compile(ctx, b.sandbox, o, b.scratch, b.pkg, arguments...); err != nil {
		return err
	}
	if _, err := os.Stat(b.path); err != nil {
		return &BuildError{Output: fmt.Sprintf("./%s has no tests", b.pkg)}
	}
	return b.addTools(ctx)
}

// compile runs a go command that builds pkg with the overlay, whose files it writes into scratch.
func compile(
	ctx context.Context, level sandbox.Level, o *overlay.Overlay, scratch, pkg string, arguments ...string,
) error {
	overlayFlags, err := o.Write(scratch)
	if err != nil {
		return err
	}
	cmd := level.Go(ctx, slices.Concat(arguments, overlayFlags, []string{"./" + pkg})...)
	cmd.Dir = o.Root
	out, err := cmd.CombinedOutput()
	if _, exited := errors.AsType[*exec.ExitError](err); exited && ctx.Err() == nil {
		// The compiler refers to the copies in scratch. Strip that prefix, so that students see the
		// paths of their own files.
		copies := filepath.Join(filepath.Base(scratch), overlay.Files) + string(filepath.Separator)
		prefix := regexp.MustCompile(`(?m)^(\t?).*` + regexp.QuoteMeta(copies))
		return &BuildError{Output: prefix.ReplaceAllString(string(out), "$1")}
	}
	if err != nil {
		return fmt.Errorf("runner: go %s ./%s: %w", arguments[0], pkg, err)
	}
	return nil
}

// Close removes the binary, unless it is to be kept.
func (b *Binary) Close() { os.RemoveAll(b.scratch) }

// generated configures tests with generated histories (package rapid): always the same seed, no files about
// failures, and little time to shrink a failure.
var rapidVariables = []string{"RAPID_SEED=1", "RAPID_NOFAILFILE=true", "RAPID_SHRINKTIME=2s"}

// noSkips asks for the long tests too (testenv.Long): a test that skips itself has not passed.
const noSkips = "INSIDEETCD_ALL=1"

// Run runs one test or subtest. The flags are added to those of the binary.
func (b *Binary) Run(ctx context.Context, test string, limits Limits, flags ...string) (Result, error) {
	limits.Time = cmp.Or(limits.Time, b.TimeLimit())
	limits = limits.orDefault()
	inner, cancel := context.WithTimeout(ctx, limits.Time)
	defer cancel()
	output := &limitedBuffer{limit: limits.Output, full: cancel}
	arguments := []string{"-test.run=" + pattern(test), "-test.v=test2json", "-test.paniconexit0", "-test.count=1"}
	arguments = append(arguments, flags...)
	cmd := exec.CommandContext(inner, b.path, arguments...)
	cmd.Dir = b.folder
	cmd.Stdout, cmd.Stderr = output, output
	cmd.WaitDelay = time.Second // a process that the test started may still have the pipe open

	start := time.Now()
	runErr := b.sandbox.RunWith(b.tools, cmd, b.variables()...)
	late := inner.Err() != nil
	result := Result{Elapsed: time.Since(start)}
	if ctx.Err() != nil {
		return result, ctx.Err()
	}
	_, exited := errors.AsType[*exec.ExitError](runErr)
	if runErr != nil && !exited && !errors.Is(runErr, exec.ErrWaitDelay) && !late {
		return result, fmt.Errorf("runner: %w", runErr)
	}
	printed, afterProof, proven := bytes.Cut(output.kept.Bytes(), proof(b.secret, arguments))
	events, err := readEvents(ctx, printed)
	if err != nil {
		return result, err
	}
	// A panic names files by their paths in the tree at root. A learner's files are elsewhere, so only the
	// relative paths are right.
	result.Output = strings.ReplaceAll(events.output, filepath.ToSlash(b.root)+"/", "")
	switch {
	case output.overflow:
		result.Status = TooMuchOutput
	case late:
		result.Status = TimedOut
	case runErr != nil && outOfMemoryLine.MatchString(events.output):
		result.Status = OutOfMemory
	case runErr != nil:
		result.Status = Failed
	case events.failed || !events.passed[test] || b.secret != "" && !proven:
		result.Status = Vanished
	case proven && !bytes.Contains(afterProof, []byte("--- FAIL: "+b.canary)):
		result.Status = Tampered
	default:
		result.Status = Passed
	}
	return result.orTodo(), nil
}

// orTodo gives a run the status Todo if it has come to an emptied function, and has not passed.
func (b *Binary) variables() []string {
	variables := append([]string{"LC_ALL=" + b.in.String(), noSkips}, rapidVariables...)
	if b.secret != "" {
		variables = append(variables, oneThread...)
	}
	if b.RealTime() && b.sandbox == sandbox.Trusted {
		// A test that is killed leaves large data directories behind. Put them where Close finds them.
		variables = append(variables, "GOTMPDIR="+b.scratch)
	}
	return variables
}

// orTodo returns r with its status changed to Todo if the run did not pass and reached a function that
// has not been written yet.
func (r Result) orTodo() Result {
	if m := todoLine.FindStringSubmatch(r.Output); m != nil && r.Status != Passed {
		r.Status = Todo
		r.Task = m[1]
	}
	return r
}

// judge applies the rules of the package comment.
func pattern(test string) string {
	parts := strings.Split(test, "/")
	for i, part := range parts {
		parts[i] = "^" + regexp.QuoteMeta(part) + "$"
	}
	return strings.Join(parts, "/")
}

// limitedBuffer keeps the first limit bytes and calls full once when there are more. It does not embed
// bytes.Buffer: io.Copy would use its ReadFrom, which has no limit.
type limitedBuffer struct {
	kept     bytes.Buffer
	limit    int
	full     func()
	overflow bool
}

func (l *limitedBuffer) Write(p []byte) (int, error) {
	if space := l.limit - l.kept.Len(); len(p) > space {
		l.kept.Write(p[:max(space, 0)])
		if !l.overflow {
			l.overflow = true
			l.full()
		}
		return len(p), nil
	}
	return l.kept.Write(p)
}

// Repeat runs all tests several times in one process, in random order, with -short.
func (b *Binary) Repeat(ctx context.Context, times, threads int, limit time.Duration) (Status, string, error) {
	inner, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	output := &limitedBuffer{limit: 1 << 20, full: cancel}
	cmd := exec.CommandContext(inner, b.path, "-test.short", "-test.shuffle=on",
		fmt.Sprintf("-test.count=%d", times), fmt.Sprintf("-test.timeout=%s", limit))
	cmd.Dir = b.folder
	cmd.Stdout, cmd.Stderr = output, output
	cmd.Env = append(os.Environ(), noSkips, fmt.Sprintf("GOMAXPROCS=%d", threads))
	cmd.WaitDelay = time.Second
	err := cmd.Run()
	switch {
	case ctx.Err() != nil:
		return "", "", ctx.Err()
	case inner.Err() != nil:
		return TimedOut, output.kept.String(), nil
	case err != nil:
		return Failed, output.kept.String(), nil
	}
	return Passed, output.kept.String(), nil
}
