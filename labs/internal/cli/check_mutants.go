package cli

import (
	"context"
	"os"

	"insideetcd/labs/internal/grade"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/report"
	"insideetcd/labs/internal/texts"
)

// caughtMutants is the key in [lab.State.Checked] for the own test that has caught all mutants.
const caughtMutants = "mutants"

// hasCaughtMutants reports whether the current version of the student's own test has caught all mutants.
func (p *program) hasCaughtMutants(l lab.Lab, state lab.State) bool {
	return state.Checked[caughtMutants] == p.fingerprintFor(l, state, l.Mutants.Test)
}

// checkMutants runs the student's own test on each mutant, and prints the points that it earns.
func (p *program) checkMutants(ctx context.Context, l lab.Lab, state lab.State) error {
	p.say(texts.TryingMutants)
	tested := p.fingerprintFor(l, state, l.Mutants.Test)
	grader := grade.Grader{Root: state.Clone, Lab: l, In: p.in}
	r, err := grader.Mutants(ctx, os.DirFS(p.root))
	if err != nil {
		return err
	}

	delete(state.Checked, caughtMutants)
	if r.Points() == r.Max() {
		state.SetChecked(caughtMutants, tested)
	}
	if err := state.Write(p.root); err != nil {
		return err
	}
	return report.Text(p.out, r, p.in)
}
