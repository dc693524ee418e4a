package cli

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/course/overlay"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/grade"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/runner"
	"insideetcd/labs/internal/texts"
)

// runCheck implements the check command. The command exits with status 0 even if a test fails, because
// `go run` would otherwise print "exit status 1" after the explanation of the failure.
func runCheck(ctx context.Context, p *program, args []string) error {
	set := p.flags("check")
	watch := set.Bool("watch", false, texts.FlagWatch.In(p.in))
	only := set.String("run", "", texts.FlagRun.In(p.in))
	if err := parse(set, args); err != nil {
		return err
	}

	l, state, err := p.workspace()
	if err != nil {
		return err
	}
	if !*watch {
		return p.check(ctx, l, *only)
	}

	files, err := l.Submitted(state.Clone)
	if err != nil {
		return err
	}
	for {
		seen := p.fingerprint(files)
		err := p.check(ctx, l, *only)
		if texts.Is(err, texts.FileMissing) || errors.Is(err, lab.ErrNoWorkspace) {
			p.show(texts.Of(err, p.in)) // an editor or git may be about to put the file back
		} else if err != nil {
			return err
		}

		p.show("")
		p.say(texts.Waiting)
		for p.fingerprint(files) == seen {
			select {
			case <-time.After(300 * time.Millisecond):
			case <-ctx.Done():
				return nil
			}
		}
	}
}

// fingerprint returns a hash of the given files in the workspace.
func (p *program) fingerprint(files []string) string {
	hash := sha256.New()
	for _, f := range files {
		content, _ := lab.ReadFile(os.DirFS(p.root), f) // an editor may be in the middle of replacing the file
		fmt.Fprintf(hash, "%q %q\n", f, content)
	}
	return hex.EncodeToString(hash.Sum(nil))
}

// fingerprintFor returns a hash of the student's files on which the named test depends.
func (p *program) fingerprintFor(l lab.Lab, state lab.State, test string) string {
	o, _ := p.overlayFor(l, state, test) // building and packing both report a missing file
	return p.fingerprint(o.Paths())
}

// overlayFor returns an overlay that runs the named test the way the grader would. The lab's tests run
// against the student's functions, whereas the test that the student wrote runs against the reference
// solution.
func (p *program) overlayFor(l lab.Lab, state lab.State, test string) (*overlay.Overlay, error) {
	o := overlay.New(state.Clone)
	workspace := os.DirFS(p.root)
	if top, _, _ := strings.Cut(test, "/"); top == l.Mutants.Test {
		return o, l.AddOwnTest(o, workspace)
	}
	return o, l.AddFiles(o, workspace)
}

// build compiles the lab's tests. If the student's code does not compile, build prints the errors and
// returns a nil binary and a nil error.
func (p *program) build(ctx context.Context, l lab.Lab, state lab.State, test string) (*runner.Binary, error) {
	o, err := p.overlayFor(l, state, test)
	if err != nil {
		return nil, err
	}
	files, err := l.Submitted(state.Clone)
	if err != nil {
		return nil, err
	}
	files = slices.DeleteFunc(files, func(f string) bool { return path.Ext(f) != ".go" })

	p.say(texts.Compiling)
	binary, err := runner.Build(ctx, o, l.Folder, runner.Options{In: p.in, Keep: p.cache("check")})
	if refused, ok := errors.AsType[*runner.BuildError](err); ok {
		p.say(texts.NotBuilt)
		fmt.Fprintln(p.out, strings.TrimSpace(refused.Output))
		if strings.Contains(refused.Output, "undefined") {
			p.say(texts.OnlyThese, strings.Join(files, "\n  "))
		}
		if state.FromOtherCommit(state.Clone) {
			p.show("")
			p.say(texts.Renamed, state.Commit)
		}
		return nil, nil
	}
	return binary, err
}

// warnOfImports prints a warning for each of the student's files that imports a package the grader would
// reject, and reports whether there is such a file. The tests still run, because extra imports can be useful
// while debugging.
func (p *program) warnOfImports(l lab.Lab, state lab.State) (refused bool) {
	grader := grade.Grader{Root: state.Clone, Lab: l, In: p.in}
	for _, f := range state.Files {
		if path.Ext(f) != ".go" {
			continue
		}
		if warning := grader.Forbidden(overlay.New(p.root), f); warning != "" {
			p.show("\n" + warning)
			refused = true
		}
	}

	if refused {
		p.say(texts.WouldRefuse)
		p.say(texts.PackAgain)
	}
	return refused
}

// warnOfIgnored prints a warning if the student has edited files that are not taken from the workspace.
func (p *program) warnOfIgnored(l lab.Lab, state lab.State) {
	grader := grade.Grader{Root: state.Clone, Lab: l, In: p.in}
	if warning := grader.Ignored(os.DirFS(p.root)); warning != "" {
		p.show("\n" + warning)
	}
}

// warnOfAnswers prints a warning if the grader would refuse any of the student's answers.
func (p *program) warnOfAnswers(l lab.Lab) {
	grader := grade.Grader{Lab: l, In: p.in}
	_, refusals := grader.Answers(os.DirFS(p.root))
	refusals = slices.DeleteFunc(refusals, func(r string) bool { return r == "" })
	if len(refusals) > 0 {
		p.show("\n" + strings.Join(slices.Compact(refusals), "\n"))
		p.say(texts.PackAgain)
	}
}

// outcome is the result of a test, together with the name of the test or of the subtest that failed.
type outcome struct {
	runner.Result
	test string
}

// runTest runs a test up to its first failure. It sets the test's own timeout slightly below the time at which
// the runner would kill the test, so that a test that hangs prints the stacks of its goroutines.
func runTest(ctx context.Context, binary *runner.Binary, l lab.Lab, test string) (outcome, error) {
	limit := binary.TimeLimit()
	if test == l.Hidden.Test {
		limit = max(limit, time.Minute) // this test runs with many seeds
	}

	limits := runner.Limits{Time: limit + 2*time.Second}
	result, err := binary.Run(ctx, test, limits, "-test.failfast", "-test.timeout="+limit.String())
	if strings.Contains(result.Output, "panic: test timed out") {
		result.Status = runner.TimedOut
	}
	return outcome{result, failing(test, result.Output)}, err
}

// check runs the test with the given name. If the name is empty, check runs all tests up to the first one that
// does not pass. It records a failure in the workspace's state for the trace and hint commands.
func (p *program) check(ctx context.Context, l lab.Lab, only string) error {
	state, err := lab.ReadState(os.DirFS(p.root))
	if err != nil {
		return err
	}
	tested := p.fingerprintFor(l, state, only) // the student may edit the files while the tests run
	binary, err := p.build(ctx, l, state, only)
	if binary == nil {
		return err
	}
	defer binary.Close()

	ran := make([]outcome, 1)
	if only != "" {
		ran[0], err = runTest(ctx, binary, l, only)
	} else {
		ran, state.Done, err = runSteps(ctx, binary, l)
	}
	if err != nil {
		return err
	}
	last := ran[len(ran)-1]
	if strings.Contains(last.Output, "no tests to run") {
		return texts.Errorf(texts.NoTest, last.test, l.Folder)
	}

	// Save the state before printing anything, since writing to a closed pipe would kill the process.
	state.Failed = last.test
	if last.Status == runner.Passed {
		state.Failed = ""
	}
	if only == "" {
		state.SetChecked("check", tested) // state.Done says which steps these files have passed
	}
	if err := state.Write(p.root); err != nil {
		return err
	}

	if only == "" {
		p.progress(l, state, current(l, state).ID)
	}
	p.showPrinted(ran)
	passedAll := only == "" && state.Failed == ""
	if !passedAll {
		p.show("")
		p.showResult(l, state, last, func() bool { return hasReplay(ctx, binary, l, last) })
	}
	if only == l.Mutants.Test && last.Status == runner.Passed {
		if err := p.checkMutants(ctx, l, state); err != nil {
			return err
		}
	}

	p.warnOfIgnored(l, state)
	p.warnOfAnswers(l)
	refused := p.warnOfImports(l, state)
	if passedAll && !refused {
		p.show("")
		p.say(texts.CheckedAll)
	}
	return nil
}

// runSteps runs the tests of the lab's steps in order, up to the first one that does not pass. It also returns
// the IDs of the steps that passed. Steps that passed in an earlier check are run again, because a later
// change may have broken them.
func runSteps(ctx context.Context, binary *runner.Binary, l lab.Lab) (ran []outcome, done []string, err error) {
	for _, t := range l.Steps() {
		for _, test := range t.Tests {
			o, err := runTest(ctx, binary, l, test.Name)
			ran = append(ran, o)
			if err != nil || o.Status != runner.Passed {
				return ran, done, err
			}
		}
		done = append(done, t.ID)
	}
	return ran, done, nil
}

// progress prints a line for each of the lab's steps, marking the finished steps and the current one.
// The now argument is the ID of the current step.
func (p *program) progress(l lab.Lab, state lab.State, now string) {
	for _, t := range l.Steps() {
		mark := "·"
		if t.ID == now {
			mark = "▶"
		}
		fmt.Fprintln(p.out, p.stepLine(state, t, mark))
	}
}

// stepLine returns the title of a step, preceded by a check mark if the step is finished, and by mark if it is
// not.
func (p *program) stepLine(state lab.State, t lab.Task, mark string) string {
	if slices.Contains(state.Done, t.ID) {
		mark = "✓"
	}
	return mark + " " + p.title(t)
}

// failing returns the full name of the first subtest that failed, or test itself if the output shows no
// failed subtest.
func failing(test, output string) string {
	deepest := test
	for line := range strings.Lines(output) {
		name, found := strings.CutPrefix(strings.TrimSpace(line), "--- FAIL: ")
		name, _, _ = strings.Cut(name, " ")
		if found && strings.HasPrefix(name, deepest+"/") {
			deepest = name
		}
	}
	return deepest
}

// printedLines is the maximum number of lines of the student's own output that check shows.
const printedLines = 20

// showPrinted shows what the student's code printed during the last test in which it printed anything.
func (p *program) showPrinted(ran []outcome) {
	for _, o := range slices.Backward(ran) {
		if all := o.Printed(); len(all) > 0 {
			last := all[max(0, len(all)-printedLines):]
			p.say(texts.Printed, o.test, len(last), len(all))
			p.typed(lang.Text{}, last...)
			return
		}
	}
}

// showResult explains the outcome of a test and suggests what to do next. If the test has failed, showResult
// calls canWatch, which may take a while, once the explanation has been printed.
func (p *program) showResult(l lab.Lab, state lab.State, o outcome, canWatch func() bool) {
	p.typed(texts.Statuses[string(o.Status)], o.test)
	if o.Status == runner.Passed {
		return
	}
	if o.Status == runner.Todo {
		if t, err := l.Task(o.Task); err == nil {
			p.showTask(t)
		} else { // the unwritten function is the student's own test, not part of a task
			p.say(texts.MoreWork, l.Folder, l.Mutants.File, l.Questions.File)
		}
		return
	}

	p.show("")
	if c, found := explain.Find(o.Output); found {
		p.showCase(c)
	} else {
		fmt.Fprintln(p.out, grade.Reason(o.Result, p.in))
		files, _ := l.Submitted(state.Clone) // p.build would already have reported an error
		p.typed(texts.Where, placesIn(files, o.Output)...)
	}

	p.show("")
	p.typed(texts.Replay, "go run ./labs check -run "+o.test)
	p.typed(texts.Steps, "go run ./labs trace")
	if canWatch() {
		p.typed(texts.Watch, replayCommand)
	}
	p.typed(texts.TaskIs, "go run ./labs next")
	p.typed(texts.Help, "go run ./labs hint")
}

func (p *program) showCase(c explain.Case) {
	if c.Given != "" {
		p.row(texts.Given, c.Given)
	}
	p.row(texts.Expected, c.Expected)
	p.row(texts.Got, c.Got)
	p.row(texts.Rule, c.Rule)
}

// watchCommand matches the command that package clusters logs when a simulation fails, and captures the file with the
// recording. Students are shown replayCommand instead, which knows their language and needs no code of theirs to
// compile.
var watchCommand = regexp.MustCompile(`go run \./final/cmd/companion -open "?([^"\r\n]+)"?`)

const replayCommand = "go run ./labs trace -open"

// isSimulated reports whether the lab's last test runs clusters in the simulator, as it does in the chapters on Raft.
func isSimulated(l lab.Lab) bool { return l.ID[0] == '2' || l.ID[0] == '3' }

// replayTimeLimit is how long check waits for a simulation that it runs only to decide whether to offer a replay.
const replayTimeLimit = 5 * time.Second

// hasReplay reports whether [replayCommand] has something to show after a test has failed. Only the checkpoint
// records a simulation, so hasReplay may have to run it. It reports false if that takes too long, because the
// checkpoint also runs the code of later tasks, which may hang.
func hasReplay(ctx context.Context, binary *runner.Binary, l lab.Lab, failed outcome) bool {
	top, _, _ := strings.Cut(failed.test, "/")
	if !isSimulated(l) || top == l.Mutants.Test || failed.Status == runner.TimedOut {
		return false
	}
	if top != l.Hidden.Test {
		// If the checkpoint cannot run, its output offers no recording.
		failed.Result, _ = binary.Run(ctx, l.Hidden.Test, runner.Limits{Time: replayTimeLimit}, "-test.failfast")
	}
	return watchCommand.MatchString(failed.Output)
}

var stackFrame = regexp.MustCompile(`(?m)^\t((\S+\.go):\d+)`)

// placesIn searches the stack traces in a test's output, and returns the first five file:line positions
// that are in one of the given files.
func placesIn(files []string, output string) (places []string) {
	for _, m := range stackFrame.FindAllStringSubmatch(output, -1) {
		if slices.Contains(files, m[2]) && !slices.Contains(places, m[1]) && len(places) < 5 {
			places = append(places, m[1])
		}
	}
	return places
}

// storyBegins matches the empty log line that a test prints at the start of each scenario (see [explain.Story]).
var storyBegins = regexp.MustCompile(`^ +\w+\.go:\d+: *\n`)

// runTrace implements the trace command. It reruns the test that failed in the last check command. Only a
// simulation can be replayed in the browser, so with -open it runs the lab's simulation instead.
func runTrace(ctx context.Context, p *program, args []string) error {
	set := p.flags("trace")
	open := set.Bool("open", false, texts.FlagOpen.In(p.in))
	if err := parse(set, args); err != nil {
		return err
	}

	l, state, err := p.workspace()
	switch {
	case err != nil:
		return err
	case *open && !isSimulated(l):
		p.say(texts.NoSimulation)
	case *open:
		return p.trace(ctx, l, state, l.Hidden.Test, true)
	case state.Failed == "":
		p.say(texts.NothingFailed)
	default:
		return p.trace(ctx, l, state, state.Failed, false)
	}
	return nil
}

// trace runs a test and shows its whole output. If open is set, it replays the test's failure in the browser instead.
func (p *program) trace(ctx context.Context, l lab.Lab, state lab.State, test string, open bool) error {
	binary, err := p.build(ctx, l, state, test)
	if binary == nil {
		return err
	}
	defer binary.Close()
	defer p.warnOfIgnored(l, state) // at the end, where a long trace cannot push it off the screen

	result, err := runTest(ctx, binary, l, test)
	if err != nil {
		return err
	}
	if open {
		return p.replay(ctx, state.Clone, result)
	}
	if result.Status == runner.Todo { // the code is not written yet, so there is nothing to trace
		p.showResult(l, state, result, nil)
		return nil
	}

	p.typed(texts.Statuses[string(result.Status)], test)
	steps := watchCommand.ReplaceAllString(explain.Before(result.Output), replayCommand)
	stories := 0
	for line := range strings.Lines(steps) {
		if storyBegins.MatchString(line) {
			stories++
			line = "\n"
		}
		if !strings.HasPrefix(line, "=== ") {
			fmt.Fprint(p.out, line)
		}
	}

	if c, found := explain.Find(result.Output); found {
		// If the log above already shows the steps that led to the failure, do not print them again.
		last := c.Given[strings.LastIndex(c.Given, "\n")+1:]
		if stories <= 1 && strings.Contains(steps, last) {
			c.Given = ""
		}
		p.show("")
		p.showCase(c)
	}
	return nil
}

// replay opens the recording of a failed simulation in the browser, or explains why there is none.
func (p *program) replay(ctx context.Context, clone string, o outcome) error {
	p.typed(texts.Statuses[string(o.Status)], o.test)
	if m := watchCommand.FindStringSubmatch(o.Output); m != nil {
		return p.openPages(ctx, clone, m[1])
	}

	if o.Status != runner.Passed {
		p.show(grade.Reason(o.Result, p.in))
	}
	if o.Status == runner.Todo {
		p.say(texts.NoReplayYet)
	} else {
		p.say(texts.NoReplay)
	}
	return nil
}
