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
	"insideetcd/labs/internal/overlay"
	"insideetcd/labs/internal/runner"

	"github.com/pmezard/go-difflib/difflib"
)

// Effect is what a program does without a rule.
type Effect struct {
	Status  runner.Status
	Changes []string // of its output, see changes; empty if it prints the same
}

// Without runs the command Show of a bug, first as the tree at root has it, then with the bug. A program that
// takes longer with the bug, by more than patience, counts as one that does not end.
func Without(ctx context.Context, root string, b Bug, reader lang.Language, grace time.Duration) (Effect, error) {
	planted := overlay.New(root)
	if err := b.Plant(planted); err != nil {
		return Effect{}, err
	}
	command := strings.Fields(b.Show)
	language := "LC_ALL=" + reader.String()
	before, err := runner.RunProgram(ctx, overlay.New(root), command, runner.Limits{Time: time.Minute}, language)
	if err != nil {
		return Effect{}, err
	}
	limits := runner.Limits{Time: grace + 2*before.Elapsed}
	after, err := runner.RunProgram(ctx, planted, command, limits, language)
	return Effect{Status: after.Status, Changes: changes(before.Output, after.Output)}, err
}

// Run is `go run` with a bug planted, in the tree at root.
func Run(ctx context.Context, root string, b Bug, arguments []string, stdout io.Writer) error {
	planted := overlay.New(root)
	if err := b.Plant(planted); err != nil {
		return err
	}
	scratch, err := os.MkdirTemp("", "labs-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	files, err := planted.Write(scratch)
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, "go", slices.Concat([]string{"run"}, files, arguments)...)
	cmd.Dir = root
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, stdout, os.Stderr
	return cmd.Run()
}

// stack is what a panic prints below its message: addresses, and places on this machine.
var stack = regexp.MustCompile(`(?m)^(\[signal .*\n|goroutine \d+ .*\n(.+\n)*\n?)`)

// changes compares two outputs and returns the first paragraph that differs: "- " begins a line that is gone, "+ " a
// new one. Of the other lines it has the headline of the paragraph, and one beside each change; … stands for the rest.
func changes(before, after string) []string {
	old, now := paragraphs(before), paragraphs(after)
	for i := range max(len(old), len(now)) {
		if a, b := at(old, i), at(now, i); !slices.Equal(a, b) {
			return compare(a, b)
		}
	}
	return nil
}

// paragraphs cuts an output at its empty lines.
func paragraphs(output string) (all [][]string) {
	output = stack.ReplaceAllString(strings.ReplaceAll(output, "\r\n", "\n"), "")
	for paragraph := range strings.SplitSeq(output, "\n\n") {
		paragraph = strings.Trim(paragraph, "\n")
		if paragraph != "" {
			all = append(all, strings.Split(paragraph, "\n"))
		}
	}
	return all
}

func at(all [][]string, i int) []string {
	if i < len(all) {
		return all[i]
	}
	return nil
}

func compare(old, now []string) (lines []string) {
	shown := 0 // lines of old
	keep := func(from, to int) {
		switch from - shown {
		case 0:
		case 1:
			from-- // one line takes no more room than …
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
		case op.I2 < len(old) || op.J2 < len(now): // a change follows
			if op.I1 == 0 {
				keep(0, min(headline(old), op.I2))
			}
			keep(max(op.I2-1, shown), op.I2)
		}
	}
	return lines
}

// headline returns how many lines a paragraph is introduced with. In a script these are all comments.
func headline(paragraph []string) int {
	n := 1
	for n < len(paragraph) && strings.HasPrefix(paragraph[n], "# ") {
		n++
	}
	return n
}

// Change is what the bug changes in the source, in the same form.
func (b Bug) Change() []string {
	lines := func(code string) []string {
		code = strings.TrimSuffix(strings.ReplaceAll(code, "\t", "    "), "\n")
		return slices.DeleteFunc(strings.Split(code, "\n"), func(line string) bool { return line == "" })
	}
	return compare(lines(b.Find), lines(b.Replace))
}

// some returns the first lines with their mark.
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
