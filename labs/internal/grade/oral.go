package grade

import (
	"context"
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/overlay"
	"insideetcd/labs/internal/cutter"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/report"
	"insideetcd/labs/internal/runner"
	"insideetcd/labs/internal/texts"
)

// oralQuestions is the number of questions in an oral exam.
const oralQuestions = 5

// Oral returns five questions about a student's work. One asks the student to explain one of their
// functions, three are about what their code does if a statement or condition is left out, and one is
// about their execution trace (see [Ask]). If the code is unfinished, there are fewer questions about
// the code and more about the trace.
func (g Grader) Oral(ctx context.Context, s Submission) ([]report.ExamQuestion, error) {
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
	given, _ := readAnswers(s.Files, path.Join(g.Lab.Folder, g.Lab.Questions.File))
	given = append(given, make([]string, len(right))...) // treat missing answers as empty

	needed := min(oralQuestions-len(questions), len(right))
	for _, i := range random.Perm(len(right))[:needed] {
		questions = append(questions, report.ExamQuestion{
			Asked:  g.say(texts.OralTrace, i+1),
			Shown:  trace,
			Answer: g.say(texts.OralGiven, right[i], given[i]),
		})
		trace = "" // show the trace only once
	}
	return questions, nil
}

// aboutCode returns up to four oral exam questions about the student's code. To find the questions, it
// runs the tests with one statement or condition left out at a time, in random order, until it has
// found three omissions that break different rules.
func (g Grader) aboutCode(
	ctx context.Context, s Submission, random *rand.Rand,
) (questions []report.ExamQuestion, err error) {
	o, refusal := g.addFiles(s.Files)
	written := o.Clone()
	parts, err := g.Lab.Optional(o)
	if err != nil {
		return nil, nil // likewise
	}

	binary, _, err := g.build(ctx, o, refusal)
	if binary == nil {
		return nil, err
	}
	defer binary.Close()
	if !binary.RealTime() {
		g.Limits.Time = 3 * time.Second // leaving out a part may cause an endless loop
	}

	random.Shuffle(len(parts), func(i, j int) { parts[i], parts[j] = parts[j], parts[i] })
	var rules []string
	for _, part := range parts {
		c, err := g.without(ctx, binary, part)
		if err != nil {
			return nil, err
		}
		if c.Rule == "" || slices.Contains(rules, c.Rule) {
			continue
		}
		rules = append(rules, c.Rule)

		switch len(rules) {
		case 1: // start by having the student explain the whole function
			function, _, _ := strings.Cut(part.Name, ":")
			questions = append(questions, report.ExamQuestion{
				Asked:  g.say(texts.OralExplain, function),
				Shown:  g.source(written, function),
				Answer: part.Task.Text.In(g.In),
			})
		case 3: // finish with the reverse question: show the failure, and ask what was left out
			answer := part.Name + "\n" + c.Rule
			c.Rule = ""
			q := report.ExamQuestion{Asked: g.say(texts.OralWhich), Shown: g.formatCase(c), Answer: answer}
			return append(questions, q), nil
		}
		q := report.ExamQuestion{Asked: g.say(texts.OralWithout), Shown: part.Name, Answer: g.formatCase(c)}
		questions = append(questions, q)
	}
	return questions, nil
}

// without returns the first test failure that results from leaving out one statement or condition of the
// student's code. It returns an empty Case if all tests still pass, or if the failing test also fails
// when nothing is left out.
func (g Grader) without(ctx context.Context, binary *runner.Binary, part lab.Part) (explain.Case, error) {
	for _, test := range part.Task.Tests {
		result, err := binary.Run(ctx, test.Name, g.Limits, part.Name)
		if err != nil {
			return explain.Case{}, err
		}
		if result.Status == runner.Passed {
			continue
		}

		complete, err := binary.Run(ctx, test.Name, g.Limits)
		if complete.Status != runner.Passed {
			return explain.Case{}, err
		}
		c, _ := explain.Find(result.Output)
		return c, nil
	}
	return explain.Case{}, nil
}

// source returns the source text of one of the lab's functions in o.
func (g Grader) source(o *overlay.Overlay, function string) (text string) {
	files, _ := g.Lab.Files(g.Root) // the caller has already read these files
	for _, f := range files {
		if f.Functions[function] != "" {
			src, _ := o.Read(f.Path)
			text, _ = cutter.Text(src, function)
		}
	}
	return text
}

// formatCase is like [explain.Case.String], but translates the labels and omits empty parts.
func (g Grader) formatCase(c explain.Case) (text string) {
	const labelWidth = 10
	labels := []lang.Text{texts.Given, texts.Expected, texts.Got, texts.Rule}
	for i, part := range []string{c.Given, c.Expected, c.Got, c.Rule} {
		if part != "" {
			part = strings.ReplaceAll(part, "\n", "\n"+lang.Pad("", labelWidth))
			text += lang.Pad(labels[i].In(g.In), labelWidth) + part + "\n"
		}
	}
	return text
}
