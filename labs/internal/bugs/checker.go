package bugs

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode"

	"insideetcd/final/course/overlay"
	"insideetcd/final/course/planted"
	"insideetcd/labs/internal/runner"
)

// Verdict is the outcome of checking a planted bug.
type Verdict string

// These are the possible verdicts. All but Caught mean that the bug or its test needs attention.
const (
	Caught       Verdict = "caught"
	Survived     Verdict = "survived"       // the test passes despite the bug
	Stale        Verdict = "stale"          // the code has changed, so the bug cannot be planted
	NoBuild      Verdict = "does not build" // the code does not compile with the bug
	TimedOut     Verdict = "timeout"        // the test hangs or prints too much
	RuleNotNamed Verdict = "rule not named" // the test fails, but no assertion names the bug's rule
	Flaky        Verdict = "flaky"          // the test fails differently the second time
	FailsAnyway  Verdict = "fails anyway"   // the test fails even without the bug
)

// Result describes the outcome of checking one bug.
type Result struct {
	Bug     planted.Bug
	Verdict Verdict
	Seeds   int    // how many seeds the test tried before it failed, or 1 if it does not use seeds
	Output  string // the output of the run that decided the verdict
	Elapsed time.Duration
}

// timeLimit is the maximum duration of one run of a test.
const timeLimit = 60 * time.Second

// Checker plants bugs in the tree at Root and checks that the tests catch them. It uses overlays, so
// the tree itself is never modified.
type Checker struct {
	Root string

	// Planted and Clean are the build options with and without a bug, respectively. If the Keep field
	// of either is set, Check must not be called concurrently.
	Planted, Clean runner.Options

	mu    sync.Mutex
	clean map[string]*cleanRun // keyed by directory, test and flags
}

// cleanRun holds the result of running a test without any bug. The error is nil if the test passed.
type cleanRun struct {
	once sync.Once
	err  error
}

// NewChecker returns a Checker for the tree at root.
func NewChecker(root string) *Checker { return &Checker{Root: root, clean: map[string]*cleanRun{}} }

// Check plants one bug and runs its test. It returns an error only if it could not reach a verdict.
func (h *Checker) Check(ctx context.Context, b planted.Bug) (Result, error) {
	start := time.Now()
	c := Result{Bug: b}
	err := h.check(ctx, &c)
	c.Elapsed = time.Since(start)
	return c, err
}

// check fills in the verdict for c.Bug.
func (h *Checker) check(ctx context.Context, c *Result) error {
	o := overlay.New(h.Root)
	if err := c.Bug.Plant(o); err != nil {
		c.Verdict, c.Output = Stale, err.Error()
		return nil
	}
	folder, test := c.Bug.Test()
	if err := h.passesWithout(ctx, folder, test, c.Bug.Flags); err != nil {
		c.Verdict, c.Output = FailsAnyway, err.Error()
		return ctx.Err()
	}

	binary, err := runner.Build(ctx, o, folder, h.Planted)
	if refused, ok := errors.AsType[*runner.BuildError](err); ok {
		c.Verdict, c.Output = NoBuild, refused.Output
		return nil
	}
	if err != nil {
		return err
	}
	defer binary.Close()

	// Run the test twice, to make sure that it does not catch the bug by chance.
	var signatures [2]string
	for i := range signatures {
		result, err := binary.Run(ctx, test, runner.Limits{Time: timeLimit}, c.Bug.Flags...)
		if err != nil {
			return err
		}
		c.Verdict, c.Output = judge(c.Bug, result), result.Output
		if c.Verdict != Caught {
			return nil
		}
		c.Seeds = seedsOf(result.Output)
		signatures[i] = signature(result.Output)
	}
	if signatures[0] != signatures[1] {
		c.Verdict = Flaky
		c.Output = fmt.Sprintf("first:\n%s\nsecond:\n%s\n%s", signatures[0], signatures[1], c.Output)
	}
	return nil
}

// CheckAll checks the bugs concurrently, using the given number of workers. It calls seen with each
// result, in the same order as the bugs, and stops at the first error.
func (h *Checker) CheckAll(ctx context.Context, all []planted.Bug, workers int, seen func(Result)) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	results := make([]chan Result, len(all))
	for i := range results {
		results[i] = make(chan Result, 1)
	}

	next := make(chan int)
	var group sync.WaitGroup
	for range max(workers, 1) {
		group.Go(func() {
			for i := range next {
				c, err := h.Check(ctx, all[i])
				if err != nil {
					cancel(fmt.Errorf("%s: %w", all[i].ID, err))
				}
				results[i] <- c
			}
		})
	}

	go func() {
		defer close(next)
		for i := range all {
			select {
			case next <- i:
			case <-ctx.Done():
				return
			}
		}
	}()

	for i := range all {
		select {
		case c := <-results[i]:
			if ctx.Err() == nil {
				seen(c)
			}
		case <-ctx.Done():
		}
	}
	group.Wait()
	return context.Cause(ctx)
}

// passesWithout returns an error unless the test passes when no bug is planted. The result is cached, so
// a test that is responsible for several bugs is run only once.
func (h *Checker) passesWithout(ctx context.Context, folder, test string, flags []string) error {
	key := strings.Join(append([]string{folder, test}, flags...), " ")
	h.mu.Lock()
	known := h.clean[key]
	if known == nil {
		known = &cleanRun{}
		h.clean[key] = known
	}
	h.mu.Unlock()

	known.once.Do(func() {
		binary, err := runner.Build(ctx, overlay.New(h.Root), folder, h.Clean)
		if err != nil {
			known.err = err
			return
		}
		defer binary.Close()

		result, err := binary.Run(ctx, test, runner.Limits{Time: timeLimit}, flags...)
		if err == nil && result.Status != runner.Passed {
			err = fmt.Errorf("without the bug, %s has the status %q\n%s", test, result.Status, result.Output)
		}
		known.err = err
	})
	return known.err
}

var (
	// assertion matches a line in which a test reports a failure at a source position, or in which an
	// Example shows its expected output.
	assertion = regexp.MustCompile(`(?m)^\s+(Error Trace:\s+)?\S+\.go:\d+|^want:$`)

	panicked  = regexp.MustCompile(`(?m)^\s*(panic|fatal error): .*(\n.*)?`)
	failLine  = regexp.MustCompile(`(?m)^ *--- FAIL: \S+`)
	seedsLine = regexp.MustCompile(`(?i)\bseeds tried: (\d+)`)
)

// judge decides whether a test run caught the planted bug b, and returns the verdict.
func judge(b planted.Bug, result runner.Result) Verdict {
	switch result.Status {
	case runner.Passed:
		return Survived
	case runner.TimedOut, runner.TooMuchOutput:
		return TimedOut
	case runner.Failed: // the verdict depends on the output, which is examined below
	default:
		return RuleNotNamed
	}

	output := result.Output
	if strings.Contains(output, "panic: test timed out") {
		return TimedOut
	}

	// A panic counts as catching the bug only if the panic message names the rule. An invariant check
	// in the code produces such a message, but an accidental crash does not.
	if message := panicked.FindString(output); message != "" {
		output = message
	} else if !assertion.MatchString(output) {
		return RuleNotNamed
	}
	if !mentions(output, b.Name()) {
		return RuleNotNamed
	}
	return Caught
}

// mentions reports whether text contains the name of a rule as whole words, or as part of the name of a
// test. For example, TestRegression_S7_… mentions "S7", and TestLaterTermOverwrites mentions "later term
// overwrites".
func mentions(text, rule string) bool {
	word := regexp.MustCompile(`(?i)(^|[^\pL\pN])` + regexp.QuoteMeta(rule) + `($|[^\pL\pN])`)
	return word.MatchString(text) || strings.Contains(rule, " ") && strings.Contains(letters(text), letters(rule))
}

// letters returns the letters and digits in text, converted to lower case.
func letters(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, text)
}

// signature summarizes a failure so that two runs that failed in the same way have the same signature.
// It consists of the failed tests, the source positions that reported the failures, and the number of
// seeds tried. The lines are sorted because a test may iterate over a map of cases. Complaints from
// package testing about directories that it could not remove are ignored.
func signature(output string) string {
	lines := slices.Concat(failLine.FindAllString(output, -1), assertion.FindAllString(output, -1))
	for i := range lines {
		lines[i] = strings.TrimSpace(lines[i])
	}
	lines = slices.DeleteFunc(lines, func(line string) bool { return strings.HasPrefix(line, "testing.go:") })
	slices.Sort(lines)
	return strings.Join(append(slices.Compact(lines), fmt.Sprint("seeds tried: ", seedsOf(output))), "\n")
}

// seedsOf returns how many seeds a test tried before it failed, or 1 if its output does not say.
func seedsOf(output string) int {
	if m := seedsLine.FindStringSubmatch(output); m != nil {
		if n, err := strconv.Atoi(m[1]); err == nil {
			return n
		}
	}
	return 1
}
