// Package gobuild runs go build, and reports how far it has come.
package gobuild

import (
	"bufio"
	"fmt"
	"os/exec"
	"strings"
)

// Run builds a program. The function build must return its go build command, with the given flag added. Run
// calls progress whenever the compiler starts on a package. An error includes the go command's messages.
func Run(build func(flag string) *exec.Cmd, progress func(fraction float64)) error {
	// With -n, go build only prints its commands. The flag -pack occurs once for each package that may need to
	// be compiled, and linking is one more step. Any error will occur again in the real build.
	plan, _ := build("-n").CombinedOutput()
	steps := float64(strings.Count(string(plan), " -pack ") + 1)

	// With -v, it prints the path of each package that it compiles. A line with a space is a message instead.
	cmd := build("-v")
	output, err := cmd.StderrPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	started, messages := 0.0, ""
	for lines := bufio.NewScanner(output); lines.Scan(); {
		if strings.Contains(lines.Text(), " ") {
			messages += lines.Text() + "\n"
			continue
		}
		progress(started / steps)
		started++
	}
	if err := cmd.Wait(); err != nil {
		return fmt.Errorf("%s%w", messages, err)
	}
	return nil
}
