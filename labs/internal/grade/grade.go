// Package grade turns a submission into a report.
//
// A submission is a workspace, or a folder or zip file with the learner's files at their paths. Only these files are
// used: those with functions of the lab, the learner's own test, and the answers. Everything else, also the
// tests, comes from the clone. The learner's code runs in its own process (packages runner and sandbox), and
// its imports are limited.
//
// The solutions are public. So a part of the points depends on something that is not in the repository:
// a variant, seeds and mutants that are computed from the teacher's key and the student's ID (package course).
package grade

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/course"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/overlay"
	"insideetcd/labs/internal/report"
	"insideetcd/labs/internal/runner"
	"insideetcd/labs/internal/sandbox"
	"insideetcd/labs/internal/texts"
)

// Grader grades submissions of one lab against one clone.
type Grader struct {
	Root    string // of the clone, whose tests and reference count
	Lab     lab.Lab
	Limits  runner.Limits // of one test
	In      lang.Language // of the names and notes in the report
	Sandbox sandbox.Level
	Fault   bool // grade "find the fault" instead of the lab, see fault.go

	// Reference saves a build for each submission, if it is set: the lab's tests, built with the reference.
	Reference *runner.Binary
	// ShowHidden puts the output of runs with hidden seeds into the report, which no student may then see.
	ShowHidden bool
	// AllowAllImports turns off the check of imports, so that verify can test the other protections.
	AllowAllImports bool
}

func (g Grader) say(text lang.Text, args ...any) string { return fmt.Sprintf(text.In(g.In), args...) }

// Submission is what is graded.
type Submission struct {
	Files   fs.FS
	Student string
	Values  lab.Values // of the variant; without them its tests expect the rule of the reference
	Key     course.Key // without it the hidden seeds are not graded, and all mutants are
}

// Submission returns what is to be graded of a student's files. With a key the variant is the one that the
// key assigns, whatever the files say.
func (g Grader) Submission(files fs.FS, student string, key course.Key) Submission {
	state, _ := lab.ReadState(files) // a submission needs none
	s := Submission{Files: files, Student: cmp.Or(student, state.Student), Values: state.Values, Key: key}
	if key != nil {
		s.Values = key.Values(g.Lab, s.Student)
	}
	return s
}

// statusRefused is the status of code that is not run.
const statusRefused = "refused"

// Grade grades a submission. Errors in the submission are in the report. The returned error is about the
// machine or the clone.
func (g Grader) Grade(ctx context.Context, s Submission) (report.Report, error) {
	start := time.Now()
	r := report.Report{Lab: g.Lab.ID, Title: g.Lab.Title.In(g.In), Student: s.Student, Notes: g.notes(s)}
	steps := []func(context.Context, Submission, *report.Report) error{g.code, g.mutants, g.questions}
	if g.Fault {
		steps = append(steps[:0], g.fault)
	}
	for _, step := range steps {
		if err := step(ctx, s, &r); err != nil {
			return r, err
		}
	}
	r.Notes = append(r.Notes, g.renamed(s, r.Items)...)
	r.Took = time.Since(start)
	return r, nil
}

// addFiles puts the learner's files over those of the clone. A refusal says why they are not run.
func (g Grader) addFiles(submitted fs.FS) (o *overlay.Overlay, refusal string) {
	o = overlay.New(g.Root)
	if err := g.Lab.AddFiles(o, submitted); err != nil {
		return o, texts.Of(err, g.In)
	}
	files, err := g.Lab.Files(g.Root)
	if err != nil {
		return o, err.Error()
	}
	for _, f := range files {
		if refusal := g.Forbidden(o, f.Path); refusal != "" {
			return o, refusal
		}
	}
	return o, ""
}

// code grades the learner's functions: the tests of the tasks and of the variant, then the hidden seeds.
func (g Grader) code(ctx context.Context, s Submission, r *report.Report) error {
	o, refusal := g.addFiles(s.Files)
	if err := g.Lab.Assign(o, s.Values); err != nil {
		refusal = texts.Of(err, g.In) // without a key, the values are what the submission says
	}
	binary, refusal, err := g.build(ctx, o, refusal)
	if err != nil {
		return err
	}
	if binary != nil {
		defer binary.Close()
	}
	trials := g.visible()
	if s.Key == nil {
		r.Notes = append(r.Notes, g.say(texts.NoHidden, g.Lab.Hidden.Points))
	} else {
		trials = append(trials, g.hidden(s)...)
	}
	for _, t := range trials {
		if binary == nil {
			t.Status = statusRefused
			t.Output = refusal + "\n" + g.say(texts.PackAgain)
		} else if err := g.run(ctx, binary, &t); err != nil {
			return err
		}
		r.Items = append(r.Items, t.Item)
	}
	return nil
}

// A trial is an item of the report, and the tests that must all pass for its points.
type trial struct {
	report.Item
	tests []lab.Test
	flags []string
}

func (g Grader) visible() (trials []trial) {
	add := func(t lab.Task, part string) {
		for _, test := range t.Tests {
			item := report.Item{Number: t.ID, Name: test.Name, Max: test.Points, Tags: []string{part}}
			trials = append(trials, trial{Item: item, tests: []lab.Test{test}})
		}
	}
	for _, t := range g.Lab.Tasks {
		add(t, report.Public)
	}
	add(g.Lab.Variant.Task, report.Variant)
	return trials
}

func (g Grader) hidden(s Submission) (trials []trial) {
	h := g.Lab.Hidden
	for i := range h.Seeds {
		trials = append(trials, trial{
			Item: report.Item{
				Number: fmt.Sprintf("%s.h%d", g.Lab.ID, i+1),
				Name:   g.say(texts.HiddenSeed, h.Test),
				Max:    share(h.Points, h.Seeds, i),
				Hidden: true,
				Tags:   []string{report.Hidden},
			},
			tests: slices.Concat(g.Lab.Variant.Tests, g.Lab.Checkpoint().Tests),
			flags: []string{fmt.Sprintf("-lab.seed=%d", s.Key.Seed(g.Lab.ID, s.Student, i))},
		})
	}
	return trials
}

// build compiles the lab's tests. Errors of the compiler become a refusal.
func (g Grader) build(ctx context.Context, o *overlay.Overlay, refusal string) (*runner.Binary, string, error) {
	if refusal != "" {
		return nil, refusal, nil
	}
	binary, err := runner.Build(ctx, o, g.Lab.Folder, runner.Options{Proof: true, In: g.In, Sandbox: g.Sandbox})
	if refused, ok := errors.AsType[*runner.BuildError](err); ok {
		refusal = fmt.Sprintf("%s\n%.*s", g.say(texts.NotBuilt), maxReason, strings.TrimSpace(refused.Output))
		if strings.Contains(refused.Output, "found packages") {
			refusal += "\n" + g.say(texts.KeepPackage)
		}
		return nil, refusal, nil
	}
	return binary, "", err
}

// run grades one trial.
func (g Grader) run(ctx context.Context, binary *runner.Binary, t *trial) error {
	for _, test := range t.tests {
		result, err := binary.Run(ctx, test.Name, g.Limits, t.flags...)
		if err != nil {
			return err
		}
		t.Status = string(result.Status)
		if result.Status != runner.Passed {
			t.Output = g.failure(test.Name, result, t.Hidden)
			return nil
		}
	}
	t.Points = t.Max
	return nil
}

// maxReason is how many characters of the output of a compiler or a test get into a report.
const maxReason = 4000

// failure says why a test did not pass, and what to do. It would not be enough to remove a hidden seed from the
// output: the code under test can print it in any form.
func (g Grader) failure(test string, result runner.Result, hidden bool) string {
	if hidden && !g.ShowHidden {
		return g.say(texts.HiddenFailed, test, g.Lab.Folder)
	}
	return fmt.Sprintf("%.*s\n%s", maxReason, Reason(result, g.In), g.say(texts.RunItAgain, test))
}

// Reason returns the useful part of a failed run's output: the failure that package explain printed, or the
// panic, or else the last lines.
func Reason(result runner.Result, in lang.Language) string {
	switch result.Status {
	case runner.Todo:
		return fmt.Sprintf(texts.StillTodo.In(in), result.Task)
	case runner.TimedOut:
		return fmt.Sprintf(texts.StillRunning.In(in), result.Elapsed.Round(time.Second))
	case runner.TooMuchOutput:
		return texts.TooMuchOutput.In(in)
	case runner.Vanished:
		return texts.NotPassed.In(in)
	case runner.Tampered:
		return texts.Tampered.In(in)
	case runner.OutOfMemory:
		return texts.OutOfMemory.In(in)
	}
	if strings.Contains(result.Output, "fork/exec ") {
		return texts.NoProcesses.In(in)
	}
	if found, ok := explain.Find(result.Output); ok {
		return strings.TrimSpace(found.String())
	}
	const maxLines = 12
	lines := strings.Split(strings.TrimSpace(result.Output), "\n")
	for i, line := range lines {
		if strings.HasPrefix(strings.TrimSpace(line), "panic: ") || strings.HasPrefix(line, "fatal error: ") {
			return strings.Join(lines[i:min(len(lines), i+maxLines)], "\n")
		}
	}
	return strings.Join(lines[max(0, len(lines)-maxLines):], "\n")
}

// OpenSeed is the seed of a student's question. Students can compute it.
func OpenSeed(labID, student string) uint64 {
	sum := sha256.Sum256(fmt.Appendf(nil, "insideetcd lab %s question\x00%s", labID, strings.ToLower(student)))
	return binary.BigEndian.Uint64(sum[:])>>1 | 1
}

// share is the i-th of n parts of the points. Their sum is points.
func share(points, n, i int) int { return points*(i+1)/n - points*i/n }
