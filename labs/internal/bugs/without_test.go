package bugs

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/final/course/planted"
	"insideetcd/labs/internal/runner"

	"github.com/stretchr/testify/require"
)

const counting = `package main

import "os"

func main() {
	println("1. Votes in " + os.Getenv("LC_ALL") + "\n\n2. Ballots\n   a\n   b\n   c")
	for votes := 1; votes <= 2; votes++ {
		println("   vote", votes)
	}
}
`

// Without() runs a program twice, with and without a bug. It must report how the run with the bug ended, and show
// the difference in the first paragraph that differs.
//
// The program without a bug prints "1. Votes in en", and then the paragraph "2. Ballots" with the lines a, b, c,
// "vote 1" and "vote 2".
func TestWithoutShowsTheEffectOfABug(t *testing.T) {
	testenv.Long(t)
	root := small(t)
	require.NoError(t, os.MkdirAll(filepath.Join(root, "cmd", "count"), 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(root, "cmd", "count", "main.go"), []byte(counting), 0o644))
	for name, c := range map[string]struct {
		find, replace string
		timeout       time.Duration
		want          Effect
	}{
		"a line changes": {"votes := 1", "votes := 2", time.Minute,
			Effect{runner.Passed, []string{"  2. Ballots", "  …", "     c", "-    vote 1"}}},
		"an endless loop": {"func main() {", "func main() {\n\tfor {}", 100 * time.Millisecond,
			Effect{runner.TimedOut, []string{"- 1. Votes in en"}}},
		"it fills the memory": {"println(\"   vote\", votes)", "for all := [][]byte{}; ; all = append(all, make([]byte, 1<<26)) {}", time.Minute,
			Effect{runner.OutOfMemory, []string{"  2. Ballots", "  …", "     c", "-    vote 1", "-    vote 2"}}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := planted.Bug{
				Package: "cmd/count", File: "main.go", Find: c.find, Replace: c.replace, Show: "./cmd/count",
			}
			effect, err := Without(t.Context(), root, b, lang.English, c.timeout)
			require.NoError(t, err)
			require.Equal(t, c.want, effect)
		})
	}
}

// A diff of two outputs covers only the first paragraph that differs, and leaves out the stack trace of a panic. The
// map pairs each changed output with its expected diff from the original.
func TestTheFirstChangeIsShown(t *testing.T) {
	before := "# A leader\n# is elected.\ncampaign 1\n----\nS1 asks\nS1 leads\n\nthe end\n"
	for after, want := range map[string][]string{
		before: nil,
		before + "trace:  /tmp/t\nreplay: go run ./x\nwatch:  go run ./y /tmp/s\n": nil,
		"# A leader\n# is elected.\ncampaign 1\n----\nS1 asks\nS2 refuses\n\nanother end\n": {
			"  # A leader", "  # is elected.", "  …", "  S1 asks", "- S1 leads", "+ S2 refuses"},
		"# A leader\n# is elected.\ncampaign 1\n----\nS1 asks\nS1 leads\n\npanic: x\n[signal y]\n\ngoroutine 1 [running]:\nmain.main()\n\t/home/me/x.go:1\n": {
			"- the end", "+ panic: x"},
	} {
		require.Equal(t, want, changes(before, after))
	}
}
