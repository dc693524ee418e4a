package bugs

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/final/course/planted"
	"insideetcd/labs/internal/runner"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// TestEveryBugNamesAnExistingTest checks that the test named by each planted bug exists, and that its rule has a
// name. If a bug names a program that shows its effect, that program must exist, and the bug needs a story in
// Chinese. To check that the test also catches the bug, run `go run ./labs bugs`.
func TestEveryBugNamesAnExistingTest(t *testing.T) {
	root, err := filepath.Abs("../../..")
	require.NoError(t, err)
	all, err := planted.All(os.DirFS(root))
	require.NoError(t, err)
	require.NotEmpty(t, all)
	for _, b := range all {
		folder, test := b.Test()
		top, _, _ := strings.Cut(test, "/")
		assert.True(t, declares(t, filepath.Join(root, folder), top), "%s: %s has no %s", b.ID, folder, top)
		if b.Show != "" {
			program, _, _ := strings.Cut(b.Show, " ")
			assert.True(t, isProgram(t, filepath.Join(root, program)), "%s: %s is not a program", b.ID, program)
			assert.NotEmpty(t, b.StoryZH, b.ID)
		}
		assert.GreaterOrEqual(t, len(b.Name()), 2, "%s: the rule has no name before its colon", b.ID)
	}
}

func declares(t *testing.T, folder, test string) bool {
	return contains(t, folder, "*_test.go", "\nfunc "+test+"(")
}

func isProgram(t *testing.T, folder string) bool {
	return contains(t, folder, "*.go", "\nfunc main()")
}

// contains reports whether any file in folder whose name matches pattern contains text.
func contains(t *testing.T, folder, pattern, text string) bool {
	found, err := fs.Glob(os.DirFS(folder), pattern)
	require.NoError(t, err)
	for _, file := range found {
		src, err := os.ReadFile(filepath.Join(folder, file))
		require.NoError(t, err)
		if strings.Contains(string(src), text) {
			return true
		}
	}
	return false
}

// The function Sample chooses some of the bugs, using a text such as a commit hash as its seed. The same text must
// give the same sample. Different texts must give different samples, so that over many commits every bug is chosen.
func TestTheSameTextChoosesTheSameSample(t *testing.T) {
	var all []planted.Bug
	for i := range 100 {
		all = append(all, planted.Bug{ID: fmt.Sprint("bug", i)})
	}
	first := Sample(all, 10, "commit 1")
	require.Len(t, first, 10)
	require.Equal(t, first, Sample(all, 10, "commit 1"))
	require.NotEqual(t, first, Sample(all, 10, "commit 2"))
	require.Len(t, Sample(all[:3], 10, "x"), 3)
	seen := map[string]bool{}
	for commit := range 100 {
		for _, b := range Sample(all, 10, fmt.Sprint(commit)) {
			seen[b.ID] = true
		}
	}
	require.Len(t, seen, 100, "every bug should be selected by some commit")
}

// Select returns the bugs whose IDs match any of the patterns. A pattern that matches no bug is an error that quotes
// the pattern.
func TestSelect(t *testing.T) {
	all := []planted.Bug{{ID: "ch05-a"}, {ID: "ch05-b"}, {ID: "ch06-a"}}
	selected, err := Select(all, []string{"ch05-*", "ch06-a"})
	require.NoError(t, err)
	require.Equal(t, all, selected)
	_, err = Select(all, []string{"ch07*"})
	require.ErrorContains(t, err, `"ch07*"`)
}

// small creates a module with one rule, and with tests that check the rule in good and bad ways. It returns the
// module's directory.
func small(t *testing.T) string {
	root := t.TempDir()
	for name, text := range map[string]string{
		"go.mod":  "module small\n\ngo 1.27\n",
		"vote.go": "package small\n\nfunc majority(n int) int { return n/2 + 1 }\n",
		"vote_test.go": `package small

import "testing"

func TestRegression_R1_Majority(t *testing.T) {
	if majority(4) != 3 {
		t.Errorf("half of four is no majority: %d", majority(4))
	}
}
func TestBlind(t *testing.T)     { majority(4) }
func TestNameless(t *testing.T)  { if majority(4) != 3 { t.Error("no") } }
func TestCrash(t *testing.T)     { _ = make([]int, majority(4))[2] }
func TestAssertion(t *testing.T) { if majority(4) != 3 { panic("invariant R1: two halves") } }
func TestRed(t *testing.T)       { t.Error("R1") }
`} {
		require.NoError(t, os.WriteFile(filepath.Join(root, name), []byte(text), 0o644))
	}
	return root
}

// A bug counts as caught only if its test passes without the bug, fails with it, and names the bug's rule. The rule
// may appear in the test's name, in its failure message, or in a panic. The tests named here are in the module that
// small(t) creates.
func TestWhatCountsAsCaught(t *testing.T) {
	testenv.Long(t)
	checker := NewChecker(small(t))
	half := planted.Bug{
		ID: "half", Package: ".", File: "vote.go", Find: "n/2 + 1", Replace: "(n+1)/2",
		CaughtBy: "TestRegression_R1_Majority", Rule: "R1: more than half", Story: "-",
	}
	with := func(change func(*planted.Bug)) planted.Bug {
		b := half
		change(&b)
		return b
	}
	ruleInMessage := with(func(b *planted.Bug) { b.Rule = "half of four is no majority: or there are two" })
	for name, c := range map[string]struct {
		bug  planted.Bug
		want Verdict
	}{
		"by the name of the test":         {half, Caught},
		"by the words of the assertion":   {ruleInMessage, Caught},
		"by an assertion in the code":     {with(func(b *planted.Bug) { b.CaughtBy = "TestAssertion" }), Caught},
		"a test without a check":          {with(func(b *planted.Bug) { b.CaughtBy = "TestBlind" }), Survived},
		"a rule that is not named":        {with(func(b *planted.Bug) { b.CaughtBy = "TestNameless" }), RuleNotNamed},
		"a crash that names nothing":      {with(func(b *planted.Bug) { b.CaughtBy = "TestCrash" }), RuleNotNamed},
		"R1 is not R11":                   {with(func(b *planted.Bug) { b.Rule = "R11: another" }), RuleNotNamed},
		"a test that fails on everything": {with(func(b *planted.Bug) { b.CaughtBy = "TestRed" }), FailsAnyway},
		"a bug that does not compile":     {with(func(b *planted.Bug) { b.Replace = "n +" }), NoBuild},
		"code that has since changed":     {with(func(b *planted.Bug) { b.Find = "n/3" }), Stale},
	} {
		got, err := checker.Check(t.Context(), c.bug)
		require.NoError(t, err)
		require.Equal(t, c.want, got.Verdict, "%s\n%s", name, got.Output)
	}
}

// Every output here names the rule R1, but the bug counts as caught only if the test really failed. Too much output
// counts as a timeout. A test that vanished or reached unwritten code counts as not naming the rule.
func TestOnlyAFailureIsJudged(t *testing.T) {
	b := planted.Bug{Rule: "R1: x"}
	for status, want := range map[runner.Status]Verdict{
		runner.TimedOut:      TimedOut,
		runner.TooMuchOutput: TimedOut,
		runner.Vanished:      RuleNotNamed,
		runner.Todo:          RuleNotNamed,
		runner.Passed:        Survived,
	} {
		require.Equal(t, want, judge(b, runner.Result{Status: status, Output: "    x_test.go:1: R1"}), status)
	}
	require.Equal(t, Caught, judge(b, runner.Result{Status: runner.Failed, Output: "    x_test.go:1: R1"}))
	timedOut := runner.Result{Status: runner.Failed, Output: "panic: test timed out after 1m\nR1 x_test.go:1"}
	require.Equal(t, TimedOut, judge(b, timedOut))
}

// Two runs that fail in the same way must have the same signature. The number of seeds tried is part of the
// signature, and is 1 if the output does not mention it.
func TestSignatureIgnoresTime(t *testing.T) {
	run := "=== RUN   TestX\n    x_test.go:7: R1\nseeds tried: 12\n--- FAIL: TestX (0.12s)\n"
	require.Equal(t, 12, seedsOf(run))
	require.Equal(t, signature(run), signature(strings.Replace(run, "0.12s", "0.31s", 1)), "time does not count")
	cleanup := "    testing.go:1464: TempDir RemoveAll cleanup: directory not empty\n"
	require.Equal(t, signature(run), signature(run+cleanup), "a failure to remove a directory does not count")
	require.NotEqual(t, signature(run), signature(strings.Replace(run, "12\n", "13\n", 1)))
	require.Equal(t, 1, seedsOf("nothing about them"))
}
