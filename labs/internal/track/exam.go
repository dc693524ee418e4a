package track

import (
	"context"
	"errors"
	"io/fs"

	"insideetcd/labs/internal/report"
	"insideetcd/labs/internal/texts"
)

// Oral builds a submission, and returns questions about runs of the student's own node.
func (g *Grader) Oral(ctx context.Context, tree fs.FS, student string) ([]report.ExamQuestion, error) {
	program, refusal, err := g.prepare(ctx, tree, &report.Report{})
	if err != nil {
		return nil, err
	}
	if refusal != "" {
		return nil, errors.New(report.Printable(refusal))
	}

	questions, err := g.Questions(ctx, program, student)
	for i := range questions {
		questions[i].Asked += texts.OralShowCode.In(g.In)
	}
	return questions, err
}

// Questions returns questions about runs of a program. Their seeds are derived from the teacher's key and
// from the name of the student or the exam.
func (g *Grader) Questions(ctx context.Context, program Program, name string) ([]report.ExamQuestion, error) {
	seed := g.Key.Seed(g.Task.ID+"/questions", name, 0)
	return g.Judge.Questions(ctx, Trial{Stage: g.Stage, Seed: seed, Runs: 10, Launch: program.Launch, In: g.In})
}
