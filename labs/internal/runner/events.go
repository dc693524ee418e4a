package runner

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"sync"
)

// events summarizes the JSON events of one run.
type events struct {
	passed map[string]bool // the tests and subtests that passed
	failed bool            // whether any test or subtest failed
	output string
}

// test2json returns the command line that runs the test2json tool. The result is cached because the go
// command takes longer to locate the tool than most tests take to run.
var test2json = sync.OnceValue(func() []string {
	out, _ := exec.Command("go", "tool", "-n", "test2json").Output()
	if tool, err := exec.LookPath(strings.TrimSpace(string(out))); err == nil {
		return []string{tool}
	}
	return []string{"go", "tool", "test2json"}
})

// readEvents converts a test binary's output into events with `go tool test2json`.
func readEvents(ctx context.Context, raw []byte) (events, error) {
	command := test2json()
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Stdin = bytes.NewReader(raw)
	out, err := cmd.Output()
	if err != nil {
		return events{}, fmt.Errorf("runner: go tool test2json: %w", err)
	}

	read := events{passed: map[string]bool{}}
	var text strings.Builder
	decoder := json.NewDecoder(bytes.NewReader(out))
	for decoder.More() {
		var e struct{ Action, Test, Output string }
		if err := decoder.Decode(&e); err != nil {
			return events{}, fmt.Errorf("runner: decoding the output of go tool test2json: %w", err)
		}
		switch e.Action {
		case "pass":
			read.passed[e.Test] = true
		case "fail":
			read.failed = true
		case "output":
			text.WriteString(e.Output)
		}
	}
	read.output = text.String()
	return read, nil
}

// testingLine matches the lines that package testing prints, including a test's log.
var testingLine = regexp.MustCompile(`^(=== [A-Z]+ |--- [A-Z]+: |    |(PASS|FAIL)?$)`)

// Printed returns the lines that the code under test printed itself, stopping at the first panic.
func (r Result) Printed() (lines []string) {
	for line := range strings.SplitSeq(r.Output, "\n") {
		if strings.HasPrefix(line, "panic: ") || strings.HasPrefix(line, "fatal error: ") {
			break
		}
		if !testingLine.MatchString(line) {
			lines = append(lines, line)
		}
	}
	return lines
}
