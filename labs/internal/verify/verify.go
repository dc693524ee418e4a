// Package verify checks that a lab is sound, for the benefit of its author. For example, the reference
// solution must earn all points and the starter code none, the tests must catch typical mistakes, and
// everything that the texts mention must exist.
//
// Each check is called a proof. [Verifier.Run] lists them in order. They are implemented in solutions.go
// (1 to 3, 5 and 6), bugs.go (4), names.go (7) and omissions.go (8).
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

// Proof is the result of checking one claim about a lab.
type Proof struct {
	Number  int
	Claim   lang.Text
	Err     error  // why the claim is false, or nil if it holds
	Detail  string // a summary of what was checked
	Took    time.Duration
	Resumed bool // whether the result was taken from the journal of an earlier run
}

// Verifier checks that one lab is sound. Each check is called a proof.
type Verifier struct {
	Root   string // the root of the clone
	Lab    lab.Lab
	Effort Effort
	Only   int           // the number of a single proof to run, or 0 to run all
	In     lang.Language // the language of Proof.Detail

	Commands []string                 // the subcommands of the labs program, which the lab's texts may mention
	Journal  *journal.Journal[string] // if not nil, saves successful proofs so that they are not repeated

	scratch string
	sandbox sandbox.Level
}

// Effort specifies how thoroughly a [Verifier] checks a lab.
type Effort string

// These are the levels of effort, from the quickest to the most thorough.
const (
	Slice      Effort = "slice"      // a small part of each proof, for continuous integration
	Usual      Effort = "usual"      // the full proofs, but with few repetitions
	Everything Effort = "everything" // adds 200 repetitions, the race detector and the chapter's own tests
)

// Efforts lists the valid values of [Effort].
var Efforts = []Effort{Slice, Usual, Everything}

// The proofs grade their submissions with this key and student ID. Both values are arbitrary.
var (
	key     = course.Key("a key for proofs")
	student = "verify"
)

// Proofs is the number of checks that a [Verifier] runs. [texts.Proofs] states what each of them proves.
const Proofs = 8

// Run runs the proofs in order and calls seen with each result. A failed proof is not an error. Run
// returns an error only if ctx is done or no temporary directory can be created.
func (v Verifier) Run(ctx context.Context, seen func(Proof)) (err error) {
	if v.scratch, err = os.MkdirTemp("", "labs-verify-"); err != nil {
		return fmt.Errorf("verify: %w", err)
	}
	defer os.RemoveAll(v.scratch)

	proofs := [Proofs]func(context.Context) (detail string, err error){
		v.reference, v.starter, v.cuts, v.bugs, v.alternatives, v.repetitions, v.names, v.omissions,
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

// generousLimits holds the limits for code that is known to finish. The time limit is long so that a busy
// machine does not make a proof fail.
var generousLimits = runner.Limits{Time: time.Minute}

func (v Verifier) grader() grade.Grader {
	return grade.Grader{Root: v.Root, Lab: v.Lab, Limits: generousLimits, Sandbox: v.sandbox, ShowHidden: true}
}

// submission returns the workspace in dir as a submission that is graded with secret seeds.
func (v Verifier) submission(dir string) grade.Submission {
	return grade.Submission{Files: os.DirFS(dir), Student: student, Key: key}
}

// folder creates an empty temporary directory, which is removed when Run returns.
func (v Verifier) folder() (string, error) { return os.MkdirTemp(v.scratch, "") }

// codeOnly returns a copy of the lab in which only the code is graded, and not the student's own test or
// the answers to the questions.
func (v Verifier) codeOnly() lab.Lab {
	l := v.Lab
	l.Mutants = lab.Mutants{}
	l.Questions = lab.Questions{}
	return l
}

// workspace creates a new workspace and returns its directory.
func (v Verifier) workspace() (string, error) {
	dir, err := v.folder()
	if err != nil {
		return "", fmt.Errorf("verify: %w", err)
	}
	return dir, v.Lab.Start(dir, lab.State{Clone: v.Root, Student: student})
}
