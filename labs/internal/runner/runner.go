// Package runner builds a package's tests and runs each of them in a process of its own.
//
// The code under test may panic, exit, loop forever, or print without end. Each test therefore runs alone,
// with limits on time and output, and counts as passed only if both of the following are true:
//
//  1. The test binary's JSON events (see `go tool test2json`) show that this test passed and that no
//     test failed.
//  2. The process exited on its own with status 0.
//
// Start reading with runner.go, then see events.go for the first condition.
// tools.go builds the programs that some tests start, and program.go runs a program instead of a test.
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
	"insideetcd/final/course/overlay"
	"insideetcd/labs/internal/sandbox"
	"insideetcd/labs/internal/watchdog"
)

// Status is the outcome of running one test or program.
type Status string

// These are the possible outcomes of a run.
const (
	Passed        Status = "passed"
	Failed        Status = "failed"   // an assertion failed, or the code panicked
	Todo          Status = "todo"     // the run called a function that has not been written yet
	TimedOut      Status = "timeout"  // the run exceeded the time limit
	TooMuchOutput Status = "output"   // the run exceeded the output limit
	Vanished      Status = "vanished" // the process exited normally, but without passing the test
	OutOfMemory   Status = "memory"   // the run exceeded the memory limit of the sandbox or of RunProgram
)

// TodoMark is the prefix of the panic message in a function that the student has yet to write. The
// prefix is followed by the ID of the task.
const TodoMark = "todo: task "

var todoLine = regexp.MustCompile(regexp.QuoteMeta(TodoMark) + `([\w.]*\w)`)

// outOfMemoryLine matches what the Go runtime prints when it cannot get more memory.
var outOfMemoryLine = regexp.MustCompile(`(?m)^fatal error: .*(out of memory|cannot allocate memory)`)

// Result describes one run of a test or program.
type Result struct {
	Status  Status
	Task    string // if Status is Todo, the ID of the task that is not written yet
	Output  string
	Elapsed time.Duration
}

// Limits restricts the resources of one run. A zero field selects the default.
type Limits struct {
	Time   time.Duration // the default is 10 seconds, or 3 minutes if the tests run in real time
	Output int           // in bytes; the default is 1 MiB
}

// TimeLimit returns the default time limit for the binary's tests.
func (b *Binary) TimeLimit() time.Duration {
	if b.RealTime() {
		return 3 * time.Minute
	}
	return Limits{}.orDefault().Time
}

func (l Limits) orDefault() Limits {
	return Limits{Time: cmp.Or(l.Time, 10*time.Second), Output: cmp.Or(l.Output, 1<<20)}
}

// BuildError is the error returned when code does not compile. Output holds the compiler's messages.
type BuildError struct{ Output string }

// Error returns a message that includes all of the compiler's output.
func (e *BuildError) Error() string { return "does not compile:\n" + strings.TrimSpace(e.Output) }

// Binary is the compiled test binary of one package.
type Binary struct {
	path    string             // the executable
	root    string             // the root of the source tree
	folder  string             // the package's directory, in which the tests run
	pkg     string             // the same directory, slash-separated and relative to root
	scratch string             // a temporary directory that Close removes
	in      lang.Language      // the language in which the tests explain failures
	tools   sandbox.Companions // the programs listed in toolsFile
	sandbox sandbox.Level
}

// Options configures [Build].
type Options struct {
	// Race enables the race detector.
	Race bool

	// In is the language in which the tests explain their failures.
	In lang.Language

	// Keep, if set, is a directory in which the binary is kept after Close, so that the next build
	// does not have to link unchanged code again.
	Keep string

	// Sandbox is the level of restrictions that applies to both the build and [Binary.Run].
	Sandbox sandbox.Level
}

// Build compiles the tests in pkg, a directory relative to o.Root. Compiler errors are returned as a
// [*BuildError]. The caller must close the Binary.
func Build(ctx context.Context, o *overlay.Overlay, pkg string, opts Options) (*Binary, error) {
	scratch, err := os.MkdirTemp("", "labs-")
	if err != nil {
		return nil, fmt.Errorf("runner: %w", err)
	}

	b := &Binary{
		path:    filepath.Join(cmp.Or(opts.Keep, scratch), "tests.exe"), // Windows requires the extension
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
	// Running go vet and writing debug information would only slow down the build.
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

// compile runs the go command with the given arguments on pkg, using the overlay o. It writes the
// overlay's files to the directory scratch.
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

// Close removes the binary's temporary files, and the binary itself unless [Options.Keep] was set.
func (b *Binary) Close() { os.RemoveAll(b.scratch) }

// rapidVariables configures property-based tests (package rapid) to use a fixed seed, to write no
// files about failures, and to spend little time on shrinking a failure.
var rapidVariables = []string{"RAPID_SEED=1", "RAPID_NOFAILFILE=true", "RAPID_SHRINKTIME=2s"}

// noSkips is the environment setting that enables long tests (see testenv.Long). The setting is needed
// because a skipped test does not count as passed.
const noSkips = "INSIDEETCD_ALL=1"

// Run runs one test or subtest, passing any extra flags to the binary. A test that does not pass is
// reported in the result. Run returns an error only if ctx is done or the test could not be run.
func (b *Binary) Run(ctx context.Context, test string, limits Limits, flags ...string) (Result, error) {
	limits.Time = cmp.Or(limits.Time, b.TimeLimit())
	limits = limits.orDefault()
	inner, cancel := context.WithCancel(ctx)
	defer cancel()

	output := &limitedBuffer{limit: limits.Output, full: cancel}
	arguments := []string{"-test.run=" + pattern(test), "-test.v=test2json", "-test.paniconexit0", "-test.count=1"}
	arguments = append(arguments, flags...)
	cmd := exec.CommandContext(inner, b.path, arguments...)
	cmd.Dir = b.folder
	cmd.Stdout, cmd.Stderr = output, output
	cmd.WaitDelay = time.Second // a process that the test started may still have the pipe open

	start := time.Now()
	run := func() error { return watchdog.Run(cmd, limits.Time, cancel) }
	runErr := b.sandbox.RunWith(b.tools, cmd, run, b.variables()...)
	late := inner.Err() != nil
	result := Result{Elapsed: time.Since(start)}
	if ctx.Err() != nil {
		return result, ctx.Err()
	}
	_, exited := errors.AsType[*exec.ExitError](runErr)
	if runErr != nil && !exited && !errors.Is(runErr, exec.ErrWaitDelay) && !late {
		return result, fmt.Errorf("runner: %w", runErr)
	}

	events, err := readEvents(ctx, output.kept.Bytes())
	if err != nil {
		return result, err
	}

	// Stack traces show absolute paths under b.root, but the student's files are in the workspace.
	// Relative paths are correct in both trees.
	result.Output = strings.ReplaceAll(events.output, filepath.ToSlash(b.root)+"/", "")

	// Apply the conditions from the package comment.
	switch {
	case output.overflow:
		result.Status = TooMuchOutput
	case late:
		result.Status = TimedOut
	case runErr != nil && outOfMemoryLine.MatchString(events.output):
		result.Status = OutOfMemory
	case runErr != nil:
		result.Status = Failed
	case events.failed || !events.passed[test]:
		result.Status = Vanished
	default:
		result.Status = Passed
	}
	return result.orTodo(), nil
}

// variables returns the environment variables that Run adds for a test.
func (b *Binary) variables() []string {
	variables := append([]string{"LC_ALL=" + b.in.String(), noSkips}, rapidVariables...)
	if b.RealTime() && b.sandbox == sandbox.Trusted {
		// A test that is killed leaves large data directories behind. Put them where Close will remove them.
		variables = append(variables, "GOTMPDIR="+b.scratch)
	}
	return variables
}

// orTodo returns r, with its status changed to Todo if the test or program failed after calling a function
// that the student has not written yet.
func (r Result) orTodo() Result {
	if m := todoLine.FindStringSubmatch(r.Output); m != nil && r.Status != Passed {
		r.Status = Todo
		r.Task = m[1]
	}
	return r
}

// pattern returns a -test.run expression that matches exactly one test or subtest.
func pattern(test string) string {
	parts := strings.Split(test, "/")
	for i, part := range parts {
		parts[i] = "^" + regexp.QuoteMeta(part) + "$"
	}
	return strings.Join(parts, "/")
}

// limitedBuffer is a writer that keeps the first limit bytes and discards the rest. It calls full the
// first time that the limit is exceeded. The type must not embed bytes.Buffer, because io.Copy would then use
// the buffer's ReadFrom method and bypass the limit.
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

// Repeat runs all tests the given number of times in a single process, in random order and in -short
// mode, with GOMAXPROCS set to threads. It returns the overall status and the output.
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
