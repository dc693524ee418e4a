package verify

import (
	"context"
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"testing/fstest"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/course/overlay"
	"insideetcd/labs/internal/cutter"
	"insideetcd/labs/internal/grade"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/report"
	"insideetcd/labs/internal/runner"
	"insideetcd/labs/internal/sandbox"
	"insideetcd/labs/internal/texts"
)

// reference proves that the reference solution earns all 100 points if it is submitted with the correct
// answers. If the machine supports the sandbox, this also proves that the lab's tests stay within the
// sandbox's limits.
func (v Verifier) reference(ctx context.Context) (string, error) {
	if sandbox.Full.Check(ctx) == nil {
		v.sandbox = sandbox.Full
	}
	solution, err := v.answered(ctx)
	if err != nil {
		return "", err
	}

	l := v.Lab
	l.Mutants.Drawn = len(l.Mutants.Bugs)
	r, err := v.mustPass(ctx, l, solution)
	if err != nil {
		return "", err
	}
	if r.Points() != 100 || r.Max() != 100 {
		return "", fmt.Errorf("%d of %d points, but both must be 100", r.Points(), r.Max())
	}
	return v.say(texts.Items, r.Points(), r.Max(), len(r.Items)), nil
}

// mustPass grades the files in solution as a submission for lab l, which is v.Lab or a reduced version of
// it. It returns an error unless every item passes.
func (v Verifier) mustPass(ctx context.Context, l lab.Lab, solution *overlay.Overlay) (report.Report, error) {
	paths, err := v.Lab.Submitted(v.Root)
	if err != nil {
		return report.Report{}, err
	}
	files := fstest.MapFS{}
	for _, p := range paths {
		content, err := solution.Read(p)
		if err != nil {
			return report.Report{}, err
		}
		files[p] = &fstest.MapFile{Data: content}
	}

	g := v.grader()
	g.Lab = l
	r, err := g.Grade(ctx, grade.Submission{Files: files, Student: student, Key: key})
	if err != nil {
		return r, err
	}
	return r, allAre(r, runner.Passed)
}

// allAre returns an error unless every item in r has the status want. Unless want is Passed, the items
// must also have earned no points.
func allAre(r report.Report, want runner.Status) error {
	for _, i := range r.Items {
		if i.Status != string(want) || want != runner.Passed && i.Points != 0 {
			return fmt.Errorf("%s %s is %s with %d points, not %s\n%s",
				i.Number, i.Name, i.Status, i.Points, want, i.Output)
		}
	}
	return nil
}

// answered returns an overlay that fills in the lab's answer file with the correct answers. All other
// files are those of the reference solution.
func (v Verifier) answered(ctx context.Context) (*overlay.Overlay, error) {
	// Get the answers in Chinese. They are graded in English, so this proves that the language does
	// not affect them.
	_, right, err := grade.Ask(ctx, v.Root, v.Lab, student, lang.Traditional)
	if err != nil {
		return nil, err
	}

	text, err := json.Marshal(map[string]any{"answers": right})
	o := overlay.New(v.Root)
	o.Put(v.Lab.Folder+"/"+v.Lab.Questions.File, text)
	return o, err
}

// starter proves that the starter code passes go vet, and that grading an untouched workspace gives every
// item the status "todo".
func (v Verifier) starter(ctx context.Context) (string, error) {
	dir, err := v.workspace()
	if err != nil {
		return "", err
	}
	if err := v.vet(ctx); err != nil {
		return "", err
	}
	r, err := v.grader().Grade(ctx, v.submission(dir))
	if err != nil {
		return "", err
	}
	return v.say(texts.AllTodo, len(r.Items)), allAre(r, runner.Todo)
}

// vet runs go vet on the starter code.
func (v Verifier) vet(ctx context.Context) error {
	o := overlay.New(v.Root)
	if err := v.Lab.Cut(o); err != nil {
		return err
	}
	if err := v.Lab.CutMutant(o); err != nil {
		return err
	}
	o.Put(v.Lab.Folder+"/"+lab.TraceFile, []byte(lab.LeftOut))
	return v.runGo(ctx, o, "vet")
}

// runGo runs a go subcommand on the lab's packages, using the overlay o.
func (v Verifier) runGo(ctx context.Context, o *overlay.Overlay, command string) error {
	dir, err := v.folder()
	if err != nil {
		return err
	}
	arguments, err := o.Write(dir)
	if err != nil {
		return err
	}

	cmd := exec.CommandContext(ctx, "go", slices.Concat([]string{command}, arguments, v.packages())...)
	cmd.Dir = v.Root
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("go %s: %w\n%s", command, err, out)
	}
	return nil
}

// packages returns the lab's packages as arguments for the go command. These are the package with the
// tests, and every package in which students write a function.
func (v Verifier) packages() []string {
	list := []string{"./" + v.Lab.Folder}
	for _, t := range v.Lab.Tasks {
		for _, f := range t.Functions {
			if p := "./" + f.Package; !slices.Contains(list, p) {
				list = append(list, p)
			}
		}
	}
	return list
}

// cuts proves that the tasks are independent. It empties the functions of each task in turn, and checks
// that the tests of that task fail and all others pass. It also checks that the first task is short.
func (v Verifier) cuts(ctx context.Context) (string, error) {
	lines, err := v.firstTaskLines()
	if err != nil {
		return "", err
	}
	if lines > maxFirstTaskLines {
		return "", fmt.Errorf("the first task has %d lines; keep it to ten, so that students get an early success", lines)
	}

	tasks := v.Lab.Tasks
	if v.Effort == Slice {
		tasks = tasks[:1]
	}
	for _, cut := range tasks {
		o := overlay.New(v.Root)
		if err := v.Lab.Cut(o, cut.ID); err != nil {
			return "", err
		}
		passed, err := v.runTasks(ctx, o)
		if err != nil {
			return "", err
		}

		for _, t := range v.Lab.Tasks {
			for _, test := range t.Tests {
				if passed[test.Name] == (t.ID == cut.ID) {
					return "", fmt.Errorf("with task %s emptied, %s of task %s has passed=%t",
						cut.ID, test.Name, t.ID, passed[test.Name])
				}
			}
		}
	}
	return v.say(texts.Cut, len(tasks), len(v.Lab.Tasks)), nil
}

// maxFirstTaskLines limits the length of the solution to a lab's first task.
const maxFirstTaskLines = 10

// tracedReturn matches a return statement that is preceded by a tracing call (s.fire). Students do not
// have to write that call, so it does not count toward the length of a task.
var tracedReturn = regexp.MustCompile(`s\.fire\(\w+\)\s+return\n`)

// firstTaskLines returns the total number of lines in the function bodies of the lab's first task.
func (v Verifier) firstTaskLines() (sum int, err error) {
	files, err := v.Lab.Files(v.Root)
	if err != nil {
		return 0, err
	}

	for _, f := range files {
		src, err := overlay.New(v.Root).Read(f.Path)
		if err != nil {
			return 0, fmt.Errorf("verify: %w", err)
		}
		src = tracedReturn.ReplaceAll(src, []byte("return\n"))
		for _, name := range f.FunctionsOf(v.Lab.Tasks[0].ID) {
			n, err := cutter.BodyLines(src, name)
			if err != nil {
				return 0, err
			}
			sum += n
		}
	}
	return sum, nil
}

// runTasks runs the tests of all tasks, and returns a map from each test's name to whether it passed.
func (v Verifier) runTasks(ctx context.Context, o *overlay.Overlay) (map[string]bool, error) {
	binary, err := runner.Build(ctx, o, v.Lab.Folder, runner.Options{})
	if err != nil {
		return nil, err
	}
	defer binary.Close()

	passed := map[string]bool{}
	for _, t := range v.Lab.Tasks {
		for _, test := range t.Tests {
			result, err := binary.Run(ctx, test.Name, generousLimits)
			if err != nil {
				return nil, err
			}
			passed[test.Name] = result.Status == runner.Passed
		}
	}
	return passed, nil
}

// alternatives proves that the tests accept other correct solutions. It grades each alt_*.go file in the
// lab's directory.
func (v Verifier) alternatives(ctx context.Context) (string, error) {
	donors, err := v.Lab.Alternatives(v.Root)
	if err != nil {
		return "", err
	}

	for _, donor := range donors {
		o := overlay.New(v.Root)
		if err := v.Lab.Graft(o, donor); err != nil {
			return "", err
		}
		if _, err := v.mustPass(ctx, v.codeOnly(), o); err != nil {
			return "", fmt.Errorf("%s: %w", filepath.Base(donor), err)
		}
	}

	detail := v.say(texts.Others, len(donors), v.codeOnly().Points())
	if v.Effort != Everything {
		return detail, nil
	}
	return detail + "\n" + v.say(texts.ChapterPasses), v.chapterTests(ctx, donors)
}

// chapterTests runs the chapter's own tests on the alternative solutions. Those tests are not graded,
// but students will run go test anyway, and a correct solution should pass.
func (v Verifier) chapterTests(ctx context.Context, donors []string) error {
	o := overlay.New(v.Root)
	for _, donor := range donors {
		if err := v.Lab.Graft(o, donor); err != nil {
			return err
		}
	}
	return v.runGo(ctx, o, "test")
}

// repetitions proves that no test is flaky, by running all of them repeatedly in random order.
func (v Verifier) repetitions(ctx context.Context) (string, error) {
	times, limit := 2, 2*time.Minute
	if v.Effort == Everything {
		times, limit = 50, time.Hour // there are four configurations, which makes 200 runs
	}

	runs := 0
	for _, race := range []bool{false, true} {
		if race && v.Effort != Everything {
			continue // the race detector requires rebuilding everything
		}
		binary, err := runner.Build(ctx, overlay.New(v.Root), v.Lab.Folder, runner.Options{Race: race})
		if err != nil {
			return "", err
		}
		defer binary.Close()
		if binary.RealTime() && v.Effort != Everything {
			times = 1
		}

		for _, threads := range []int{1, 8} {
			status, output, err := binary.Repeat(ctx, times, threads, limit)
			if err != nil {
				return "", err
			}
			if status != runner.Passed {
				return "", fmt.Errorf("%d times on %d threads, race detector %t: %s\n%s",
					times, threads, race, status, output)
			}
			runs += times
		}
	}
	return v.say(texts.Runs, runs, v.Effort == Everything), nil
}
