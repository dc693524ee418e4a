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
// failure by citing the right rule.
func (v Verifier) bugs(ctx context.Context) (string, error) {
	all, err := planted.All(os.DirFS(v.Root))
	if err != nil {
		return "", err
	}
	var ids []string
	for _, t := range v.Lab.Steps() {
		ids = append(ids, t.Bugs...)
	}
	ids = append(ids, v.Lab.Mutants.Bugs...)
	slices.Sort(ids)
	selected, err := bugs.Select(all, slices.Compact(ids))
	if err != nil {
		return "", err
	}
	if v.Effort == Slice {
		selected = selected[:1]
	}

	checker := bugs.NewChecker(v.Root)
	checker.Planted.Keep = filepath.Join(v.scratch, "planted")
	checker.Clean.Keep = filepath.Join(v.scratch, "clean")

	var detail string
	var wrongRules []error
	for _, b := range selected {
		c, err := checker.Check(ctx, b)
		if err != nil {
			return "", err
		}
		if c.Verdict != bugs.Caught {
			return "", fmt.Errorf("%s: %s\n%s", b.ID, c.Verdict, c.Output)
		}
		wrongRules = append(wrongRules, v.explains(ctx, b, checker.Planted))
		_, test := b.Test()
		detail += fmt.Sprintf("%s → %s → %d\n", b.ID, test, c.Seeds)
	}
	return detail + v.say(texts.KillRate, len(selected), len(selected), 100.0), errors.Join(wrongRules...)
}

// explains checks that a student who introduced the bug b would get the right explanation. It returns an
// error unless the first test that fails cites the rule that b breaks.
func (v Verifier) explains(ctx context.Context, b planted.Bug, options runner.Options) error {
	o := overlay.New(v.Root)
	if err := b.Plant(o); err != nil {
		return err
	}
	binary, err := runner.Build(ctx, o, v.Lab.Folder, options)
	if err != nil {
		return err
	}
	defer binary.Close()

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
