package runner

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// toolsFile lists the programs that the tests of its package start; go.mod declares them as tools. They are
// built without the overlay and put beside the test binary, because a graded test cannot run the go command.
const toolsFile = "tools.txt"

// RealTime reports whether the tests start other programs, and so cannot use virtual time.
func (b *Binary) RealTime() bool { return len(b.tools) > 0 }

func (b *Binary) addTools(ctx context.Context) error {
	list, err := os.ReadFile(filepath.Join(b.folder, toolsFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, name := range strings.Fields(string(list)) {
		built, err := buildTool(ctx, b.root, name)
		if err != nil {
			return err
		}
		if err := linkOrCopy(built, beside(b.path, name)); err != nil {
			return fmt.Errorf("runner: %w", err)
		}
		b.tools = append(b.tools, beside(b.path, name))
	}
	return err
}

// Tool is called by a test. It returns the path of a program of toolsFile, which it builds under `go test`.
func Tool(ctx context.Context, name string) (string, error) {
	if path, err := exec.LookPath(beside(os.Args[0], name)); err == nil {
		return path, nil
	}
	return buildTool(ctx, "", name)
}

func beside(binary, tool string) string { return filepath.Join(filepath.Dir(binary), tool+".exe") }

// buildTool returns a path in the cache of the go command, so unchanged code is linked only once.
func buildTool(ctx context.Context, dir, name string) (string, error) {
	var problems strings.Builder
	cmd := exec.CommandContext(ctx, "go", "tool", "-n", name)
	cmd.Dir, cmd.Stderr = dir, &problems
	path, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("runner: go tool %s: %w\n%s", name, err, &problems)
	}
	return strings.TrimSpace(string(path)), nil
}

func linkOrCopy(from, to string) error {
	os.Remove(to) // of an earlier build
	if os.Link(from, to) == nil {
		return nil
	}
	program, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return os.WriteFile(to, program, 0o755)
}
