// Package grade grades a submission and produces a report.
//
// A submission is a student's workspace, or a directory or zip file that has the student's files at the
// same paths. The grader reads only three things from a submission: the files with the lab's functions,
// the student's own test, and the answers. Everything else, including the tests, comes from the
// grader's clone of the project. The student's code may import only certain packages, and it runs in a
// separate process (see packages runner and sandbox).
//
// Package course uses the teacher's secret key and the student's ID to derive secret test seeds
// ([lab.Hidden]), and to select the bugs that the student's own test must detect ([lab.Mutants]).
//
// A lab is graded in three parts: the student's code (grade.go), the student's own test (mutants.go)
// and the answers to the questions (questions.go).
package grade

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/course/overlay"
	"insideetcd/labs/internal/course"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/report"
	"insideetcd/labs/internal/runner"
	"insideetcd/labs/internal/sandbox"
	"insideetcd/labs/internal/texts"
)

// Grader grades submissions for one lab.
type Grader struct {
	Root    string // the root of the project's clone, which supplies the tests and the reference solution
	Lab     lab.Lab
	Limits  runner.Limits // applied to each test
	In      lang.Language // the language of the report
	Sandbox sandbox.Level

	// Reference optionally holds the lab's tests built with the reference solution. Setting it saves
	// one build per submission.
	Reference *runner.Binary

	// ShowHidden makes the report include the output of the tests that run with secret seeds. Such a
	// report must not be shown to students.
	ShowHidden bool

	// AllowAllImports disables the import check, so that a test can submit code that needs the
	// sandbox to stop it.
	AllowAllImports bool
}

// say formats a message in the language of the report.
func (g Grader) say(text lang.Text, args ...any) string { return fmt.Sprintf(text.In(g.In), args...) }

// Submission is a student's work, together with the settings that it is graded with.
type Submission struct {
	Files   fs.FS
	Student string

	// Key is the teacher's key. If it is nil, the tests with secret seeds are skipped, and the student's
	// own test has to detect all the bugs in [lab.Mutants] instead of a selection.
	Key course.Key
}

// Grade grades a submission. Problems with the submission are described in the report. Grade returns
// an error only if something is wrong with the machine or with the project's own files.
func (g Grader) Grade(ctx context.Context, s Submission) (report.Report, error) {
	start := time.Now()
	r := report.Report{Lab: g.Lab.ID, Title: g.Lab.Title.In(g.In), Student: s.Student, Notes: g.notes(s)}
	r.TraceNote = g.traceNote(s)

	steps := []func(context.Context, Submission, *report.Report) error{g.code, g.mutants, g.questions}
	for _, step := range steps {
		if err := step(ctx, s, &r); err != nil {
			return r, err
		}
	}

	r.Notes = append(r.Notes, g.renamed(s, r.Items)...)
	r.Took = time.Since(start)
	return r, nil
}

// addFiles returns an overlay that replaces the project's files with the student's versions. If the
// student's code must not be run, addFiles also returns the reason.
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

// code grades the functions that the student wrote. It first runs the tests that students can run
// themselves, and then, if the teacher's key is available, the tests with secret seeds.
func (g Grader) code(ctx context.Context, s Submission, r *report.Report) error {
	o, refusal := g.addFiles(s.Files)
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
			t.Status = report.Refused
			t.Output = refusal + "\n" + g.say(texts.PackAgain)
		} else if err := g.run(ctx, binary, &t); err != nil {
			return err
		}
		r.Items = append(r.Items, t.Item)
	}
	return nil
}

// A trial is one item of the report, together with the test that must pass to earn its points.
type trial struct {
	report.Item
	test  string
	flags []string
}

// visible returns a [trial] for each test of the lab's tasks. Students can run these tests themselves.
func (g Grader) visible() (trials []trial) {
	for _, t := range g.Lab.Tasks {
		for _, test := range t.Tests {
			item := report.Item{Number: t.ID, Name: test.Name, Max: test.Points, Part: report.Public}
			trials = append(trials, trial{Item: item, test: test.Name})
		}
	}
	return trials
}

// hidden returns a [trial] for each of the secret seeds that the teacher's key assigns to the student.
func (g Grader) hidden(s Submission) (trials []trial) {
	h := g.Lab.Hidden
	for i := range h.Seeds {
		trials = append(trials, trial{
			Item: report.Item{
				Number: fmt.Sprintf("%s.h%d", g.Lab.ID, i+1),
				Name:   g.say(texts.HiddenSeed, h.Test),
				Max:    share(h.Points, h.Seeds, i),
				Hidden: true,
				Part:   report.Hidden,
			},
			test:  h.Test,
			flags: []string{fmt.Sprintf("-lab.seed=%d", s.Key.Seed(g.Lab.ID, s.Student, i))},
		})
	}
	return trials
}

// build compiles the lab's tests with the overlay o. It returns either the binary or a reason why the
// submitted code cannot be run, such as a compiler error. If the caller already has such a reason and
// passes it as refusal, build returns that reason without compiling anything.
func (g Grader) build(ctx context.Context, o *overlay.Overlay, refusal string) (*runner.Binary, string, error) {
	if refusal != "" {
		return nil, refusal, nil
	}

	binary, err := runner.Build(ctx, o, g.Lab.Folder, runner.Options{In: g.In, Sandbox: g.Sandbox})
	if refused, ok := errors.AsType[*runner.BuildError](err); ok {
		refusal = fmt.Sprintf("%s\n%.*s", g.say(texts.NotBuilt), maxReason, strings.TrimSpace(refused.Output))
		if strings.Contains(refused.Output, "found packages") {
			refusal += "\n" + g.say(texts.KeepPackage)
		}
		return nil, refusal, nil
	}
	return binary, "", err
}

// run runs the test of a trial, and records the outcome in t.
func (g Grader) run(ctx context.Context, binary *runner.Binary, t *trial) error {
	result, err := binary.Run(ctx, t.test, g.Limits, t.flags...)
	if err != nil {
		return err
	}

	t.Status = string(result.Status)
	if result.Status == runner.Passed {
		t.Points = t.Max
	} else {
		t.Output = g.failure(t.test, result, t.Hidden)
	}
	return nil
}

// maxReason is the maximum number of characters of compiler or test output that a report includes.
const maxReason = 4000

// failure explains why a test did not pass and what to do next. If the test ran with a secret seed, the
// test's output is withheld entirely. Merely removing the seed from the output would not be enough,
// because the code under test could print the seed in any form.
func (g Grader) failure(test string, result runner.Result, hidden bool) string {
	if hidden && !g.ShowHidden {
		return g.say(texts.HiddenFailed, test, g.Lab.Folder)
	}
	return fmt.Sprintf("%.*s\n%s", maxReason, Reason(result, g.In), g.say(texts.RunItAgain, test))
}

// Reason explains why a run did not pass. For an ordinary failure it returns the most useful part of
// the output: the [explain.Case] if there is one, or else the start of the panic, or else the last lines.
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

// OpenSeed returns the seed that generates the execution trace for a student's questions. The seed does
// not depend on the teacher's secret key, so students can generate their traces themselves.
func OpenSeed(labID, student string) uint64 {
	sum := sha256.Sum256(fmt.Appendf(nil, "insideetcd lab %s question\x00%s", labID, strings.ToLower(student)))
	return binary.BigEndian.Uint64(sum[:])>>1 | 1
}

// share splits points into n nearly equal integers that add up to points, and returns the i-th of them.
func share(points, n, i int) int { return points*(i+1)/n - points*i/n }
