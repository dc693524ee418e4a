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

	"insideetcd/labs/internal/overlay"
	"insideetcd/labs/internal/runner"
)

// Verdict is the result for a planted bug. texts.Verdicts explains each.
type Verdict string

// The verdicts.
const (
	Caught       Verdict = "caught"
	Survived     Verdict = "survived"
	Stale        Verdict = "stale"
	NoBuild      Verdict = "does not build"
	TimedOut     Verdict = "timeout"
	RuleNotNamed Verdict = "rule not named"
	Flaky        Verdict = "flaky"
	FailsAnyway  Verdict = "fails anyway"
)

// Result is the verdict on one bug.
type Result struct {
	Bug     Bug
	Verdict Verdict
	Seeds   int    // how many the test tried until it failed; 1 for a test without seeds
	Output  string // of the run that gave the verdict
	Elapsed time.Duration
}

// timeLimit is the limit for one run of a test.
const timeLimit = 60 * time.Second

// Checker plants bugs into the tree at Root.
type Checker struct {
	Root string
	// Planted and Clean are the options of the builds with and without a bug. Only one Check at a time may use
	// their Keep.
	Planted, Clean runner.Options

	mu    sync.Mutex
	clean map[string]*cleanRun // keyed by directory, test and flags
}

// reference is a run of a test without a bug. err is nil if it passed.
type cleanRun struct {
	once sync.Once
	err  error
}

// NewChecker returns a Checker for the tree at root.
func NewChecker(root string) *Checker { return &Checker{Root: root, clean: map[string]*cleanRun{}} }

// Check plants one bug and runs its test. An error means that no verdict was possible.
func (h *Checker) Check(ctx context.Context, b Bug) (Result, error) {
	start := time.Now()
	c := Result{Bug: b}
	err := h.check(ctx, &c)
	c.Elapsed = time.Since(start)
	return c, err
}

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

// CheckAll tests several bugs at the same time and calls seen for each, in the order of the list.
func (h *Checker) CheckAll(ctx context.Context, all []Bug, workers int, seen func(Result)) error {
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

// passesWithout runs the test without a bug, once for all bugs that name this test.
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
	// assertion matches the line of a test or helper that reports a failure, or the expected output of
	// an Example.
	assertion = regexp.MustCompile(`(?m)^\s+(Error Trace:\s+)?\S+\.go:\d+|^want:$`)
	panicked  = regexp.MustCompile(`(?m)^\s*(panic|fatal error): .*(\n.*)?`)
	failLine  = regexp.MustCompile(`(?m)^ *--- FAIL: \S+`)
	seedsLine = regexp.MustCompile(`(?i)\bseeds tried: (\d+)`)
)

// judge returns the verdict for one run of a bug's test.
func judge(b Bug, result runner.Result) Verdict {
	switch result.Status {
	case runner.Passed:
		return Survived
	case runner.TimedOut, runner.TooMuchOutput:
		return TimedOut
	case runner.Failed:
	default:
		return RuleNotNamed
	}
	output := result.Output
	if strings.Contains(output, "panic: test timed out") {
		return TimedOut
	}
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

// names reports whether the text contains the name of the rule as whole words. Test names count:
// TestRegression_S7_… names S7, and TestLaterTermOverwrites names "later term overwrites".
func mentions(text, rule string) bool {
	word := regexp.MustCompile(`(?i)(^|[^\pL\pN])` + regexp.QuoteMeta(rule) + `($|[^\pL\pN])`)
	return word.MatchString(text) || strings.Contains(rule, " ") && strings.Contains(letters(text), letters(rule))
}

// letters returns only the letters and digits of a text, in lower case.
func letters(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, text)
}

// signature is equal for two runs that failed in the same way: the failed tests, the lines that reported
// it, and the number of seeds. It is sorted, because a test may iterate over a map of cases. Reports of
// package testing about directories that it could not remove are left out.
func signature(output string) string {
	lines := slices.Concat(failLine.FindAllString(output, -1), assertion.FindAllString(output, -1))
	for i := range lines {
		lines[i] = strings.TrimSpace(lines[i])
	}
	lines = slices.DeleteFunc(lines, func(line string) bool { return strings.HasPrefix(line, "testing.go:") })
	slices.Sort(lines)
	return strings.Join(append(slices.Compact(lines), fmt.Sprint("seeds tried: ", seedsOf(output))), "\n")
}

// seedsOf returns how many seeds a test tried until it failed.
func seedsOf(output string) int {
	if m := seedsLine.FindStringSubmatch(output); m != nil {
		if n, err := strconv.Atoi(m[1]); err == nil {
			return n
		}
	}
	return 1
}
