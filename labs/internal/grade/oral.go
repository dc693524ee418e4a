package grade

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"time"

	"insideetcd/labs/internal/cutter"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/overlay"
	"insideetcd/labs/internal/runner"
	"insideetcd/labs/internal/texts"
)

// Question is asked in an oral examination. Shown is what the student looks at.
type Question struct{ Asked, Shown, Answer string }

// Oral returns five questions: one about a function of the student, three about what the student's code does without
// one of its parts, and one about the student's trace. Unfinished code gets more of the last kind.
func (g Grader) Oral(ctx context.Context, s Submission) ([]Question, error) {
	random := rand.New(rand.NewPCG(s.Key.Secret(g.Lab.ID, s.Student, "oral"), 0))
	questions, err := g.aboutCode(ctx, s, random)
	if err != nil {
		return nil, err
	}
	trace, right, err := g.ask(ctx, s.Student)
	if err != nil {
		return nil, err
	}
	for i, asked := range g.Lab.Questions.Asked {
		trace += fmt.Sprintf("\n%d. %s", i+1, asked.In(g.In))
	}
	given, _ := readAnswers(s.Files, path.Join(g.Lab.Folder, g.Lab.Questions.File)) // they may be missing
	given = append(given, make([]string, len(right))...)
	for _, i := range random.Perm(len(right))[:min(5-len(questions), len(right))] {
		questions = append(questions, Question{g.say(texts.OralTrace, i+1), trace, g.say(texts.OralGiven, right[i], given[i])})
		trace = "" // it is shown once
	}
	return questions, nil
}

// aboutCode runs the tests of the tasks on the student's code, each time without one of its parts.
func (g Grader) aboutCode(ctx context.Context, s Submission, random *rand.Rand) (questions []Question, err error) {
	o, refusal := g.addFiles(s.Files)
	written := o.Clone()
	parts, err := g.Lab.Optional(o)
	if err = cmp.Or(err, g.Lab.Assign(o, s.Values)); err != nil {
		return nil, nil // grade says what is wrong with the submission
	}
	binary, _, err := g.build(ctx, o, refusal)
	if binary == nil {
		return nil, err
	}
	defer binary.Close()
	if !binary.RealTime() {
		g.Limits.Time = 3 * time.Second // some omissions are endless loops
	}
	random.Shuffle(len(parts), func(i, j int) { parts[i], parts[j] = parts[j], parts[i] })
	var rules []string
	for _, part := range parts {
		c, err := g.without(ctx, binary, part)
		if err != nil {
			return nil, err
		} else if c.Rule == "" || slices.Contains(rules, c.Rule) {
			continue
		}
		function, _, _ := strings.Cut(part.Name, ":")
		if rules = append(rules, c.Rule); len(rules) == 1 {
			questions = append(questions, Question{g.say(texts.OralExplain, function), g.source(written, function), part.Task.Text.In(g.In)})
		} else if len(rules) == 3 {
			return append(questions, Question{g.say(texts.OralWhich), g.Told(explain.Case{Given: c.Given, Expected: c.Expected, Got: c.Got}), part.Name + "\n" + c.Rule}), nil
		}
		questions = append(questions, Question{g.say(texts.OralWithout), part.Name, g.Told(c)})
	}
	return questions, nil
}

// without returns the first failure that leaving out a part causes. It has no rule if there is none.
func (g Grader) without(ctx context.Context, binary *runner.Binary, part lab.Part) (explain.Case, error) {
	for _, test := range part.Task.Tests {
		result, err := binary.Run(ctx, test.Name, g.Limits, part.Name)
		if err == nil && result.Status == runner.Passed {
			continue
		}
		c, _ := explain.Find(result.Output)
		if whole, errWhole := binary.Run(ctx, test.Name, g.Limits); whole.Status != runner.Passed {
			return explain.Case{}, cmp.Or(err, errWhole)
		}
		return c, err
	}
	return explain.Case{}, nil
}

// source returns one of the lab's functions as o has it.
func (g Grader) source(o *overlay.Overlay, function string) (text string) {
	files, _ := g.Lab.Files(g.Root) // addFiles has reported the error
	for _, f := range files {
		if f.Functions[function] != "" {
			src, _ := o.Read(f.Path)
			text, _ = cutter.Text(src, function)
		}
	}
	return text
}
