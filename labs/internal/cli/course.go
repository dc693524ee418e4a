package cli

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"insideetcd/labs/internal/atomicfile"
	"insideetcd/labs/internal/course"
	"insideetcd/labs/internal/grade"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/module"
	"insideetcd/labs/internal/texts"
)

// This file contains the commands for running a course. The teacher creates a key, and students hand
// in their work.

// runKey implements the key command, which creates the teacher's secret key.
func runKey(_ context.Context, p *program, args []string) error {
	set := p.flags("key")
	if err := parse(set, args); err != nil {
		return err
	}
	if set.NArg() != 1 {
		return texts.Errorf(texts.KeyUsage)
	}

	if err := course.CreateKey(set.Arg(0)); err != nil {
		return err
	}
	p.say(texts.KeyWritten, set.Arg(0))
	return nil
}

// runPack implements the pack command, which writes the zip file that a student hands in.
func runPack(_ context.Context, p *program, args []string) error {
	state, err := lab.ReadState(os.DirFS(p.root))
	if err != nil {
		return err
	}
	student, err := p.packingStudent(state, args)
	if err != nil {
		return err
	}
	if !strings.EqualFold(student, state.Student) {
		p.say(texts.NewStudent, student)
		state.Student = student
		if err := state.Write(p.root); err != nil {
			return err
		}
	}

	packed, err := lab.Pack(os.DirFS(p.root), state)
	if err != nil {
		return err
	}
	file := filepath.Join(p.root, fmt.Sprintf("lab-%s-%s.zip", state.Lab, state.Student))
	if err := atomicfile.Write(file, packed, 0o644); err != nil {
		return err
	}
	p.say(texts.Packed, file)

	// Only the warnings need the clone.
	l, _, err := p.workspace()
	if err != nil {
		p.show("\n" + texts.Of(p.withCommit(err, state), p.in))
		return nil
	}
	if t, open := firstOpen(l, state); open {
		p.say(texts.Unfinished, p.title(t))
	}
	p.warnOfChanges(state, "check", p.fingerprintFor(l, state, ""))
	if !p.hasCaughtMutants(l, state) {
		p.say(texts.OwnTestUnchecked, l.Mutants.Points)
		p.show("  go run ./labs check -run " + l.Mutants.Test)
	}
	p.warnOfIgnored(l, state)
	p.warnOfAnswers(l)
	p.warnOfUnanswered(l)
	p.warnOfImports(l, state)
	return nil
}

// warnOfChanges prints a warning if the command has tested other files than those with the given fingerprint.
func (p *program) warnOfChanges(state lab.State, command, fingerprint string) {
	if tested, ok := state.Checked[command]; ok && tested != fingerprint {
		p.say(texts.ChangedSinceCheck)
		p.show("  go run ./labs " + command)
	}
}

// warnOfUnanswered lists the questions that have no answer, unless the file with the answers cannot be read at all.
func (p *program) warnOfUnanswered(l lab.Lab) {
	answers, refusals := grade.Grader{Lab: l}.Answers(os.DirFS(p.root))
	var numbers []string
	for i, answer := range answers {
		if answer == "" && refusals[i] == "" {
			numbers = append(numbers, strconv.Itoa(i+1))
		}
	}
	if numbers != nil {
		p.say(texts.Unanswered, strings.Join(numbers, " "), l.Folder, l.Questions.File)
	}
}

// packingStudent parses the arguments of the pack command, and returns the ID of the student.
func (p *program) packingStudent(state lab.State, args []string) (string, error) {
	set := p.flags("pack")
	student := set.String("student", state.Student, texts.FlagStudent.In(p.in))
	if err := parse(set, args); err != nil {
		return "", err
	}
	if *student == "" {
		return "", texts.Errorf(texts.WhichStudent)
	}
	return *student, course.CheckStudent(*student)
}

// runExport implements the export command, which writes Gradescope's autograder for a lab or a stage.
func runExport(ctx context.Context, p *program, args []string) error {
	set := p.flags("export")
	output := set.String("o", "", texts.FlagZip.In(p.in))
	if err := parse(set, args); err != nil {
		return err
	}
	if set.NArg() != 2 || set.Arg(0) != "gradescope" {
		return texts.Errorf(texts.ExportUsage)
	}

	subject, err := p.subject(grading{lab: set.Arg(1)})
	if err != nil {
		return err
	}
	defer subject.Close()
	clone, err := p.clone()
	if err != nil {
		return err
	}

	file := cmp.Or(*output, "autograder-"+subject.ID()+".zip")
	save, err := p.prepareOutput(file)
	if err != nil {
		return err
	}

	packed, err := gradescopeZip(ctx, clone, subject.ID())
	if err != nil {
		return err
	}
	if err := save(packed); err != nil {
		return err
	}
	p.say(texts.Exported, module.Commit(clone), file)
	return nil
}
