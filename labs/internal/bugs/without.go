package bugs

import (
	"context"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/course/overlay"
	"insideetcd/final/course/planted"
	"insideetcd/labs/internal/runner"

	"github.com/pmezard/go-difflib/difflib"
)

// Effect describes how a planted bug changes the behavior of a program.
type Effect struct {
	Status  runner.Status
	Changes []string // a short diff of the program's output, or nil if the output is the same
}

// Without returns the effect of removing the rule that b breaks. It runs the program b.Show twice, first
// without the bug and then with it, and compares the two outputs. Both runs print in the language given
// by reader. The second run times out after twice the duration of the first, plus the grace period.
func Without(
	ctx context.Context, root string, b planted.Bug, reader lang.Language, grace time.Duration,
) (Effect, error) {
	edited := overlay.New(root)
	if err := b.Plant(edited); err != nil {
		return Effect{}, err
	}

	command := strings.Fields(b.Show)
	language := "LC_ALL=" + reader.String()
	before, err := runner.RunProgram(ctx, overlay.New(root), command, runner.Limits{Time: time.Minute}, language)
	if err != nil {
		return Effect{}, err
	}

	limits := runner.Limits{Time: grace + 2*before.Elapsed}
	after, err := runner.RunProgram(ctx, edited, command, limits, language)
	return Effect{Status: after.Status, Changes: changes(before.Output, after.Output)}, err
}

// Run executes `go run` with the given arguments in the tree at root, with the bug planted, and in the
// reader's language.
func Run(
	ctx context.Context, root string, b planted.Bug, arguments []string, reader lang.Language, stdout io.Writer,
) error {
	edited := overlay.New(root)
	if err := b.Plant(edited); err != nil {
		return err
	}
	scratch, err := os.MkdirTemp("", "labs-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	files, err := edited.Write(scratch)
	if err != nil {
		return err
	}
	if strings.HasPrefix(b.Package, "ch02-raft/") {
		files = append(files, "-ldflags=-X=insideetcd/ch02-raft/demo/scenario.plantedBug="+b.ID)
	}

	cmd := exec.CommandContext(ctx, "go", slices.Concat([]string{"run"}, files, arguments)...)
	cmd.Dir = root
	cmd.Env = append(cmd.Environ(), "LC_ALL="+reader.String())
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, stdout, os.Stderr
	return cmd.Run()
}

// stack matches the stack traces that follow a panic message. The traces are left out when two runs' outputs
// are compared, because they contain addresses and paths that vary from run to run and from machine to machine.
var stack = regexp.MustCompile(`(?m)^(\[signal .*\n|goroutine \d+ .*\n(.+\n)*\n?)`)

// simulatorAdvice matches the advice that the simulator prints after a failure. It is left out too, because it names
// files that are removed after the run, and a command that lacks the bug.
var simulatorAdvice = regexp.MustCompile(`(?m)^trace:  .*\nreplay: .*\nwatch:  .*\n`)

// changes finds the first paragraph in which two outputs differ, and returns a diff of that paragraph
// (see [compare]). It returns nil if there is no difference.
func changes(before, after string) []string {
	old, now := paragraphs(before), paragraphs(after)
	for i := range max(len(old), len(now)) {
		if a, b := at(old, i), at(now, i); !slices.Equal(a, b) {
			return compare(a, b)
		}
	}
	return nil
}

// paragraphs splits output at its blank lines, and each paragraph into lines.
func paragraphs(output string) (all [][]string) {
	output = stack.ReplaceAllString(strings.ReplaceAll(output, "\r\n", "\n"), "")
	output = simulatorAdvice.ReplaceAllString(output, "")
	for paragraph := range strings.SplitSeq(output, "\n\n") {
		paragraph = strings.Trim(paragraph, "\n")
		if paragraph != "" {
			all = append(all, strings.Split(paragraph, "\n"))
		}
	}
	return all
}

// at returns all[i], or nil if i is past the end.
func at(all [][]string, i int) []string {
	if i < len(all) {
		return all[i]
	}
	return nil
}

// compare returns a short diff of two lists of lines. Removed lines begin with "- " and added lines with
// "+ ". For context, it keeps the opening lines (see [headline]) and the line before each change, and
// it replaces the unchanged lines in between with "…".
func compare(old, now []string) (lines []string) {
	shown := 0 // the lines in old[:shown] have already been added or skipped

	// keep adds old[from:to] as context, marking any gap before it.
	keep := func(from, to int) {
		switch from - shown {
		case 0:
		case 1:
			from-- // showing the line takes no more room than "…"
		default:
			lines = append(lines, "  …")
		}
		for ; from < to; from++ {
			lines = append(lines, "  "+old[from])
		}
		shown = to
	}

	for _, op := range difflib.NewMatcher(old, now).GetOpCodes() {
		switch {
		case op.Tag != 'e': // the lines are not equal
			lines = append(lines, marked("- ", old[op.I1:op.I2])...)
			lines = append(lines, marked("+ ", now[op.J1:op.J2])...)
			shown = op.I2
		case op.I2 < len(old) || op.J2 < len(now): // the lines are equal, and a change follows
			if op.I1 == 0 {
				keep(0, min(headline(old), op.I2))
			}
			keep(max(op.I2-1, shown), op.I2)
		}
	}
	return lines
}

// headline returns the number of lines that introduce a paragraph: the first line, plus any lines
// directly after it that begin with "# ", like comments in a shell script.
func headline(paragraph []string) int {
	n := 1
	for n < len(paragraph) && strings.HasPrefix(paragraph[n], "# ") {
		n++
	}
	return n
}

// Change returns a short diff of the source code that the bug changes.
func Change(b planted.Bug) []string {
	lines := func(code string) []string {
		code = strings.TrimSuffix(strings.ReplaceAll(code, "\t", "    "), "\n")
		return slices.DeleteFunc(strings.Split(code, "\n"), func(line string) bool { return line == "" })
	}
	return compare(lines(b.Find), lines(b.Replace))
}

// marked returns the first ten lines, each prefixed with mark. If there are more, it adds a "…" line.
func marked(mark string, lines []string) (result []string) {
	const maxLines = 10
	for i, line := range lines {
		if i == maxLines {
			return append(result, mark+"…")
		}
		result = append(result, mark+line)
	}
	return result
}
