// Package verify proves that a lab is sound: the reference passes, the code that learners start with has no
// points, the tests find mistakes, tampering gives no points, a copy gets at most 60, and the texts name
// only what exists.
//
// verify.go lists the proofs. They are in solutions.go (1 to 3, 5 and 6), bugs.go (4), tampering.go (7),
// names.go (8), copies.go (9 and 10) and omissions.go (11).
package verify

import (
	"context"
	"fmt"
	"os"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/course"
	"insideetcd/labs/internal/grade"
	"insideetcd/labs/internal/journal"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/runner"
	"insideetcd/labs/internal/sandbox"
	"insideetcd/labs/internal/texts"
)

// Proof is one claim about a lab, and the result.
type Proof struct {
	Number  int
	Claim   lang.Text
	Err     error  // why the claim is wrong
	Detail  string // what was checked
	Took    time.Duration
	Resumed bool // it was given in an earlier run
}

// Verifier proves one lab.
type Verifier struct {
	Root   string // of the clone
	Lab    lab.Lab
	Effort Effort
	Only   int           // the number of the only proof to give; 0: all
	In     lang.Language // of the details

	Commands []string                 // of the program: the texts may name them
	Journal  *journal.Journal[string] // keeps the details of successful proofs; may be nil

	scratch string
	sandbox sandbox.Level
}

// Effort says how much is checked.
type Effort string

// The efforts: a part of each proof, for the tests of this repository; all except the long repetitions and the
// chapter's own tests; and everything.
const (
	Slice      Effort = "slice"
	Usual      Effort = "usual"
	Everything Effort = "everything"
)

// Efforts lists them.
var Efforts = []Effort{Slice, Usual, Everything}

// key and student are used for grading. Their values do not matter.
var (
	key     = course.Key("a key for proofs")
	student = "verify"
)

// Proofs is the number of proofs. texts.Proofs has their claims.
const Proofs = 11

// Run runs the proofs and calls seen after each. The error is about the machine.
func (v Verifier) Run(ctx context.Context, seen func(Proof)) (err error) {
	if v.scratch, err = os.MkdirTemp("", "labs-verify-"); err != nil {
		return fmt.Errorf("verify: %w", err)
	}
	defer os.RemoveAll(v.scratch)
	proofs := [Proofs]func(context.Context) (detail string, err error){
		v.reference, v.starter, v.cuts, v.bugs, v.alternatives, v.repetitions, v.tampering, v.names,
		v.variant, v.copies, v.omissions,
	}
	for i, prove := range proofs {
		if v.Only != 0 && v.Only != i+1 {
			continue
		}
		start := time.Now()
		p := Proof{Number: i + 1, Claim: texts.Proofs[i]}
		if v.Journal == nil {
			p.Detail, p.Err = prove(ctx)
		} else {
			inputs := fmt.Sprintln(v.Lab.ID, p.Number, v.Effort, v.In)
			p.Detail, p.Resumed, p.Err = v.Journal.Do(inputs, func() (string, error) { return prove(ctx) })
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		p.Took = time.Since(start)
		seen(p)
	}
	return nil
}

func (v Verifier) say(text lang.Text, args ...any) string { return fmt.Sprintf(text.In(v.In), args...) }

// patient are the limits for code that is known to end. A busy machine must not fail a proof.
var generousLimits = runner.Limits{Time: time.Minute}

func (v Verifier) grader() grade.Grader {
	return grade.Grader{Root: v.Root, Lab: v.Lab, Limits: generousLimits, Sandbox: v.sandbox, ShowHidden: true}
}

// submission has hidden seeds, but no variant.
func (v Verifier) submission(dir string) grade.Submission {
	return grade.Submission{Files: os.DirFS(dir), Student: student, Key: key}
}

// folder makes an empty folder.
func (v Verifier) folder() (string, error) { return os.MkdirTemp(v.scratch, "") }

// codeOnly returns the lab without the mutants and the questions.
func (v Verifier) codeOnly() lab.Lab {
	l := v.Lab
	l.Mutants = lab.Mutants{}
	l.Questions = lab.Questions{}
	return l
}

// workspace creates a new workspace.
func (v Verifier) workspace() (string, error) {
	dir, err := v.folder()
	if err != nil {
		return "", fmt.Errorf("verify: %w", err)
	}
	return dir, v.Lab.Start(dir, lab.State{Clone: v.Root, Student: student})
}

// refusal returns a build error without a prefix.
