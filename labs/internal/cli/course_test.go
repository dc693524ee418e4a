package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/overlay"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/labs/internal/lab"

	"github.com/stretchr/testify/require"
)

// TestACourse follows TEACHERS.md. Ann solves her variant, Bob hands in a copy of Ann's file, and Cy hands in
// nothing.
func TestACourse(t *testing.T) {
	testenv.Long(t)
	teacher, desk, inbox := newLearner(t), t.TempDir(), t.TempDir()
	key := filepath.Join(desk, "key")
	require.Contains(t, teacher.runs("key "+key), "The key is in")
	write(t, desk, "key", []byte("the same key in every run"))
	write(t, desk, "class.csv", []byte("id\nann\nbob\ncy\n"))
	flags := " -key " + key + " -class " + filepath.Join(desk, "class.csv")
	require.Contains(t, teacher.runs("assign "+desk+flags), "3 assignments")

	ann, bob := newLearner(t), newLearner(t)
	ann.starts("-assignment " + filepath.Join(desk, "ann.json"))
	bob.starts("-assignment " + filepath.Join(desk, "bob.json"))
	write(t, ann.workspace, election, read(t, ann.clone, election))
	require.Regexp(t, `(?s)▶ 2A.v.*numbers   longer = \d, shorter = \d`, ann.runs("check"))

	solution := ann.solutionOfTheVariant()
	for name, student := range map[string]*learner{"lab-2A-ann.zip": ann, "lab-2A-bob.zip": bob} {
		write(t, student.workspace, election, solution)
		require.Contains(t, student.runs("pack"), name)
		write(t, inbox, name, read(t, student.workspace, name))
	}

	teacher.workspace = ann.workspace // the results are kept there, and not in the clone
	flags += " -sandbox none"         // this test runs on every system
	table := teacher.runs("grade -lab 2A -all " + inbox + flags)
	require.Regexp(t, `\nann +85\? +45 +20 +20 +0 +0 +\d+ +100 +bob\nbob +45\? +45 +0 +0 +0 +0 +\d+ +100 +ann\ncy\n`, table)
	require.Regexp(t, `Shares code \(100%\) with ann: election.go:\d+-\d+`, table)

	write(t, bob.workspace, election, []byte("package other"))
	bob.runs("pack")
	write(t, inbox, "lab-2A-bob.zip", read(t, bob.workspace, "lab-2A-bob.zip"))
	table = teacher.runs("grade -lab 2A -format csv -feedback " + desk + " -all " + inbox + flags)
	require.Contains(t, string(read(t, desk, "bob.txt")), "does not compile")
	require.Regexp(t, `\nbob,0,.*without a sandbox.\n.*does not compile`, table, "a changed submission is graded again")

	t.Setenv("PATH", "")
	require.Equal(t, table, teacher.runs("grade -lab 2A -format csv -all "+inbox+flags), "kept results need no compiler")
	for _, what := range []string{"-all " + inbox, "-submission " + ann.workspace} {
		said := teacher.runs("grade -lab 2A " + what + strings.TrimSuffix(flags, " -sandbox none"))
		require.Contains(t, said, "Nothing was graded", "the tools of the sandbox are not in PATH")
	}
}

func (l *learner) solutionOfTheVariant() []byte {
	found, state, err := (&program{root: l.workspace}).workspace()
	require.NoError(l.t, err)
	o := overlay.New(l.clone)
	require.NoError(l.t, found.Variant.Solve(o, state.Values))
	solution, err := o.Read(election)
	require.NoError(l.t, err)
	return solution
}

func TestInvalidVariantValuesAreRejected(t *testing.T) {
	clone := newLearner(t).clone
	l, err := lab.Find(clone, "2A")
	require.NoError(t, err)
	require.ErrorContains(t, l.Assign(overlay.New(clone), lab.Values{"other": 1}), "is not a valid variant")
}
