package grade

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path"
	"strings"
	"time"

	"insideetcd/final/course/overlay"
	"insideetcd/final/course/planted"
	"insideetcd/labs/internal/bugs"
	"insideetcd/labs/internal/report"
	"insideetcd/labs/internal/runner"
	"insideetcd/labs/internal/texts"
)

// Mutants is like [Grader.Grade] without a key, but grades only the test that the student wrote.
func (g Grader) Mutants(ctx context.Context, files fs.FS) (report.Report, error) {
	start := time.Now()
	r := report.Report{Lab: g.Lab.ID, Title: texts.OwnTest.In(g.In)}
	err := g.mutants(ctx, Submission{Files: files}, &r)
	r.Took = time.Since(start)
	return r, err
}

// mutants grades the test that the student wrote. The test must pass on the reference solution, and must
// fail on each mutant, which is the reference solution with one planted bug. The failure must come from
// an assertion rather than from a crash or a timeout.
func (g Grader) mutants(ctx context.Context, s Submission, r *report.Report) error {
	m := g.Lab.Mutants
	if m.File == "" {
		return nil
	}

	o := overlay.New(g.Root)
	var refusal string
	if err := g.Lab.AddOwnTest(o, s.Files); err != nil {
		refusal = texts.Of(err, g.In)
	} else {
		refusal = g.Forbidden(o, path.Join(g.Lab.Folder, m.File))
	}
	onReference, err := g.runOwnTest(ctx, o, refusal)
	if err != nil {
		return err
	}

	all, err := planted.All(os.DirFS(g.Root))
	if err != nil {
		return err
	}
	if s.Key != nil {
		m.Bugs = s.Key.Mutants(g.Lab, s.Student)
	}
	for i, id := range m.Bugs {
		item := report.Item{
			Number: fmt.Sprintf("%s.m%d", g.Lab.ID, i+1),
			Name:   g.say(texts.Mutant, id),
			Max:    share(m.Points, len(m.Bugs), i),
			Part:   report.Mutant,
		}
		if onReference.Status != runner.Passed {
			item.Status = string(onReference.Status)
			item.Output = g.say(texts.PassFirst, strings.Join(m.Helpers, ", "), onReference.Output)
		} else if err := g.killMutant(ctx, o, all, id, &item); err != nil {
			return err
		}
		r.Items = append(r.Items, item)
	}
	return nil
}

// runOwnTest builds and runs the student's own test with the overlay o. If the test does not pass, the
// result's Output holds the explanation that [Reason] returns. If refusal is not empty, the test is not
// run, and Output holds refusal instead.
func (g Grader) runOwnTest(ctx context.Context, o *overlay.Overlay, refusal string) (runner.Result, error) {
	binary, refusal, err := g.build(ctx, o, refusal)
	if err != nil {
		return runner.Result{}, err
	}
	if binary == nil {
		return runner.Result{Status: report.Refused, Output: refusal}, nil
	}
	defer binary.Close()

	result, err := binary.Run(ctx, g.Lab.Mutants.Test, g.Limits)
	if result.Status != runner.Passed {
		result.Output = Reason(result, g.In)
	}
	return result, err
}

// killMutant plants the bug with the given ID and runs the student's own test, to see whether the test
// detects the bug. It stores the outcome in item.
func (g Grader) killMutant(
	ctx context.Context, o *overlay.Overlay, all []planted.Bug, id string, item *report.Item,
) error {
	selected, err := bugs.Select(all, []string{id})
	if err != nil {
		return err
	}
	mutant := o.Clone()
	if err := selected[0].Plant(mutant); err != nil {
		return err
	}
	result, err := g.runOwnTest(ctx, mutant, "")
	if err != nil {
		return err
	}

	switch {
	case result.Status == runner.Passed:
		item.Status = "survived"
		item.Output = g.say(texts.Survived, id, g.Lab.ReadmeFile(g.In))
	case failedByAssertion(result):
		item.Status = string(runner.Passed)
		item.Points = item.Max
	default:
		item.Status = string(result.Status)
		item.Output = g.say(texts.ByAssertion, result.Output)
	}
	return nil
}

// failedByAssertion reports whether a test failed without crashing. A crash is either a panic or a fatal
// error of the runtime, such as a deadlock or a stack overflow.
func failedByAssertion(result runner.Result) bool {
	crashed := strings.Contains(result.Output, "panic: ") || strings.Contains(result.Output, "fatal error: ")
	return result.Status == runner.Failed && !crashed
}
