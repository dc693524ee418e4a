package cli

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"insideetcd/labs/internal/course"
	"insideetcd/labs/internal/grade"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/report"
	"insideetcd/labs/internal/sandbox"
	"insideetcd/labs/internal/texts"
)

// This file contains the commands with which a teacher tests what students have understood: fault, exam
// and oral. All three produce Markdown.

// runFault implements the fault command. It writes a "find the fault" exercise for each student, and
// prints the solutions.
func runFault(ctx context.Context, p *program, args []string) error {
	set := p.flags("fault")
	keyFile := set.String("key", "", texts.FlagKey.In(p.in))
	classFile := set.String("class", "", texts.FlagClass.In(p.in))
	private := set.String("private", "", texts.FlagPrivate.In(p.in))
	if err := parse(set, args); err != nil {
		return err
	}
	if *keyFile == "" || *classFile == "" || set.NArg() != 2 {
		return texts.Errorf(texts.FaultUsage)
	}

	key, err := course.ReadKey(*keyFile)
	if err != nil {
		return err
	}
	students, err := course.ReadClass(*classFile)
	if err != nil {
		return err
	}
	if err := p.addPrivate(*private); err != nil {
		return err
	}
	g, err := p.grader(set.Arg(0), grading{in: p.in})
	if err != nil {
		return err
	}

	var functions []string
	for _, t := range g.Lab.Tasks {
		for _, f := range t.Functions {
			functions = append(functions, "`"+f.Func+"`")
		}
	}
	candidates := strings.Join(functions, texts.Comma.In(p.in))

	for _, student := range students {
		f, err := g.FaultOf(key, student)
		if err != nil {
			return err
		}
		history, err := g.History(ctx, f, key.Secret(g.Lab.ID, student, "history"))
		if err != nil {
			return err
		}
		sheet := p.sprintf(texts.FaultSheet, g.Lab.ID, student, candidates, fenced(g.FormatCase(history)), g.Lab.Folder)
		if err := writeSheet(set.Arg(1), student, sheet); err != nil {
			return err
		}
		fmt.Fprintf(p.out, "%s  %s  %s  %s\n", student, f.Rule, f.Place, f.Bug.ID)
	}
	p.say(texts.FaultsWritten, set.Arg(1))
	return nil
}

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
	clone, err := p.clone()
	if err != nil {
		return err
	}
	labs, err := namedLabs(clone, ids)
	if err != nil {
		return err
	}

	name := filepath.Base(dir)
	sheet := p.sprintf(texts.ExamHead, name)
	solutions := p.sprintf(texts.SolutionsHead, name)
	for _, l := range labs {
		trace, answers, err := grade.Ask(ctx, clone, l, fmt.Sprint(key.Secret(l.ID, name, "exam")), p.in)
		if err != nil {
			return err
		}
		heading := fmt.Sprintf("\n## %s %s\n\n", l.ID, l.Title.In(p.in))
		sheet += heading + fenced(trace) + "\n"
		solutions += heading
		for i, asked := range l.Questions.Asked {
			sheet += fmt.Sprintf("%d. %s ________\n", i+1, asked.In(p.in))
			solutions += fmt.Sprintf("%d. %s **%s**\n", i+1, asked.In(p.in), answers[i])
		}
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

// runOral implements the oral command, which prints questions about one submission, and their answers.
func runOral(ctx context.Context, p *program, args []string) error {
	set := p.flags("oral")
	keyFile := set.String("key", "", texts.FlagKey.In(p.in))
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
	files, closer, err := lab.Open(set.Arg(0))
	if err != nil {
		return err
	}
	defer closer.Close()
	state, err := lab.ReadState(files)
	if err != nil {
		return texts.Errorf(texts.OralUsage)
	}
	if err := state.CheckLab(); err != nil {
		return err
	}

	g, err := p.grader(state.Lab, grading{in: p.in, sandbox: cmp.Or(sandbox.Level(*level), sandbox.Full)})
	if err != nil {
		return err
	}
	if err := g.Sandbox.Check(ctx); err != nil {
		return err
	}
	questions, err := g.Oral(ctx, g.Submission(files, "", key))
	if err != nil {
		return err
	}

	sheet := fmt.Sprintf("# %s %s: %s\n", g.Lab.ID, g.Lab.Title.In(p.in), state.Student)
	answers := texts.OralAnswers.In(p.in)
	for i, q := range questions {
		sheet += fmt.Sprintf("\n%d. %s\n\n%s", i+1, q.Asked, fenced(q.Shown))
		answers += fmt.Sprintf("\n%d.\n\n%s", i+1, fenced(q.Answer))
	}
	_, err = fmt.Fprint(p.out, report.Printable(sheet+answers))
	return err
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
