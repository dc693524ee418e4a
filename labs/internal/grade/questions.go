package grade

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/course/overlay"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/report"
	"insideetcd/labs/internal/runner"
	"insideetcd/labs/internal/texts"

	"golang.org/x/text/width"
)

// Ask builds the reference solution and runs it with the student's seed (see [OpenSeed]). It returns the
// trace of that run, and the correct answers to the lab's questions about the trace.
func Ask(
	ctx context.Context, root string, l lab.Lab, student string, in lang.Language,
) (trace string, answers []string, err error) {
	binary, err := runner.Build(ctx, overlay.New(root), l.Folder, runner.Options{In: in})
	if err != nil {
		return "", nil, err
	}
	defer binary.Close()
	return ask(ctx, binary, l, student)
}

// ask is like [Ask], but uses the prebuilt binary g.Reference if it is set.
func (g Grader) ask(ctx context.Context, student string) (trace string, answers []string, err error) {
	if g.Reference == nil {
		return Ask(ctx, g.Root, g.Lab, student, g.In)
	}
	return ask(ctx, g.Reference, g.Lab, student)
}

// ask is like [Ask], but uses a binary that has already been built.
func ask(ctx context.Context, binary *runner.Binary, l lab.Lab, student string) (string, []string, error) {
	test := l.Questions.Test
	result, err := binary.Run(ctx, test, runner.Limits{}, fmt.Sprintf("-lab.seed=%d", OpenSeed(l.ID, student)))
	if err != nil {
		return "", nil, err
	}
	before, after, found := strings.Cut(result.Output, explain.AnswersMark)
	if result.Status != runner.Passed || !found {
		return "", nil, fmt.Errorf("grade: %s printed no answers (status %s):\n%s", test, result.Status, result.Output)
	}

	var answers []string
	line, _, _ := strings.Cut(after, "\n")
	if err := json.Unmarshal([]byte(line), &answers); err != nil {
		return "", nil, fmt.Errorf("grade: decoding the answers of %s: %w", test, err)
	}
	if len(answers) != len(l.Questions.Asked) {
		return "", nil, fmt.Errorf("grade: %d answers to %d questions", len(answers), len(l.Questions.Asked))
	}
	return clean(before), answers, nil
}

// clean removes the headers, source positions and indentation that package testing adds to a log.
func clean(output string) string {
	var b strings.Builder
	for line := range strings.Lines(output) {
		isPosition := strings.Contains(line, "_test.go:") && strings.HasSuffix(strings.TrimSpace(line), ":")
		if isPosition || strings.HasPrefix(line, "=== ") {
			continue
		}
		b.WriteString(strings.TrimPrefix(line, "        "))
	}
	return strings.Trim(b.String(), "\n") + "\n"
}

// questions grades the student's answers to the questions about an execution trace (see [Ask]).
func (g Grader) questions(ctx context.Context, s Submission, r *report.Report) error {
	q := g.Lab.Questions
	if q.File == "" {
		return nil
	}

	given, refusals := g.Answers(s.Files)
	_, right, err := g.ask(ctx, s.Student)
	if err != nil {
		return err
	}

	for i, asked := range q.Asked {
		item := report.Item{
			Number: fmt.Sprintf("%s.q%d", g.Lab.ID, i+1),
			Name:   asked.In(g.In),
			Max:    share(q.Points, len(q.Asked), i),
			Status: string(runner.Failed),
			Part:   report.Question,
		}
		switch {
		case refusals[i] != "":
			item.Status = report.Refused
			item.Output = refusals[i]
		case given[i] == "":
			item.Status = string(runner.Todo)
		case strings.EqualFold(given[i], right[i]):
			item.Status = string(runner.Passed)
			item.Points = item.Max
		default:
			item.Output = g.say(texts.WrongAnswer, given[i])
		}
		r.Items = append(r.Items, item)
	}
	return nil
}

// Answers returns the student's answer to each of the lab's questions. If an answer cannot be read, or does not have
// the form that its question asks for, the element of refusals with the same index says so.
func (g Grader) Answers(submitted fs.FS) (answers, refusals []string) {
	q := g.Lab.Questions
	given, err := readAnswers(submitted, path.Join(g.Lab.Folder, q.File))
	answers = make([]string, len(q.Asked))
	copy(answers, given)

	refusals = make([]string, len(q.Asked))
	for i, answer := range answers {
		if err != nil {
			refusals[i] = g.say(texts.NoAnswers, q.File, texts.Of(err, g.In))
		} else if answer != "" && !q.Asked[i].HasForm(answer) {
			refusals[i] = g.say(texts.WrongForm, i+1, q.File, answer)
		}
	}
	return answers, refusals
}

// readAnswers reads a student's answers from a JSON file. It tolerates numbers without quotes, and converts
// full-width digits and letters to ASCII. It also accepts the encodings that an upload may have, so that a workspace
// gets the same points as the submission that is packed from it.
func readAnswers(files fs.FS, name string) (answers []string, err error) {
	text, err := lab.ReadFile(files, name)
	if err != nil {
		return nil, err
	}

	var given struct{ Answers []any }
	decoder := json.NewDecoder(bytes.NewReader(lab.ToUTF8(text)))
	decoder.UseNumber()
	if err := decoder.Decode(&given); err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(given.Answers, isAnswer) {
		return nil, texts.Errorf(texts.NoAnswerList)
	}

	for _, a := range given.Answers {
		if a == nil {
			a = "" // null stands for an answer that is left out
		}
		answers = append(answers, strings.TrimSpace(width.Fold.String(fmt.Sprint(a))))
	}
	return answers, nil
}

// isAnswer reports whether a JSON value has a type that an answer can have.
func isAnswer(value any) bool {
	switch value.(type) {
	case string, json.Number, bool:
		return true
	}
	return false
}
