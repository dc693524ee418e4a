package cli

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"insideetcd/labs/internal/class"
	"insideetcd/labs/internal/course"
	"insideetcd/labs/internal/grade"
	"insideetcd/labs/internal/report"
	"insideetcd/labs/internal/sandbox"
	"insideetcd/labs/internal/texts"
	"insideetcd/labs/internal/track"
)

// This file contains the commands with which a teacher tests what students have understood: exam and
// oral. Both produce Markdown.

// runExam implements the exam command, which writes an exam sheet and its solutions. The questions are
// about execution traces, whose seeds are derived from the name of the output directory. A teacher can
// therefore get different traces for another group of students, or for a retake, by choosing another name.
func runExam(ctx context.Context, p *program, args []string) error {
	set := p.flags("exam")
	keyFile := set.String("key", "", texts.FlagKey.In(p.in))
	if err := parse(set, args); err != nil {
		return err
	}
	if *keyFile == "" || set.NArg() < 2 {
		return texts.Errorf(texts.ExamUsage)
	}
	ids, dir := set.Args()[:set.NArg()-1], set.Arg(set.NArg()-1)

	key, err := course.ReadKey(*keyFile)
	if err != nil {
		return err
	}

	name := filepath.Base(dir)
	sheet := p.sprintf(texts.ExamHead, name)
	solutions := p.sprintf(texts.SolutionsHead, name)
	for _, id := range ids {
		section := p.labExam
		if track.IsID(id) {
			section = p.stageExam
		}
		asked, answers, err := section(ctx, grading{lab: id, key: key, in: p.in}, name)
		if err != nil {
			return err
		}
		sheet += asked
		solutions += answers
	}

	if err := writeSheet(dir, "exam", sheet); err != nil {
		return err
	}
	if err := writeSheet(dir, "solutions", solutions); err != nil {
		return err
	}
	p.say(texts.ExamWritten, dir)
	return nil
}

// labExam returns the section of the named exam that is about a lab, and its solutions.
func (p *program) labExam(ctx context.Context, g grading, name string) (sheet, solutions string, _ error) {
	grader, err := p.grader(g.lab, g)
	if err != nil {
		return "", "", err
	}
	l := grader.Lab
	trace, answers, err := grade.Ask(ctx, grader.Root, l, fmt.Sprint(g.key.Secret(l.ID, name, "exam")), p.in)
	if err != nil {
		return "", "", err
	}

	for i, asked := range l.Questions.Asked {
		sheet += fmt.Sprintf("%d. %s ________\n", i+1, asked.In(p.in))
		solutions += fmt.Sprintf("%d. %s **%s**\n", i+1, asked.In(p.in), answers[i])
	}
	heading := fmt.Sprintf("\n## %s %s\n\n", l.ID, l.Title.In(p.in))
	return heading + fenced(trace) + "\n" + sheet, heading + solutions, nil
}

// stageExam is like labExam, but for a stage. Its questions are about runs of the reference node.
func (p *program) stageExam(ctx context.Context, g grading, name string) (sheet, solutions string, _ error) {
	grader, err := p.stageGrader(g)
	if err != nil {
		return "", "", err
	}
	defer grader.Close()
	reference, err := p.goBuild(ctx, track.Folder+"/reference")
	if err != nil {
		return "", "", err
	}

	early := fmt.Sprint("-early=", grader.Stage < 6) // students learn about PreVote in stage 6
	questions, err := grader.Questions(ctx, track.Program{Command: []string{reference, early}}, name)
	sheet, solutions = formatQuestions(questions)
	heading := "\n## " + p.title(grader.Task) + "\n"
	return heading + sheet, heading + solutions, err
}

// runOral implements the oral command, which prints questions about one submission, and their answers.
func runOral(ctx context.Context, p *program, args []string) error {
	set := p.flags("oral")
	keyFile := set.String("key", "", texts.FlagKey.In(p.in))
	id := set.String("lab", "", texts.FlagLab.In(p.in))
	level := set.String("sandbox", string(sandbox.Full), texts.FlagSandbox.In(p.in))
	if err := parse(set, args); err != nil {
		return err
	}
	if *keyFile == "" || set.NArg() != 1 {
		return texts.Errorf(texts.OralUsage)
	}

	key, err := course.ReadKey(*keyFile)
	if err != nil {
		return err
	}
	g := grading{submission: set.Arg(0), lab: *id, key: key, in: p.in}
	g.sandbox = cmp.Or(sandbox.Level(*level), sandbox.Full)

	return p.examine(ctx, g, func(subject class.Subject, files fs.FS, student string) error {
		questions, err := subject.Oral(ctx, files, student)
		if err != nil {
			return err
		}
		sheet, answers := formatQuestions(questions)
		text := fmt.Sprintf("# %s: %s\n", subject.ID(), student) + sheet + texts.OralAnswers.In(p.in) + answers
		_, err = fmt.Fprint(p.out, report.Printable(text))
		return err
	})
}

// formatQuestions returns the questions and their answers as two numbered lists.
func formatQuestions(questions []report.ExamQuestion) (sheet, answers string) {
	for i, q := range questions {
		sheet += fmt.Sprintf("\n%d. %s\n\n%s", i+1, q.Asked, fenced(q.Shown))
		answers += fmt.Sprintf("\n%d.\n\n%s", i+1, fenced(q.Answer))
	}
	return sheet, answers
}

// fenced returns text as a Markdown code block, or "" if text is empty.
func fenced(text string) string {
	if text == "" {
		return ""
	}
	return "```\n" + strings.TrimRight(text, "\n") + "\n```\n"
}

func writeSheet(dir, name, text string) error {
	return writeFile(filepath.Join(dir, name+".md"), []byte(text))
}

// writeFile writes a file, creating its directory if necessary.
func writeFile(name string, content []byte) error {
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}
	return os.WriteFile(name, content, 0o644)
}
