package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/course/overlay"
	"insideetcd/labs/internal/course"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/runner"
	"insideetcd/labs/internal/texts"
	"insideetcd/labs/internal/track"
)

// runList implements the list command, which shows all labs with their steps, and the track's stages.
func runList(_ context.Context, p *program) error {
	clone, labs, err := p.labs()
	if err != nil {
		return err
	}
	stages, err := track.Load(clone)
	if err != nil {
		return err
	}

	state, err := lab.ReadState(os.DirFS(p.root))
	inWorkspace := err == nil
	for _, l := range labs {
		p.say(texts.Lab, l.ID, l.Title.In(p.in), strings.Join(l.Book, texts.Comma.In(p.in)), l.Hours)
		p.listSteps(l, l.Steps(), state)
	}
	p.say(texts.Track, stages.ID, stages.Title.In(p.in), stages.Hours)
	p.listSteps(stages, stages.Tasks, state)

	if !inWorkspace && len(labs) > 0 {
		p.show("")
		p.say(texts.BeginWith, labs[0].ID)
		p.say(texts.TrackListed)
	}
	return nil
}

// listSteps prints a line for each step, and marks those that have passed.
func (p *program) listSteps(l lab.Lab, steps []lab.Task, state lab.State) {
	for _, t := range steps {
		p.show("    " + p.stepLine(state, t, " "))
	}
}

// runDoctor implements the doctor command. It checks the machine, and runs the tests of the named labs
// (by default, all labs) on the reference solution. If the tests pass, students know that any later
// failure is caused by their own code.
func runDoctor(ctx context.Context, p *program, args []string) error {
	set := p.flags("doctor")
	if err := parse(set, args); err != nil {
		return err
	}

	healthy := true
	report := func(ok bool, found lang.Text, args ...any) {
		mark := "ok    "
		if !ok {
			mark = "FAIL  "
			healthy = false
		}
		p.show(mark + p.sprintf(found, args...))
	}

	version, err := exec.CommandContext(ctx, "go", "env", "GOVERSION").Output()
	report(err == nil, texts.GoCommand, strings.TrimSpace(string(version)), runtime.NumCPU())
	scratch, err := os.MkdirTemp("", "labs-doctor-")
	report(err == nil, texts.Temporary, os.TempDir())
	os.RemoveAll(scratch)

	clone, err := p.clone()
	if err != nil {
		return err
	}
	report(true, texts.Clone, clone)

	labs, err := lab.Load(clone)
	if set.NArg() > 0 {
		labs, err = namedLabs(clone, set.Args())
	}
	if err != nil {
		return err
	}
	for _, l := range labs {
		failed, err := firstFailure(ctx, l, overlay.New(clone))
		if err != nil {
			return err
		}
		report(failed == "", texts.ReferenceRun, l.ID)
		if failed != "" {
			fmt.Fprintln(p.out, failed)
		}
	}

	if !healthy {
		return errReported
	}
	return nil
}

// firstFailure runs the tests of a lab's tasks with the overlay o. It describes the first failure, or
// returns "" if all tests pass.
func firstFailure(ctx context.Context, l lab.Lab, o *overlay.Overlay) (string, error) {
	binary, err := runner.Build(ctx, o, l.Folder, runner.Options{})
	if refused, ok := errors.AsType[*runner.BuildError](err); ok {
		return refused.Error(), nil
	}
	if err != nil {
		return "", err
	}
	defer binary.Close()

	for _, t := range l.Tasks {
		for _, test := range t.Tests {
			result, err := binary.Run(ctx, test.Name, runner.Limits{})
			if err != nil {
				return "", err
			}
			if result.Status != runner.Passed {
				return fmt.Sprintf("%s: %s\n%s", test.Name, result.Status, result.Output), nil
			}
		}
	}
	return "", nil
}

// runStart implements the start command, which creates a workspace for a student.
func runStart(ctx context.Context, p *program, args []string) error {
	set := p.flags("start")
	student := set.String("student", "", texts.FlagStudent.In(p.in))
	language := set.String("in", "go", texts.FlagIn.In(p.in))
	if err := parse(set, args); err != nil {
		return err
	}
	if err := course.CheckStudent(*student); err != nil && *student != "" {
		return err
	}
	args = set.Args()
	if len(args) != 2 {
		return texts.Errorf(texts.StartUsage)
	}
	id, dir := args[0], args[1]

	clone, err := p.clone()
	if err != nil {
		return err
	}
	state := lab.State{Clone: clone, Student: *student, Lang: p.langFlag}
	if track.IsID(id) {
		return p.startTrack(ctx, dir, *language, state)
	}
	l, err := lab.Find(clone, id)
	if err != nil {
		return err
	}
	if err := l.Start(dir, state); err != nil {
		return err
	}

	files, err := l.Files(clone)
	if err != nil {
		return err
	}
	p.say(texts.Started, l.ID, l.Title.In(p.in), dir, l.ReadmeFile(p.in))
	for _, f := range files {
		p.show("  " + f.Path)
	}
	return nil
}

// runNext implements the "next" command, which shows the first unfinished step of the lab.
func runNext(_ context.Context, p *program) error {
	l, state, err := p.workspace()
	if err != nil {
		return err
	}

	t, open := firstOpen(l, state)
	if !open {
		p.say(texts.AllGreen)
		if p.hasCaughtMutants(l, state) {
			p.say(texts.OwnTestDone, l.Folder, l.Questions.File)
		} else {
			p.say(texts.MoreWork, l.Folder, l.Mutants.File, l.Questions.File)
		}
		return nil
	}
	p.showTask(t)
	p.typed(texts.Then, "go run ./labs check")
	return nil
}

func (p *program) title(t lab.Task) string { return t.ID + "  " + t.Title.In(p.in) }

// showTask describes a task, and lists what to read and what to write for it.
func (p *program) showTask(t lab.Task) {
	p.row(texts.TaskIs, p.title(t))
	p.show("\n" + texts.Plain(t.Text.In(p.in)) + "\n")
	lessons, walks := t.Reading("", p.in)
	p.typed(texts.Read, lessons...)
	p.typed(texts.ForMore, walks...)

	var functions []string
	for _, f := range t.Functions {
		functions = append(functions, p.sprintf(texts.FuncIn, f.Func, f.Package))
	}
	p.typed(texts.Write, functions...)
}

// firstOpen returns the first step of the lab that has not passed yet, and reports whether there is one.
func firstOpen(l lab.Lab, state lab.State) (lab.Task, bool) {
	for _, t := range l.Steps() {
		if !slices.Contains(state.Done, t.ID) {
			return t, true
		}
	}
	return lab.Task{}, false
}

// current returns the step that the student is working on. If a test failed in the last check, this is
// the step that the test belongs to. Otherwise it is the first unfinished step or, if all have passed,
// the final step, in which the student writes a test.
func current(l lab.Lab, state lab.State) lab.Task {
	failed, _, _ := strings.Cut(state.Failed, "/")
	for _, t := range l.Steps() {
		if slices.ContainsFunc(t.Tests, func(test lab.Test) bool { return test.Name == failed }) {
			return t
		}
	}
	if t, open := firstOpen(l, state); open && failed != l.Mutants.Test {
		return t
	}
	return lab.Task{ID: l.ID + ".m", Title: texts.OwnTest, Hints: texts.OwnTestHints}
}

// runHint implements the hint command, which gives a hint for the named task, or by default for the
// current task.
func runHint(_ context.Context, p *program, args []string) error {
	if err := parse(p.flags("hint"), args); err != nil {
		return err
	}
	l, state, err := p.workspace()
	if err != nil {
		return err
	}

	t := current(l, state)
	if len(args) > 0 {
		// Within the lab, a task's number is enough: "1" means "2A.1".
		at := slices.IndexFunc(l.Steps(), func(t lab.Task) bool {
			return strings.EqualFold(t.ID, args[0]) || t.ID == l.ID+"."+args[0]
		})
		if at < 0 {
			return texts.Errorf(texts.NoTask, args[0])
		}
		t = l.Steps()[at]
	}
	return p.showHint(t, state)
}

// showHint shows the hints for a task. Each call reveals one more hint than the previous call.
func (p *program) showHint(t lab.Task, state lab.State) error {
	if state.Hints == nil {
		state.Hints = map[string]int{}
	}
	n := min(state.Hints[t.ID]+1, len(t.Hints))
	state.Hints[t.ID] = n

	p.say(texts.Hint, p.title(t), n, len(t.Hints))
	for i, hint := range t.Hints[:n] {
		p.show(fmt.Sprintf("\n%d. %s", i+1, texts.Plain(hint.In(p.in))))
	}
	return state.Write(p.root)
}
