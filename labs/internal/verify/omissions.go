package verify

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"insideetcd/final/course/overlay"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/runner"
	"insideetcd/labs/internal/texts"
)

// omissions proves that the tasks have no hidden requirements. It leaves out each statement and condition
// of the reference solution in turn. If the tests of the affected task still pass, a student who made the
// same omission would move on, so the tests of later steps must pass too. The result lists the statements
// and conditions that no test needs, so that the lab's author can decide whether they matter.
func (v Verifier) omissions(ctx context.Context) (string, error) {
	o := overlay.New(v.Root)
	parts, err := v.Lab.Optional(o)
	if err != nil {
		return "", err
	}
	binary, err := runner.Build(ctx, o, v.Lab.Folder, runner.Options{})
	if err != nil {
		return "", err
	}
	defer binary.Close()

	brief := runner.Limits{Time: 3 * time.Second} // leaving out a part may cause an endless loop
	if binary.RealTime() {
		brief = generousLimits
	}
	if v.Effort == Slice {
		parts = parts[:min(len(parts), 10)]
	}

	var unneeded []string
	var hidden []error
	for _, p := range parts {
		own, err := firstFailure(ctx, binary, brief, p.Name, p.Task)
		if err != nil {
			return "", err
		}
		if own != "" {
			continue // the task's own tests need this part
		}

		other, err := firstFailure(ctx, binary, generousLimits, p.Name, v.Lab.Steps()...)
		if err != nil {
			return "", err
		}
		if other != "" {
			hidden = append(hidden, fmt.Errorf("task %s passes, but %s fails without %s", p.Task.ID, other, p.Name))
		}
		unneeded = append(unneeded, p.Name)
	}

	summary := v.say(texts.Omissions, len(parts), len(unneeded))
	return strings.Join(slices.Insert(unneeded, 0, summary), "\n"), errors.Join(hidden...)
}

// firstFailure runs the tests of the tasks with the named statement or condition left out (see
// [lab.Part]). It returns the name of the first test that does not pass, or "" if all pass.
func firstFailure(
	ctx context.Context, binary *runner.Binary, limits runner.Limits, without string, tasks ...lab.Task,
) (string, error) {
	for _, t := range tasks {
		for _, test := range t.Tests {
			result, err := binary.Run(ctx, test.Name, limits, without)
			if err != nil || result.Status != runner.Passed {
				return test.Name, err
			}
		}
	}
	return "", nil
}
