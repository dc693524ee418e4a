package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/labs/internal/lab"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// TestACourse grades a class as TEACHERS.md describes. Ann and Bob hand in the reference solution, and Cy hands in
// nothing. A later run must grade a changed submission again, and reuse saved results.
// If the sandbox is requested but unavailable, nothing may be graded.
func TestACourse(t *testing.T) {
	testenv.Long(t)
	teacher, desk, inbox := newLearner(t), t.TempDir(), t.TempDir()
	key := filepath.Join(desk, "key")
	require.Contains(t, teacher.runs("key "+key), "The key is in")
	write(t, desk, "key", []byte("the same key in every run"))
	write(t, desk, "class.csv", []byte("id\nann\nbob\ncy\n"))
	flags := " -key " + key + " -class " + filepath.Join(desk, "class.csv")

	ann, bob := newLearner(t), newLearner(t)
	ann.starts("-student ann")
	bob.starts("-student bob")
	solution := read(t, ann.clone, election)
	for name, student := range map[string]*learner{"lab-2A-ann.zip": ann, "lab-2A-bob.zip": bob} {
		write(t, student.workspace, election, solution)
		require.Contains(t, student.runs("pack"), name)
		write(t, inbox, name, read(t, student.workspace, name))
	}

	teacher.workspace = ann.workspace // the results are kept there, and not in the clone
	flags += " -sandbox none"         // this test runs on every system
	table := teacher.runs("grade -lab 2A -all " + inbox + flags)
	// The columns are the total and its four parts: tasks, seeds, mutants and questions.
	require.Regexp(t, `\nann +80 +55 +25 +0 +0\nbob +80 +55 +25 +0 +0\ncy\n`, table)

	write(t, bob.workspace, election, []byte("package other"))
	bob.runs("pack")
	write(t, inbox, "lab-2A-bob.zip", read(t, bob.workspace, "lab-2A-bob.zip"))
	table = teacher.runs("grade -lab 2A -format csv -feedback " + desk + " -all " + inbox + flags)
	require.Contains(t, string(read(t, desk, "bob.txt")), "does not compile")
	require.Regexp(t, `\nbob,0,.*without a sandbox.\n.*does not compile`, table, "a changed submission is graded again")

	t.Setenv("PATH", "")
	again := teacher.runs("grade -lab 2A -format csv -all " + inbox + flags)
	require.Equal(t, table, again, "saved results need no compiler")
	for _, what := range []string{"-all " + inbox, "-submission " + ann.workspace} {
		said := teacher.runs("grade -lab 2A " + what + strings.TrimSuffix(flags, " -sandbox none"))
		require.Contains(t, said, "Nothing was graded", "the tools of the sandbox are not in PATH")
	}
}

func TestPackWarnsOfChangesSinceTheLastCheck(t *testing.T) {
	testenv.Long(t)
	l := newLearner(t)
	l.starts("-student ann")
	solution := read(t, l.clone, election)
	write(t, l.workspace, election, solution)
	l.runs("check")
	write(t, l.workspace, answers, []byte("changed"))
	require.NotContains(t, l.runs("pack"), "has changed", "no check reads the answers")

	write(t, l.workspace, election, []byte(string(solution)+"typo"))
	require.Contains(t, l.runs("check"), "does not compile")
	require.Regexp(t, "(?s)has changed.*go run ./labs check\n", l.runs("pack"))

	write(t, l.workspace, election, solution)
	require.NotContains(t, l.runs("pack"), "has changed")
}

func TestNobodyPacksWithoutKnowingWhatTheirOwnTestEarns(t *testing.T) {
	testenv.Long(t)
	const ownTest, check = "labs/2a-election/mutant_test.go", "check -run TestMutant"
	l := newLearner(t)
	l.starts("-student ann")
	writes := func(body string) {
		source := "package election\n\nimport \"testing\"\n\nfunc TestMutant(t *testing.T) {" + body + "}\n"
		write(t, l.workspace, ownTest, []byte(source))
	}
	packWarns := func() bool {
		said := l.runs("pack")
		require.Contains(t, said, "lab-2A-ann.zip")
		return strings.Contains(said, "go run ./labs "+check)
	}
	assert.True(t, packWarns(), "the test has not been written")

	for body, want := range map[string]string{"typo": "does not compile", "t.Fail()": "failed"} {
		writes(body)
		said := l.runs(check)
		assert.Contains(t, said, want)
		assert.NotContains(t, said, "kill mutant", "the mutants are not worth waiting for")
		assert.True(t, packWarns(), body)
	}

	writes("")
	assert.Regexp(t, `(?s)survived +2A.m1.*0 of 15`, l.runs(check))
	assert.True(t, packWarns(), "the test catches nothing")

	// An older version recorded a pass on the reference under the name of the command.
	state, err := lab.ReadState(os.DirFS(l.workspace))
	require.NoError(t, err)
	thisLab, err := state.FindLab()
	require.NoError(t, err)
	state.SetChecked(check, (&program{root: l.workspace}).fingerprintFor(thisLab, state, "TestMutant"))
	require.NoError(t, state.Write(l.workspace))
	assert.True(t, packWarns(), "the mutants have not been run")

	solution := read(t, l.clone, ownTest)
	write(t, l.workspace, ownTest, solution)
	assert.Contains(t, l.runs(check), "15 of 15")
	write(t, l.workspace, election, read(t, l.clone, election))
	assert.False(t, packWarns())
	l.runs("check")
	assert.Contains(t, l.runs("next"), "Your own test catches every mutant")

	write(t, l.workspace, ownTest, append(solution, "typo"...))
	assert.True(t, packWarns(), "the test has changed")
	assert.Contains(t, unwrapped(l.runs("next")), "Write your own test")
}
