package verify

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"insideetcd/final/course/overlay"
	"insideetcd/final/course/planted"
	"insideetcd/labs/internal/bugs"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/grade"
	"insideetcd/labs/internal/runner"
	"insideetcd/labs/internal/texts"
)

// bugs proves that the lab's tests catch every planted bug that the lab lists, and that they explain the
// failure by citing the right rule. It also proves that each of the lab's central bugs costs all the points
// of the checkpoint.
func (v Verifier) bugs(ctx context.Context) (string, error) {
	central := v.Lab.Hidden.Bugs
	if len(central) == 0 {
		return "", errors.New("lab.json lists no bugs that the checkpoint must catch")
	}

	all, err := planted.All(os.DirFS(v.Root))
	if err != nil {
		return "", err
	}
	var ids []string
	for _, t := range v.Lab.Steps() {
		ids = append(ids, t.Bugs...)
	}
	ids = slices.Concat(ids, v.Lab.Mutants.Bugs, central)
	slices.Sort(ids)
	if v.Effort == Slice {
		ids = central[:1]
	}
	selected, err := bugs.Select(all, slices.Compact(ids))
	if err != nil {
		return "", err
	}

	checker := bugs.NewChecker(v.Root)
	checker.Planted.Keep = filepath.Join(v.scratch, "planted")
	checker.Clean.Keep = filepath.Join(v.scratch, "clean")

	var detail string
	var problems []error
	for _, b := range selected {
		c, err := checker.Check(ctx, b)
		if err != nil {
			return "", err
		}
		if c.Verdict != bugs.Caught {
			return "", fmt.Errorf("%s: %s\n%s", b.ID, c.Verdict, c.Output)
		}
		problems = append(problems, v.tryBug(ctx, b, checker.Planted))
		_, test := b.Test()
		detail += fmt.Sprintf("%s → %s → %d\n", b.ID, test, c.Seeds)
	}
	return detail + v.say(texts.KillRate, len(selected), len(selected), 100.0), errors.Join(problems...)
}

// tryBug builds the lab's tests with the bug b, and checks how they would treat a student who introduced it.
func (v Verifier) tryBug(ctx context.Context, b planted.Bug, options runner.Options) error {
	o := overlay.New(v.Root)
	if err := b.Plant(o); err != nil {
		return err
	}
	binary, err := runner.Build(ctx, o, v.Lab.Folder, options)
	if err != nil {
		return err
	}
	defer binary.Close()

	if slices.Contains(v.Lab.Hidden.Bugs, b.ID) {
		if err := v.failsCheckpoint(ctx, b, binary); err != nil {
			return err
		}
	}
	return v.explains(ctx, b, binary)
}

// failsCheckpoint returns an error unless binary, which has the bug b, fails the checkpoint with every secret seed.
func (v Verifier) failsCheckpoint(ctx context.Context, b planted.Bug, binary *runner.Binary) error {
	hidden := v.Lab.Hidden
	for i := range hidden.Seeds {
		seed := fmt.Sprintf("-lab.seed=%d", key.Seed(v.Lab.ID, student, i))
		result, err := binary.Run(ctx, hidden.Test, generousLimits, seed)
		if err != nil {
			return err
		}
		if result.Status != runner.Failed {
			return fmt.Errorf("%s must fail the checkpoint, but %s has the status %q with %s",
				b.ID, hidden.Test, result.Status, seed)
		}
	}
	return nil
}

// explains checks that a student who introduced the bug b would get the right explanation. It returns an
// error unless the first test that fails cites the rule that b breaks.
func (v Verifier) explains(ctx context.Context, b planted.Bug, binary *runner.Binary) error {
	for _, t := range v.Lab.Steps() {
		for _, test := range t.Tests {
			result, err := binary.Run(ctx, test.Name, generousLimits)
			if err != nil {
				return err
			}
			c, _ := explain.Find(result.Output)
			if strings.HasPrefix(strings.TrimPrefix(c.Rule, "regression "), b.Name()) {
				return nil
			}
			if result.Status != runner.Passed {
				return fmt.Errorf("%s breaks the rule %q, but %s fails first:\n%s",
					b.ID, b.Name(), test.Name, grade.Reason(result, v.In))
			}
		}
	}
	return fmt.Errorf("%s: none of the tests that check runs fails", b.ID)
}
